/** Control characters, invisible bidirectional overrides and whitespace. A terminal would interpret some of them. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\s]+/gu;

/**
 * Sanitizes untrusted text into a single line of bounded length for a status, an Event or a log. The input is truncated
 * first, so that megabytes of text are cheap to process.
 */
export const plainText = (text: string, maxLength: number): string => {
  const line = text
    .slice(0, maxLength * 2)
    .replaceAll(UNPRINTABLE, ' ')
    .trim();
  return line.length <= maxLength && text.length <= maxLength * 2
    ? line
    : `${line.slice(0, maxLength - 1).toWellFormed()}…`;
};

/** Like {@link plainText}, for a finished message: it keeps its length limit and its spaces. */
export const withoutControls = (text: string): string => text.replaceAll(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]+/gu, ' ');

/** Everything that a terminal may interpret or hide, except the line feed. */
const CONTROLS = /[^\P{Cc}\n]|[\p{Cf}\p{Zl}\p{Zp}\ufffe\uffff]/gu;

export const hasControls = (text: string): boolean => text.search(CONTROLS) >= 0;

const hex = (code: number, digits: number): string => code.toString(16).padStart(digits, '0');

/**
 * Escapes the control characters that serializers leave alone, such as C1 and bidirectional overrides. Unlike
 * {@link plainText} this preserves the value, provided that they occur only in double-quoted strings.
 */
export const escapeControls = (serialized: string, format: 'json' | 'yaml'): string =>
  serialized.replaceAll(CONTROLS, (character) =>
    // YAML has no surrogate pairs.
    format === 'yaml' && character.length > 1
      ? `\\U${hex(character.codePointAt(0) ?? 0, 8)}`
      : character.replaceAll(/./gs, (unit) => `\\u${hex(unit.charCodeAt(0), 4)}`),
  );
