/** Scenarios in which an EtcdCluster cannot start as written and a single edit corrects it. */
import assert from 'node:assert/strict';
import type { Scenario } from './scenario.ts';
import { claimWithSnapshot, hasBegun, KEY } from './seeding-scenarios.ts';
import { CLUSTER, type Stage } from './stage.ts';
import { both, bringCertificates } from './tls-secrets.ts';

const source = (claimName: string) => ({ restore: { source: { pvc: { claimName, subPath: 'last.db' } } } });

type Correction = {
  readonly what: string;
  readonly wrong: Record<string, unknown>;
  /** A JSON merge patch, in which null removes a field. */
  readonly right: Record<string, unknown>;
  readonly ends: (stage: Stage) => void;
};

const storageOf = ({ volumes }: Stage): readonly unknown[] =>
  volumes.map(({ spec }) => [spec?.storageClassName, spec?.resources?.requests?.storage]);

const corrections: readonly Correction[] = [
  {
    what: 'a StorageClass that does not exist',
    wrong: { storage: { size: '2Gi', storageClassName: 'fsat' } },
    right: { storage: { storageClassName: 'fast' } },
    ends: (stage) => assert.deepEqual(storageOf(stage), Array(3).fill(['fast', '2Gi'])),
  },
  {
    what: 'a StorageClass instead of the default one',
    wrong: { storage: { size: '2Gi', storageClassName: 'fsat' } },
    right: { storage: { storageClassName: null } },
    ends: (stage) => assert.deepEqual(storageOf(stage), Array(3).fill([undefined, '2Gi'])),
  },
  {
    what: 'a size that no node can provide',
    wrong: { storage: { size: '900Ti' } },
    right: { storage: { size: '1Gi' } },
    ends: (stage) => assert.deepEqual(storageOf(stage), Array(3).fill([undefined, '1Gi'])),
  },
  {
    what: 'memory instead of volumes',
    wrong: { storage: { medium: 'Memory', size: '256Mi' } },
    right: { storage: { medium: '', size: '1Gi' } },
    ends: (stage) => assert.deepEqual(storageOf(stage), Array(3).fill([undefined, '1Gi'])),
  },
  {
    what: 'volumes instead of memory',
    wrong: { storage: { size: '1Gi' } },
    right: { storage: { medium: 'Memory', size: '256Mi' } },
    ends: (stage) => assert.deepEqual(storageOf(stage), []),
  },
  {
    what: 'a node that does not exist',
    wrong: { nodeSelector: { disk: 'none-such' } },
    right: { nodeSelector: null },
    ends: ({ pods }) => assert.ok(pods.every(({ spec }) => spec?.nodeSelector?.disk === undefined)),
  },
  {
    what: 'a snapshot instead of an empty cluster',
    wrong: { bootstrap: source('none-such') },
    right: { bootstrap: null },
    ends: ({ quorum }) => assert.equal(quorum?.status?.restored, undefined),
  },
];

const fromCorrections = corrections.map(
  ({ what, wrong, right, ends }): Scenario => ({
    name: `bootstraps after one edit when the spec asked for ${what}`,
    before: async (stage) => {
      stage.kubelet.refuse(new RegExp(`^${CLUSTER}-`));
      stage.apply(wrong);
      await stage.until(({ pods }) => pods.length > 0, 'the controller has created a Pod that cannot start');
      await stage.pass(10_000);
    },
    play: async (stage) => {
      stage.edit(right);
      await stage.pass(2_000);
      stage.kubelet.refuse(undefined);
      await stage.settled();
    },
    ends: async (stage) => {
      ends(stage);
      assert.equal((await stage.membership())?.members.length, 3);
    },
  }),
);

const from = (claimName: string, subPath: string) => ({
  bootstrap: { restore: { source: { pvc: { claimName, subPath } } } },
});

export const correctedScenarios: readonly Scenario[] = [
  ...fromCorrections,
  {
    name: 'bootstraps from the correct snapshot after one edit when the spec named the wrong one',
    before: async (stage) => {
      await claimWithSnapshot(1)(stage);
      stage.edit(from('backups', 'none-such.db'));
      await stage.until(
        ({ quorum }) => quorum?.status?.operation?.recovery?.source === 'pvc://backups/none-such.db',
        'the controller is restoring the wrong snapshot',
      );
    },
    play: async (stage) => {
      stage.edit(from('backups', KEY));
      stage.kubelet.hold(undefined);
      await stage.settled();
    },
    ends: hasBegun(1),
  },
  {
    name: 'bootstraps from a snapshot after one edit when the spec had omitted it',
    before: async (stage) => {
      await claimWithSnapshot(1)(stage);
      stage.kubelet.refuse(new RegExp(`^${CLUSTER}-`));
      stage.edit({ bootstrap: null });
      await stage.until(({ quorum }) => quorum?.status?.bootstrap !== undefined, 'an empty cluster is bootstrapping');
    },
    play: async (stage) => {
      stage.edit(from('backups', KEY));
      await stage.pass(2_000);
      stage.kubelet.refuse(undefined);
      stage.kubelet.hold(undefined);
      await stage.settled();
    },
    ends: hasBegun(1),
  },
  {
    name: 'bootstraps after one edit when the spec named a Secret that does not exist',
    before: async (stage) => {
      bringCertificates(stage);
      stage.apply({ replicas: 3, tls: { ...both, peer: { secretRef: { name: 'pere' } } } });
      await stage.until(
        ({ quorum }) => quorum?.status?.conditions?.some(({ reason }) => reason === 'SecretMissing') === true,
        'the missing Secret is reported',
      );
    },
    play: async (stage) => {
      stage.edit({ tls: both });
      await stage.settled();
    },
    ends: async (stage) => assert.equal((await stage.membership())?.members.length, 3),
  },
  {
    name: 'keeps the volumes of a cluster that bootstrapped just before an edit switched it to memory',
    before: async (stage) => {
      stage.kubelet.refuse(new RegExp(`^${CLUSTER}-`));
      stage.apply({ replicas: 1 });
      await stage.until(({ pods }) => pods.length === 1, 'Crossplane and the controller have created their objects');
      stage.crossplane.stop();
      stage.kubelet.refuse(undefined);
      await stage.until(({ quorum }) => quorum?.status?.clusterID !== undefined, 'the cluster has bootstrapped');
      assert.equal(stage.etcdCluster?.status?.clusterID, undefined, 'the EtcdCluster does not have the cluster ID yet');
    },
    play: async (stage) => {
      stage.edit({ storage: { medium: 'Memory', size: '256Mi' } });
      stage.crossplane.start();
      await stage.until(
        ({ etcdCluster }) => etcdCluster?.status?.conditions?.some(({ reason }) => reason === 'StorageKept') === true,
        'the EtcdCluster reports StorageKept',
      );
      await stage.pass(60_000);
    },
    ends: (stage) => {
      assert.equal(stage.volumes.length, 1);
      assert.equal(stage.member(0).spec.storage.medium, '');
    },
    // The controller writes nothing in this scenario.
    immortal: true,
  },
];
