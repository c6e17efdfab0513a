/**
 * The API server accepts any change to an EtcdCluster whose status has no cluster ID, and backup tools restore objects
 * without their status. A running cluster must therefore keep its storage and TLS settings even if other records are
 * lost at the same time.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DATA_VOLUME } from '../../api/names.ts';
import { type KubeObject, type Resource, resources } from '../../runtime/ports/kube.ts';
import { assertSound } from './ending.ts';
import { CLUSTER, openStage, type Stage } from './stage.ts';
import { both, bringCertificates } from './tls-secrets.ts';

type Spec = Record<string, unknown>;

const forget = (stage: Stage, resource: Resource, names: readonly string[]): void => {
  for (const name of names) {
    stage.change(resource, name, (object: KubeObject & { status?: unknown }) => {
      delete object.status;
    });
  }
};
const forgetClaim = (stage: Stage): void => forget(stage, resources.etcdclusters, [CLUSTER]);
const forgetMembers = (stage: Stage): void =>
  forget(
    stage,
    resources.etcdmembers,
    stage.members.map(({ metadata }) => metadata.name),
  );

/** Ways in which a user or tool can lose the records. Each one finishes by applying the edit. */
const losses: Readonly<Record<string, (stage: Stage, edit: Spec) => void>> = {
  'the status of every object': (stage, edit) => {
    forgetClaim(stage);
    forgetMembers(stage);
    forget(stage, resources.etcdquorums, [CLUSTER]);
    stage.edit(edit);
  },
  'the EtcdQuorum and the status of all other objects': (stage, edit) => {
    forgetClaim(stage);
    forgetMembers(stage);
    stage.remove(resources.etcdquorums, CLUSTER);
    stage.edit(edit);
  },
  'the EtcdQuorum and the EtcdCluster, which is reapplied': (stage, edit) => {
    stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
    stage.remove(resources.etcdquorums, CLUSTER);
    stage.apply({ replicas: 3, ...edit });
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
const homes = ({ pods, members, volumes }: Stage): unknown => ({
  pods: pods.map(({ metadata, spec }) => [metadata.name, spec?.volumes?.find(({ name }) => name === DATA_VOLUME)]),
  volumes: volumes.map(({ metadata, spec }) => [metadata.name, spec?.storageClassName, spec?.resources]),
  members: members.map(({ spec }) => [spec.storage.medium, spec.volumeClaimTemplate?.spec, spec.tls]),
});

const keepsAll = async (from: Spec, change: (stage: Stage) => void): Promise<void> => {
  const stage = openStage();
  bringCertificates(stage);
  stage.apply({ replicas: 3, ...from });
  await stage.settled();
  await stage.put('canary', 'alive');
  const before = homes(stage);
  change(stage);
  await stage.pass(300_000);
  assert.deepEqual(homes(stage), before);
  assert.equal(await stage.read('canary'), 'alive');
  stage.close();
  assertSound(stage);
};

describe('a running cluster keeps', () => {
  for (const { what, from, to } of changes) {
    for (const [lost, lose] of Object.entries(losses))
      test(`${what}. Lost: ${lost}`, () => keepsAll(from, (stage) => lose(stage, to)));
  }

  test('its TLS. Lost: the status of every object', () =>
    keepsAll({ tls: both }, (stage) => losses['the status of every object']?.(stage, { tls: null })));

  // Crossplane may write the old owner reference back to orphaned objects, which are then garbage-collected with the
  // old EtcdCluster (docs/design/deletion.md#orphaning).
  for (const replicas of [1, 3]) {
    test(`its data when the spec switches to memory. Lost: the EtcdQuorum and all ${replicas} EtcdMembers`, async () => {
      const stage = openStage();
      stage.apply({ replicas });
      await stage.settled();
      await stage.put('canary', 'alive');
      const composed = [
        { resource: resources.etcdquorums, names: [CLUSTER] },
        { resource: resources.etcdmembers, names: stage.members.map(({ metadata }) => metadata.name) },
      ];
      const owners = structuredClone(stage.quorum?.metadata.ownerReferences) ?? [];
      stage.remove(resources.etcdclusters, CLUSTER, 'Orphan');
      for (const { resource, names } of composed) {
        for (const name of names) {
          stage.change<KubeObject>(resource, name, ({ metadata }) => {
            metadata.ownerReferences = owners;
          });
        }
      }
      assert.equal(stage.quorum, undefined, 'the EtcdQuorum was deleted with its old owner');
      stage.apply({ replicas, storage: { medium: 'Memory', size: '64Mi' } });
      await stage.pass(300_000);
      assert.equal(await stage.read('canary'), 'alive');
      assert.equal((await stage.membership())?.members.length, replicas);
      assert.equal(stage.pods.length, replicas);
      stage.close();
      assertSound(stage);
    });
  }
});
