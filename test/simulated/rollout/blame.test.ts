/** A change that does harm after a good start reaches one member only, and a fault of the platform is not blamed on it. */

import assert from 'node:assert/strict';
import { describe } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, IMAGE_CHECK_ROLE, LABELS } from '../../../api/names.ts';
import { findCondition } from '../../../functions/composing/conditions.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { inMemory } from '../../e2e/support/etcd-cluster.ts';
import { createCa } from '../../e2e/support/own-secrets.ts';
import type { Cases } from '../../tools/cases.ts';
import { testEach } from '../../tools/cases.ts';
import type { PodFailure } from '../../tools/fakes/fake-kubelet.ts';
import { INSTANT_PLATFORM, type Platform } from '../../tools/fakes/fake-platform.ts';
import { fullTls, putCertificates, reissueCertificates } from '../certificates/tls-secrets.ts';
import { makeSlow, podAt } from '../members/slow-disks.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { reportCpuUse } from '../support/cpu-use.ts';
import type { Harness } from '../support/harness.ts';

type Test = (pod: Pod) => boolean;

const OPTION = { options: { snapshotCount: 20_000 } };
const REQUESTS = { resources: { requests: { cpu: '200m', memory: '256Mi' } } };
const LABEL = { podMetadata: { labels: { tier: 'gold' } } };
const CRASH = { exitCode: 2, terminationMessage: 'panic: unlucky' };
const UNPULLABLE = { waiting: { reason: 'ImagePullBackOff', message: 'unreachable' } };
const STUCK = { waiting: { reason: 'ContainerCreating' } };

const configOf = ({ metadata }: Pod) => metadata?.annotations?.[ANNOTATIONS.config] ?? '';
const hasOption: Test = (pod) => configOf(pod).includes('snapshot-count: 20000');
const hasRequests: Test = ({ spec }) => spec?.containers[0]?.resources?.requests?.cpu === '200m';
const hasLabel: Test = ({ metadata }) => metadata?.labels?.tier === 'gold';
const hasLimit: Test = ({ spec }) => spec?.containers[0]?.resources?.limits !== undefined;
const isCheck: Test = ({ metadata }) => metadata?.labels?.[LABELS.role] === IMAGE_CHECK_ROLE;
const isServing: Test = ({ metadata, status }) =>
  metadata?.labels?.[LABELS.role] === 'voter' && status?.containerStatuses?.[0]?.ready === true;

const stalled = ({ etcdCluster }: Harness) => findCondition(etcdCluster, 'Stalled');
const isReady = ({ etcdCluster }: Harness) => findCondition(etcdCluster, 'Ready')?.status === 'True';
const uids = ({ pods }: Harness) => pods.map(({ metadata }) => metadata.uid);
const memberID = (harness: Harness, { metadata }: Pod) =>
  harness.members.find(({ status }) => status?.podName === metadata?.name)?.status?.memberID ?? '';

const forbid = (harness: Harness, what: string, holds: () => boolean) =>
  harness.store.onChange(() => void (holds() && !harness.violations.includes(what) && harness.violations.push(what)));

const forbidSpread = (harness: Harness, has: Test) =>
  forbid(harness, 'two members have the change', () => harness.pods.filter(has).length > 1);

const forbidBlame = (harness: Harness) =>
  forbid(harness, 'the change was blamed', () => stalled(harness)?.reason === 'RolloutFailed');

const untilCanary = async (harness: Harness, has: Test): Promise<Stored<Pod>> => {
  const find = () => harness.pods.find((pod) => has(pod) && isServing(pod));
  await harness.until(() => find() !== undefined, 'a member serves with the change');
  await harness.advance(5_000);
  return find() ?? assert.fail('the canary still serves');
};

const untilApplied = async (harness: Harness, has: Test) => {
  await harness.until(({ pods, size }) => pods.length === size && pods.every(has), 'all have the change', 3_600_000);
  await harness.settled();
  await assertCanary(harness);
};

const untilRolledBack = async (harness: Harness, has: Test, message: RegExp) => {
  await harness.until((now) => stalled(now)?.reason === 'RolloutFailed', 'the change is given up', 900_000);
  assert.match(stalled(harness)?.message ?? '', message);
  await harness.advance(60_000);
  assert.deepEqual([harness.pods.filter(has), harness.pods.filter(isServing).length], [[], harness.size]);
  await assertCanary(harness);
};

const follower = (harness: Harness) => harness.podOf(harness.leader() === 2 ? 1 : 2).metadata.name;

const failPod = (harness: Harness, name: string, failure: PodFailure) =>
  harness.kubelet.failPods(({ metadata }) => (metadata.name === name ? failure : undefined));

/** The readiness probe of such Pods fails, although etcd runs. */
const makeUnready = (harness: Harness, isUnready: Test) => {
  const { probe } = harness.etcd;
  const { readyz } = probe;
  Object.assign(probe, {
    readyz: (url: string) => (isUnready(podAt(harness, url) ?? {}) ? Promise.resolve({ ok: false }) : readyz(url)),
  });
};

const soaks = (change: Record<string, unknown>, has: Test, spec: Record<string, unknown> = {}) =>
  withCluster(spec, async (harness) => {
    harness.edit(change);
    await untilCanary(harness, has);
    await harness.advance(20_000);
    assert.deepEqual([harness.pods.filter(has).length, isReady(harness)], [1, false]);
    await harness.advance(25_000);
    assert.ok(harness.pods.every(has) && isReady(harness), 'only the first member waits');
    assert.equal(harness.quorum?.status?.trial, undefined);
  });

const soak = {
  'gives an option to one member for 30 seconds': soaks(OPTION, hasOption),
  'gives a label to one member for 30 seconds': soaks(LABEL, hasLabel),
  'is not ready before its only member has served for 30 seconds': soaks(OPTION, hasOption, { replicas: 1 }),
  'waits only once in a cluster of two': soaks(OPTION, hasOption, { replicas: 2 }),

  'gives new CAs to one member for 30 seconds': withCluster(
    { tls: fullTls },
    async (harness) => {
      const before = uids(harness);
      const isNew: Test = ({ metadata }) => !before.includes(metadata?.uid ?? '');
      reissueCertificates(harness, createCa('clients-next'), createCa('peers-next'));
      await untilCanary(harness, isNew);
      await harness.advance(20_000);
      assert.equal(harness.pods.filter(isNew).length, 1);
      await harness.advance(20_000);
      assert.ok(harness.pods.every(isNew));
    },
    putCertificates,
  ),

  'starts the 30 seconds again after the member was unready': withCluster({}, async (harness) => {
    harness.edit(OPTION);
    await untilCanary(harness, hasOption);
    const until = harness.clock.now() + 20_000;
    makeUnready(harness, (pod) => hasOption(pod) && harness.clock.now() < until);
    await harness.advance(45_000);
    assert.equal(harness.pods.filter(hasOption).length, 1);
    await untilApplied(harness, hasOption);
    assert.equal(harness.kubelet.starts.length, 6, 'each member restarts once');
  }),

  'does not wait while the change makes room in a full database': withCluster(
    { version: '3.5.35', options: { quotaBackendBytes: 1 } },
    async (harness) => {
      harness.etcd.raiseAlarm(memberID(harness, harness.podOf(2)), 'NOSPACE');
      await harness.advance(60_000);
      harness.edit({ options: { quotaBackendBytes: 2 } });
      const isUpdated: Test = (pod) => /quota-backend-bytes: 2$/m.test(configOf(pod));
      await harness.until(({ pods }) => pods.length === 3 && pods.every(isUpdated), 'all are updated', 20_000);
    },
  ),

  'stops no member for a quota that the data does not fit, until it does': withCluster(
    { version: '3.5.35' },
    async (harness) => {
      const fragment = (bytes: bigint) => {
        for (const { metadata } of harness.pods) harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), bytes);
      };
      const hasQuota: Test = (pod) => configOf(pod).includes('quota-backend-bytes: 10000000');
      fragment(9_000_000n);
      const before = uids(harness);
      harness.edit({ options: { quotaBackendBytes: 10_000_000 } });
      await harness.advance(120_000);
      assert.deepEqual([uids(harness), stalled(harness)?.reason], [before, 'OptionsRefused']);
      assert.match(stalled(harness)?.message ?? '', /spec.options.quotaBackendBytes/);
      harness.remove(resources.pods, follower(harness));
      await harness.advance(10_000);
      assert.deepEqual([harness.pods.filter(isServing).length, harness.pods.some(hasQuota)], [3, false]);
      fragment(-5_000_000n);
      await untilApplied(harness, hasQuota);
    },
  ),
};

const harm = {
  ...Object.fromEntries(
    [3, 1].map((replicas) => [
      `rolls back a limit that gets the Pod evicted, with ${replicas} on volumes`,
      withCluster({ replicas }, async (harness) => {
        forbidSpread(harness, hasLimit);
        harness.edit({ resources: { limits: { 'ephemeral-storage': '500m' } } });
        await untilRolledBack(harness, hasLimit, /spec.resources .* Evicted.* ephemeral/);
        assert.equal(harness.kubelet.starts.length, replicas + 2, 'one eviction is enough');
      }),
    ]),
  ),

  'keeps the members in memory if the stand-in has a node, but never gets a container': withCluster(
    { storage: inMemory },
    async (harness) => {
      const before = uids(harness);
      const hasToleration: Test = ({ spec }) => spec?.tolerations?.some(({ key }) => key === 'pool') === true;
      harness.kubelet.failPods((pod) => (hasToleration(pod) ? STUCK : undefined));
      forbid(harness, 'a member was replaced', () => !before.every((uid) => uids(harness).includes(uid)));
      harness.edit({ tolerations: [{ key: 'pool', operator: 'Exists' }] });
      await harness.until(
        (now) => now.quorum?.status?.trial?.earlierFailures !== undefined,
        'one attempt has failed',
        900_000,
      );
      await harness.until((now) => stalled(now)?.reason === 'RolloutFailed', 'the change is given up', 900_000);
    },
  ),

  'rolls back a change after which etcd restarts twice': withCluster({}, async (harness) => {
    forbidSpread(harness, hasOption);
    harness.edit(OPTION);
    for (const _ of [1, 2]) {
      harness.kubelet.kill((await untilCanary(harness, hasOption)).metadata.name, CRASH);
      await harness.until(({ pods }) => !pods.some(hasOption), 'the member is back', 10_000);
      assert.equal(stalled(harness)?.status, 'False');
    }
    await untilRolledBack(harness, hasOption, /snapshotCount .* Restarted/);
  }),

  'rolls back a lower quota after one alarm, and accepts writes again': withCluster({}, async (harness) => {
    const hasQuota: Test = (pod) => configOf(pod).includes('quota-backend-bytes: 10000000');
    forbidSpread(harness, hasQuota);
    harness.edit({ options: { quotaBackendBytes: 10_000_000 } });
    harness.etcd.raiseAlarm(memberID(harness, await untilCanary(harness, hasQuota)), 'NOSPACE');
    await untilRolledBack(harness, hasQuota, /quotaBackendBytes .* SpaceExhausted/);
    await harness.put('after', 'the alarm');
  }),

  ...Object.fromEntries(
    Object.entries({
      hangs: (harness: Harness, { metadata }: Stored<Pod>) =>
        harness.etcd.hang(harness.kubelet.clientURL(metadata.name)),
      'is unready': (harness: Harness) => makeUnready(harness, hasLimit),
    }).map(([how, inject]) => [
      `rolls back a CPU limit after which the member ${how}, although quorum is lost meanwhile`,
      withCluster({}, async (harness) => {
        harness.edit({ resources: { requests: { cpu: '2m' }, limits: { cpu: '2m' } } });
        inject(harness, await untilCanary(harness, hasLimit));
        harness.kubelet.failPods((pod) => (hasLimit(pod) ? undefined : STUCK));
        for (const pod of harness.pods) if (!hasLimit(pod)) harness.remove(resources.pods, pod.metadata.name);
        await harness.advance(20_000);
        harness.kubelet.failPods(undefined);
        await untilRolledBack(harness, hasLimit, /spec.resources .* NotReady/);
      }),
    ]),
  ),

  'rolls back a CPU limit with which the member responds, but never becomes ready': withCluster({}, async (harness) => {
    makeUnready(harness, hasLimit);
    harness.edit({ resources: { requests: { cpu: '2m' }, limits: { cpu: '2m' } } });
    await untilRolledBack(harness, hasLimit, /spec.resources .* NotReady/);
  }),

  'stops no member for a CPU limit below their use, until they use less': withCluster({}, async (harness) => {
    const use = reportCpuUse(harness, 0.5);
    const before = uids(harness);
    harness.edit({ resources: { limits: { cpu: '200m' } } });
    await harness.advance(120_000);
    assert.deepEqual([uids(harness), stalled(harness)?.reason], [before, 'RolloutFailed']);
    assert.match(stalled(harness)?.message ?? '', /limit of 200m.*spec.resources.limits.cpu/);
    harness.remove(resources.pods, follower(harness));
    await harness.advance(10_000);
    assert.deepEqual([harness.pods.filter(isServing).length, harness.pods.some(hasLimit)], [3, false]);
    use(0.1);
    await untilApplied(harness, hasLimit);
  }),

  'rolls back a CPU limit that makes the member slow': withCluster({}, async (harness) => {
    forbidSpread(harness, hasLimit);
    const writeUntil = makeSlow(harness, hasLimit);
    harness.edit({ resources: { requests: { cpu: '2m' }, limits: { cpu: '2m' } } });
    await writeUntil(() => stalled(harness)?.status === 'True');
    await untilRolledBack(harness, hasLimit, /spec.resources .* MemberSlow/);
  }),

  ...Object.fromEntries(
    [3, 2, 1].flatMap((replicas) =>
      (
        [
          [OPTION, hasOption, 'snapshotCount'],
          [LABEL, hasLabel, 'podMetadata'],
        ] as const
      ).map(([change, has, field]) => [
        `rolls back a change of ${field} after which the member is unready, with ${replicas}`,
        withCluster({ replicas }, async (harness) => {
          const seenAt = new Map<string | undefined, number>();
          makeUnready(harness, (pod) => {
            if (!has(pod)) seenAt.delete(pod.metadata?.uid);
            else if (!seenAt.has(pod.metadata?.uid)) seenAt.set(pod.metadata?.uid, harness.clock.now());
            return harness.clock.now() - (seenAt.get(pod.metadata?.uid) ?? Number.NaN) > 10_000;
          });
          forbidSpread(harness, has);
          harness.edit(change);
          await untilRolledBack(harness, has, new RegExp(`${field} .* NotReady`));
        }),
      ]),
    ),
  ),

  'brings lost Pods back without an annotation that keeps a new Pod from starting': withCluster({}, async (harness) => {
    const hasTypo: Test = ({ metadata }) => metadata?.annotations?.['k8s.v1.cni.cncf.io/networks'] !== undefined;
    const change = { podMetadata: { annotations: { 'k8s.v1.cni.cncf.io/networks': 'stroage' } } };
    harness.kubelet.failPods((pod) => (hasTypo(pod) ? STUCK : undefined));
    harness.edit(change);
    await untilCanary(harness, hasTypo);
    harness.remove(resources.pods, harness.podOf(harness.leader()).metadata.name);
    for (const count of [2, 1]) {
      await untilApplied(harness, hasTypo);
      for (const { metadata } of harness.pods.slice(0, count)) harness.remove(resources.pods, metadata.name);
      await harness.until((now) => !now.pods.every(hasTypo) && now.pods.filter(isServing).length === 3, 'all serve');
    }
    await untilRolledBack(harness, hasTypo, /podMetadata .* ContainerNotCreated/);
    harness.edit({ podMetadata: null });
    await harness.settled();
    assert.equal(harness.quorum?.status?.metadataTrial, undefined);
  }),

  'forgets the previous labels once a Pod has started with the new ones': withCluster({}, async (harness) => {
    harness.edit(LABEL);
    await untilApplied(harness, hasLabel);
    assert.ok(harness.quorum?.status?.servedSettings?.previousMetadata);
    harness.remove(resources.pods, follower(harness));
    await harness.advance(60_000);
    const { servedSettings, metadataTrial } = harness.quorum?.status ?? {};
    assert.deepEqual([servedSettings?.previousMetadata, metadataTrial], [undefined, undefined]);
    assert.ok(harness.pods.every(hasLabel));
  }),

  'gives a label to all members at once if none serves without it': withCluster({}, async (harness) => {
    makeUnready(harness, () => !harness.pods.every(hasLabel));
    await harness.advance(60_000);
    harness.edit(LABEL);
    await harness.until(({ pods }) => pods.every(isServing), 'all serve', 20_000);
  }),
};

/** The change completes with one restart of each member, and the cluster is never Stalled. */
const completesOn = (platform: Partial<Platform>, change: Record<string, unknown>, has: Test) =>
  withCluster({}, async (harness) => {
    forbid(harness, 'the cluster is Stalled', () => stalled(harness)?.status === 'True');
    harness.slowDown({ ...INSTANT_PLATFORM, ...platform });
    harness.edit(change);
    await untilApplied(harness, has);
    assert.equal(harness.kubelet.starts.length, 6);
  });

/** The fault meets the first member with the change, whatever settings it has, and passes after nine minutes. */
const outlasts = (failure: PodFailure, reason: string, change: Record<string, unknown>, has: Test, isKept: boolean) =>
  withCluster({}, async (harness) => {
    const name = follower(harness);
    forbidBlame(harness);
    failPod(harness, name, failure);
    harness.edit(change);
    await harness.advance(540_000);
    assert.deepEqual([stalled(harness)?.reason, harness.pods.filter(has).length], [reason, isKept ? 1 : 0]);
    harness.kubelet.failPods(undefined);
    await untilApplied(harness, has);
  });

const isNewVersion: Test = ({ spec }) => spec?.containers[0]?.image?.endsWith('3.6.17') === true;

const platform = {
  'waits for volumes that attach in six minutes': completesOn({ attachMs: 370_000 }, REQUESTS, hasRequests),
  'waits for a pull that fails after a slow attachment': completesOn(
    { attachMs: 120_000, failedPulls: 2, pullMs: 30_000 },
    { version: '3.6.17' },
    isNewVersion,
  ),

  'does not blame an option for a failed pull': outlasts(UNPULLABLE, 'ImagePullFailed', OPTION, hasOption, true),
  'does not blame an option for a mount': outlasts(STUCK, 'ContainerNotCreated', OPTION, hasOption, true),
  'does not blame an option for a full node': outlasts(
    { unschedulable: true },
    'Unschedulable',
    OPTION,
    hasOption,
    true,
  ),
  'does not blame resources for a failed pull': outlasts(UNPULLABLE, 'ImagePullFailed', REQUESTS, hasRequests, true),
  'does not blame resources if the previous ones do not fit either': outlasts(
    { unschedulable: true },
    'Unschedulable',
    REQUESTS,
    hasRequests,
    false,
  ),
  'does not blame an option if etcd crashes without it too': outlasts(
    { exit: CRASH },
    'CrashLooping',
    OPTION,
    hasOption,
    false,
  ),

  ...Object.fromEntries(
    Object.entries({
      restart: (harness: Harness, name: string) => harness.kubelet.kill(name, CRASH),
      eviction: (harness: Harness, name: string) => harness.kubelet.evict(name),
    }).map(([fault, inject]) => [
      `goes on after one ${fault} of the first member, but not at once`,
      withCluster({}, async (harness) => {
        forbidBlame(harness);
        harness.edit(OPTION);
        inject(harness, (await untilCanary(harness, hasOption)).metadata.name);
        await harness.advance(25_000);
        assert.equal(harness.pods.filter(hasOption).length, 0);
        assert.match(findCondition(harness.etcdCluster, 'Progressing')?.message ?? '', /Restarted|Evicted/);
        await untilApplied(harness, hasOption);
      }),
    ]),
  ),

  'does not blame a change for an outage of the other members': withCluster({}, async (harness) => {
    harness.edit(OPTION);
    const { uid } = (await untilCanary(harness, hasOption)).metadata;
    harness.kubelet.failPods((pod) => (hasOption(pod) ? undefined : STUCK));
    for (const pod of harness.pods) if (!hasOption(pod)) harness.remove(resources.pods, pod.metadata.name);
    await harness.advance(150_000);
    harness.kubelet.failPods(undefined);
    await untilApplied(harness, hasOption);
    assert.ok(uids(harness).includes(uid), 'the canary was not taken back');
  }),

  'keeps the updated members while it compares a later one': withCluster({}, async (harness) => {
    const last = harness.podOf(harness.leader()).metadata.name;
    failPod(harness, last, { exit: CRASH });
    harness.edit(OPTION);
    await harness.advance(300_000);
    assert.equal(harness.pods.filter(hasOption).length, 2);
    harness.kubelet.failPods(undefined);
    await untilApplied(harness, hasOption);
  }),

  'gives a change up at its fourth failure, even if the previous settings fail too': withCluster(
    {},
    async (harness) => {
      harness.edit(OPTION);
      for (const _ of [1, 2, 3, 4]) {
        assert.notEqual(stalled(harness)?.reason, 'RolloutFailed');
        const { name } = (await untilCanary(harness, hasOption)).metadata;
        harness.kubelet.evict(name);
        await harness.advance(10_000);
        harness.kubelet.evict(name);
        await harness.advance(10_000);
      }
      await untilRolledBack(harness, hasOption, /Evicted/);
    },
  ),

  'does not blame a change for a member that was slow before': withCluster({}, async (harness) => {
    const name = follower(harness);
    const writeUntil = makeSlow(harness, ({ metadata }) => metadata?.name === name);
    await writeUntil(() => harness.members.some(({ status }) => status?.slowness));
    forbidBlame(harness);
    harness.edit(OPTION);
    await writeUntil(() => harness.pods.length === 3 && harness.pods.every(hasOption));
    assert.equal(harness.kubelet.starts.filter(({ pod }) => pod !== name).length, 4, 'the others restart once');
  }),
};

const failChecks = (harness: Harness, failure: PodFailure) =>
  harness.kubelet.failPods((pod) => (isCheck(pod) ? failure : undefined));

const imageCheck = {
  'does not blame the image for an evicted check': withCluster({}, async (harness) => {
    forbidBlame(harness);
    failChecks(harness, STUCK);
    harness.edit({ version: '3.6.17' });
    await harness.until(({ pods }) => pods.filter(isCheck).length === 3, 'the checks exist');
    for (const { metadata } of harness.pods.filter(isCheck)) {
      assert.ok(metadata.ownerReferences?.[0]?.controller, 'kubectl drain accepts it');
      harness.kubelet.evict(metadata.name);
    }
    await untilApplied(harness, isNewVersion);
  }),

  ...Object.fromEntries(
    (
      [
        ['fails', UNPULLABLE, 0.05],
        ['hangs', STUCK, 0.45],
      ] as const
    ).map(([how, failure, share]) => [
      `leaves no check behind while the pull ${how}, and goes on once it works`,
      withCluster({}, async (harness) => {
        const before = uids(harness);
        failChecks(harness, failure);
        harness.edit({ version: '3.6.17' });
        await harness.until((now) => stalled(now)?.reason === 'RolloutFailed', 'the check has failed');
        assert.deepEqual(uids(harness), before);
        let present = 0;
        for (let sample = 0; sample < 60; sample += 1) {
          await harness.advance(10_000);
          present += Number(harness.pods.some(isCheck));
        }
        assert.ok(present <= 60 * share, `checks existed in ${present} of 60 samples`);
        harness.kubelet.failPods(undefined);
        await untilApplied(harness, isNewVersion);
      }),
    ]),
  ),

  'ends its checks when the quorum is lost, and repeats them afterwards': withCluster({}, async (harness) => {
    failChecks(harness, STUCK);
    harness.edit({ version: '3.6.17' });
    await harness.until(({ pods }) => pods.filter(isCheck).length === 3, 'the checks exist');
    harness.kubelet.failPods(() => STUCK);
    for (const ordinal of [0, 1]) harness.remove(resources.pods, harness.podOf(ordinal).metadata.name);
    await harness.advance(10_000);
    assert.deepEqual(harness.pods.filter(isCheck), []);
    harness.kubelet.failPods(undefined);
    await untilApplied(harness, isNewVersion);
  }),

  'goes on once the image can be pulled, although the first check had passed': withCluster({}, async (harness) => {
    harness.kubelet.failPods((pod) =>
      isNewVersion(pod) && (!isCheck(pod) || stalled(harness)?.status === 'True') ? UNPULLABLE : undefined,
    );
    harness.edit({ version: '3.6.17' });
    await untilRolledBack(harness, isNewVersion, /spec.version .* ImagePullFailed/);
    harness.kubelet.failPods(undefined);
    await untilApplied(harness, isNewVersion);
  }),
};

const cases: Cases = new Map([soak, harm, platform, imageCheck].flatMap(Object.entries));

describe('a change that is judged by what it does', () => testEach(cases));
