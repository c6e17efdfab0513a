/** Compares the encryption keys that a schedule's backups need with those in their Secrets. */
import type { ArchiveStatus } from '../../../api/backup/archive.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import type { Fact } from '../cluster/fact.ts';

export type KeySecret = {
  readonly name: string;
  /** An agent uses no key of a Secret that has a `problem`, so `ids` is then empty. */
  readonly keys: Fact<{ readonly ids: readonly string[]; readonly problem?: string }>;
};

/** A snapshot, or the archive. */
export type KeyNeed = { readonly snapshot?: string; readonly id: string; readonly secret: KeySecret };

export const isMissing = ({ id, secret: { keys } }: KeyNeed): boolean => keys.known && !keys.value.ids.includes(id);

export const archiveNeeds = (status: ArchiveStatus | undefined, secret: KeySecret | undefined): readonly KeyNeed[] =>
  secret === undefined
    ? []
    : [...(status?.keyIDs ?? []), ...(status?.missingKeyIDs ?? [])].map((id) => ({ id, secret }));

export const missingKeyIDs = (needs: readonly KeyNeed[]): string[] =>
  [...new Set(needs.filter(isMissing).map(({ id }) => id))].toSorted();

const MAX_NAMED_KEYS = 3;

/** Returns undefined only if every key was seen in its Secret. */
export const keysCondition = (needs: readonly KeyNeed[]): ConditionValue | undefined => {
  const secret = needs.find(isMissing)?.secret;
  if (secret?.keys.known !== true) {
    const [message] = needs.flatMap(({ secret: { name, keys } }) =>
      keys.known ? [] : `cannot check the encryption keys in Secret ${name}: ${keys.why}`,
    );
    return message === undefined ? undefined : { status: 'Unknown', reason: 'BackupPending', message };
  }
  const missing = needs.filter((need) => need.secret.name === secret.name && isMissing(need));
  const snapshots = missing.flatMap(({ snapshot }) => snapshot ?? []).toSorted();
  const affected = [
    snapshots.length === 1 && `snapshot ${snapshots[0]}`,
    snapshots.length > 1 && `${pluralize(snapshots.length, 'snapshot')} up to ${snapshots.at(-1)}`,
    snapshots.length < missing.length && 'some or all of the archive',
  ].filter((part) => part !== false);
  const ids = missingKeyIDs(missing).slice(0, MAX_NAMED_KEYS).join(', ');
  const { problem } = secret.keys.value;
  const cause =
    problem === undefined
      ? `Secret ${secret.name} lacks encryption key ${ids}: add that key to it as another entry`
      : `Secret ${secret.name} with encryption key ${ids} is unusable: ${problem}`;
  return {
    status: 'False',
    reason: 'BackupKeyMissing',
    message: `${affected.join(' and ')} cannot be restored, because ${cause}`,
  };
};
