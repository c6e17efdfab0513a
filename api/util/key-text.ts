/** Shows etcd keys, which are arbitrary bytes, so that different keys look different. */
import { escapeControls } from './plain-text.ts';

/** Plus the value of a byte, this is a lone surrogate, which valid UTF-8 never decodes to. */
const RAW_BYTE = 0xdc00;

const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;

/** Decodes UTF-8 without losing the bytes that are invalid, in a form that survives JSON. */
export const decodeKey = (key: Buffer): string =>
  key.toString('latin1').replaceAll(SEQUENCE, (sequence) => {
    const bytes = Buffer.from(sequence, 'latin1');
    const text = bytes.toString();
    return bytes.equals(Buffer.from(text)) ? text : String.fromCharCode(...[...bytes].map((byte) => RAW_BYTE + byte));
  });

/** All whitespace but a single space between other characters. */
const UNCLEAR_WHITESPACE = /[^\S ]|(?<!\S) | (?!\S)/g;

/** Escapes as in a JSON string, including all that is invisible. A byte that is not UTF-8 becomes `\xNN`. */
export const escapeKey = (key: string): string =>
  escapeControls(JSON.stringify(key).slice(1, -1), 'json')
    .replaceAll(/\\udc([89a-f].)|\\./g, (escaped, byte) => (byte === undefined ? escaped : `\\x${byte}`))
    .replaceAll(UNCLEAR_WHITESPACE, (space) => `\\u${space.charCodeAt(0).toString(16).padStart(4, '0')}`);
