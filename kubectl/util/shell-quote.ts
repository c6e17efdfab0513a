import { hasControls } from '../../api/util/plain-text.ts';

/** Whitespace that a terminal, a web page or `sanitize` would not preserve. */
const FRAGILE_WHITESPACE = /[^\S ]| {2}/;

const escapeBytes = (text: string): string => Buffer.from(text).toString('hex').replaceAll(/../g, '\\x$&');

/**
 * Quotes a word of a command that the user will paste into a shell. A word with invisible characters is written as
 * `$'…'`, which bash and zsh understand.
 */
export const shellQuote = (word: string): string => {
  // In zsh, a leading "=" looks up a program.
  if (/^(?!=)[\w@%+=:,./-]+$/.test(word)) return word;
  // No argument can hold NUL, at which bash would cut the word short. The plugin refuses the replacement character.
  const text = word.toWellFormed().replaceAll('\0', '\ufffd');
  return hasControls(text) || FRAGILE_WHITESPACE.test(text)
    ? `$'${text.replaceAll(/[^!-~]+|['\\]/g, escapeBytes)}'`
    : `'${text.replaceAll("'", "'\\''")}'`;
};
