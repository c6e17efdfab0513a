/**
 * Deliberately broken rules, which show that the model checker detects planner bugs. Invariant checks are disabled for
 * them, so it has to find the damage in the simulated cluster.
 */

import assert from 'node:assert/strict';
import { peerURL } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Observed } from '../../../runtime/core/cluster/observed.ts';
import type { ClusterState } from '../../../runtime/core/cluster/state.ts';
import type { Step } from '../../../runtime/core/cluster/steps.ts';
import { plan } from '../../../runtime/core/plan.ts';
import { bootstrapConfig, joiningConfig } from '../../../runtime/core/pods/member-config.ts';
import { REVISION_BUMP } from '../../../runtime/core/restore/seeding.ts';
import type { Planner } from '../scenarios/simulate.ts';
import type { Sweep } from './explorer.ts';
import {
  BACKUPS_REMAIN,
  BURST,
  backedUpPrelude,
  MISSING_SECRET,
  QUORUM_LOST,
  REJECTED_LABEL,
  restorePrelude,
  SETTLES,
  steadyStatePrelude,
  VOLUMES_BEHIND,
  WITHDRAW,
} from './sweeps.ts';

export type InjectedBug = {
  readonly description: string;
  /** Changes what the planner sees. */
  readonly observe?: (observed: Observed) => Observed;
  /** Returns the step that replaces the planned one, or undefined to keep it. */
  readonly overrideStep?: (s: ClusterState, decided: Step) => Step | undefined;
  /** The sweep that finds the damage soonest. */
  readonly sweep: Omit<Sweep, 'name'>;
  /** Matches the violation that the checker must report, so that an unrelated one does not count. */
  readonly damage: RegExp;
};

const named = ({ name, uid }: { readonly name: string; readonly uid: string }) => ({ name, uid });
/** The number of the bootstrap attempt that a broken rule starts. */
const REPEATED_ATTEMPT = 99;
const learnerOf = (s: ClusterState) =>
  s.observed.membership.known ? s.observed.membership.value.members.find(({ isLearner }) => isLearner) : undefined;

/** For a bug that needs no fault to do its damage. */
const undisturbed = (prelude: readonly string[]): InjectedBug['sweep'] => ({
  prelude,
  edits: [],
  faults: [],
  budget: {},
});

const withoutBackups = ({ quorum, ...observed }: Observed): Observed => ({
  ...observed,
  quorum: quorum && { ...quorum, spec: omitUndefined({ ...quorum.spec, backup: undefined }) },
});

export const injectedBugs: Readonly<Record<string, InjectedBug>> = {
  'promote-before-lock': {
    description: 'a learner is promoted before its configuration is locked',
    damage: /a voter starts on an empty disk/,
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
    damage: /loses quorum/,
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
    damage: /does not terminate/,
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
    damage: /second learner/,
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
    damage: /serves foreign data/,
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
    damage: /holds data of a listed member/,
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
    damage: /holds data of a listed member/,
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
    damage: /have their data, but only 2 serve/,
    observe: ({ quorum, ...observed }) => {
      const { servedSettings: _, ...status } = quorum?.status ?? {};
      return { ...observed, quorum: quorum && { ...quorum, status } };
    },
    sweep: {
      prelude: [...steadyStatePrelude(3), 'claim template=crashing'],
      edits: [],
      faults: ['delete pod %'],
      budget: { faults: 1 },
    },
  },
  'hold-ends-plan': {
    description: 'a rule that waits keeps all rules below it from running',
    damage: /have their data, but only 2 serve/,
    overrideStep: (s) => plan(s.observed).holds[0],
    sweep: {
      prelude: [...steadyStatePrelude(3), MISSING_SECRET],
      edits: [],
      faults: ['delete pod %'],
      budget: { faults: 1 },
    },
  },
  'untried-metadata': {
    description: 'every new Pod gets the labels in the spec, whether or not a Pod has accepted them',
    damage: /have their data, but only 2 serve/,
    observe: ({ quorum, ...observed }) => {
      const { metadata: _, ...servedSettings } = quorum?.status.servedSettings ?? assert.fail();
      return { ...observed, quorum: quorum && { ...quorum, status: { ...quorum.status, servedSettings } } };
    },
    sweep: {
      prelude: [...steadyStatePrelude(3), REJECTED_LABEL],
      edits: [],
      faults: ['delete pod %'],
      budget: { faults: 1 },
    },
  },
  'never-ends': {
    description: 'an operation whose target is gone never ends',
    damage: /for a member that is gone/,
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
  'restore-beside-old': {
    description: 'a restore in place starts the restored member while the old ones are running',
    damage: /two clusters have a leader/,
    // The old Pods are hidden from the cutover, as if it had forgotten to stop them.
    observe: (observed) => {
      const { operation, clusterID } = observed.quorum?.status ?? {};
      if (operation?.kind !== 'RestoreInPlace') return observed;
      const members = observed.members.map((member) => ({
        ...member,
        pods: member.pods.filter(({ etcd }) => !etcd.known || etcd.value.clusterId !== clusterID),
      }));
      const quorum = observed.quorum && {
        ...observed.quorum,
        status: { ...observed.quorum.status, operation: { ...operation, step: 'starting' } },
      };
      return { ...observed, members, quorum };
    },
    sweep: undisturbed(restorePrelude(1)),
  },
  'rollback-takes-old': {
    description: "an abandoned restore deletes all volumes of its target, including the old member's",
    damage: /holds data of a listed member/,
    overrideStep: (s, decided) =>
      decided.do === 'GiveUpRestore' && decided.volumes.length > 0
        ? { ...decided, volumes: s.observed.members.flatMap(({ volumes }) => volumes.map(named)) }
        : undefined,
    sweep: { ...undisturbed(restorePrelude(1, 'StartRestored')), edits: [WITHDRAW], budget: { edits: 1 } },
  },
  'rollback-keeps-new': {
    description: 'an abandoned restore closes its record while the restored member still has its Pod and volume',
    damage: /have their data, but only 0 serve/,
    overrideStep: (s, decided) =>
      decided.do === 'GiveUpRestore' && s.quorum?.status.operation !== undefined
        ? { ...decided, pods: [], volumes: [], done: true }
        : undefined,
    // Without the old volume in sight, the controller cannot return to it either.
    observe: (observed) => {
      const { restoring, pastRestores } = observed.quorum?.status ?? {};
      const members = observed.members.map((member) => ({
        ...member,
        volumes: member.volumes.filter(
          ({ memberID }) => (restoring ?? pastRestores) === undefined || memberID === undefined,
        ),
      }));
      return { ...observed, members };
    },
    sweep: { ...undisturbed(restorePrelude(1, 'BringUp')), edits: [WITHDRAW], budget: { edits: 1 }, outcomes: SETTLES },
  },
  'restore-unwanted': {
    description: 'a restore in place completes although its EtcdRestore was deleted',
    damage: /replaced without an EtcdRestore/,
    observe: (observed) => {
      const { restore: name, restoreUID: uid, clusterID } = observed.quorum?.status.restoring ?? {};
      if (name === undefined || uid === undefined || clusterID === undefined) return observed;
      const source = { is: 'unknown', reason: 'RestoreRefused', why: 'it is gone', never: false } as const;
      return {
        ...observed,
        restores: [{ name, uid, clusterID, source, createdAt: 0, deleting: false, phase: 'Switching' }],
      };
    },
    sweep: { ...undisturbed(restorePrelude(1, 'StartRestored')), edits: [WITHDRAW], budget: { edits: 1 } },
  },
  'replaced-not-kept': {
    description: 'the replaced volumes are deleted while the EtcdRestore still exists',
    damage: /although EtcdRestore back keeps it/,
    overrideStep: (s, decided) => {
      const volumes = s.slots.flatMap(({ lostVolumes }) =>
        lostVolumes.map((volume) => ({ ...named(volume), retain: false })),
      );
      return decided.do === 'Settled' && volumes.length > 0 ? { do: 'RetireLost', volumes } : undefined;
    },
    sweep: undisturbed(restorePrelude(1)),
  },
  'fixed-bump': {
    description: 'a restore in place ignores how far the cluster has got since the snapshot',
    damage: /is used again/,
    observe: (observed) => ({
      ...observed,
      members: observed.members.map((member) => ({
        ...member,
        pods: member.pods.map((pod) =>
          pod.etcd.known && pod.etcd.value.revision > 2n * REVISION_BUMP
            ? { ...pod, etcd: { ...pod.etcd, value: { ...pod.etcd.value, revision: REVISION_BUMP / 10n } } }
            : pod,
        ),
      })),
    }),
    sweep: { ...undisturbed(restorePrelude(1)), edits: [BURST], budget: { edits: 1 } },
  },
  'recover-unfenced': {
    description: 'a recovery copies the data of a survivor that is still running',
    damage: /is running while a new cluster is seeded from it/,
    observe: (observed) => {
      const { operation } = observed.quorum?.status ?? {};
      if (operation?.kind !== 'RecoverQuorum') return observed;
      const members = observed.members.map((member) => ({ ...member, pods: member.pods.filter(({ seed }) => seed) }));
      return { ...observed, members };
    },
    sweep: undisturbed([...QUORUM_LOST, 'consent demo-2']),
  },
  'start-empty': {
    description: 'a cluster without volumes bootstraps without searching its backups',
    damage: /serves without the data that its backups hold/,
    observe: withoutBackups,
    sweep: undisturbed(BACKUPS_REMAIN),
  },
  'serve-behind-backups': {
    description: 'recreated volumes serve without being compared with the backups',
    damage: /is used again/,
    observe: withoutBackups,
    sweep: undisturbed(VOLUMES_BEHIND),
  },
  'pause-unclosed': {
    description: 'a pause stops the members without closing the archive',
    damage: /the archive may lack acknowledged writes/,
    observe: (observed) => ({ ...observed, archive: undefined }),
    sweep: undisturbed([...backedUpPrelude(1), 'claim replicas=0']),
  },
  'retention-ignored': {
    description: 'the volumes are deleted with their EtcdCluster although the spec retains them',
    damage: /although the spec retains it/,
    overrideStep: (_, decided) =>
      decided.do === 'Teardown'
        ? { ...decided, volumes: decided.volumes.map((volume) => ({ ...volume, retain: undefined })) }
        : undefined,
    sweep: undisturbed([...steadyStatePrelude(1, ' retainFor=1h'), 'delete claim background']),
  },
  'expired-early': {
    description: 'retained volumes are deleted before they expire',
    damage: /retained volume .* is deleted too early/,
    overrideStep: ({ observed: { retained } }) =>
      retained?.known === true ? { do: 'DeleteExpired', volumes: retained.value.map(named) } : undefined,
    sweep: undisturbed([...steadyStatePrelude(1, ' retainFor=1h'), 'delete claim background']),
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
  decide: (observed, attempts) => {
    const decision = plan(observe?.(observed) ?? observed, attempts);
    const step = instead?.(decision.clusterState, decision.step);
    return step === undefined ? decision : { ...decision, rule: `broken ${decision.rule}`, step };
  },
  validate: () => undefined,
});
