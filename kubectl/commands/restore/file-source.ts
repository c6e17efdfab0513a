/** Converts the URI of a snapshot file, for which no EtcdSnapshot exists, into the source of an EtcdRestore. */
import type { EtcdRestoreSpec } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshotDestination } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Refusal } from '../../advice/progress.ts';
import { describeTarget } from './archive-target.ts';

export type Source = EtcdRestoreSpec['source'];

/** No object name contains a slash. */
export const isFileURI = (argument: string): boolean => argument.includes('/');

/** The inverse of {@link parseFileURI}, or the name of the EtcdSnapshot. */
export const describeLocation = ({ snapshotRef, pvc, s3 }: Source): string | undefined =>
  snapshotRef?.name ?? (pvc && `pvc://${pvc.claimName}/${pvc.subPath}`) ?? (s3 && `s3://${s3.bucket}/${s3.key}`);

/** Identifies a source, including the target in an archive. */
export const describeSource = (source: Source): string | undefined =>
  source.archive === undefined
    ? describeLocation(source)
    : `${describeLocation(source) ?? 'its archive'} at ${describeTarget(source.archive)}`;

export const sourceNoun = ({ archive }: Source): string => (archive === undefined ? 'snapshot' : 'archived data');

/** A URI has no endpoint or credentials, so those for S3 come from the cluster's backup destination. */
export const parseFileURI = (
  uri: string,
  backup: EtcdSnapshotDestination | undefined,
): { source: Source } | { refusal: Refusal } => {
  const [, scheme, store = '', key = ''] = /^(pvc|s3):\/\/([^/]+)\/(.+)$/.exec(uri) ?? [];
  if (scheme === undefined) {
    return {
      refusal: [
        `${uri} is not of the form pvc://CLAIM/PATH or s3://BUCKET/KEY. Copy a local file to a volume or bucket first.`,
      ],
    };
  }
  if (scheme === 'pvc') return { source: { pvc: { claimName: store, subPath: key } } };
  const destination = backup?.s3;
  if (destination === undefined) {
    return {
      refusal: [
        `The endpoint and credentials for ${uri} are unknown, because the EtcdCluster has no spec.backup.destination.s3. Create an EtcdRestore that specifies them; see docs/guides/restore.md`,
      ],
    };
  }
  const { serverSideEncryption: _, ...access } = destination;
  return { source: { s3: { ...access, bucket: store, key } } };
};
