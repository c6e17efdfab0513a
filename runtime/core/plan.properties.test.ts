import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { clusterDescriptions } from '../../test/simulated/scenarios/arbitraries.ts';
import { parseObserved } from '../../test/simulated/scenarios/notation.ts';
import { fc } from '../../test/tools/property.ts';
import { unknown } from './cluster/fact.ts';
import type { Observed, ObservedPod } from './cluster/observed.ts';
import type { Step } from './cluster/steps.ts';
import { findViolation } from './invariants.ts';
import { plan } from './plan.ts';
import { memberReport, memberStatus } from './report/member-report.ts';
import { quorumStatus } from './report/report.ts';

const numRuns = 700;

const text = (value: unknown): string =>
  JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part));

/** Everything that a reconcile would execute and write, serialized for comparison. */
const consequences = (observed: Observed): string => {
  const decision = plan(observed);
  const { clusterState } = decision;
  return text({
    rule: decision.rule,
    step: decision.step,
    sketch: decision.sketch,
    veto: findViolation(clusterState, decision.step),
    quorum: quorumStatus(decision),
    members: clusterState.slots.map((slot) => [memberReport(clusterState, slot), memberStatus(clusterState, slot)]),
  });
};

const reversed = (observed: Observed): Observed => ({
  ...observed,
  members: observed.members
    .map((member) => ({ ...member, pods: member.pods.toReversed(), volumes: member.volumes.toReversed() }))
    .toReversed(),
  membership: observed.membership.known
    ? {
        known: true,
        value: { ...observed.membership.value, members: observed.membership.value.members.toReversed() },
      }
    : observed.membership,
});

/**
 * Whether a step is destructive. StopWrongData is excluded because it takes a wrong response from etcd, so a missing
 * response cannot cause it.
 */
const isDestructive = (step: Step): boolean => {
  switch (step.do) {
    case 'DeletePods':
      // Such a Pod has terminated or is not running, so nothing is lost by deleting it.
      return step.reason !== 'Restarting';
    case 'ClearAttempt':
    case 'RemoveMember':
    case 'Retire':
    case 'ForgetRecord':
    case 'Teardown':
    case 'LetGo':
      return true;
    case 'BeginOperation':
      return step.kind !== 'AddMember';
    default:
      return false;
  }
};

const isIdle = ({ do: what }: Step): boolean => what === 'Wait' || what === 'AskHuman' || what === 'Settled';

/**
 * False if the Pod responds with the ID of a member that etcd lists under another name. Names are never reused, so that
 * response is the planner's only way to detect such a Pod.
 */
const hasMatchingMemberID =
  ({ membership }: Observed) =>
  ({ name, etcd }: ObservedPod): boolean =>
    !etcd.known ||
    !membership.known ||
    !membership.value.members.some((listed) => listed.id === etcd.value.memberId && listed.name !== name);

/**
 * Whether the user deleted the EtcdMember and its Pod is unready, which is enough to replace it regardless of etcd's
 * response.
 */
const isDeletedAndUnready = ({ members }: Observed, target: string): boolean =>
  members.some(({ name, deleting, pods }) => name === target && deleting && pods.every(({ ready }) => !ready));

/** Copies of the observation, each with one fact turned unknown. */
const withOneFactUnknown = (observed: Observed): { readonly what: string; readonly observed: Observed }[] => [
  { what: 'the EtcdCluster', observed: { ...observed, etcdCluster: unknown('timeout') } },
  { what: 'the namespace', observed: { ...observed, namespaceTerminating: unknown('timeout') } },
  { what: 'the member list', observed: { ...observed, membership: unknown('timeout') } },
  ...observed.members.flatMap((member, i) =>
    member.pods.filter(hasMatchingMemberID(observed)).map((pod) => ({
      what: `the response of ${pod.name}`,
      observed: {
        ...observed,
        members: observed.members.with(i, {
          ...member,
          pods: member.pods.map((existing) => (existing === pod ? { ...pod, etcd: unknown('timeout') } : existing)),
        }),
      },
    })),
  ),
];

describe('plan, for any observation', () => {
  const holds = async (property: (observed: Observed, input: string) => void): Promise<void> => {
    await fc.assert(
      fc.property(clusterDescriptions, (input) => property(parseObserved(input), input)),
      { numRuns },
    );
  };

  it('returns a step that violates no invariant, and never throws', async () => {
    await holds((observed) => {
      const { clusterState, step } = plan(observed);
      assert.equal(findViolation(clusterState, step), undefined, text(step));
    });
  });

  it('yields a valid status for each member and for the cluster', async () => {
    await holds((observed) => {
      const decision = plan(observed);
      for (const slot of decision.clusterState.slots) {
        const status = memberStatus(decision.clusterState, slot);
        for (const { message, lastTransitionTime } of status?.conditions ?? []) {
          assert.equal(typeof message, 'string');
          assert.ok(!Number.isNaN(Date.parse(lastTransitionTime)));
        }
      }
      const types = quorumStatus(decision)?.status.conditions?.map(({ type }) => type);
      if (types !== undefined) {
        assert.deepEqual(types.toSorted(), ['Available', 'Degraded', 'Progressing', 'Ready', 'Stalled', 'Synced']);
      }
    });
  });

  it('is deterministic and independent of the order of the observed lists', async () => {
    await holds((observed) => {
      assert.equal(consequences(observed), consequences(structuredClone(observed)));
      assert.equal(consequences(reversed(observed)), consequences(observed));
    });
  });

  it('never removes an object only because a fact is unknown', async () => {
    await holds((observed) => {
      const baseline = plan(observed);
      if (!isIdle(baseline.step)) return;
      // While a cluster is being deleted, the planner waits for deletions in progress and other steps can do no harm.
      // With a fact missing, it may also be unable to detect and report contradictory records.
      if (baseline.step.do === 'Wait' && baseline.step.reason === 'Deleting') return;
      if (baseline.rule === 'stopWrongData') return;
      for (const { what, observed: less } of withOneFactUnknown(observed)) {
        const { step, rule } = plan(less);
        if (step.do === 'BeginOperation' && isDeletedAndUnready(less, step.target)) continue;
        assert.ok(!isDestructive(step), `without ${what}: ${rule} ${text(step)} instead of ${text(baseline.step)}`);
      }
    });
  });

  it('is idle for a healthy cluster that matches its spec', () => {
    const settled = parseObserved(
      [
        'formed c1',
        'want 3',
        'budget 2',
        'list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1',
        ...['a', 'b', 'c'].map(
          (x, i) =>
            `slot ${i} inc=${x.repeat(5)} id=${x}1 phase=Voter begun=${x.repeat(5)} | pod ${x.repeat(5)} running ready voter proven | answers c1/${x}1@9 leader=a1 | volume ${x.repeat(5)} id=${x}1`,
        ),
      ].join('\n'),
    );
    assert.equal(plan(settled).step.do, 'Settled');
    for (const { what, observed } of withOneFactUnknown(settled)) {
      const { step } = plan(observed);
      // A ready member that does not respond may be on a failed node, so no other member may be evicted.
      const blocksEvictions = what.startsWith('the response of') && step.do === 'SetBudget' && step.minAvailable === 3;
      assert.ok(isIdle(step) || blocksEvictions, `without ${what}: ${text(step)}`);
    }
  });
});
