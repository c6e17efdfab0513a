/** Crash tests in which an EtcdCluster cannot start as written and a single edit corrects it. */
import assert from 'node:assert/strict';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { applyFromSnapshot, assertSeeded, KEY } from '../restore/seeding.crashes.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

const source = (claimName: string) => ({ restore: { source: { pvc: { claimName, subPath: 'last.db' } } } });

type Correction = {
  readonly what: string;
  readonly wrong: Record<string, unknown>;
  /** A JSON merge patch, in which null removes a field. */
  readonly corrected: Record<string, unknown>;
  readonly verify: (harness: Harness) => void;
};

const storageOf = ({ volumes }: Harness): readonly unknown[] =>
  volumes.map(({ spec }) => [spec?.storageClassName, spec?.resources?.requests?.storage]);

const corrections: readonly Correction[] = [
  {
    what: 'a StorageClass that does not exist',
    wrong: { storage: { size: '2Gi', storageClassName: 'fsat' } },
    corrected: { storage: { storageClassName: 'fast' } },
    verify: (harness) => assert.deepEqual(storageOf(harness), Array(3).fill(['fast', '2Gi'])),
  },
  {
    what: 'a StorageClass instead of the default one',
    wrong: { storage: { size: '2Gi', storageClassName: 'fsat' } },
    corrected: { storage: { storageClassName: null } },
    verify: (harness) => assert.deepEqual(storageOf(harness), Array(3).fill([undefined, '2Gi'])),
  },
  {
    what: 'a size that no node can provide',
    wrong: { storage: { size: '900Ti' } },
    corrected: { storage: { size: '1Gi' } },
    verify: (harness) => assert.deepEqual(storageOf(harness), Array(3).fill([undefined, '1Gi'])),
  },
  {
    what: 'memory instead of volumes',
    wrong: { storage: { medium: 'Memory', size: '256Mi' } },
    corrected: { storage: { medium: '', size: '1Gi' } },
    verify: (harness) => assert.deepEqual(storageOf(harness), Array(3).fill([undefined, '1Gi'])),
  },
  {
    what: 'volumes instead of memory',
    wrong: { storage: { size: '1Gi' } },
    corrected: { storage: { medium: 'Memory', size: '256Mi' } },
    verify: (harness) => assert.deepEqual(storageOf(harness), []),
  },
  {
    what: 'a node that does not exist',
    wrong: { nodeSelector: { disk: 'none-such' } },
    corrected: { nodeSelector: null },
    verify: ({ pods }) => assert.ok(pods.every(({ spec }) => spec?.nodeSelector?.disk === undefined)),
  },
  {
    what: 'a snapshot instead of an empty cluster',
    wrong: { bootstrap: source('none-such') },
    corrected: { bootstrap: null },
    verify: ({ quorum }) => assert.equal(quorum?.status?.restored, undefined),
  },
];

const fromCorrections = corrections.map(
  ({ what, wrong, corrected, verify }): CrashTest => ({
    name: `bootstraps after one edit when the spec asked for ${what}`,
    setup: async (harness) => {
      harness.kubelet.makeUnschedulable(new RegExp(`^${CLUSTER}-`));
      harness.apply(wrong);
      await harness.until(({ pods }) => pods.length > 0, 'the controller has created a Pod that cannot start');
      await harness.advance(10_000);
    },
    run: async (harness) => {
      harness.edit(corrected);
      await harness.advance(2_000);
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
    },
    verify: async (harness) => {
      verify(harness);
      assert.equal((await harness.membership())?.members.length, 3);
    },
  }),
);

const from = (claimName: string, subPath: string) => ({
  bootstrap: { restore: { source: { pvc: { claimName, subPath } } } },
});

export const crashTests: readonly CrashTest[] = [
  ...fromCorrections,
  {
    name: 'bootstraps from the correct snapshot after one edit when the spec named the wrong one',
    setup: async (harness) => {
      await applyFromSnapshot(1)(harness);
      harness.edit(from('backups', 'none-such.db'));
      await harness.until(
        ({ quorum }) => quorum?.status?.operation?.recovery?.source === 'pvc://backups/none-such.db',
        'the controller is restoring the wrong snapshot',
      );
    },
    run: async (harness) => {
      harness.edit(from('backups', KEY));
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
    },
    verify: assertSeeded(1),
  },
  {
    name: 'bootstraps from a snapshot after one edit when the spec had omitted it',
    setup: async (harness) => {
      await applyFromSnapshot(1)(harness);
      harness.kubelet.makeUnschedulable(new RegExp(`^${CLUSTER}-`));
      harness.edit({ bootstrap: null });
      await harness.until(({ quorum }) => quorum?.status?.bootstrap !== undefined, 'an empty cluster is bootstrapping');
    },
    run: async (harness) => {
      harness.edit(from('backups', KEY));
      await harness.advance(2_000);
      harness.kubelet.makeUnschedulable(undefined);
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
    },
    verify: assertSeeded(1),
  },
  {
    name: 'bootstraps after one edit when the spec named a Secret that does not exist',
    setup: async (harness) => {
      putCertificates(harness);
      harness.apply({ replicas: 3, tls: { ...fullTls, peer: { secretRef: { name: 'pere' } } } });
      await harness.until(
        ({ quorum }) => quorum?.status?.conditions?.some(({ reason }) => reason === 'SecretMissing') === true,
        'the missing Secret is reported',
      );
    },
    run: async (harness) => {
      harness.edit({ tls: fullTls });
      await harness.settled();
    },
    verify: async (harness) => assert.equal((await harness.membership())?.members.length, 3),
  },
  {
    name: 'keeps the volumes of a cluster that bootstrapped just before an edit switched it to memory',
    setup: async (harness) => {
      harness.kubelet.makeUnschedulable(new RegExp(`^${CLUSTER}-`));
      harness.apply({ replicas: 1 });
      await harness.until(({ pods }) => pods.length === 1, 'Crossplane and the controller have created their objects');
      harness.crossplane.stop();
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(({ quorum }) => quorum?.status?.clusterID !== undefined, 'the cluster has bootstrapped');
      assert.equal(
        harness.etcdCluster?.status?.clusterID,
        undefined,
        'the EtcdCluster does not have the cluster ID yet',
      );
    },
    run: async (harness) => {
      harness.edit({ storage: { medium: 'Memory', size: '256Mi' } });
      harness.crossplane.start();
      await harness.until(
        ({ etcdCluster }) => etcdCluster?.status?.conditions?.some(({ reason }) => reason === 'StorageKept') === true,
        'the EtcdCluster reports StorageKept',
      );
      await harness.advance(60_000);
    },
    verify: (harness) => {
      assert.equal(harness.volumes.length, 1);
      assert.equal(harness.member(0).spec.storage.medium, '');
    },
    // The controller writes nothing in this test.
    skipCrashes: true,
  },
];
