import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { Observed, ObservedMember, ObservedNode, ObservedRestore } from '../cluster/observed.ts';
import { classify } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findViolation } from '../invariants.ts';
import { plan } from '../plan.ts';
import { restoring } from './restoring.fixture.ts';
import { stepProblem } from './seed-failures.fixture.ts';
import { REVISION_BUMP } from './seeding.ts';

const RUNNING = `
formed c1
want 3
budget 2
list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1
slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven locked | answers c1/a1@57 leader=c1 | volume aaaaa id=a1 cluster=c1
slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb | pod bbbbb running ready voter proven locked | answers c1/b1@57 leader=c1 | volume bbbbb id=b1 cluster=c1
slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc running ready voter proven locked | answers c1/c1@57 leader=c1 | volume ccccc id=c1 cluster=c1`;

const at = new Date(0).toISOString();
const request = (change: Partial<ObservedRestore> = {}): ObservedRestore => ({
  name: 'back',
  uid: 'r1',
  createdAt: 0,
  deleting: false,
  phase: undefined,
  clusterID: 'c1',
  source: {
    is: 'known',
    location: { kind: 'pvc', claimName: 'backups', subPath: 'last.db' },
    uri: 'pvc://backups/last.db',
  },
  ...change,
});
const verified = { at, revision: '20', keys: '3', sha256: 'a'.repeat(64) };
const cutover = (step: string) => ({
  operation: { id: 'op1', kind: 'RestoreInPlace', target: 'demo-0', step, since: at, incarnation: 'zzzzz' },
});

type Change = {
  readonly restores?: readonly ObservedRestore[];
  readonly status?: Partial<EtcdQuorumStatus>;
  readonly replicas?: number;
  readonly medium?: '' | 'Memory';
  readonly member?: (member: ObservedMember) => Partial<ObservedMember>;
  readonly etcdCluster?: Observed['etcdCluster'];
  readonly agentImage?: string | undefined;
  readonly now?: number;
};

const setup = (change: Change = {}, notation = RUNNING): Observed => {
  const observed = parseObserved(notation);
  assert.ok(observed.quorum);
  const { status, replicas = 3, medium = '', member, restores = [request()], ...rest } = change;
  return {
    ...observed,
    agentImage: 'runtime:test',
    etcdCluster: known({ exists: true, uid: 'u', deleting: false, clusterID: 'c1' }),
    namespaceTerminating: known(false),
    ...rest,
    restores,
    members: observed.members.map((existing) => ({ ...existing, ...member?.(existing) })),
    quorum: {
      ...observed.quorum,
      spec: { ...observed.quorum.spec, replicas, medium },
      status: { ...observed.quorum.status, ...status },
    },
  };
};

const decided = (observed: Observed): { rule: string; step: Step } => {
  const { rule, step, clusterState } = plan(observed);
  assert.equal(findViolation(clusterState, step), undefined, step.do);
  return { rule, step };
};
const step = (change: Change = {}, notation?: string): Step => decided(setup(change, notation)).step;

/** Adds the new volume and its seed Pod to demo-0. */
const withSeed =
  (seed?: 'running' | { report: string } | { problem: string }) =>
  (member: ObservedMember): Partial<ObservedMember> => {
    const [pod] = member.pods;
    const [volume] = member.volumes;
    if (member.name !== 'demo-0' || pod === undefined || volume === undefined) return {};
    const name = 'demo-0-zzzzz';
    const { clusterID: _, memberID: __, ...blank } = volume;
    return {
      volumes: [
        volume,
        { ...blank, clusterID: undefined, memberID: undefined, name, uid: 'pvc-z', incarnation: 'zzzzz' },
      ],
      pods: [
        pod,
        ...(seed === undefined
          ? []
          : [
              {
                ...pod,
                name: `${name}-seed`,
                uid: 'pod-z',
                incarnation: '',
                voterRole: false,
                verifiedContainer: undefined,
                phase:
                  seed === 'running'
                    ? ('Running' as const)
                    : 'report' in seed
                      ? ('Succeeded' as const)
                      : ('Failed' as const),
                etcd: { known: false as const, why: 'not an etcd Pod' },
                seed: {
                  state:
                    seed === 'running'
                      ? ('running' as const)
                      : 'report' in seed
                        ? ('succeeded' as const)
                        : ('failed' as const),
                  report: typeof seed === 'object' && 'report' in seed ? seed.report : undefined,
                  problem: typeof seed === 'object' && 'problem' in seed ? stepProblem(seed.problem) : undefined,
                },
              },
            ]),
      ],
    };
  };
const report = JSON.stringify({
  revision: '20',
  sha256: 'a'.repeat(64),
  snapshotBytes: 9,
  keys: '3',
  version: '3.6.16',
  clusterID: 'c1',
});

describe('an in-place restore', () => {
  it("starts on an additional volume of a member, with revisions above the cluster's", () => {
    const begun = step();
    assert.equal(begun.do, 'BeginRestoreInPlace');
    assert.equal(begun.do === 'BeginRestoreInPlace' ? begun.bump : 0n, REVISION_BUMP + 57n);
  });

  it('does not add the bumps that its source already contains', () => {
    const { source } = request();
    assert.ok(source.is === 'known');
    const bumped = RUNNING.replaceAll('@57', `@${3n * REVISION_BUMP + 57n}`);
    const begun = step({ restores: [request({ source: { ...source, earlierBumps: 3n * REVISION_BUMP } })] }, bumped);
    assert.equal(begun.do === 'BeginRestoreInPlace' ? begun.bump : 0n, REVISION_BUMP + 57n);
  });

  it('does not start if it names another cluster, has already finished, or cannot restore anything yet', () => {
    const cases: [string, Change][] = [
      ['another cluster', { restores: [request({ clusterID: 'c0' })] }],
      ['already finished', { restores: [request({ phase: 'Failed' })] }],
      ['being deleted', { restores: [request({ deleting: true })] }],
      [
        'finished according to the EtcdQuorum only',
        {
          status: {
            pastRestores: [
              { ...restoring(), outcome: 'Failed', lostClusterID: 'c1', at } as unknown as NonNullable<
                EtcdQuorumStatus['pastRestores']
              >[number],
            ],
          },
        },
      ],
      [
        'no snapshot yet',
        { restores: [request({ source: { is: 'unknown', reason: 'SnapshotNotComplete', why: '', never: false } })] },
      ],
      ['paused', { replicas: 0 }],
      ['EtcdCluster unreadable', { etcdCluster: { known: false, why: 'Timeout' } }],
      [
        'EtcdCluster being deleted',
        { etcdCluster: known({ exists: true, uid: 'u', deleting: true, clusterID: 'c1' }) },
      ],
      ['no image', { agentImage: undefined }],
    ];
    for (const [what, change] of cases) {
      const { do: done } = plan(setup(change)).step;
      assert.ok(!done.includes('RestoreInPlace'), `${what}: ${done}`);
    }
  });

  it('picks the oldest EtcdRestore and breaks ties by name', () => {
    const restores = [
      request({ name: 'b', uid: 'rb' }),
      request({ name: 'a', uid: 'ra' }),
      request({ uid: 'r9', createdAt: 9 }),
    ];
    const begun = step({ restores });
    assert.equal(begun.do === 'BeginRestoreInPlace' ? begun.restore.name : '', 'a');
  });

  it('does not block other rules while the snapshot is being restored', () => {
    const { rule } = decided(setup({ status: { restoring: restoring() }, member: withSeed('running') }));
    assert.ok(!['restore in place', 'prepare restore', 'strays'].includes(rule), rule);
  });

  it('records the verification result, then replaces the data once no other operation is running', () => {
    const found = step({ status: { restoring: restoring() }, member: withSeed({ report }) });
    assert.equal(found.do, 'RecordVerified');
    assert.deepEqual(found.do === 'RecordVerified' ? [found.verified.keys, found.verified.revision] : [], [3n, 20n]);
    const change: Change = { status: { restoring: restoring({ verified }) }, member: withSeed({ report }) };
    assert.equal(step(change).do, 'BeginCutOver');
    const adding = { id: 'x', kind: 'AddMember', target: 'demo-1', step: 'begun', since: at };
    assert.notEqual(
      plan(setup({ ...change, status: { ...change.status, operation: adding } })).step.do,
      'BeginCutOver',
    );
  });

  it('does not replace the data with a snapshot that etcd has not opened', () => {
    const { keys: _, ...unopened } = JSON.parse(report) as Record<string, unknown>;
    const result = step({ status: { restoring: restoring() }, member: withSeed({ report: JSON.stringify(unopened) }) });
    assert.equal(result.do, 'GiveUpRestore');
  });

  it('fails on permanent errors and retries transient ones', () => {
    const failing = (problem: string, restores = [request()]): Step =>
      step({ restores, status: { restoring: restoring() }, member: withSeed({ problem }), now: Date.UTC(2026, 0, 2) });
    const damaged = failing('fetch ended with 1: SnapshotDamaged: it was altered');
    assert.equal(damaged.do === 'GiveUpRestore' ? damaged.reason : damaged.do, 'SnapshotDamaged');
    assert.equal(failing('fetch ended with 1: Unavailable: 503').do, 'DeletePods');
    const locked = failing('check ended with 1: AuthCredentialsRejected: root had another password');
    assert.equal(locked.do === 'GiveUpRestore' ? locked.reason : locked.do, 'AuthCredentialsRejected');
    const encrypted = 'fetch ended with 1: SnapshotKeyMissing: it is encrypted with key 1f';
    assert.equal(failing(encrypted).do, 'GiveUpRestore', 'the spec is immutable and names no Secret');
    const source = {
      is: 'known',
      uri: 'pvc://backups/last.db',
      location: { kind: 'pvc', claimName: 'backups', encryption: { keySecretRef: { name: 'keys' } } },
    } as const;
    assert.equal(failing(encrypted, [request({ source })]).do, 'DeletePods', 'the user can add the key to the Secret');
    const plain = 'fetch ended with 1: SnapshotNotEncrypted: it is not encrypted';
    const given = failing(plain, [request({ source })]);
    assert.equal(
      given.do === 'GiveUpRestore' ? given.reason : given.do,
      'SnapshotNotEncrypted',
      'no Secret can fix that',
    );
  });

  it('fails if the cluster may have reached the bumped revisions in the meantime', () => {
    const far = RUNNING.replaceAll('@57', '@900000000');
    const change = { status: { restoring: restoring({ verified }) }, member: withSeed({ report }) };
    const result = step(change, far);
    assert.equal(result.do === 'GiveUpRestore' ? result.reason : result.do, 'RestoreFailed');
  });

  /** Sets the node state of the Pods selected by `of` and, if `home` is given, that of the new volume's node. */
  const onNode =
    (host: ObservedNode, of: (pod: string) => boolean, seed?: Parameters<typeof withSeed>[0], home?: ObservedNode) =>
    (member: ObservedMember): Partial<ObservedMember> => {
      const all = { ...member, ...withSeed(seed)(member) };
      return {
        ...all,
        pods: all.pods.map((pod) => (of(pod.name) ? { ...pod, node: 'n1', host } : pod)),
        volumes: all.volumes.map((volume) =>
          volume.incarnation === 'zzzzz' && home !== undefined
            ? { ...volume, home: known({ name: 'node n1', node: home }) }
            : volume,
        ),
      };
    };
  const isSeed = (name: string): boolean => name.endsWith('-seed');
  const notReady = { is: 'notReady', since: 0 } as const;

  it("restarts on another node a minute after the new volume's node is lost, whether or not the data was verified", () => {
    for (const [status, seed] of [
      [{ restoring: restoring() }, 'running'],
      [{ restoring: restoring({ verified }) }, { report }],
    ] as const) {
      const member = onNode(notReady, isSeed, seed);
      const early = step({ status, member, now: 59_000 });
      assert.ok(early.do === 'Settled' || early.do === 'Wait', early.do);
      const result = step({ status, member, now: 60_000 });
      assert.equal(result.do, 'PrepareElsewhere');
      assert.match(result.do === 'PrepareElsewhere' ? result.why : '', /node n1 has not been ready since/);
    }
    const gone = step({
      status: { restoring: restoring({ verified }) },
      member: onNode({ is: 'gone' }, () => false, undefined, { is: 'gone' }),
    });
    assert.equal(gone.do, 'PrepareElsewhere', 'the Pod is gone, and no node can mount the volume');
  });

  it('keeps a volume that can move to another node once Kubernetes has removed the Pod', () => {
    const status = { restoring: restoring() };
    const member = onNode({ is: 'outOfService' }, isSeed, 'running', { is: 'ready' });
    assert.notEqual(step({ status, member, now: 10_000_000 }).do, 'PrepareElsewhere');
  });

  it('does not stop a cluster with a member on an unavailable node', () => {
    const status = { restoring: restoring({ verified }) };
    const result = step({
      status,
      member: onNode(notReady, (name) => name === 'demo-1-bbbbb', { report }),
      now: 30_000,
    });
    assert.notEqual(result.do, 'BeginCutOver');
    assert.equal(step({ status, member: withSeed({ report }) }).do, 'BeginCutOver');
  });

  it('does not stop a cluster with an unreachable member until Kubernetes reports its Pod as not ready', () => {
    const withUnreachablePod = (ready: boolean): Change => ({
      status: { restoring: restoring({ verified }) },
      member: (observedMember) => {
        const all = { ...observedMember, ...withSeed({ report })(observedMember) };
        const unreachableState = { ready, etcd: unknown('no answer') };
        return {
          ...all,
          pods: all.pods.map((pod) => (pod.name === 'demo-1-bbbbb' ? { ...pod, ...unreachableState } : pod)),
        };
      },
    });
    assert.notEqual(step(withUnreachablePod(true)).do, 'BeginCutOver');
    assert.equal(step(withUnreachablePod(false)).do, 'BeginCutOver', 'a restore may be what fixes this member');
  });

  it("rolls back if a member's node is lost while that member is terminating", () => {
    const member = (observedMember: ObservedMember): Partial<ObservedMember> => {
      const all = { ...observedMember, ...onNode(notReady, (name) => name === 'demo-1-bbbbb')(observedMember) };
      return { ...all, pods: all.pods.map((pod) => ({ ...pod, deleting: true, voterRole: false })) };
    };
    const status = { restoring: restoring({ verified, revisionBefore: '57' }), ...cutover('stopping') };
    const result = step({ status, member, now: 30_000 });
    assert.equal(result.do === 'GiveUpRestore' ? result.reason : result.do, 'NodeLost');
  });

  it('finishes without waiting for Pods and volumes on a lost node', () => {
    const left = (observedMember: ObservedMember): Partial<ObservedMember> => {
      const all = { ...observedMember, ...onNode(notReady, isSeed, 'running')(observedMember) };
      const terminating = <T extends { name: string }>(thing: T): T =>
        thing.name.includes('zzzzz') ? { ...thing, deleting: true } : thing;
      return { ...all, pods: all.pods.map(terminating), volumes: all.volumes.map(terminating) };
    };
    const status = { restoring: restoring({ failed: 'it was deleted', failedReason: 'RestoreGivenUp' }) };
    const result = step({ status, member: left });
    assert.equal(result.do === 'GiveUpRestore' && result.done, true);
  });

  it('closes the cluster to clients before it stops members, and stops the leader last', () => {
    const change: Change = {
      status: { restoring: restoring({ verified }), ...cutover('stopping') },
      member: withSeed(),
    };
    const first = step(change);
    assert.equal(first.do === 'CloseToClients' ? first.pods.length : first.do, 3);
    const closed = (member: ObservedMember): Partial<ObservedMember> => {
      const all = { ...member, ...withSeed()(member) };
      return { ...all, pods: all.pods.map((pod) => ({ ...pod, voterRole: false })) };
    };
    const next = step({ ...change, member: closed });
    assert.equal(next.do, 'StopReplaced');
    const stopped = next.do === 'StopReplaced' ? next.pods.map(({ name }) => name) : [];
    assert.deepEqual(
      stopped,
      ['demo-0-aaaaa', 'demo-1-bbbbb'],
      'the leader has no quorum without them but can still be queried',
    );
  });

  it('records the last revision once etcd can accept no more writes, and only then stops the last member', () => {
    const alone = (member: ObservedMember): Partial<ObservedMember> => {
      const all = { ...member, ...withSeed()(member) };
      return { ...all, pods: member.name === 'demo-2' ? all.pods.map((pod) => ({ ...pod, voterRole: false })) : [] };
    };
    const status = { restoring: restoring({ verified }), ...cutover('stopping') };
    const noted = step({ status, member: alone });
    assert.deepEqual(noted, { do: 'NoteReached', revision: 57n });
    const stopped = step({
      status: { ...status, restoring: restoring({ verified, revisionBefore: '57' }) },
      member: alone,
    });
    assert.equal(stopped.do, 'StopReplaced');
  });

  it('explains what to do if a Pod does not terminate, including deleting the EtcdRestore', () => {
    const ending = (member: ObservedMember): Partial<ObservedMember> => {
      const all = { ...member, ...withSeed()(member) };
      return { ...all, pods: member.name === 'demo-1' ? all.pods.map((pod) => ({ ...pod, deleting: true })) : [] };
    };
    const status = { restoring: restoring({ verified, revisionBefore: '57' }), ...cutover('stopping') };
    const result = step({ status, member: ending, now: 10_000_000 });
    assert.equal(result.do === 'Wait' ? result.reason : result.do, 'RestoreBlocked');
    assert.match(result.do === 'Wait' ? result.message : '', /out-of-service.*delete EtcdRestore back/);
  });

  it('rolls back from every step if the EtcdRestore is deleted', () => {
    for (const status of [
      { restoring: restoring() },
      { restoring: restoring({ verified }) },
      { restoring: restoring({ verified }), ...cutover('stopping') },
      { restoring: restoring({ verified, stoppedAt: at }), ...cutover('starting') },
    ]) {
      const result = step({ status, restores: [], member: withSeed({ report }) });
      assert.equal(result.do === 'GiveUpRestore' ? result.reason : result.do, 'RestoreGivenUp');
      assert.deepEqual(result.do === 'GiveUpRestore' ? result.pods.map(({ name }) => name) : [], ['demo-0-zzzzz-seed']);
    }
  });

  it('fails if a quorum recovery starts', () => {
    const operation = {
      id: 'x',
      kind: 'RecoverQuorum',
      target: 'demo-2',
      step: 'fencing',
      since: at,
      incarnation: 'yyyyy',
    };
    const result = step({ status: { restoring: restoring(), operation }, member: withSeed('running') });
    assert.equal(result.do === 'GiveUpRestore' ? result.reason : result.do, 'QuorumLost');
  });
});

describe('the in-place restore invariants', () => {
  const violation = (change: Change, wrong: Step): string =>
    findViolation(classify(setup(change)), wrong) ?? assert.fail(`${wrong.do} was not blocked`);
  const ready: Change = { status: { restoring: restoring({ verified }) }, member: withSeed({ report }) };
  const cutOver: Step = { do: 'BeginCutOver', target: 'demo-0', incarnation: 'zzzzz' };

  it('block the cutover if the data is unverified or missing, or the restore is unconfirmed', () => {
    assert.equal(findViolation(classify(setup(ready)), cutOver), undefined);
    assert.match(violation({ ...ready, status: { restoring: restoring() } }, cutOver), /nothing was verified/);
    assert.match(violation({ ...ready, restores: [] }, cutOver), /no EtcdRestore confirms/);
    assert.match(violation({ ...ready, restores: [request({ clusterID: 'c0' })] }, cutOver), /no EtcdRestore confirms/);
    assert.match(violation({ status: ready.status ?? {} }, cutOver), /no restored data/);
    const unreachable = (member: ObservedMember): Partial<ObservedMember> => {
      const all = { ...member, ...withSeed({ report })(member) };
      return { ...all, pods: all.pods.map((pod) => ({ ...pod, host: { is: 'notReady', since: 0 } as const })) };
    };
    assert.match(violation({ ...ready, member: unreachable }, cutOver), /termination of .* could not be confirmed/);
  });

  it('start the restored member only after all others are gone, and accept it only with higher revisions', () => {
    const starting: Change = { ...ready, status: { ...ready.status, ...cutover('starting') } };
    assert.match(violation(starting, { do: 'StartRestored' }), /still exists/);
    assert.match(
      violation(starting, { do: 'CompleteRestoreInPlace', clusterID: 'c2', revision: 2_000_000_000n }),
      /the replaced members still exist/,
    );
    const alone = (member: ObservedMember): Partial<ObservedMember> => ({
      pods: [],
      volumes: member.volumes.map((volume) => ({ ...volume, revisionFloor: 70n })),
    });
    assert.match(
      violation({ ...starting, member: alone }, { do: 'CompleteRestoreInPlace', clusterID: 'c1', revision: 99n }),
      /would keep the cluster ID c1/,
    );
  });

  it('protect other volumes when a restore is abandoned, and volumes that an EtcdRestore refers to', () => {
    const giveUp = (name: string, uid: string): Step => ({
      do: 'GiveUpRestore',
      reason: 'RestoreFailed',
      why: '',
      pods: [],
      volumes: [{ name, uid }],
      done: false,
      unwanted: false,
    });
    const { uid = '' } = setup(ready).members[1]?.volumes[0] ?? {};
    assert.match(violation(ready, giveUp('demo-1-bbbbb', uid)), /was not created by this restore/);
    const kept = (member: ObservedMember): Partial<ObservedMember> => ({
      volumes: member.volumes.map((volume) => ({ ...volume, clusterID: 'c0', incarnation: 'old' })),
    });
    assert.match(
      violation(
        { restores: [request({ clusterID: 'c0', phase: 'Complete' })], member: kept },
        { do: 'RetireLost', volumes: [{ name: 'demo-1-bbbbb', uid, retain: false }] },
      ),
      /still refers to the data that it replaced|not every member is serving/,
    );
  });
});
