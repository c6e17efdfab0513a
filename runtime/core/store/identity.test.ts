import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreKind } from '../../../api/backup/stores.ts';
import { archiverPod } from '../archiver/pod.ts';
import { keysJob } from '../key-restore/job.ts';
import { searchPod } from '../lineage/search.ts';
import { seedPod } from '../restore/seeding.ts';
import { backupsPod } from '../snapshots/download-pod.ts';
import { proofJob } from '../snapshots/proof-job.ts';
import { snapshotJob } from '../snapshots/snapshot-job.ts';
import { DEFAULT_INSTALLATION as installation } from './installation.ts';

/** Every Pod that opens a store. */
const podsFor = (kind: StoreKind, fields: object, isInMemory = false) => {
  const location = { kind, ...fields };
  const member = {
    clusterName: 'demo',
    version: '3.6.16',
    storage: { medium: '' },
    template: { metadata: {}, spec: { containers: [{ name: 'etcd' }] } },
    ...(isInMemory ? {} : { volumeClaimTemplate: { metadata: {}, spec: {} } }),
  };
  const names = { namespace: 'shop', name: 'demo', cluster: 'demo' };
  const request = { location, cluster: names };
  /** The builders read only these of their options. */
  const options = (more: object = {}): never =>
    ({ ...names, member, installation, request, source: location, access: {}, ...more }) as never;
  return {
    snapshot: snapshotJob(options({ destination: location, sources: [] })).spec?.template,
    proof: proofJob(options({ sizeBytes: 1n, storageClasses: [] })).spec?.template,
    keys: keysJob(options({ restore: names, storageClasses: [] })).spec?.template,
    archiver: archiverPod(options()),
    search: searchPod(options()),
    seed: seedPod(options({ member: 'demo-0', token: 't', spec: member, source: { from: 'snapshot', location } })),
    plugin: backupsPod({ [kind]: fields }, names, 'reader', { ...installation, image: 'agent' }),
  };
};

test("every Pod that opens a store has the store's ServiceAccount and labels", () => {
  const azure = { endpoint: 'https://a.example', container: 'etcd', key: 'a.db', serviceAccountName: 'backup' };
  for (const [name, pod] of Object.entries(podsFor('azure', azure))) {
    assert.equal(pod?.spec?.serviceAccountName, 'backup', name);
    assert.equal(pod.metadata?.labels?.['azure.workload.identity/use'], 'true', name);
  }
});

const gcs = { bucket: 'etcd', key: 'a.db', serviceAccountName: 'backup', workloadIdentityProvider: 'projects/1' };

test("the ServiceAccount's token for Google is mounted only in the container that transfers data", () => {
  for (const [name, pod] of Object.entries(podsFor('gcs', gcs))) {
    const { initContainers = [], containers = [], volumes, serviceAccountName } = pod?.spec ?? {};
    const token = volumes?.find(({ projected }) => projected?.sources?.[0]?.serviceAccountToken !== undefined);
    const holders = [...initContainers, ...containers].filter(({ volumeMounts }) =>
      volumeMounts?.some((mount) => mount.name === token?.name),
    );
    assert.equal(serviceAccountName, 'backup', name);
    assert.equal(holders.length, 1, name);
    assert.match(JSON.stringify(holders[0]?.env), /workloadIdentityProvider/, name);
  }
});

test("a Pod without the store's ServiceAccount does not get the token of the default one", () => {
  const { seed } = podsFor('gcs', gcs, true);
  for (const pod of [seed, ...Object.values(podsFor('gcs', { ...gcs, serviceAccountName: undefined }))]) {
    assert.equal(pod?.spec?.serviceAccountName, undefined);
    assert.doesNotMatch(JSON.stringify(pod), /store-token/);
  }
});
