/** `agent decrypt`: decrypts a stored snapshot without the operator, given the object and the keys. */
import { createReadStream } from 'node:fs';
import { type SavedSnapshot, saveDatabase } from '../files/save-snapshot.ts';
import { decryptStream } from './encryption.ts';
import { loadKeys } from './snapshot-keys.ts';

export const decryptFile = async (of: {
  readonly keys: string;
  readonly from: string;
  readonly to: string;
}): Promise<SavedSnapshot> => {
  const keys = await loadKeys(of.keys);
  return saveDatabase(decryptStream(createReadStream(of.from, { highWaterMark: 1024 * 1024 }), { keys }), of.to);
};
