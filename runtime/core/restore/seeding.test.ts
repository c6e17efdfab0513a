import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { CONTAINER, DATA_VOLUME } from '../../../api/names.ts';
import { DEFAULT_INSTALLATION } from '../store/installation.ts';
import type { LocationOf } from '../store/location.ts';
import { isAboveSeenRevisions, type Seeding, seedPod } from './seeding.ts';

const SPEC_IMAGE = 'registry.example.org/tenant/etcd:v3.6.17';
const secrets = { credentialsSecretRef: { name: 's3' }, caBundleSecretRef: { name: 'ca' } };
const bucket: LocationOf<'s3'> = { kind: 's3', endpoint: 'https://s3', bucket: 'b', key: 'k.db' };

const podFrom = (
  location: LocationOf<'s3'>,
  medium: Seeding['spec']['storage']['medium'] = '',
  memory = '1Gi',
  image = SPEC_IMAGE,
) => {
  const { spec } = seedPod({
    namespace: 'shop',
    member: 'orders-0',
    token: 'aaaaa',
    clusterToken: 'new',
    source: { from: 'snapshot', location, sha256: undefined, opened: true },
    bump: 1n,
    credentials: 'root',
    agentImage: 'agent:1',
    installation: { ...DEFAULT_INSTALLATION, etcdRepository: 'mirror.example.org/etcd' },
    clusterUID: 'u1',
    spec: {
      clusterName: 'orders',
      version: '3.6.17',
      storage: { medium, retention: 'Delete' },
      template: {
        metadata: {},
        spec: {
          containers: [{ name: CONTAINER, image, resources: { limits: { memory } } }],
          ...(medium === 'Memory' ? { volumes: [{ name: DATA_VOLUME, emptyDir: { medium, sizeLimit: '1Gi' } }] } : {}),
        },
      },
      ...(medium === 'Memory' ? {} : { volumeClaimTemplate: { metadata: {}, spec: {} } }),
    },
  });
  return { ...spec, all: [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])] };
};

test('restored revisions are above those that clients have seen, even if the snapshot has no keys', () => {
  assert.equal(isAboveSeenRevisions(21n, { answered: 1_021n, bump: 1_000n }), true);
  // With etcd 3.6.16, an empty snapshot at revision 1 restored with --bump-revision=1000000003 serves at 1000000003.
  assert.equal(isAboveSeenRevisions(4n, { answered: 1_000_000_003n, bump: 1_000_000_003n }), true);
  assert.equal(isAboveSeenRevisions(4n, { answered: 3n, bump: 1_000n }), false, 'this is not the restored data');
  assert.equal(isAboveSeenRevisions(2_000n, { answered: 1_021n, bump: 1_000n }), false);
});

describe('the seed Pod for a snapshot', () => {
  test('runs no image from the spec if it has a ServiceAccount', () => {
    const { all, ...pod } = podFrom({ ...bucket, serviceAccountName: 'backup' });
    assert.deepEqual([pod.serviceAccountName, pod.automountServiceAccountToken], ['backup', false]);
    assert.deepEqual([...new Set(all.map(({ image }) => image))], ['agent:1', 'mirror.example.org/etcd:v3.6.17']);
  });

  test("keeps the digest of an image from the installation's repository, even if it has a ServiceAccount", () => {
    const pinned = 'mirror.example.org/etcd:v3.6.17@sha256:abc';
    const { all } = podFrom({ ...bucket, serviceAccountName: 'backup' }, '', '1Gi', pinned);
    assert.deepEqual([...new Set(all.map(({ image }) => image))], ['agent:1', pinned]);
  });

  test('runs the image from the spec if it has no ServiceAccount, and exposes no Secret to it', () => {
    const { all, ...pod } = podFrom({ ...bucket, ...secrets, encryption: { keySecretRef: { name: 'keys' } } });
    assert.equal(pod.serviceAccountName, undefined);
    const fromSpec = all.filter(({ image }) => image === SPEC_IMAGE);
    assert.deepEqual(
      fromSpec.map(({ name }) => name),
      ['unpack', 'opened', 'restore'],
    );
    for (const { env, envFrom, volumeMounts } of fromSpec) {
      assert.deepEqual([env, envFrom], [undefined, undefined]);
      assert.deepEqual(
        volumeMounts?.map(({ name }) => name),
        ['data'],
      );
    }
  });

  test('has no ServiceAccount for an in-memory member, whose own Pod must download the snapshot without one', () => {
    const pod = podFrom({ ...bucket, serviceAccountName: 'backup' }, 'Memory');
    assert.equal(pod.serviceAccountName, undefined);
  });
});

test('fetching from an archive may use as much memory as a member, and no less than fetching a snapshot', () => {
  const limit = (location: LocationOf<'s3'>, memory: string) =>
    podFrom(location, '', memory).all[0]?.resources?.limits?.memory;
  const archive = { ...bucket, archive: { latest: true } };
  assert.deepEqual([limit(bucket, '4Gi'), limit(archive, '4Gi'), limit(archive, '128Mi')], ['512Mi', '4Gi', '256Mi']);
});

test("a seed Pod requests disk space only if it works on the node's disk", () => {
  const requested = (medium: '' | 'Memory') =>
    podFrom(bucket, medium).all.flatMap(({ resources }) => resources?.requests?.['ephemeral-storage'] ?? []);
  assert.deepEqual(requested('Memory'), ['3328Mi']);
  assert.deepEqual(requested(''), []);
});
