/** Bad commits that meet other events. The table in ../bad-commits has the mistakes by themselves. */

import assert from 'node:assert/strict';
import { describe } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, IMAGE_CHECK_ROLE, LABELS } from '../../../api/names.ts';
import { findCondition } from '../../../functions/composing/conditions.ts';
import { POLICY_CRD } from '../../../functions/policy/pipeline.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createCa } from '../../e2e/support/own-secrets.ts';
import type { Cases } from '../../tools/cases.ts';
import { testEach } from '../../tools/cases.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { fullTls, putCertificates, reissueCertificates } from '../certificates/tls-secrets.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';
import { CRDS, failureOf, OUT_OF_MEMORY } from './bad-commits/platform.ts';

const IN_MEMORY = { storage: { medium: 'Memory', size: '256Mi' } };
const LOW_LIMIT = { resources: { limits: { memory: '8Mi' } } };
const limitOf = ({ spec }: Pod) => spec?.containers[0]?.resources?.limits?.memory;

const isImageCheck = ({ metadata }: Pod) => metadata?.labels?.[LABELS.role] === IMAGE_CHECK_ROLE;
const memberPods = ({ pods }: Harness) => pods.filter((pod) => !isImageCheck(pod));
const conditionOf = ({ etcdCluster }: Harness, type: Parameters<typeof findCondition>[1]) =>
  findCondition(etcdCluster, type);

const prepare = (harness: Harness) => {
  harness.store.put(CRDS, POLICY_CRD);
  harness.kubelet.failPods(failureOf);
};

/** Records a violation whenever two members have a mistake at the same time. */
const watchSpread = (harness: Harness) =>
  harness.store.onChange(() => {
    const affected = memberPods(harness).filter((pod) => !pod.metadata.deletionTimestamp && failureOf(pod));
    if (affected.length > 1)
      harness.violations.push(`${affected.map(({ metadata }) => metadata.name)} have the mistake`);
  });

const isWhole = (harness: Harness) =>
  harness.quorum?.status?.members === `${harness.size}/${harness.size}` &&
  harness.quorum.status.operation === undefined &&
  memberPods(harness).length === harness.size &&
  memberPods(harness).every((pod) => failureOf(pod) === undefined && pod.status?.containerStatuses?.[0]?.ready);

const untilStalled = (harness: Harness, limitMs?: number) =>
  harness.until((now) => conditionOf(now, 'Stalled')?.status === 'True' && isWhole(now), 'all serve again', limitMs);

const limits = (memory: string) => ({ resources: { limits: { memory } } });
const hasLimit = (harness: Harness, memory: string) => harness.pods.every((pod) => limitOf(pod) === memory);
const untilTried = (harness: Harness) =>
  harness.until((now) => memberPods(now).some(failureOf), 'a member has the new settings');

const rotatesDespite = (change: Record<string, unknown>, prepareMore?: (harness: Harness) => void) =>
  withCluster(
    { tls: fullTls },
    async (harness) => {
      watchSpread(harness);
      prepareMore?.(harness);
      reissueCertificates(harness, createCa('clients-next'), createCa('peers-next'));
      await harness.until(({ quorum }) => quorum?.status?.caChange?.phase === 'TrustingBoth', 'the rotation has begun');
      harness.edit(change);
      await harness.until(({ quorum }) => quorum?.status?.caChange === undefined, 'the rotation is complete');
      await untilStalled(harness);
      await assertCanary(harness);
    },
    (harness) => [prepare, putCertificates].forEach((setUp) => void setUp(harness)),
  );

const rejectPods = (harness: Harness, isRejected: (pod: Pod) => boolean) =>
  harness.store.setAdmission((object) => {
    if (object.kind === 'Pod' && isRejected(object as never)) throw new StatusError(403, 'Forbidden', 'not allowed');
  });

const test = (spec: Record<string, unknown>, body: (harness: Harness) => Promise<void>) =>
  withCluster(spec, body, prepare);

const sequences = {
  'finishes a CA rotation despite a missing tag': rotatesDespite({ version: '3.6.99' }),
  'finishes a CA rotation despite a limit that is too low': rotatesDespite(LOW_LIMIT),
  'finishes a CA rotation despite a Pod that is not admitted': rotatesDespite(limits('9Gi'), (harness) =>
    rejectPods(harness, (pod) => limitOf(pod) === '9Gi'),
  ),

  'undoes the change and recreates other Pods without it while Crossplane is down': test({}, async (harness) => {
    watchSpread(harness);
    harness.edit({ options: { autoCompactionRetention: '9999999999999h' } });
    await untilTried(harness);
    harness.crossplane.stop();
    harness.crash();
    for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
    await harness.until((now) => now.quorum?.status?.trial?.failure !== undefined && isWhole(now), 'all serve again');
    harness.crossplane.start();
    await untilStalled(harness);
  }),

  'resumes a paused cluster with the previous settings': test({}, async (harness) => {
    watchSpread(harness);
    harness.edit({ replicas: 0 });
    await harness.until(({ pods }) => pods.length === 0, 'the cluster is paused');
    harness.edit({ replicas: 3, version: '3.6.99' });
    await untilStalled(harness, 120_000);
  }),

  'adds members with the previous settings once a learner has failed': test({ replicas: 1 }, async (harness) => {
    watchSpread(harness);
    harness.edit({ replicas: 3, version: '3.6.99' });
    await untilStalled(harness, 120_000);
  }),

  'takes the members that were updated back if the change fails on a later one': test({}, async (harness) => {
    const last = harness.podOf(harness.leader()).metadata.name;
    harness.kubelet.failPods((pod) => (pod.metadata.name === last && limitOf(pod) ? OUT_OF_MEMORY : undefined));
    harness.edit(limits('1Gi'));
    await harness.until(
      (now) => isWhole(now) && conditionOf(now, 'Stalled')?.status === 'True' && !now.pods.some(limitOf),
      'all are back',
    );
  }),

  'watches the first member with a lower limit, and gives up after one kill': test({}, async (harness) => {
    harness.edit(limits('40Mi'));
    await harness.advance(25_000);
    const [first, second] = harness.pods.filter(limitOf);
    assert.deepEqual([first !== undefined, second], [true, undefined]);
    harness.kubelet.kill(first?.metadata.name ?? '', OUT_OF_MEMORY.exit);
    await harness.until((now) => isWhole(now) && !now.pods.some(limitOf), 'the member is back', 10_000);
    await untilStalled(harness, 60_000);
    assert.match(conditionOf(harness, 'Stalled')?.message ?? '', /spec.resources .* OutOfMemory/);
  }),

  'keeps a higher minor version that may have migrated the data, and rolls back the rest': test(
    { replicas: 1 },
    async (harness) => {
      harness.edit({ version: '3.7.3', ...LOW_LIMIT });
      await untilStalled(harness, 120_000);
      assert.match(conditionOf(harness, 'Stalled')?.message ?? '', /change of spec.resources failed/);
      assert.match(harness.podOf(0).spec?.containers[0]?.image ?? '', /v3.7.3$/);
      harness.edit(limits('1Gi'));
      await harness.settled();
    },
  ),

  'returns from a higher minor version while the others run the lower one': test({}, async (harness) => {
    harness.edit({ version: '3.7.3', ...LOW_LIMIT });
    await untilStalled(harness, 120_000);
    assert.equal(harness.quorum?.status?.version, '3.6.16');
  }),

  'waits for a new node for a zonal volume, even if its zone has only one': test({}, async (harness) => {
    const zone = 'topology.kubernetes.io/zone';
    const { store, kubelet } = harness;
    // The fake scheduler takes the value in a volume's affinity for the name of a node.
    for (const { metadata, ...node } of store.list(resources.nodes))
      store.put(resources.nodes, {
        ...node,
        metadata: { ...metadata, labels: { ...metadata.labels, [zone]: metadata.name } },
      });
    for (const volume of store.list(resources.persistentvolumes))
      store.put(
        resources.persistentvolumes,
        JSON.parse(JSON.stringify(volume).replace('kubernetes.io/hostname', zone)),
      );
    const isLarge = ({ spec }: Pod): boolean => spec?.containers[0]?.resources?.requests?.memory === '32Gi';
    kubelet.failPods((pod) => (isLarge(pod) ? { unschedulable: true } : undefined));
    harness.edit({ resources: { requests: { memory: '32Gi' } } });
    await harness.advance(150_000);
    kubelet.failPods(undefined);
    await harness.until(({ pods }) => pods.length === 3 && pods.every(isLarge), 'all members are updated');
    await harness.settled();
  }),

  'commits filler entries once, before the first member gets etcd 3.7': test({}, async (harness) => {
    const fillers = () => harness.etcd.calls.filter(({ operation }) => operation === 'commitFiller').length;
    harness.edit({ version: '3.6.17' });
    await harness.until(({ quorum }) => quorum?.status?.version === '3.6.17', 'the patch release runs');
    await harness.settled();
    assert.equal(fillers(), 0);
    harness.edit({ version: '3.7.3' });
    await harness.until(({ quorum }) => quorum?.status?.version?.endsWith('3.7.3') === true, 'a member runs 3.7');
    assert.equal(fillers(), 1);
    await harness.settled();
    assert.equal(fillers(), 1);
  }),

  'starts the rollout by itself once the image can be pulled': test({}, async (harness) => {
    harness.edit({ version: '3.6.99' });
    await untilStalled(harness);
    harness.kubelet.failPods(undefined);
    await harness.until(({ quorum }) => quorum?.status?.version === '3.6.99', 'all members are updated');
    await harness.settled();
    assert.equal(harness.quorum?.status?.servedSettings?.version, '3.6.99');
  }),

  'tries a failed change again on request': test({}, async (harness) => {
    harness.edit(LOW_LIMIT);
    await untilStalled(harness);
    harness.kubelet.failPods(undefined);
    await harness.advance(600_000);
    assert.ok(!harness.pods.some(limitOf));
    harness.change(resources.etcdmembers, 'demo-0', ({ metadata }) => {
      metadata.annotations = { ...metadata.annotations, [ANNOTATIONS.retry]: '' };
    });
    await harness.until((now) => now.pods.length === 3 && hasLimit(now, '8Mi'), 'all members are updated');
    await harness.settled();
  }),

  'upgrades without the image check if the namespace rejects its Pods': test({}, async (harness) => {
    rejectPods(harness, isImageCheck);
    harness.edit({ version: '3.6.17' });
    await harness.until(({ quorum }) => quorum?.status?.version === '3.6.17', 'all members are updated', 60_000);
    await harness.settled();
  }),

  'offers no recovery at first for members that lack memory, and gives them all the edit that repairs them': test(
    limits('100Mi'),
    async (harness) => {
      harness.kubelet.failPods((pod) => (['100Mi', '200Mi'].includes(limitOf(pod) ?? '') ? OUT_OF_MEMORY : undefined));
      for (const { metadata } of harness.pods.slice(1)) harness.kubelet.kill(metadata.name, OUT_OF_MEMORY.exit);
      await harness.advance(300_000);
      assert.equal(conditionOf(harness, 'Stalled')?.reason, 'OutOfMemory');
      assert.match(conditionOf(harness, 'Available')?.message ?? '', /no recovery is needed/);
      await harness.advance(1_800_000);
      assert.match(conditionOf(harness, 'Available')?.message ?? '', /recovery: \{survivor: demo-0/);

      harness.edit(limits('200Mi'));
      await harness.advance(300_000);
      const down = () => harness.pods.slice(1).map(limitOf);
      assert.deepEqual(down(), ['200Mi', '200Mi'], 'they do not return to a limit that failed too');
      harness.edit(limits('1Gi'));
      await harness.advance(10_000);
      assert.deepEqual(down(), ['1Gi', '1Gi']);
      await harness.settled();
      assert.ok(hasLimit(harness, '1Gi'));
    },
  ),

  'updates both members of a cluster of two, which has no quorum while either restarts': test(
    { replicas: 2 },
    async (harness) => {
      harness.edit(limits('1Gi'));
      await harness.until((now) => now.pods.length === 2 && hasLimit(now, '1Gi'), 'both are updated', 90_000);
      await harness.settled();
    },
  ),

  'gives in-memory members a higher quota during an alarm, when no stand-in can join': test(
    { ...IN_MEMORY, version: '3.5.35', options: { quotaBackendBytes: 1 } },
    async (harness) => {
      harness.etcd.raiseAlarm(harness.member(0).status?.memberID ?? '', 'NOSPACE');
      await harness.advance(60_000);
      const config = /quota-backend-bytes: 2$/m;
      harness.edit({ options: { quotaBackendBytes: 2 } });
      const isUpdated = ({ metadata }: Pod) => config.test(metadata?.annotations?.[ANNOTATIONS.config] ?? '');
      await harness.until((now) => isWhole(now) && now.pods.every(isUpdated), 'all are updated', 120_000);
      assert.equal(harness.changes.filter((change) => change.startsWith('ReplaceMember')).length, 3);
    },
  ),

  'replaces an in-memory member that the edit repairs': test({ ...IN_MEMORY, ...limits('100Mi') }, async (harness) => {
    const { name } = harness.podOf(1).metadata;
    harness.kubelet.failPods((pod) => (pod.metadata.name === name ? OUT_OF_MEMORY : undefined));
    harness.kubelet.kill(name, OUT_OF_MEMORY.exit);
    await harness.until((now) => conditionOf(now, 'Stalled')?.reason === 'OutOfMemory', 'the failure is reported');
    harness.edit(limits('768Mi'));
    await harness.settled();
    assert.ok(hasLimit(harness, '1Gi'));
  }),
};

const cases: Cases = new Map(Object.entries(sequences));

describe('a cluster that gets a bad commit', () => testEach(cases));
