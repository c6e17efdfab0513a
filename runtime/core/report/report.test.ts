import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { REASONS } from '../../../api/reasons.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { applyCluster, observe, reconcile, run, turn } from '../../../test/simulated/scenarios/simulate.ts';
import { emptySimulation, type Simulation } from '../../../test/simulated/scenarios/simulation.ts';
import { unknown } from '../cluster/fact.ts';
import type { Observed } from '../cluster/observed.ts';
import type { Refused } from '../evaluate.ts';
import { withOutcome } from '../evaluate.ts';
import { endOperation } from '../members/end-operation.ts';
import type { Decision } from '../plan.ts';
import { plan, planAgain } from '../plan.ts';
import { eventForStep } from '../step-traits.ts';
import { memberReport } from './member-report.ts';
import { quorumStatus } from './report.ts';

const reportOf = (notation: string): ReturnType<typeof memberReport> => {
  const { clusterState } = plan(parseObserved(notation));
  const [slot] = clusterState.slots;
  assert.ok(slot !== undefined);
  return memberReport(clusterState, slot);
};

const condition = (
  status: EtcdQuorumStatus | EtcdMemberStatus | undefined,
  type: string,
): { status: string; reason: string; message?: string; lastTransitionTime: string } => {
  const found = status?.conditions?.find((condition) => condition.type === type);
  assert.ok(found !== undefined, `missing condition ${type}`);
  return found;
};

describe('the member status', () => {
  it('does not report the init containers that restore an in-memory member as failing containers', () => {
    const { clusterState } = plan(
      parseObserved(
        'formed c1\nwant 1\nslot 0 inc=aaaaa | pod aaaaa scheduled=600 waiting=PodInitializing other=CrashLoopBackOff',
      ),
    );
    const [slot] = clusterState.slots;
    assert.ok(slot?.pod !== undefined);
    assert.equal(memberReport(clusterState, slot).reason, 'OtherContainerFails');
    const seed = { state: 'running', report: undefined, problem: undefined, createdFrom: undefined } as const;
    assert.equal(memberReport(clusterState, { ...slot, pod: { ...slot.pod, seed } }).isProblem, false);
  });

  const recorded = 'formed c1\nwant 1\nlist 0-aaaaa=a1';
  const slot = 'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa';
  const keptVolume = 'volume aaaaa id=a1';
  const bootstrapping = 'want 1\nattempt 1 0-aaaaa\nslot 0 begun=aaaaa';
  const rows: readonly [string, string, { phase: string; reason: string; isProblem: boolean; message: RegExp }][] = [
    [
      'serves',
      `${recorded}\n${slot} | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | ${keptVolume}`,
      { phase: 'Voter', reason: 'Serving', isProblem: false, message: /serving clients/ },
    ],
    [
      'has not been started yet',
      'want 3\nslot 0',
      { phase: 'Pending', reason: 'Creating', isProblem: false, message: /no member has been started/ },
    ],
    [
      'is no longer needed',
      'formed c1\nwant 1\nlist 1-bbbbb=b1\nslot 0\nslot 1 inc=bbbbb id=b1 | volume bbbbb id=b1',
      { phase: 'Removed', reason: 'Removed', isProblem: false, message: /has left/ },
    ],
    [
      'is created for the first time',
      bootstrapping,
      { phase: 'Provisioning', reason: 'Starting', isProblem: false, message: /creating its Pod/ },
    ],
    [
      'is briefly unschedulable',
      `${bootstrapping} | pod aaaaa new age=1 unschedulable="0/3 nodes" | volume aaaaa`,
      { phase: 'Provisioning', reason: 'Starting', isProblem: false, message: /is starting/ },
    ],
    [
      'waits for a new node',
      `${bootstrapping} | pod aaaaa new age=9 unschedulable="0/3 nodes" | volume aaaaa`,
      { phase: 'Provisioning', reason: 'Unschedulable', isProblem: false, message: /0\/3 nodes/ },
    ],
    [
      'stays unschedulable',
      `${bootstrapping} | pod aaaaa new age=301 unschedulable="0/3 nodes" | volume aaaaa`,
      { phase: 'Provisioning', reason: 'Unschedulable', isProblem: true, message: /0\/3 nodes/ },
    ],
    [
      'has an unprovisioned volume',
      `${bootstrapping} | pod aaaaa new age=9 | volume aaaaa pending trouble="no class fast"`,
      { phase: 'Provisioning', reason: 'VolumeNotProvisioned', isProblem: true, message: /no class fast/ },
    ],
    [
      'cannot pull its image',
      `${bootstrapping} | pod aaaaa new waiting=ImagePullBackOff message="not found" | volume aaaaa`,
      { phase: 'Provisioning', reason: 'ImagePullFailed', isProblem: true, message: /not found/ },
    ],
    [
      'cannot create its container',
      `${bootstrapping} | pod aaaaa new waiting=CreateContainerConfigError message="secret missing" | volume aaaaa`,
      { phase: 'Provisioning', reason: 'ContainerNotCreated', isProblem: true, message: /secret missing/ },
    ],
    [
      'has options that etcd rejects',
      `${recorded}\n${slot} | pod aaaaa crashed restarts=4 said="unexpected error setting up" | ${keptVolume}`,
      { phase: 'Restarting', reason: 'OptionsRefused', isProblem: true, message: /correct spec\.options/ },
    ],
    [
      'is catching up',
      `formed c1\nwant 1\nlist 0-aaaaa=a1/learner\noperation AddMember demo-0 inc=aaaaa\nslot 0 begun=aaaaa | pod aaaaa running joining | volume aaaaa`,
      { phase: 'Learner', reason: 'Learner', isProblem: false, message: /catching up/ },
    ],
    [
      'is restarting',
      `${recorded}\n${slot} | pod aaaaa running | ${keptVolume}`,
      { phase: 'Restarting', reason: 'Restarting', isProblem: false, message: /not ready yet/ },
    ],
    [
      'runs on foreign data',
      `${recorded}\n${slot} | pod aaaaa running ready | answers c9/a1@9 leader=a1 | ${keptVolume}`,
      { phase: 'Failed', reason: 'ForeignData', isProblem: true, message: /c9.*volume is kept/ },
    ],
    [
      'was stopped for its data',
      `formed c1\nwant 1\nslot 0 inc=aaaaa id=a1 phase=Failed reason=RevisionTooLow | ${keptVolume}`,
      { phase: 'Failed', reason: 'RevisionTooLow', isProblem: true, message: /./ },
    ],
    [
      'was stopped for its data and its Pod is still terminating',
      `formed c1\nwant 1\nslot 0 inc=aaaaa id=a1 phase=Failed reason=ForeignData | pod aaaaa deleting | ${keptVolume}`,
      { phase: 'Failed', reason: 'ForeignData', isProblem: true, message: /./ },
    ],
    [
      'is retried with its data',
      `formed c1\nwant 1\nslot 0 retry inc=aaaaa id=a1 phase=Failed reason=ForeignData begun=aaaaa | pod aaaaa running | ${keptVolume}`,
      { phase: 'Restarting', reason: 'Restarting', isProblem: false, message: /./ },
    ],
    [
      'lost its in-memory data',
      'shape memory\nformed c1\nwant 1\nslot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa',
      { phase: 'Failed', reason: 'MemoryLost', isProblem: true, message: /Pod is gone/ },
    ],
    [
      'lost its volume',
      `${recorded}\n${slot}`,
      { phase: 'Failed', reason: 'VolumeLost', isProblem: true, message: /is gone/ },
    ],
    [
      'serves from a volume that is being deleted',
      `${recorded}\n${slot} | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | ${keptVolume} deleting`,
      { phase: 'Voter', reason: 'VolumeLost', isProblem: true, message: /lost when its Pod terminates/ },
    ],
    [
      'leaves',
      `formed c1\nwant 1\nlist 0-aaaaa=a1\noperation RemoveMember demo-0 id=a1\n${slot} | ${keptVolume}`,
      { phase: 'Leaving', reason: 'Leaving', isProblem: false, message: /being removed/ },
    ],
    [
      'is replaced',
      `formed c1\nwant 1\nlist 0-aaaaa=a1\noperation ReplaceMember demo-0 id=a1\n${slot} | ${keptVolume}`,
      { phase: 'Leaving', reason: 'Replacing', isProblem: false, message: /being replaced/ },
    ],
    [
      'is not affected by an unknown operation',
      `${recorded}\noperation Defragment demo-0\n${slot} | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | ${keptVolume}`,
      { phase: 'Voter', reason: 'Serving', isProblem: false, message: /serving/ },
    ],
    [
      'pauses',
      `formed c1\nwant 0\n${slot} | ${keptVolume}`,
      { phase: 'Paused', reason: 'Paused', isProblem: false, message: /kept/ },
    ],
  ];
  for (const [what, notation, { phase, reason, isProblem, message }] of rows) {
    it(`is ${phase}/${reason} when it ${what}`, () => {
      const report = reportOf(notation);
      assert.deepEqual(
        { phase: report.phase, reason: report.reason, isProblem: report.isProblem },
        { phase, reason, isProblem },
      );
      assert.match(report.message, message);
      assert.ok(report.reason in REASONS);
    });
  }
});

const threeMembers = (also: Readonly<Record<number, string>> = {}): string =>
  [
    'formed c1',
    'want 3',
    'budget 2',
    'list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1',
    ...['a', 'b', 'c'].map(
      (x, i) =>
        also[i] ??
        `slot ${i} inc=${x.repeat(5)} id=${x}1 phase=Voter begun=${x.repeat(5)} | pod ${x.repeat(5)} running ready voter proven | answers c1/${x}1@9 leader=a1 | volume ${x.repeat(5)} id=${x}1`,
    ),
  ].join('\n');

/** The decision after the planned step has been refused. */
const refused = (observed: Observed, refusal: Refused): Decision => {
  const decision = plan(observed);
  return planAgain(decision, withOutcome(decision, { do: decision.step.do, refusal }));
};

const statusFor = (observed: Observed, error?: Refused): EtcdQuorumStatus => {
  const written = quorumStatus(error === undefined ? plan(observed) : refused(observed, error));
  assert.ok(written !== undefined);
  return written.status;
};

describe('the cluster status', () => {
  const silent = (flags: string): string =>
    threeMembers(
      Object.fromEntries(
        ['a', 'b', 'c'].map((x, i) => [
          i,
          `slot ${i} inc=${x.repeat(5)} id=${x}1 phase=Voter begun=${x.repeat(5)} | pod ${x.repeat(5)} running ${flags} voter proven | volume ${x.repeat(5)} id=${x}1`,
        ]),
      ),
    ).replace(/list .*/, 'list unknown');

  it('is Running and Ready while every member serves', () => {
    const status = statusFor(parseObserved(threeMembers()));
    assert.equal(status.phase, 'Running');
    assert.equal(status.members, '3/3');
    assert.equal(status.leader, 'demo-0');
    assert.deepEqual(status.voters, ['demo-0', 'demo-1', 'demo-2']);
    assert.equal(condition(status, 'Ready').status, 'True');
    assert.equal(condition(status, 'Progressing').reason, 'Settled');
  });

  it('is Degraded but Available while a majority serves, and names the failed member', () => {
    const status = statusFor(
      parseObserved(
        threeMembers({
          2: 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc crashed exit=137 restarts=3 | volume ccccc id=c1',
        }),
      ),
    );
    assert.equal(status.phase, 'Degraded');
    assert.equal(condition(status, 'Available').reason, 'QuorumAvailable');
    assert.equal(condition(status, 'Ready').status, 'False');
    assert.match(condition(status, 'Degraded').message ?? '', /demo-2/);
  });

  it('does not report a volume as lost while the API server cannot confirm it', () => {
    const third = 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc';
    for (const pod of ['', ' | pod ccccc running ready voter proven | answers c1/c1@9 leader=a1']) {
      const observed = parseObserved(threeMembers({ 2: `${third}${pod}` }));
      assert.equal(condition(statusFor(observed), 'Degraded').reason, 'VolumeLost');
      const status = statusFor({ ...observed, unlabelled: unknown('the API server timed out') });
      assert.doesNotMatch(JSON.stringify(status), /VolumeLost/);
      assert.equal(condition(status, 'Degraded').reason, pod === '' ? 'ReadFailed' : 'Settled');
    }
  });

  describe('while one member is down', () => {
    const changed = 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc';
    const volume = 'volume ccccc id=c1';
    /** The phase and the status of the Degraded condition, given that the recorded phase is `before`. */
    const summarize = (member: string, before: NonNullable<EtcdQuorumStatus['phase']>, laterMs = 0): string => {
      const observed = parseObserved(threeMembers({ 2: member }));
      assert.ok(observed.quorum !== undefined);
      const quorum = { ...observed.quorum, status: { ...observed.quorum.status, phase: before } };
      const status = statusFor({ ...observed, now: observed.now + laterMs, quorum });
      return `${status.phase} ${condition(status, 'Degraded').status}`;
    };
    const starting = `${changed} | pod ccccc running age=1 | ${volume}`;

    it('is Updating only if a rollout was already recorded', () => {
      assert.equal(summarize(starting, 'Updating'), 'Updating False');
      assert.equal(summarize(starting, 'Running'), 'Degraded True');
      assert.equal(summarize(starting, 'Degraded'), 'Degraded True');
      assert.equal(summarize(`${changed} | ${volume}`, 'Updating'), 'Updating False');
    });

    it('is Moving if its Pod terminates on a cordoned node, and Degraded on any other node', () => {
      const leaving = (host: string): string => `${changed} | pod ccccc running deleting host=${host} | ${volume}`;
      assert.equal(summarize(leaving('cordoned'), 'Running'), 'Moving False');
      assert.equal(summarize(starting, 'Moving'), 'Moving False');
      assert.equal(summarize(leaving('ready'), 'Running'), 'Degraded True');
      assert.equal(
        summarize(leaving('ready'), 'Updating'),
        'Degraded True',
        'the rollout does not need to restart this member',
      );
    });

    it('does not report quorum loss if the only member leaves a cordoned node', () => {
      const only = (host: string): string =>
        `formed c1\nwant 1\nlist unknown\nslot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running deleting host=${host} | volume aaaaa id=a1`;
      assert.equal(statusFor(parseObserved(only('cordoned'))).phase, 'Moving');
      assert.equal(statusFor(parseObserved(only('ready'))).phase, 'QuorumLost');
    });

    it('is Degraded after five minutes, or immediately if the member reports a problem', () => {
      assert.equal(summarize(starting, 'Updating', 290_000), 'Updating False');
      assert.equal(summarize(starting, 'Updating', 310_000), 'Degraded True');
      const pull = `${changed} | pod ccccc new waiting=ImagePullBackOff message="not found" | ${volume}`;
      assert.equal(summarize(pull, 'Updating'), 'Degraded True');
    });
  });

  it('counts a member as rolled out once it serves again', () => {
    const old = (i: number, x: string): string =>
      `slot ${i} inc=${x.repeat(5)} id=${x}1 phase=Voter begun=${x.repeat(5)} | pod ${x.repeat(5)} running ready voter proven outdated | answers c1/${x}1@9 leader=a1 | volume ${x.repeat(5)} id=${x}1`;
    const starting = 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc running age=1 | volume ccccc id=c1';
    const progress = (also: Readonly<Record<number, string>>): string => {
      const observed = parseObserved(threeMembers(also));
      assert.ok(observed.quorum !== undefined);
      const quorum = { ...observed.quorum, status: { ...observed.quorum.status, phase: 'Updating' as const } };
      return condition(statusFor({ ...observed, quorum }), 'Progressing').message ?? '';
    };
    assert.match(progress({ 0: old(0, 'a'), 1: old(1, 'b'), 2: starting }), /^0 of 3 members run /);
    assert.match(progress({ 0: old(0, 'a'), 1: old(1, 'b') }), /^1 of 3 members run /);
    assert.match(progress({ 2: starting }), /^2 of 3 members run /);
  });

  it('is Available if etcd has quorum, even though Kubernetes reports most Pods as not ready', () => {
    const silent = (i: number, x: string): string =>
      `slot ${i} inc=${x.repeat(5)} id=${x}1 phase=Voter begun=${x.repeat(5)} | pod ${x.repeat(5)} running voter proven host=60 | answers c1/${x}1@9 leader=a1 | volume ${x.repeat(5)} id=${x}1`;
    const available = condition(
      statusFor(parseObserved(threeMembers({ 1: silent(1, 'b'), 2: silent(2, 'c') }))),
      'Available',
    );
    assert.deepEqual([available.status, available.reason], ['True', 'PodsNotReady']);
    assert.match(available.message ?? '', /only 1 of 3 members/);
  });

  it('is not Ready during an operation, even if every member serves', () => {
    const status = statusFor(parseObserved(`operation AddMember demo-3 inc=ddddd\n${threeMembers()}`));
    assert.equal(condition(status, 'Ready').status, 'False');
    assert.equal(condition(status, 'Progressing').status, 'True');
  });

  it('reports quorum loss only if neither etcd nor the kubelet contradicts it', () => {
    const lost = statusFor(parseObserved(silent('')));
    assert.equal(lost.phase, 'QuorumLost');
    assert.equal(condition(lost, 'Available').status, 'False');
    const cutOff = statusFor(parseObserved(silent('ready')));
    assert.equal(cutOff.phase, 'Running');
    assert.deepEqual(
      [condition(cutOff, 'Synced').status, condition(cutOff, 'Synced').reason],
      ['False', 'ClusterUnreachable'],
    );
  });

  it('is Stalled if data was rejected, but not if the controller can replace a lost member', () => {
    const refused = statusFor(
      parseObserved(
        threeMembers({ 1: 'slot 1 inc=bbbbb id=b1 phase=Failed reason=ForeignData begun=bbbbb | volume bbbbb id=b1' }),
      ),
    );
    assert.equal(condition(refused, 'Stalled').reason, 'ForeignData');
    const lost = statusFor(parseObserved(threeMembers({ 1: 'slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb' })));
    assert.equal(condition(lost, 'Stalled').status, 'False');
    assert.equal(condition(lost, 'Degraded').reason, 'VolumeLost');
  });

  it("includes the API server's message when a request is rejected", () => {
    const status = statusFor(
      parseObserved(threeMembers({ 1: 'slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb | volume bbbbb id=b1' })),
      {
        reason: 'PodRefused',
        message: 'exceeded quota',
      },
    );
    for (const type of ['Synced', 'Ready']) {
      assert.deepEqual(
        [condition(status, type).status, condition(status, type).reason, condition(status, type).message],
        ['False', 'PodRefused', 'exceeded quota'],
      );
    }
  });

  it('reports DeadlineExceeded after the progress deadline', () => {
    const observed = parseObserved(
      threeMembers({ 2: 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc running | volume ccccc id=c1' }),
    );
    const first = statusFor(observed);
    const later = (ms: number): EtcdQuorumStatus =>
      statusFor({
        ...observed,
        now: observed.now + ms,
        quorum:
          observed.quorum === undefined ? undefined : { ...observed.quorum, status: { ...first, phase: 'Pending' } },
      });
    assert.equal(condition(later(599_000), 'Progressing').status, 'True');
    assert.deepEqual(
      [condition(later(601_000), 'Progressing').status, condition(later(601_000), 'Progressing').reason],
      ['False', 'DeadlineExceeded'],
    );
  });

  it('adds what the controller is waiting for once the deadline has passed', () => {
    const observed = parseObserved(`${threeMembers()}\nwant 5`);
    const first = statusFor(observed);
    const later = (ms: number): string =>
      condition(
        statusFor({
          ...observed,
          now: observed.now + ms,
          quorum:
            observed.quorum === undefined ? undefined : { ...observed.quorum, status: { ...first, phase: 'Pending' } },
        }),
        'Progressing',
      ).message ?? '';
    assert.doesNotMatch(later(599_000), /Crossplane/, 'each phase of a change would cost a write');
    assert.match(later(601_000), /scaling up to 5 members; now: waiting for Crossplane/);
  });

  it('updates lastTransitionTime only when the status changes, not the reason or message', () => {
    const observed = parseObserved(threeMembers());
    const first = statusFor(observed);
    const hour = 3_600_000;
    const statusAfter = (notation: string): EtcdQuorumStatus => {
      const next = parseObserved(notation);
      return statusFor({
        ...next,
        now: next.now + hour,
        quorum: next.quorum === undefined ? undefined : { ...next.quorum, status: first },
      });
    };
    const degraded = statusAfter(
      threeMembers({ 2: 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc running | volume ccccc id=c1' }),
    );
    assert.equal(condition(degraded, 'Available').lastTransitionTime, condition(first, 'Available').lastTransitionTime);
    assert.notEqual(condition(degraded, 'Available').reason, condition(first, 'Available').reason);
    assert.equal(
      Date.parse(condition(degraded, 'Ready').lastTransitionTime) -
        Date.parse(condition(first, 'Ready').lastTransitionTime),
      hour,
    );
  });

  it('truncates a message that is too long for a condition', () => {
    const status = statusFor(
      parseObserved(threeMembers({ 1: 'slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb | volume bbbbb id=b1' })),
      {
        reason: 'PodRefused',
        message: 'x'.repeat(40_000),
      },
    );
    assert.equal(condition(status, 'Synced').message?.length, 1_000);
  });

  it('is not rewritten when nothing has changed', () => {
    const observed = parseObserved(threeMembers());
    const settled = statusFor(observed);
    const again = {
      ...observed,
      quorum: observed.quorum === undefined ? undefined : { ...observed.quorum, status: settled },
    };
    assert.equal(quorumStatus(plan(again)), undefined);
    assert.equal(quorumStatus(plan({ ...again, now: again.now + 86_400_000 })), undefined);
  });

  it('is not rewritten during quorum loss, even if the API server reorders the keys', () => {
    const alphabetical = <T>(value: T): T =>
      JSON.parse(
        JSON.stringify(value, (_, part: unknown) =>
          typeof part === 'object' && part !== null && !Array.isArray(part)
            ? Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => (a < b ? -1 : 1)))
            : part,
        ),
      ) as T;
    const bare = parseObserved(silent(''));
    const observed = { ...bare, lastSeen: { clusterID: 'c1', revision: 41n, at: bare.now - 1_000 } };
    const lost = statusFor(observed);
    assert.equal(lost.loss?.lastRevision, '41');
    assert.ok(observed.quorum !== undefined);
    const again = { ...observed, quorum: { ...observed.quorum, status: alphabetical(lost) } };
    assert.equal(quorumStatus(plan(again)), undefined);
  });
});

// Status write budget

/** Simulates a bootstrap in which the Pods become ready one second apart. */
const bringUp = (replicas: number, shape: { medium?: 'Memory' }): Simulation => {
  const w = emptySimulation();
  applyCluster(w, replicas, shape);
  for (let i = 0; i < 200; i += 1) {
    const { decision } = reconcile(w);
    const { step } = decision;
    if (step.do === 'Settled' && i > 10) return w;
    if (step.do === 'BringUp') for (const pod of w.pods) pod.lost = true;
    if (step.do !== 'Wait' && step.do !== 'Settled') continue;
    const [next] = w.pods.filter(({ lost }) => lost);
    if (next !== undefined) next.lost = false;
    turn(w, 1_000);
  }
  throw new Error(`${replicas} members did not reach steady state: ${plan(observe(w)).sketch}`);
};

describe('the status write budget', () => {
  for (const [replicas, shape] of [
    [1, {}],
    [3, {}],
    [9, {}],
    [9, { medium: 'Memory' }],
  ] as const) {
    it(`brings up ${replicas} members${'medium' in shape ? ' in memory' : ''} with two status writes for each member and few for the cluster`, () => {
      const w = bringUp(replicas, shape);
      for (const [member, writes] of Object.entries(w.writes.member)) {
        assert.ok(writes <= 2, `${member} was written ${writes} times`);
      }
      assert.equal(Object.keys(w.writes.member).length, replicas);
      assert.ok(w.writes.quorum <= 4, `the EtcdQuorum was written ${w.writes.quorum} times`);
      // A write uses two of the 100 tokens in the EtcdCluster's circuit-breaker budget, and two more if the
      // EtcdCluster's status changes too.
      const members = Object.values(w.writes.member).reduce((sum, writes) => sum + writes, 0);
      assert.ok(2 * members + 4 * w.writes.quorum < 80, `${2 * members + 4 * w.writes.quorum} tokens`);
    });
  }

  it('writes nothing in steady state', () => {
    const w = bringUp(3, {});
    const before = structuredClone(w.writes);
    run(w);
    for (let i = 0; i < 100; i += 1) {
      reconcile(w);
      turn(w, 60_000);
    }
    assert.deepEqual(w.writes, before);
  });
});

it('gives the Event of an abandoned change its own reason', () => {
  const reasons = (['abandoned', 'joined'] as const).map(
    (outcome) => eventForStep(endOperation('AddMember', 'demo-3', outcome))?.reason,
  );
  assert.deepEqual(reasons, ['ChangeAbandoned', 'Settled']);
});

it('a message with control characters is written without them, and only once', () => {
  const observed = { ...parseObserved(threeMembers()), budget: undefined };
  const decision = refused(observed, { reason: 'WriteRefused', message: 'a\u001b\u0007b\u009bc\u202ed' });
  const { status } = quorumStatus(decision) ?? assert.fail();
  assert.ok(status.conditions?.some(({ message }) => message?.includes('a b c d')));
  const quorum = { ...(decision.clusterState.quorum ?? assert.fail()), status };
  assert.equal(quorumStatus({ ...decision, clusterState: { ...decision.clusterState, quorum } }), undefined);
});
