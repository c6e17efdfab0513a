/**
 * The API server accepts any change to an EtcdCluster whose status has no cluster ID, and backup tools restore objects
 * without their status. A running cluster must therefore keep its storage and TLS settings even if other records are
 * lost at the same time.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DATA_VOLUME } from '../../../api/names.ts';
import { type KubeObject, type Resource, resources } from '../../../runtime/ports/kube.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { assertInvariants } from '../support/final-state.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';

type Spec = Record<string, unknown>;

const clearStatus = (harness: Harness, resource: Resource, names: readonly string[]): void => {
  for (const name of names) {
    harness.change(resource, name, (object: KubeObject & { status?: unknown }) => {
      delete object.status;
    });
  }
};
const clearClusterStatus = (harness: Harness): void => clearStatus(harness, resources.etcdclusters, [CLUSTER]);
const clearMemberStatus = (harness: Harness): void =>
  clearStatus(
    harness,
    resources.etcdmembers,
    harness.members.map(({ metadata }) => metadata.name),
  );

/** Ways in which a user or tool can lose the records. Each one finishes by applying the edit. */
const losses: Readonly<Record<string, (harness: Harness, edit: Spec) => void>> = {
  'the status of every object': (harness, edit) => {
    clearClusterStatus(harness);
    clearMemberStatus(harness);
    clearStatus(harness, resources.etcdquorums, [CLUSTER]);
    harness.edit(edit);
  },
  'the EtcdQuorum and the status of all other objects': (harness, edit) => {
    clearClusterStatus(harness);
    clearMemberStatus(harness);
    harness.remove(resources.etcdquorums, CLUSTER);
    harness.edit(edit);
  },
  'the EtcdQuorum and the EtcdCluster, which is reapplied': (harness, edit) => {
    harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
    harness.remove(resources.etcdquorums, CLUSTER);
    harness.apply({ replicas: 3, ...edit });
  },
};

const changes: readonly { readonly what: string; readonly from: Spec; readonly to: Spec }[] = [
  {
    what: 'its volumes when the spec switches to memory',
    from: { storage: { size: '2Gi', storageClassName: 'slow' } },
    to: { storage: { medium: 'Memory', size: '256Mi' } },
  },
  {
    what: 'the class and size of its volumes',
    from: { storage: { size: '2Gi', storageClassName: 'slow' } },
    to: { storage: { medium: '', size: '1Gi', storageClassName: 'fast' } },
  },
  {
    what: 'its in-memory storage when the spec switches to volumes',
    from: { storage: { medium: 'Memory', size: '256Mi' } },
    to: { storage: { medium: '', size: '100Gi' } },
  },
];

/** The storage of current and future members, and the certificates that they use. */
const storageAndTls = ({ pods, members, volumes }: Harness): unknown => ({
  pods: pods.map(({ metadata, spec }) => [metadata.name, spec?.volumes?.find(({ name }) => name === DATA_VOLUME)]),
  volumes: volumes.map(({ metadata, spec }) => [metadata.name, spec?.storageClassName, spec?.resources]),
  members: members.map(({ spec }) => [spec.storage.medium, spec.volumeClaimTemplate?.spec, spec.tls]),
});

const assertUnchanged = async (from: Spec, change: (harness: Harness) => void): Promise<void> => {
  const harness = createHarness();
  putCertificates(harness);
  harness.apply({ replicas: 3, ...from });
  await harness.settled();
  await harness.put('canary', 'alive');
  const before = storageAndTls(harness);
  change(harness);
  await harness.advance(300_000);
  assert.deepEqual(storageAndTls(harness), before);
  assert.equal(await harness.read('canary'), 'alive');
  harness.close();
  assertInvariants(harness);
};

describe('a running cluster keeps', () => {
  for (const { what, from, to } of changes) {
    for (const [lost, lose] of Object.entries(losses))
      test(`${what}. Lost: ${lost}`, () => assertUnchanged(from, (harness) => lose(harness, to)));
  }

  test('its TLS. Lost: the status of every object', () =>
    assertUnchanged({ tls: { client: fullTls.client } }, (harness) =>
      losses['the status of every object']?.(harness, { tls: null }),
    ));

  // Crossplane may write the old owner reference back to orphaned objects, which are then garbage-collected with the
  // old EtcdCluster (docs/design/deletion.md#orphaning).
  for (const replicas of [1, 3]) {
    test(`its data when the spec switches to memory. Lost: the EtcdQuorum and all ${replicas} EtcdMembers`, async () => {
      const harness = createHarness();
      harness.apply({ replicas });
      await harness.settled();
      await harness.put('canary', 'alive');
      const composed = [
        { resource: resources.etcdquorums, names: [CLUSTER] },
        { resource: resources.etcdmembers, names: harness.members.map(({ metadata }) => metadata.name) },
      ];
      const owners = structuredClone(harness.quorum?.metadata.ownerReferences) ?? [];
      harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      for (const { resource, names } of composed) {
        for (const name of names) {
          harness.change<KubeObject>(resource, name, ({ metadata }) => {
            metadata.ownerReferences = owners;
          });
        }
      }
      assert.equal(harness.quorum, undefined, 'the EtcdQuorum was deleted with its old owner');
      harness.apply({ replicas, storage: { medium: 'Memory', size: '64Mi' } });
      await harness.advance(300_000);
      assert.equal(await harness.read('canary'), 'alive');
      assert.equal((await harness.membership())?.members.length, replicas);
      assert.equal(harness.pods.length, replicas);
      harness.close();
      assertInvariants(harness);
    });
  }
});
