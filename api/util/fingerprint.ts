import { sortedJson } from './sorted-json.ts';

/**
 * 32-bit FNV-1a over code points. It only has to distinguish a few values within one cluster, and an attacker gains nothing from a
 * collision.
 */
export const fingerprint = (value: unknown): string => {
  const text = sortedJson(value);
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.codePointAt(at) ?? 0;
    hash = Math.imul(hash ^ code, 0x01000193);
    if (code > 0xffff) at += 1;
  }
  return (hash >>> 0).toString(16).padStart(8, '0');
};
