/** Removes what editors, shells and `.env` files leave around a credential in a Secret. */

const QUOTED = /^(?:"(.*)"|'(.*)'|“(.*)”)$/s;

export const unquote = (text: string): string => QUOTED.exec(text)?.slice(1).join('') ?? text;

/** For a password, where quotes around other punctuation are more likely to be a part of it that was generated. */
export const unquotePassword = (text: string): string => (/^[\w+/=.-]+$/.test(unquote(text)) ? unquote(text) : text);

/** Without the surrounding whitespace and byte order mark. Windows PowerShell's `>` writes UTF-16. */
export const decodePasted = (bytes: Buffer): string =>
  bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').trim();
