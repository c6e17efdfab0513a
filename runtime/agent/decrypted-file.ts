/** `agent decrypt`: decrypts a stored snapshot without the operator, given the object and the keys. */
import { createReadStream } from 'node:fs';
import { unsealed } from './encryption.ts';
import { type SavedSnapshot, saveDatabase } from './saved-snapshot.ts';
import { keysIn } from './snapshot-keys.ts';

export const decryptFile = async (of: {
  readonly keys: string;
  readonly from: string;
  readonly to: string;
}): Promise<SavedSnapshot> => {
  const keys = await keysIn(of.keys);
  return saveDatabase(unsealed(createReadStream(of.from, { highWaterMark: 1024 * 1024 }), { keys }), of.to);
};
