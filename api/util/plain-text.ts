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
