import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../test/property.ts';
import { parseObserved } from '../../test/scenarios/notation.ts';
import { pictures } from '../../test/scenarios/pictures.ts';
import { unknown } from './cluster/fact.ts';
import type { Observed, ObservedPod } from './cluster/observed.ts';
import type { Step } from './cluster/steps.ts';
import { brokenInvariant } from './invariants.ts';
import { plan } from './plan.ts';
import { memberReport, memberStatus } from './report/member-report.ts';
import { quorumStatus } from './report/report.ts';

const numRuns = 700;

const text = (value: unknown): string =>
  JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part));

/** All that a pass would do and write. */
const consequences = (observed: Observed): string => {
  const decision = plan(observed);
  const { clusterState } = decision;
  return text({
    rule: decision.rule,
    step: decision.step,
    sketch: decision.sketch,
    veto: brokenInvariant(clusterState, decision.step),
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
 * Steps that remove something. StopWrongData is not one: it needs a wrong answer from etcd, so a missing answer cannot cause it.
 */
const isHarmful = (step: Step): boolean => {
  switch (step.do) {
    case 'DeletePods':
      // Such a Pod has ended or does not run, so its deletion removes nothing.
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
 * Whether a Pod does not answer with the ID of a member that etcd lists under another name. Only this answer shows such a Pod,
 * because names are never used twice. Without the answer, the plan cannot notice it.
 */
const isHonest =
  ({ membership }: Observed) =>
  ({ name, etcd }: ObservedPod): boolean =>
    !etcd.known ||
    !membership.known ||
    !membership.value.members.some((listed) => listed.id === etcd.value.memberId && listed.name !== name);

/**
 * Whether a person deleted the EtcdMember and its Pod is unready. These two facts are enough to replace it, whatever etcd
 * answers.
 */
const wasGivenUp = ({ members }: Observed, target: string): boolean =>
  members.some(({ name, deleting, pods }) => name === target && deleting && pods.every(({ ready }) => !ready));

/** Copies of the observation, each with one fact less. */
const forgetting = (observed: Observed): { readonly what: string; readonly observed: Observed }[] => [
  { what: 'the claim', observed: { ...observed, etcdCluster: unknown('timeout') } },
  { what: 'the namespace', observed: { ...observed, namespaceTerminating: unknown('timeout') } },
  { what: 'the member list', observed: { ...observed, membership: unknown('timeout') } },
  ...observed.members.flatMap((member, i) =>
    member.pods.filter(isHonest(observed)).map((pod) => ({
      what: `the answer of ${pod.name}`,
      observed: {
        ...observed,
        members: observed.members.with(i, {
          ...member,
          pods: member.pods.map((one) => (one === pod ? { ...pod, etcd: unknown('timeout') } : one)),
        }),
      },
    })),
  ),
];

describe('plan, for any observation', () => {
  const holds = (property: (observed: Observed, input: string) => void): void => {
    fc.assert(
      fc.property(pictures, (input) => property(parseObserved(input), input)),
      { numRuns },
    );
  };

  it('returns a step without an error, and never one that the veto refuses', () => {
    holds((observed) => {
      const { clusterState, step } = plan(observed);
      assert.equal(brokenInvariant(clusterState, step), undefined, text(step));
    });
  });

  it('makes a valid status of each member and of the cluster', () => {
    holds((observed) => {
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

  it('returns the same step for the same observation, whatever the order of its lists', () => {
    holds((observed) => {
      assert.equal(consequences(observed), consequences(structuredClone(observed)));
      assert.equal(consequences(reversed(observed)), consequences(observed));
    });
  });

  it('never removes an object only because a fact is unknown', () => {
    holds((observed) => {
      const knowing = plan(observed);
      if (!isIdle(knowing.step)) return;
      // While a cluster is being deleted, the plan waits for deletions that have begun, and other steps can do no harm. And with
      // a fact less, the plan may not see that records contradict each other, so it cannot ask a person about that.
      if (knowing.step.do === 'Wait' && knowing.step.reason === 'Deleting') return;
      if (knowing.rule === 'stopWrongData') return;
      for (const { what, observed: less } of forgetting(observed)) {
        const { step, rule } = plan(less);
        if (step.do === 'BeginOperation' && wasGivenUp(less, step.target)) continue;
        assert.ok(!isHarmful(step), `without ${what}: ${rule} ${text(step)} instead of ${text(knowing.step)}`);
      }
    });
  });

  it('has nothing to do for a healthy cluster that is as the claim asks', () => {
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
    for (const { what, observed } of forgetting(settled)) {
      assert.ok(isIdle(plan(observed).step), `without ${what}: ${text(plan(observed).step)}`);
    }
  });
});
