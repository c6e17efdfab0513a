/**
 * Parses what agents report. A tenant controls their Pods and chooses the store whose answers they repeat, so a report
 * is untrusted input: a value that the API server rejects would block every later update of a status, and control
 * characters would reach an administrator's terminal. Each kind of report declares its fields with the readers below,
 * and nothing that it does not declare is passed on.
 */
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { plainText } from '../../api/util/plain-text.ts';

/** Returns the value, or throws {@link InvalidReport}. */
export type Reader<T> = (value: unknown) => T;

class InvalidReport extends Error {
  override readonly name = 'InvalidReport';
  readonly path: readonly string[];

  constructor(path: readonly string[]) {
    super(`the agent's report ${path.length === 0 ? 'is invalid' : `has a missing or invalid ${path.join('.')}`}`);
    this.path = path;
  }
}

export const invalid = (...path: string[]): never => {
  throw new InvalidReport(path);
};

/** Text for people, as one line without control characters. */
export const text =
  (maxLength: number): Reader<string> =>
  (value) =>
    typeof value === 'string' ? plainText(value, maxLength) : invalid();

/** An identifier, which must be passed on unchanged or not at all. */
export const matching =
  (pattern: RegExp): Reader<string> =>
  (value) =>
    typeof value === 'string' && pattern.test(value) ? value : invalid();

export const decimal = matching(/^\d{1,19}$/);
export const etcdID = matching(/^[0-9a-f]{1,16}$/);

export const amount: Reader<number> = (value) =>
  typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER ? Math.round(value) : invalid();

export const time: Reader<string> = (value) => {
  const at = Date.parse(matching(/^\d{4}-\d\d-\d\dT[\d:.]{8,18}Z$/)(value));
  return Number.isNaN(at) ? invalid() : new Date(at).toISOString();
};

export const oneOf =
  <const T>(allowed: readonly T[]): Reader<T> =>
  (value) =>
    allowed.find((choice) => choice === value) ?? invalid();

/** Keeps the last items of a longer list. */
export const list =
  <T>(read: Reader<T>, maxItems: number): Reader<T[]> =>
  (value) =>
    Array.isArray(value) ? value.slice(-maxItems).map(read) : invalid();

export const optional =
  <T>(read: Reader<T>): Reader<T | undefined> =>
  (value) =>
    value === undefined ? undefined : read(value);

/** For a part without which the rest is still useful. */
export const ifValid =
  <T>(read: Reader<T>): Reader<T | undefined> =>
  (value) => {
    try {
      return read(value);
    } catch (error) {
      if (error instanceof InvalidReport) return undefined;
      throw error;
    }
  };

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

export const object =
  <T extends object>(readers: { readonly [Field in keyof T]: Reader<T[Field]> }) =>
  (value: unknown): ReturnType<typeof omitUndefined<T>> => {
    if (!isObject(value)) return invalid();
    const fields = Object.entries<Reader<unknown>>(readers).map(([name, read]) => {
      try {
        return [name, read(value[name])];
      } catch (error) {
        throw error instanceof InvalidReport ? new InvalidReport([name, ...error.path]) : error;
      }
    });
    return omitUndefined(Object.fromEntries(fields) as T);
  };

const parseJson = (message: string): unknown => {
  try {
    return JSON.parse(message);
  } catch {
    return undefined;
  }
};

type Parsed<T> = { readonly report: T; readonly why?: never } | { readonly report?: never; readonly why: string };

/** Parses a termination message that is meant to be a report, or says why it is invalid. */
export const parseReport = <T>(message: string, read: Reader<T>): Parsed<T> => {
  const value = parseJson(message);
  if (!isObject(value)) return { why: "the agent's report is invalid, because it is not a JSON object" };
  try {
    return { report: read(value) };
  } catch (error) {
    if (error instanceof InvalidReport) return { why: error.message };
    throw error;
  }
};

const MAX_MESSAGE_LENGTH = 2_000;
const MAX_TAIL_LENGTH = 900;

/** The end of a container's output. */
export const logTail = (output = ''): string =>
  plainText(output.trim().split('\n').slice(-3).join(' ').slice(-MAX_TAIL_LENGTH), MAX_TAIL_LENGTH);

/** How a container ended, as in its status. */
export type Termination = { readonly exitCode: number; readonly reason?: string; readonly message?: string };

/** The reason is the agent's name for the error, which each kind of Job maps to a reason of its own. */
export type Failure = { readonly done: false; readonly reason: string; readonly message: string };

export const failureFields = { done: oneOf([false]), reason: text(100), message: text(MAX_MESSAGE_LENGTH) };

/** Reads the report of a Job's agent, which says in `done` whether it succeeded. */
export const outcome =
  <Done, Failed>(done: Reader<Done>, failed: Reader<Failed>): Reader<Done | Failed> =>
  (value) =>
    isObject(value) && value.done === false ? failed(value) : done(value);

/**
 * Parses the termination message of a Job's agent. If the agent failed without writing a report, Kubernetes puts the end
 * of its log there. `otherwise` turns that, or why the report is invalid, into a result.
 */
export const parseOutcome = <T>(
  { exitCode, reason = 'Error', message = '' }: Termination,
  read: Reader<T>,
  otherwise: (message: string) => T,
): T => {
  if (message.trim() === '') return otherwise(`the agent exited without a message (${reason}, exit code ${exitCode})`);
  const value = parseJson(message);
  if (exitCode !== 0 && !(isObject(value) && 'done' in value)) return otherwise(logTail(message));
  const parsed = parseReport(message, read);
  return parsed.why === undefined ? parsed.report : otherwise(parsed.why);
};

/** Parses the output of a seed Pod's failed step. Its last line is `Cause: detail` if the agent knows the cause. */
export const parseLastLine = (output: string): { readonly cause?: string; readonly detail: string } => {
  const line = plainText(output.trim().split('\n').at(-1) ?? '', MAX_MESSAGE_LENGTH);
  const [, cause, detail = line] = /^([A-Za-z]+): (.*)$/.exec(line) ?? [];
  return omitUndefined({ cause, detail });
};
