/** Changes that restart no member. */
import assert from 'node:assert/strict';
import { LABELS } from '../../../api/names.ts';
import { type KubeObject, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, NAMESPACE } from '../support/harness.ts';
import { reported } from '../support/observe.ts';

export const crashTests: readonly CrashTest[] = [
  {
    name: 'restores labels that were removed from a Pod and a volume',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata;
      const { name: volume } = harness.podOf(2).metadata;
      const strip = ({ metadata }: Stored<KubeObject>): void => {
        metadata.labels = {};
      };
      harness.change(resources.pods, pod.name, strip);
      harness.change(resources.persistentvolumeclaims, volume, strip);
      harness.change(resources.pods, harness.podOf(0).metadata.name, ({ metadata: { labels = {} } }) => {
        delete labels['app.kubernetes.io/name'];
      });
      const labelled = ({ metadata: { labels } }: Stored<KubeObject>): boolean =>
        [LABELS.member, 'app.kubernetes.io/name'].every((key) => labels?.[key] !== undefined);
      await harness.until(({ volumes, pods }) => [...volumes, ...pods].every(labelled), 'the labels are restored');
      await harness.settled();
      assert.equal(harness.podOf(1).metadata.uid, pod.uid, 'the controller did not replace the Pod');
      assert.equal(harness.podOf(2).metadata.name, volume);
    },
    verify: assertCanary,
  },
  {
    name: 'expands the volumes when the storage size is increased',
    setup: (harness) => bootstrapped(harness, { storage: { size: '1Gi' } }),
    run: async (harness) => {
      harness.edit({ storage: { size: '2Gi' } });
      await harness.settled();
    },
    verify: (harness) => {
      const sizes = harness.volumes.map(({ spec }) => spec?.resources?.requests?.storage);
      assert.deepEqual(sizes, ['2Gi', '2Gi', '2Gi']);
    },
  },
  {
    name: "reports, but does not modify, another application's disruption budget that has the cluster's name",
    run: async (harness) => {
      const spec = { maxUnavailable: 1, selector: { matchLabels: { app: 'orders' } } };
      const metadata = { name: CLUSTER, namespace: NAMESPACE };
      harness.store.create(resources.poddisruptionbudgets, { metadata, spec } as unknown as Obj, 'user');
      harness.apply({});
      await harness.settled();
      await harness.until(reported('BudgetTaken'), 'the budget is reported');
      assert.ok(harness.events.some(({ reason }) => reason === 'BudgetTaken'));
    },
    verify: ({ budget }) => assert.equal(budget?.spec?.maxUnavailable, 1),
    skipCrashes: true,
  },
  {
    name: 'adds and removes labels and annotations on existing objects without a restart',
    setup: (harness) =>
      bootstrapped(harness, { additionalMetadata: { labels: { team: 'a' }, annotations: { note: 'x' } } }),
    run: async (harness) => {
      const uids = harness.pods.map(({ metadata }) => metadata.uid);
      harness.edit({ additionalMetadata: { labels: { tier: 'gold', team: null }, annotations: { note: null } } });
      await harness.settled();
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        uids,
        'no Pod was recreated',
      );
    },
    verify: async (harness) => {
      assert.ok(harness.budget);
      for (const { metadata, kind } of [...harness.pods, ...harness.volumes, harness.budget]) {
        const { labels = {}, annotations = {} } = metadata;
        assert.deepEqual([labels.tier, labels.team, annotations.note], ['gold', undefined, undefined], kind);
      }
      for (const { metadata } of harness.pods) assert.equal(metadata.labels?.[LABELS.role], 'voter');
      await assertCanary(harness);
    },
  },
  {
    name: 'moves leadership off a cordoned node before its Pod is evicted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = harness.leader();
      harness.kubelet.cordon(harness.kubelet.nodeOf(harness.podOf(before).metadata.name));
      await harness.until(() => harness.leader() !== before, 'another member is the leader');
      await harness.settled();
      assert.equal(harness.pods.length, 3);
    },
    verify: assertCanary,
  },
];
