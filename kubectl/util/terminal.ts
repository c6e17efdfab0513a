/**
 * Terminal layout: colours, tables and word wrapping. All text from the cluster must first be sanitized with
 * {@link sanitize}.
 */
import { withDocURLs } from '../../api/docs.ts';
import { escapeControls, plainText, withoutControls } from '../../api/util/plain-text.ts';

export type Tone = 'good' | 'warn' | 'bad' | 'dim' | 'bold';

export type Page = {
  /** The line width. Infinity if the output is not a terminal, so that `grep` matches whole sentences. */
  readonly width: number;
  /** Whether to emit ANSI colours. Colour never conveys anything that the text does not. */
  readonly colours: boolean;
};

const CODES: Readonly<Record<Tone, string>> = { good: '32', warn: '33', bad: '31', dim: '2', bold: '1' };

export const colourize = (page: Page, tone: Tone | undefined, text: string): string =>
  page.colours && tone !== undefined && text !== '' ? `\u001b[${CODES[tone]}m${text}\u001b[0m` : text;

const MAX_LENGTH = 4_000;

/**
 * Returns a copy in which every string is a single line without control characters. Otherwise anyone who can write one
 * of the cluster's objects could clear the reader's terminal or forge output lines. A `command` is never
 * truncated, because it would lose its namespace or select other keys.
 */
export const sanitize = <T>(value: T): T => {
  if (typeof value === 'string') return plainText(value, MAX_LENGTH) as T;
  if (Array.isArray(value)) return value.map(sanitize) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, field]) => [
      plainText(key, MAX_LENGTH),
      key === 'command' && typeof field === 'string' ? withoutControls(field) : sanitize(field),
    ]),
  ) as T;
};

/** Leaves one field exact, which must then be escaped when it is printed, as JSON and YAML output is. */
export const sanitizeExcept = <T extends object>(report: T, field: PropertyKey | undefined): T =>
  field !== undefined && field in report
    ? { ...sanitize(report), [field]: report[field as keyof T] }
    : sanitize(report);

/** Indented JSON that is safe to print. */
export const toJson = (value: unknown): string => escapeControls(JSON.stringify(value, undefined, 2), 'json');

/**
 * Lays out prose: documentation paths become URLs, and lines break between words. A word longer than a line is not
 * split, so that it can be copied.
 */
export const wrap = (text: string, width: number): string[] => {
  const lines: string[] = [];
  let line = '';
  for (const word of withDocURLs(text).split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else {
      line = line === '' ? word : `${line} ${word}`;
    }
  }
  return [...lines, line];
};

/** Joins the non-empty sections with blank lines. */
export const sections = (...parts: readonly (readonly string[])[]): string =>
  parts
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');

const MIN_WIDTH = 40;

/** A label with one or more paragraphs beside it. */
export const labelled = (page: Page, label: string, paragraphs: readonly string[], tone?: Tone): string[] => {
  const column = 12;
  const lines = paragraphs.flatMap((text) => wrap(text, Math.max(page.width - column, MIN_WIDTH)));
  return lines.map((line, index) => {
    const head = (index === 0 ? label : '').padEnd(column);
    return `${index === 0 ? colourize(page, 'bold', head) : head}${colourize(page, tone, line)}`.trimEnd();
  });
};

export type Cell = string | { readonly text: string; readonly tone: Tone | undefined };

const textOf = (cell: Cell): string => (typeof cell === 'string' ? cell : cell.text);

/** Only the last column is truncated to fit the terminal. */
export const table = (page: Page, head: readonly string[], rows: readonly (readonly Cell[])[]): string[] => {
  const widths = head.map((title, at) => Math.max(title.length, ...rows.map((row) => textOf(row[at] ?? '').length)));
  const before = widths.slice(0, -1).reduce((sum, width) => sum + width + 2, 0);
  const available = Math.max(page.width - before, MIN_WIDTH);
  const line = (cells: readonly Cell[], tone?: Tone): string =>
    cells
      .map((cell, at) => {
        const text = textOf(cell);
        const isLast = at === head.length - 1;
        const shown = isLast && text.length > available ? `${text.slice(0, available - 1)}…` : text;
        const painted = colourize(page, typeof cell === 'string' ? tone : cell.tone, shown);
        return isLast ? painted : painted + ' '.repeat((widths[at] ?? 0) + 2 - text.length);
      })
      .join('')
      .trimEnd();
  return [line(head, 'dim'), ...rows.map((row) => line(row))];
};

const UNITS = [
  [86_400_000, 'days', 'day'],
  [3_600_000, 'h', 'h'],
  [60_000, 'min', 'min'],
  [1_000, 's', 's'],
] as const;

/** Formats a duration with a single unit, such as `14 min`. */
export const duration = (ms: number): string => {
  // Switch units only at two of the larger one, because "100 min" is more precise than "1 h".
  const [size, many, one] = UNITS.find(([unit]) => ms >= unit * (unit === 1_000 ? 0 : 2)) ?? UNITS[3];
  const count = Math.max(Math.floor(ms / size), 0);
  return `${count} ${count === 1 ? one : many}`;
};

/** The time elapsed since `time`. Undefined if that is absent or invalid. */
export const since = (now: number, time: string | undefined): string | undefined => {
  const at = Date.parse(time ?? '');
  return Number.isNaN(at) ? undefined : duration(now - at);
};

export const ago = (now: number, time: string | undefined): string | undefined => {
  const long = since(now, time);
  return long === undefined ? undefined : `${long} ago`;
};

/** Formats a time relative to now, as `in 5 min` or `2 h ago`. */
export const formatRelative = (now: number, time: string): string => {
  const left = Date.parse(time) - now;
  return left > 0 ? `in ${duration(left)}` : `${duration(-left)} ago`;
};

/**
 * Appends the relative time to each timestamp in a text. The operator writes UTC, which is hard to convert during an
 * incident.
 */
export const withRelativeTimes = (now: number, text: string): string =>
  text.replaceAll(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, (time) =>
    Number.isNaN(Date.parse(time)) ? time : `${time} (${formatRelative(now, time)})`,
  );
