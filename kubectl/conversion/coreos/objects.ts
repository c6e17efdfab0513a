/** Converts the objects of the CoreOS operator together, because backups and restores refer to clusters. */
import { API_VERSION } from '../../../api/names.ts';
import { isString } from '../../util/fields.ts';
import { convertMetadata, type Manifest } from '../manifest.ts';
import type { Json, NamedReader, Notes } from '../reader.ts';
import { convertBackup } from './backup.ts';
import { convertClusterSpec } from './cluster.ts';
import { convertStore } from './store.ts';

export const COREOS_VERSION = 'etcd.database.coreos.com/v1beta2';
export const COREOS_KINDS: readonly string[] = ['EtcdCluster', 'EtcdBackup', 'EtcdRestore'];

const NOTES: Notes = [
  [/^spec\.tls/i, 'connections use plaintext unless the new spec.tls covers them. Only spec.TLS.static is converted'],
  [/^spec\.backup$/, 'the new cluster has no backups until you set its spec.backup'],
  [/^spec\.restore$/, 'to start from a snapshot, set spec.bootstrap.restore'],
];

/** No cluster has this ID, so applying the output discards no data until the user has confirmed it. */
const UNCONFIRMED = '0';

/** Undefined if the restore must not run. */
const convertRestoreSource = (old: NamedReader, takesOver: boolean): Json | undefined => {
  if (takesOver || old.peek('status.succeeded') || old.peek('status.reason')) {
    old.warn(
      'spec',
      `was dropped, because ${takesOver ? 'a takeover keeps the current data' : 'it has already run. To restore this snapshot again, remove status'}`,
    );
    return undefined;
  }
  const source = convertStore(old);
  if (source === undefined)
    old.reject(['spec', 'backupStorageType'], 'has no equivalent; copy the snapshot to S3, ABS or GCS');
  return source;
};

export const convertCoreOS = (
  objects: readonly NamedReader[],
  rename: (cluster: string) => string,
  takesOver: boolean,
): Manifest[] => {
  const ofKind = (wanted: string): NamedReader[] => objects.filter(({ kind }) => kind === wanted);
  const clusters = ofKind('EtcdCluster');
  const manifests = new Map<NamedReader, Manifest>();
  for (const old of clusters) {
    const metadata = convertMetadata(old.fields, rename(old.name));
    const namespace = String(metadata.namespace ?? 'NAMESPACE');
    const spec = convertClusterSpec({ ...old, from: old.name, to: metadata.name, namespace, takesOver });
    manifests.set(old, { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec });
    old.warnRest(NOTES);
  }
  for (const old of ofKind('EtcdBackup')) {
    const manifest = convertBackup(old, clusters, rename);
    if (manifest === undefined) continue;
    manifests.set(old, manifest);
    old.warnRest(NOTES);
  }
  for (const old of ofKind('EtcdRestore')) {
    const source = convertRestoreSource(old, takesOver);
    if (source === undefined) continue;
    const name = rename(old.take('spec.etcdCluster.name', isString) ?? old.name);
    const metadata = convertMetadata(old.fields, old.name);
    const [key, cluster] =
      [...manifests].find(
        ([, manifest]) =>
          manifest.kind === 'EtcdCluster' &&
          manifest.metadata.name === name &&
          manifest.metadata.namespace === metadata.namespace,
      ) ?? [];
    if (key === undefined || cluster === undefined) {
      old.warn(
        'spec',
        `discards the data of EtcdCluster ${name}. To confirm, set spec.clusterID to its status.clusterID before you apply it. To create the cluster from the snapshot instead, convert both objects together`,
      );
      const spec = { clusterRef: { name }, source, clusterID: UNCONFIRMED, acceptDataLoss: true };
      manifests.set(old, { apiVersion: API_VERSION, kind: 'EtcdRestore', metadata, spec });
    } else {
      // The CoreOS operator also restores by creating the cluster from the snapshot.
      if (cluster.spec.bootstrap !== undefined)
        old.reject(['spec', 'etcdCluster'], 'already has an EtcdRestore; remove one of them');
      old.warn(
        'spec',
        `became spec.bootstrap.restore, so ${name} starts from this snapshot, not from the current data`,
      );
      manifests.set(key, { ...cluster, spec: { ...cluster.spec, bootstrap: { restore: { source } } } });
    }
    old.warnRest(NOTES);
  }
  return [...manifests.values()];
};
