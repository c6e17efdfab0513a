/**
 * Deliberately broken rules, which show that the model checker detects planner bugs. Invariant checks are disabled for
 * them, so it has to find the damage in the simulated cluster.
 */
import { peerURL } from '../../api/names.ts';
import type { Observed } from '../../runtime/core/cluster/observed.ts';
import type { ClusterState } from '../../runtime/core/cluster/state.ts';
import type { Step } from '../../runtime/core/cluster/steps.ts';
import { plan } from '../../runtime/core/plan.ts';
import { bootstrapConfig, joiningConfig } from '../../runtime/core/pods/member-config.ts';
import type { Planner } from '../scenarios/simulate.ts';
import type { Sweep } from './explorer.ts';

export type InjectedBug = {
  readonly description: string;
  /** Changes what the planner sees. */
  readonly observe?: (observed: Observed) => Observed;
  /** Returns the step that replaces the planned one, or undefined to keep it. */
  readonly overrideStep: (s: ClusterState, decided: Step) => Step | undefined;
  /** The sweep that finds the damage soonest. */
  readonly sweep: Pick<Sweep, 'prelude' | 'edits' | 'faults' | 'budget'>;
};

const steadyStatePrelude = (replicas: number): readonly string[] => [`claim replicas=${replicas}`, 'run'];
const named = ({ name, uid }: { readonly name: string; readonly uid: string }) => ({ name, uid });
/** The number of the bootstrap attempt that a broken rule starts. */
const REPEATED_ATTEMPT = 99;
const learnerOf = (s: ClusterState) =>
  s.observed.membership.known ? s.observed.membership.value.members.find(({ isLearner }) => isLearner) : undefined;

export const injectedBugs: Readonly<Record<string, InjectedBug>> = {
  'promote-before-lock': {
    description: 'a learner is promoted before its configuration is locked',
    overrideStep: (s, decided) => {
      const { operation } = s.quorum?.status ?? {};
      const learner = learnerOf(s);
      return operation?.kind === 'AddMember' &&
        operation.target !== undefined &&
        learner?.name &&
        decided.do === 'Configure'
        ? { do: 'Promote', target: operation.target, memberID: learner.id }
        : undefined;
    },
    sweep: {
      // With only one existing voter, a wiped second voter would find no quorum to join, which would hide the damage.
      prelude: steadyStatePrelude(2),
      edits: ['claim replicas=3'],
      faults: ['wipe demo-2 ended'],
      budget: { edits: 1, faults: 1 },
    },
  },
  'roll-without-waiting': {
    description: 'a rollout restarts the next member before the previous one is serving again',
    overrideStep: (s, decided) => {
      const outdated = s.occupied.filter(
        ({ pod, member }) => pod !== undefined && !pod.deleting && pod.templateHash !== member.templateHash,
      );
      const pods = outdated.flatMap(({ pod }) => (pod === undefined ? [] : [named(pod)])).slice(0, 1);
      return decided.do !== 'DeletePods' && pods.length > 0
        ? { do: 'DeletePods', reason: 'RollingOut', why: 'the spec changed', pods }
        : undefined;
    },
    sweep: { prelude: steadyStatePrelude(3), edits: ['claim template=2'], faults: [], budget: { edits: 1 } },
  },
  'born-again': {
    description: 'a cluster is bootstrapped again after its EtcdQuorum was deleted',
    overrideStep: (s) => {
      const attempt = s.quorum?.status.bootstrap;
      if (s.quorum === undefined || s.slots.length === 0) return undefined;
      return attempt === undefined
        ? { do: 'RecordAttempt', attempt: REPEATED_ATTEMPT, members: s.slots.map(({ member }) => member.name) }
        : attempt.attempt === REPEATED_ATTEMPT
          ? bringUpAttempt(s)
          : undefined;
    },
    sweep: { prelude: steadyStatePrelude(1), edits: [], faults: ['delete quorum'], budget: { faults: 1 } },
  },
  'two-learners': {
    description: 'a learner is added before the previous one is promoted or removed',
    overrideStep: (s, decided) => {
      const { operation } = s.quorum?.status ?? {};
      if (operation?.kind !== 'AddMember' || operation.target === undefined || learnerOf(s) === undefined)
        return undefined;
      const next = peerURL(s.observed.cluster, s.observed.namespace, `${s.observed.cluster}-9-zzzzz`);
      return decided.do === 'Wait' ? { do: 'AddLearner', target: operation.target, peerURL: next } : undefined;
    },
    sweep: { prelude: steadyStatePrelude(1), edits: ['claim replicas=3'], faults: [], budget: { edits: 1 } },
  },
  'admit-unproven': {
    description: "a Pod is opened to clients without verifying its member's identity",
    overrideStep: (s) => {
      const pods = s.occupied.flatMap(({ pod, memberID, volume }) =>
        pod?.etcd.known === true && !pod.voterRole && pod.container.id !== undefined
          ? [
              {
                ...named(pod),
                container: pod.container.id,
                clusterID: s.clusterID ?? '',
                memberID: memberID ?? '',
                revision: pod.etcd.value.revision,
                volume: volume?.name,
              },
            ]
          : [],
      );
      return s.clusterID !== undefined && pods.length > 0 ? { do: 'OpenToClients', pods } : undefined;
    },
    sweep: { prelude: steadyStatePrelude(3), edits: [], faults: ['foreign % ended'], budget: { faults: 1 } },
  },
  'retire-listed': {
    description: 'the volume of a stopped member is deleted while etcd still lists it',
    overrideStep: (s) => {
      const slot = s.occupied.find(
        ({ pod, volume }) => pod?.container.state === 'waiting' && volume?.deleting === false,
      );
      return s.clusterID !== undefined && slot?.volume !== undefined
        ? { do: 'Retire', target: slot.member.name, pods: [], volumes: [named(slot.volume)] }
        : undefined;
    },
    sweep: { prelude: steadyStatePrelude(3), edits: [], faults: ['restart %'], budget: { faults: 1 } },
  },
  'volume-made-again': {
    description: 'a member whose volume was lost joins again on an empty one',
    overrideStep: (s, decided) => {
      const slot = s.occupied.find(({ pod, volume }) => pod === undefined && volume === undefined);
      if (s.clusterID === undefined || slot?.incarnation === undefined) {
        const living = s.occupied.find(({ volume, pod }) => volume?.deleting === true && pod?.deleting === false);
        return living?.pod === undefined
          ? undefined
          : { do: 'DeletePods', reason: 'Restarting', why: 'its volume is gone', pods: [named(living.pod)] };
      }
      const config = joiningConfig(s, slot, slot.incarnation);
      return config === undefined || decided.do === 'BringUp'
        ? undefined
        : {
            do: 'BringUp',
            why: 'its volume is gone',
            placements: [
              {
                member: named(slot.member),
                incarnation: slot.incarnation,
                config: config.text,
                initialState: 'existing',
                createVolume: true,
              },
            ],
          };
    },
    sweep: { prelude: steadyStatePrelude(3), edits: [], faults: ['delete volume %'], budget: { faults: 1 } },
  },
  'always-the-spec': {
    description: 'every new Pod gets the settings in the spec, whether or not they have served',
    observe: ({ quorum, ...observed }) => {
      const { servedSettings: _, ...status } = quorum?.status ?? {};
      return { ...observed, quorum: quorum && { ...quorum, status } };
    },
    overrideStep: () => undefined,
    sweep: {
      prelude: [...steadyStatePrelude(3), 'claim template=crashing'],
      edits: [],
      faults: ['delete pod %'],
      budget: { faults: 1 },
    },
  },
  'never-ends': {
    description: 'an operation whose target is gone never ends',
    overrideStep: (_, decided) =>
      decided.do === 'EndOperation' && decided.outcome === 'abandoned'
        ? { do: 'Wait', reason: 'Adding', message: 'for a member that is gone' }
        : undefined,
    sweep: {
      prelude: steadyStatePrelude(1),
      edits: ['claim replicas=2', 'claim replicas=1'],
      faults: [],
      budget: { edits: 2 },
    },
  },
};

function bringUpAttempt(s: ClusterState): Step | undefined {
  const placements = (s.quorum?.status.bootstrap?.members ?? []).flatMap(({ name, incarnation }) => {
    const slot = s.slots.find(({ member }) => member.name === name);
    if (slot === undefined || slot.member.pods.some((pod) => pod.incarnation === incarnation)) return [];
    const config = bootstrapConfig(s, slot, incarnation);
    return config === undefined
      ? []
      : [
          {
            member: named(slot.member),
            incarnation,
            config: config.text,
            initialState: 'new' as const,
            createVolume: true,
          },
        ];
  });
  return placements.length === 0 ? undefined : { do: 'BringUp', why: 'a new attempt', placements };
}

/** The real planner with one broken rule and no invariant checks. */
export const brokenPlanner = ({ overrideStep: instead, observe }: InjectedBug): Planner => ({
  decide: (observed) => {
    const decision = plan(observe?.(observed) ?? observed);
    const step = instead(decision.clusterState, decision.step);
    return step === undefined ? decision : { ...decision, rule: `broken ${decision.rule}`, step };
  },
  validate: () => undefined,
});
