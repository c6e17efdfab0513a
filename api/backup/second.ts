/** `spec.backup.second`, which is a schedule of its own that inherits everything it does not set. */
import type { EtcdClusterSpec } from '../generated/etcdcluster.gen.ts';
import type { EtcdSnapshotDestination } from '../generated/etcdsnapshot.gen.ts';
import { withNameSuffix } from '../names.ts';
import { omitUndefined } from '../util/omit-undefined.ts';

type Backup = NonNullable<EtcdClusterSpec['backup']>;

/** The limit on the name of an EtcdSnapshotSchedule. */
const MAX_NAME_LENGTH = 55;

export const secondScheduleName = (cluster: string): string => withNameSuffix(cluster, '-second', MAX_NAME_LENGTH);

/** Data that is encrypted in the first store must not reach the second one in plaintext by omission. */
export const secondDestination = ({
  destination,
  second,
}: Pick<Backup, 'destination' | 'second'>): EtcdSnapshotDestination | undefined =>
  second && { ...omitUndefined({ encryption: destination.encryption }), ...second.destination };

export const secondBackup = (backup: Backup): Omit<Backup, 'second'> | undefined => {
  const { second, ...first } = backup;
  const destination = secondDestination(backup);
  if (destination === undefined) return undefined;
  const continuous = first.continuous && { ...first.continuous, ...omitUndefined({ keepFor: second?.keepFor }) };
  return { ...first, destination, ...omitUndefined({ retention: second?.retention, continuous }) };
};
