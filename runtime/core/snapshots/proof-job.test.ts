import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { StorageClass } from 'kubernetes-types/storage/v1.js';
import type { EtcdMemberHelperPodsProofVolume, EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { LABELS, memberSelector } from '../../../api/names.ts';
import { DEFAULT_INSTALLATION } from '../store/installation.ts';
import { etcdImage, type ProofJobOptions, proofJob, proofJobName, proofVolumeGiB } from './proof-job.ts';

const storageClass = (name: string, more: Partial<StorageClass> = {}): StorageClass => ({
  metadata: { name },
  provisioner: 'csi',
  reclaimPolicy: 'Delete',
  ...more,
});

const memberWith = (
  change: Partial<EtcdMemberSpec> = {},
  image = 'registry.example.org/etcd:v3.6.17',
): EtcdMemberSpec => ({
  clusterName: 'orders',
  version: '3.6.17',
  storage: { medium: '', retention: 'Delete' },
  template: { metadata: {}, spec: { containers: [{ name: 'etcd', image }], securityContext: { runAsNonRoot: true } } },
  volumeClaimTemplate: { metadata: {}, spec: { storageClassName: 'fast' } },
  ...change,
});

const options: ProofJobOptions = {
  namespace: 'shop',
  name: 'nightly-1',
  uid: 'u1',
  cluster: 'orders',
  request: 'schedule',
  source: { kind: 's3', endpoint: 'https://s3', bucket: 'b', key: 'k.db', credentialsSecretRef: { name: 's3' } },
  sha256: 'a'.repeat(64),
  sizeBytes: 20_512n,
  etcdVersion: '3.6.16',
  member: memberWith(),
  storageClasses: [storageClass('fast')],
  agentImage: 'agent:1',
  installation: DEFAULT_INSTALLATION,
};
const podOf = (change: Partial<ProofJobOptions> = {}) => proofJob({ ...options, ...change }).spec?.template;

describe('the restore test Job', () => {
  test('has a Pod that no Service of the cluster selects and that meets the restricted Pod Security Standard', () => {
    const template = podOf();
    const labels = template?.metadata?.labels ?? {};
    assert.ok(Object.entries(memberSelector('orders')).every(([key, value]) => labels[key] !== value));
    assert.equal(labels[LABELS.cluster], undefined);
    const pod = template?.spec;
    assert.deepEqual([pod?.securityContext?.runAsNonRoot, pod?.automountServiceAccountToken], [true, false]);
    for (const { securityContext, name } of [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])]) {
      assert.deepEqual(
        [
          securityContext?.allowPrivilegeEscalation,
          securityContext?.readOnlyRootFilesystem,
          securityContext?.capabilities,
        ],
        [false, true, { drop: ['ALL'] }],
        name,
      );
    }
  });

  test('gives only the fetch step access to the store', () => {
    const pod = podOf({ source: { kind: 'pvc', claimName: 'backups', subPath: 'k.db' } })?.spec;
    const [fetch, ...others] = [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])];
    assert.ok(fetch?.volumeMounts?.some(({ name, readOnly }) => name === 'store' && readOnly === true));
    for (const { env, volumeMounts } of others) {
      assert.equal(env, undefined);
      assert.deepEqual(
        volumeMounts?.map(({ name }) => name),
        ['proof'],
      );
    }
  });

  test('runs no image from the spec if it has a ServiceAccount', () => {
    const source = {
      kind: 's3',
      endpoint: 'https://s3',
      bucket: 'b',
      key: 'k.db',
      serviceAccountName: 'backup',
    } as const;
    const pod = podOf({ source })?.spec;
    assert.deepEqual([pod?.serviceAccountName, pod?.automountServiceAccountToken], ['backup', false]);
    const images = [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])].map(({ image }) => image);
    assert.deepEqual([...new Set(images)], ['agent:1', 'quay.io/coreos/etcd:v3.6.16']);
  });

  test('starts an etcd that only its own Pod can reach, and keeps all revisions', () => {
    const pod = podOf()?.spec;
    const args = (pod?.initContainers ?? []).flatMap(({ command }) => command ?? []);
    for (const arg of args.filter((argument) => argument.startsWith('--listen')))
      assert.match(arg, /=http:\/\/127\.0\.0\.1:/);
    assert.ok(!args.some((arg) => arg.startsWith('--bump-revision')));
  });

  test('uses an ephemeral volume with space for two copies of the snapshot', () => {
    const [volume] = podOf({ sizeBytes: 3n << 30n })?.spec?.volumes ?? [];
    const pvc = volume?.ephemeral?.volumeClaimTemplate?.spec;
    assert.deepEqual([pvc?.resources?.requests?.storage, pvc?.storageClassName], ['7Gi', 'fast']);
    assert.deepEqual(volume?.ephemeral?.volumeClaimTemplate?.metadata?.labels, { [LABELS.helper]: 'true' });
    const { volumeClaimTemplate: _, ...inMemory } = memberWith({ storage: { medium: 'Memory', retention: 'Delete' } });
    const [memory] = podOf({ member: inMemory })?.spec?.volumes ?? [];
    assert.deepEqual(memory?.emptyDir, { sizeLimit: '1Gi' });
    assert.equal(proofVolumeGiB(384n << 20n), 1n);
    assert.equal(proofVolumeGiB((384n << 20n) + 1n), 2n);
  });

  const volumeOf = (proofVolume: EtcdMemberHelperPodsProofVolume, change: Partial<ProofJobOptions> = {}): string => {
    const [volume] = podOf({ member: memberWith({ helperPods: { proofVolume } }), ...change })?.spec?.volumes ?? [];
    const pvc = volume?.ephemeral?.volumeClaimTemplate?.spec;
    return pvc === undefined
      ? `emptyDir ${volume?.emptyDir?.sizeLimit}`
      : `${pvc.storageClassName} ${pvc.resources?.requests?.storage}`;
  };

  test('uses the class, minimum size or emptyDir from the spec', () => {
    assert.equal(volumeOf({ minSize: '4Gi' }), 'fast 4Gi');
    assert.equal(volumeOf({ minSize: '4Gi' }, { sizeBytes: 3n << 30n }), 'fast 7Gi');
    assert.equal(volumeOf({ storageClassName: 'misspelt' }), 'misspelt 1Gi');
    assert.equal(volumeOf({ emptyDir: true }), 'emptyDir 1Gi');
  });

  test("requests the space of an emptyDir, and nothing for a volume or beyond the spec's own value", () => {
    const diskOf = (helperPods: NonNullable<EtcdMemberSpec['helperPods']>) => {
      const { requests, limits } =
        podOf({ member: memberWith({ helperPods }), sizeBytes: 3n << 30n })?.spec?.containers[0]?.resources ?? {};
      return [requests?.['ephemeral-storage'], limits?.['ephemeral-storage']];
    };
    const proofVolume = { emptyDir: true };
    assert.deepEqual(diskOf({ proofVolume }), ['7Gi', '7Gi']);
    assert.deepEqual(diskOf({}), [undefined, undefined]);
    assert.deepEqual(diskOf({ proofVolume, resources: { requests: { 'ephemeral-storage': '1Gi' } } }), ['1Gi', '7Gi']);
    assert.deepEqual(diskOf({ proofVolume, resources: { limits: { 'ephemeral-storage': '2Gi' } } }), ['2Gi', '2Gi']);
  });

  test('never puts the decrypted data on a volume that would be retained', () => {
    const storageClasses = [storageClass('fast', { reclaimPolicy: 'Retain' }), storageClass('scratch')];
    assert.equal(volumeOf({}, { storageClasses }), 'emptyDir 1Gi');
    assert.equal(volumeOf({ storageClassName: 'fast' }, { storageClasses }), 'emptyDir 1Gi');
    assert.equal(volumeOf({ storageClassName: 'scratch' }, { storageClasses }), 'scratch 1Gi');
    assert.equal(volumeOf({}, { storageClasses: [] }), 'emptyDir 1Gi', 'manually provisioned volumes');
    const metadata = { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } };
    for (const [reclaimPolicy, expected] of [
      ['Retain', 'emptyDir 1Gi'],
      ['Delete', 'undefined 1Gi'],
    ] as const) {
      const byDefault = [...storageClasses, storageClass('standard', { metadata, reclaimPolicy })];
      assert.equal(volumeOf({}, { member: undefined, storageClasses: byDefault }), expected);
    }
  });

  test("runs the etcd version that took the snapshot, from the members' image repository", () => {
    assert.equal(etcdImage(options.member, '3.5.35'), 'registry.example.org/etcd:v3.5.35');
    assert.equal(etcdImage(undefined, '3.5.35'), 'quay.io/coreos/etcd:v3.5.35');
    const pinned = 'registry.example.org/etcd@sha256:abc';
    assert.equal(etcdImage(memberWith({}, pinned), '3.5.35'), pinned);
  });

  test('has a valid name for every valid snapshot name', () => {
    assert.ok(proofJobName('x'.repeat(58)).length <= 63);
  });
});
