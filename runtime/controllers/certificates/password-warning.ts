/** Warns of a password that probably has more characters than its owner thinks. */
import { describeStrayCharacters } from '../../adapters/pasted-credential.ts';
import type { PasswordWarning } from '../../core/cluster/observed.ts';

export const describePasswordWarning = (password: string, what: string): PasswordWarning | undefined => {
  const stray = describeStrayCharacters(password);
  if (stray === undefined) return undefined;
  return {
    reason: /[\r\n]$/.test(password) ? 'PasswordEndsWithNewline' : 'PasswordHasStrayCharacters',
    message: `${what} ${stray}. It is used as it is, so clients that clean it up cannot log in: write only the password to the Secret, for example with printf instead of echo`,
  };
};
