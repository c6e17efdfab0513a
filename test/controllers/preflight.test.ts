/** A healthy member is only stopped once its replacement Pod has passed a server-side dry run and can be scheduled. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { plan } from '../../kubectl/commands/plan/command.ts';
import { merged } from '../../kubectl/commands/plan/edit.ts';
import { runAs } from '../../kubectl/commands/user.fixture.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { Refusal } from '../fakes/fake-kube-store.ts';
import { canaryLives, withCluster } from './canary.ts';
import { storeSnapshot } from './recovery-scenarios.ts';
import { CLUSTER, type Stage } from './stage.ts';
import { condition } from './tls-scenarios.ts';

/** Rejects the Pods for which the callback returns a message. */
const rejectPods = (stage: Stage, objection: (pod: Pod) => string | undefined, status = 403): void =>
  stage.store.admitBy((object) => {
    const message = object.kind === 'Pod' ? objection(object as unknown as Pod) : undefined;
    if (message !== undefined) throw new Refusal(status, 'Forbidden', message);
  });

const memoryLimit = (pod: Pod) => pod.spec?.containers[0]?.resources?.limits?.memory;
const limitRange = (pod: Pod) =>
  memoryLimit(pod) === '2Gi' ? 'maximum memory usage per Container is 1Gi, but limit is 2Gi' : undefined;
const limits = (memory: string) => ({ resources: { limits: { memory } } });
const podUIDs = (stage: Stage) => stage.pods.map(({ metadata }) => metadata.uid);

const stalled = async (stage: Stage, reason: string, message: RegExp): Promise<void> => {
  await stage.until((now) => condition(now, 'Stalled')?.reason === reason, `Stalled has reason ${reason}`);
  assert.match(condition(stage, 'Stalled')?.message ?? '', message);
};

/** Applies an edit that must be held, and asserts that no Pod was deleted. */
const held = async (stage: Stage, edit: Record<string, unknown>, reason: string, message: RegExp): Promise<void> => {
  const before = podUIDs(stage);
  stage.edit(edit);
  await stalled(stage, reason, message);
  await stage.pass(60_000);
  assert.deepEqual(podUIDs(stage), before);
  assert.equal(condition(stage, 'Available')?.reason, 'QuorumHealthy');
  assert.equal(condition(stage, 'Ready')?.status, 'False');
  assert.ok(!stage.announced.some((event) => event.reason === 'RollingOut'), 'no event announces a restart');
};

describe('a rollout', () => {
  for (const [what, spec] of [
    ['a single member', { replicas: 1 }],
    ['in-memory members', { storage: { medium: 'Memory', size: '1Gi' } }],
  ] as const) {
    it(
      `keeps ${what} running while the new Pod is rejected, and continues once it is admitted`,
      withCluster(spec, async (stage) => {
        rejectPods(stage, limitRange);
        // For in-memory members, the storage size is added to the memory limit.
        await held(stage, limits('storage' in spec ? '1Gi' : '2Gi'), 'PodRefused', /keeps running.*maximum memory/);
        stage.store.admitBy(undefined);
        await stage.settled();
        assert.ok(stage.pods.every((pod) => memoryLimit(pod) === '2Gi'));
        await canaryLives(stage);
      }),
    );
  }

  it(
    'stops between two in-memory members if admission starts rejecting Pods midway',
    withCluster({ storage: { medium: 'Memory', size: '1Gi' } }, async (stage) => {
      rejectPods(stage, (pod) => (stage.pods.some(memoryLimit) ? limitRange(pod) : undefined));
      stage.edit(limits('1Gi'));
      await stalled(stage, 'PodRefused', /maximum memory/);
      assert.equal((await stage.membership())?.members.length, 3);
    }),
  );

  it(
    'is held by a webhook that is down',
    withCluster({ replicas: 1 }, async (stage) => {
      rejectPods(stage, () => 'Internal error occurred: failed calling webhook "mesh.example.com"', 500);
      await held(stage, limits('2Gi'), 'PodRefused', /mesh\.example\.com/);
    }),
  );

  it(
    'stops no member while the dry run fails, and reports the cause after the progress deadline',
    withCluster({ replicas: 1, progressDeadlineSeconds: 60 }, async (stage) => {
      const before = podUIDs(stage);
      rejectPods(stage, () => 'the server is shutting down', 503);
      stage.edit(limits('2Gi'));
      await stage.pass(90_000);
      assert.match(condition(stage, 'Progressing')?.message ?? '', /can be checked: .*shutting down/);
      assert.deepEqual(podUIDs(stage), before);
    }),
  );

  it(
    'proceeds under a ResourceQuota that has room once the old Pod is gone, and is held by one that does not',
    withCluster({ replicas: 1, ...limits('1Gi') }, async (stage) => {
      rejectPods(stage, (pod) => {
        const [requested, used] = [memoryLimit(pod), stage.pods.map(memoryLimit)[0] ?? '0'];
        return Number.parseInt(requested ?? '0', 10) + Number.parseInt(used, 10) > 2
          ? `exceeded quota: team, requested: limits.memory=${requested}, used: limits.memory=${used}, limited: limits.memory=2Gi`
          : undefined;
      });
      await held(stage, limits('3Gi'), 'PodRefused', /exceeded quota: team/);
      stage.edit(limits('2Gi'));
      await stage.until(({ pods }) => pods.some((pod) => memoryLimit(pod) === '2Gi'), 'the member restarts');
      await stage.settled();
    }),
  );

  it(
    'keeps a member whose local volume is on a node that the new Pod excludes',
    withCluster({ replicas: 1 }, (stage) =>
      held(stage, { nodeSelector: { disk: 'ssd' } }, 'Unschedulable', /is on node node-0, which the nodeSelector/),
    ),
  );

  it(
    'is held by a taint on the node of its volume, unless admission adds the toleration',
    withCluster({ replicas: 1 }, async (stage) => {
      const node = stage.store.get({ resource: resources.nodes, name: 'node-0' });
      stage.store.put(resources.nodes, { ...node, spec: { taints: [{ key: 'dedicated', effect: 'NoSchedule' }] } });
      await held(stage, limits('2Gi'), 'Unschedulable', /taint dedicated/);
      stage.store.admitBy(({ spec }) => Object.assign(spec ?? {}, { tolerations: [{ key: 'dedicated' }] }));
      await stage.settled();
    }),
  );

  it(
    'still expands volumes while it is held',
    withCluster({ storage: { size: '1Gi' } }, async (stage) => {
      await held(stage, { nodeSelector: { disk: 'ssd' } }, 'Unschedulable', /nodeSelector/);
      stage.edit({ storage: { size: '4Gi' } });
      await stage.pass(20_000);
      assert.ok(stage.volumes.every(({ spec }) => spec?.resources?.requests?.storage === '4Gi'));
      assert.equal(condition(stage, 'Stalled')?.reason, 'Unschedulable');
    }),
  );

  it(
    'transfers leadership before it deletes the Pod of the leader',
    withCluster({}, async (stage) => {
      const leader = stage.podOf(stage.leader()).metadata.name;
      const from = stage.writes.length;
      stage.edit(limits('2Gi'));
      await stage.until(({ pods }) => pods.filter(memoryLimit).length === 3, 'all members have restarted');
      const calls = stage.writes.slice(from).filter((call) => call === 'moveLeader' || call.startsWith('delete pods'));
      assert.deepEqual(calls.slice(2), ['moveLeader', `delete pods ${leader}`]);
    }),
  );
});

it(
  'reports a missing Pod that cannot be created because a webhook is down',
  withCluster({}, async (stage) => {
    rejectPods(stage, () => 'Internal error occurred: failed calling webhook "mesh.example.com"', 500);
    stage.remove(resources.pods, stage.podOf(1).metadata.name);
    await stage.until((now) => condition(now, 'Degraded')?.reason === 'PodRefused', 'the rejection is reported');
    assert.equal(condition(stage, 'Ready')?.status, 'False');
    stage.store.admitBy(undefined);
    await stage.settled();
  }),
);

it(
  'keeps a member whose EtcdMember was deleted while its replacement is rejected, until the cluster is scaled down',
  withCluster({ replicas: 5 }, async (stage) => {
    rejectPods(stage, () => 'violates PodSecurity');
    stage.remove(resources.etcdmembers, `${CLUSTER}-1`);
    await stalled(stage, 'PodRefused', /demo-1 keeps running.*PodSecurity/);
    assert.equal((await stage.membership())?.members.length, 5);
    stage.edit({ replicas: 3 });
    await stage.settled();
  }),
);

describe('a recovery', () => {
  const isSeed = (pod: Pod) => pod.metadata?.labels?.[LABELS.role] === SEED_ROLE;
  const loseTwoMembers = async (stage: Stage): Promise<string> => {
    for (const { metadata } of [stage.podOf(1), stage.podOf(2)]) {
      stage.remove(resources.persistentvolumeclaims, metadata.name);
      stage.remove(resources.pods, metadata.name);
    }
    await stage.until(({ quorum }) => quorum?.status?.loss !== undefined, 'quorum is lost');
    return stage.quorum?.status?.clusterID ?? '';
  };
  const recovers = async (stage: Stage, lostID: string): Promise<void> => {
    await stage.until(({ quorum }) => quorum?.status?.clusterID !== lostID, 'the cluster has a new ID');
    await stage.settled();
    await canaryLives(stage);
  };

  for (const [from, refused] of [
    [{ survivor: 'demo-0' }, isSeed],
    [{ survivor: 'demo-0' }, (pod: Pod) => !isSeed(pod)],
    [{ snapshot: 'nightly' }, (pod: Pod) => !isSeed(pod)],
  ] as const) {
    it(
      `from a ${Object.keys(from)} keeps the survivor while the ${refused === isSeed ? 'seed' : 'member'} Pod is rejected`,
      withCluster({}, async (stage) => {
        await storeSnapshot(stage);
        const clusterID = await loseTwoMembers(stage);
        const [survivor] = podUIDs(stage);
        rejectPods(stage, (pod) => (refused(pod) ? 'denied by policy' : undefined));
        stage.edit({ recovery: { ...from, clusterID, acceptDataLoss: true } });
        await stalled(stage, 'RecoveryRefused', /has not stopped any member.*denied by policy/);
        assert.ok(podUIDs(stage).includes(survivor ?? ''));
        stage.store.admitBy(undefined);
        await recovers(stage, clusterID);
      }),
    );
  }

  it(
    'runs under a ResourceQuota that requires a CPU limit on every container',
    withCluster({ resources: { limits: { cpu: '1', memory: '1Gi' } } }, async (stage) => {
      rejectPods(stage, ({ spec }) =>
        [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].every(({ resources }) => resources?.limits?.cpu)
          ? undefined
          : 'failed quota: team: must specify limits.cpu',
      );
      const clusterID = await loseTwoMembers(stage);
      stage.edit({ recovery: { survivor: 'demo-0', clusterID, acceptDataLoss: true } });
      await recovers(stage, clusterID);
    }),
  );
});

describe('a restore in place', () => {
  const fails = async (stage: Stage, reason: string, message: RegExp): Promise<void> => {
    const before = podUIDs(stage);
    await storeSnapshot(stage);
    stage.restore('back', 'etcd/nightly.db');
    await stage.until(({ restores }) => restores[0]?.status?.phase === 'Failed', 'the restore has failed');
    const [ready] = stage.restores[0]?.status?.conditions ?? [];
    assert.equal(ready?.reason, reason);
    assert.match(ready?.message ?? '', message);
    assert.deepEqual(podUIDs(stage), before);
    await stage.settled();
  };

  it(
    'fails without stopping the cluster if the restored member would be rejected',
    withCluster({}, (stage) => {
      rejectPods(stage, (pod) => (pod.metadata?.labels?.[LABELS.role] === SEED_ROLE ? undefined : 'denied by policy'));
      return fails(stage, 'PodRefused', /could not start.*denied by policy/);
    }),
  );

  // The fake scheduler ignores affinity and assigns nodes round-robin, so the second volume is on node-1.
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['node-0'] }];
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };

  it(
    'gives the seed Pod the node affinity, and fails without stopping the cluster if the volume is elsewhere',
    withCluster({ replicas: 1, affinity: { nodeAffinity } }, async (stage) => {
      const affinities: unknown[] = [];
      rejectPods(stage, (pod) => void (pod.metadata?.name?.endsWith('-seed') && affinities.push(pod.spec?.affinity)));
      await fails(stage, 'Unschedulable', /is on node node-1, which the node affinity/);
      assert.deepEqual(affinities, [{ nodeAffinity }]);
    }),
  );
});

describe('kubectl etcd plan', () => {
  const ask = (stage: Stage, edit: string) =>
    runAs(
      stage,
      plan,
      { name: CLUSTER, rest: [edit] },
      {
        asked: (args) => {
          const patch = JSON.parse(/ -p (\{.*\}) --dry-run/.exec(args)?.[1] ?? '');
          return { said: JSON.stringify(merged(stage.etcdCluster, patch)), complaint: '' };
        },
      },
    );

  it(
    'predicts a rejected Pod and an impossible placement without creating anything',
    withCluster({}, async (stage) => {
      rejectPods(stage, limitRange);
      const version = stage.store.version;
      for (const [edit, cause] of [
        ['resources.limits.memory=2Gi', /PodRefused: demo-\d keeps running.*maximum memory/],
        ['nodeSelector.disk=ssd', /Unschedulable: demo-\d keeps running.*nodeSelector/],
      ] as const) {
        const { code, said } = await ask(stage, edit);
        assert.equal(code, 4, said);
        assert.match(said, cause);
        assert.doesNotMatch(said, /restarts with its existing data/);
      }
      assert.equal((await ask(stage, 'resources.limits.memory=1Gi')).code, 0);
      assert.equal(stage.store.version, version);
    }),
  );

  it(
    'reports that it cannot check admission for a user who is not allowed to create Pods',
    withCluster({}, async (stage) => {
      rejectPods(stage, () => 'User "tenant" cannot create resource "pods" in API group ""');
      const { code, said } = await ask(stage, 'resources.limits.memory=2Gi');
      assert.equal(code, 0);
      assert.match(said, /whether the namespace accepts the new Pods/);
    }),
  );
});
