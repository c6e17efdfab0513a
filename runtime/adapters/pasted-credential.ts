/** Removes what editors, shells and `.env` files leave around a credential in a Secret. */

const QUOTED = /^(?:"(.*)"|'(.*)'|“(.*)”)$/s;

export const unquote = (text: string): string => QUOTED.exec(text)?.slice(1).join('') ?? text;

/** For a password, where quotes around other punctuation are more likely to be a part of it that was generated. */
export const unquotePassword = (text: string): string => (/^[\w+/=.-]+$/.test(unquote(text)) ? unquote(text) : text);

/** Without the surrounding whitespace and byte order mark. Windows PowerShell's `>` writes UTF-16. */
export const decodePasted = (bytes: Buffer): string =>
  bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').trim();

/** For an entry in PEM format. */
export const decodePastedPem = (bytes: Buffer | undefined): string => {
  const text = bytes === undefined ? '' : unquote(decodePasted(bytes)).trim();
  return text === '' ? '' : `${text}\n`;
};

/** A password of etcd is used as it is, because stripping it would change the login of running clients. */
export const describeStrayCharacters = (password: string): string | undefined => {
  if (/[\0\ufffd]/.test(password)) return 'is not UTF-8 text';
  if (password.startsWith('\ufeff')) return 'begins with a byte order mark';
  if (/[\r\n]$/.test(password)) return 'ends with a newline';
  if (password !== password.trim()) return 'begins or ends with whitespace';
  return unquotePassword(password) === password ? undefined : 'is in quotes';
};
