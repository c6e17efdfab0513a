/** Declares how the controller treats each step. A step without an entry is a compile error. */

import type { ClusterState } from './cluster/state.ts';
import type { ObjectName, Step, StepOf } from './cluster/steps.ts';
import {
  type Departure,
  departureOfDefrag,
  departureOfMember,
  departureOfOperation,
  departureOfPods,
} from './departures.ts';
import { closesConnections } from './members/close-connections.ts';
import * as events from './report/step-events.ts';
import type { Installation } from './store/installation.ts';
import {
  replacedForUpdate,
  type Successors,
  successorsOfCluster,
  successorsOfMetadata,
  successorsOfRecovery,
  successorsOfReplacement,
  successorsOfRestart,
  successorsOfStart,
  successorsOfSurge,
  successorsOfTrial,
} from './successors.ts';

type StepTraits<Do extends Step['do']> = {
  /**
   * A step may call several members that each respond just before their deadline. After this time, the next reconcile
   * continues it. Undefined if the handler sets its own timeout, as for rewriting a whole database.
   */
  readonly timeoutMs: number | undefined;
  /** Whether a rejection may last for days and holds up nothing else, so that the retries can slow down to minutes. */
  readonly backsOff: boolean;
  /** Whether the step's own write to the EtcdQuorum counts as a status update, which delays the next non-urgent one. */
  readonly reportsStatus: boolean;
  /** Repeated and preparatory steps have no Event. */
  readonly event: events.EventBuilder<Do>;
  /** Bypasses the rate limit, which a long incident has often reached by the time of a recovery, restore or deletion. */
  readonly isEventEssential: boolean;
  /** If the step stops a healthy member, what must start afterwards. The controller first submits that as a dry run. */
  readonly successors: (s: ClusterState, step: StepOf<Do>, installation: Installation) => Successors | undefined;
  /** The members that the step takes away from their clients by choice, or that it prepares for that. */
  readonly departure: (s: ClusterState, step: StepOf<Do>) => Departure;
};

const DEFAULTS = {
  timeoutMs: 60_000,
  backsOff: false,
  reportsStatus: false,
  event: () => undefined,
  isEventEssential: false,
  successors: () => undefined,
  departure: () => undefined,
} satisfies StepTraits<Step['do']>;

export const restartedByChoice = (step: StepOf<'DeletePods'>): ObjectName | undefined =>
  step.reason === 'RollingOut' || closesConnections(step) ? step.pods[0] : undefined;

const STEP_TRAITS: { readonly [Do in Step['do']]: StepTraits<Do> } = {
  Wait: DEFAULTS,
  AskHuman: DEFAULTS,
  Settled: DEFAULTS,

  RecordAttempt: { ...DEFAULTS, reportsStatus: true, event: events.recordAttempt },
  AbandonAttempt: { ...DEFAULTS, reportsStatus: true, event: events.abandonAttempt },
  ClearAttempt: DEFAULTS,
  RecordClusterID: { ...DEFAULTS, reportsStatus: true, event: events.recordClusterID },

  BringUp: { ...DEFAULTS, successors: successorsOfStart },
  DeletePods: {
    ...DEFAULTS,
    event: events.deletePods,
    successors: (s, step) => successorsOfRestart(s, restartedByChoice(step) ?? replacedForUpdate(s, step)),
    departure: (s, step) => departureOfPods(s, [restartedByChoice(step)]),
  },

  ForgetRecord: DEFAULTS,
  Adopt: { ...DEFAULTS, event: events.adopt },
  Configure: DEFAULTS,
  OpenToClients: { ...DEFAULTS, event: events.openToClients },
  CloseToClients: { ...DEFAULTS, event: events.closeToClients },
  DivertClients: {
    ...DEFAULTS,
    event: events.divertClients,
    departure: (s, { pods, away }) => (away ? departureOfPods(s, pods) : undefined),
  },
  LabelOldMember: DEFAULTS,
  StopWrongData: { ...DEFAULTS, event: events.stopWrongData },
  SetBudget: DEFAULTS,

  BeginOperation: {
    ...DEFAULTS,
    reportsStatus: true,
    event: events.beginOperation,
    successors: successorsOfReplacement,
    departure: departureOfOperation,
  },
  RecordSurge: { ...DEFAULTS, reportsStatus: true, event: events.recordSurge, successors: successorsOfSurge },
  AddLearner: DEFAULTS,
  MakeVolumeEarly: DEFAULTS,
  DeleteEarly: DEFAULTS,
  DeleteHelperPods: DEFAULTS,
  Promote: DEFAULTS,
  MoveLeader: {
    ...DEFAULTS,
    event: events.moveLeader,
    successors: (s, { restarts }) => successorsOfRestart(s, restarts),
    departure: (s, { restarts }) => departureOfPods(s, [restarts]),
  },
  RemoveMember: {
    ...DEFAULTS,
    successors: (s, step) => successorsOfRestart(s, replacedForUpdate(s, step)),
    departure: (s, { target }) =>
      s.quorum?.status.operation?.cause === undefined ? departureOfMember(s, target) : undefined,
  },
  CommitEntry: DEFAULTS,
  Retire: { ...DEFAULTS, event: events.retire },
  EndOperation: {
    ...DEFAULTS,
    reportsStatus: true,
    event: events.endOperation,
    successors: (s, { next }) => next && successorsOfReplacement(s, next),
    departure: (s, { next }) => next && departureOfOperation(s, next),
  },

  WriteMetadata: { ...DEFAULTS, successors: successorsOfMetadata },
  CheckImage: DEFAULTS,
  RecordTrial: {
    ...DEFAULTS,
    // Each of its filler entries has a deadline, and their number depends on the spec.
    timeoutMs: undefined,
    reportsStatus: true,
    successors: successorsOfTrial,
    departure: (s, { starts }) => departureOfMember(s, starts),
  },
  ResizePod: {
    ...DEFAULTS,
    event: events.resizePod,
    // The member has to be able to restart with these resources later.
    successors: (s, { pod }) => successorsOfRestart(s, pod),
  },
  RecordGrowth: { ...DEFAULTS, reportsStatus: true, event: events.recordGrowth },
  UpdatePeer: DEFAULTS,
  Downgrade: { ...DEFAULTS, event: events.downgrade },
  GrowVolumes: { ...DEFAULTS, backsOff: true },

  Compact: { ...DEFAULTS, timeoutMs: undefined },
  Defragment: { ...DEFAULTS, timeoutMs: undefined, event: events.defragment, departure: departureOfDefrag },
  RecordDefrag: DEFAULTS,
  DefragmentAsked: { ...DEFAULTS, timeoutMs: undefined, event: events.defragmentAsked, departure: departureOfDefrag },
  Disarm: { ...DEFAULTS, event: events.disarm },

  BeginRecovery: {
    ...DEFAULTS,
    event: events.beginRecovery,
    isEventEssential: true,
    successors: (s, step, installation) =>
      step.stored === undefined ? successorsOfRecovery(s, step, installation) : undefined,
  },
  Fence: { ...DEFAULTS, event: events.fence },
  AdvanceRecovery: {
    ...DEFAULTS,
    event: events.advanceRecovery,
    successors: (s, { to }) => {
      const { target, incarnation } = s.quorum?.status.operation ?? {};
      return to === 'fencing' ? successorsOfCluster(s, target, incarnation) : undefined;
    },
  },
  Seed: DEFAULTS,
  CompleteRecovery: { ...DEFAULTS, event: events.completeRecovery, isEventEssential: true },
  AbandonRecovery: { ...DEFAULTS, event: events.abandonRecovery, isEventEssential: true },
  RetireLost: { ...DEFAULTS, event: events.retireLost },

  StartSearch: DEFAULTS,
  EndSearch: { ...DEFAULTS, event: events.endSearch },
  BlockWrites: { ...DEFAULTS, event: events.blockWrites },
  UnblockWrites: { ...DEFAULTS, event: events.unblockWrites },

  BeginRestore: DEFAULTS,
  SeedFromSnapshot: DEFAULTS,
  AdvanceRestore: { ...DEFAULTS, event: events.advanceRestore },
  CompleteRestore: DEFAULTS,
  AbandonRestore: { ...DEFAULTS, event: events.abandonRestore },

  BeginRestoreInPlace: { ...DEFAULTS, event: events.beginRestoreInPlace },
  PrepareRestore: DEFAULTS,
  PrepareElsewhere: { ...DEFAULTS, event: events.prepareElsewhere },
  RecordVerified: { ...DEFAULTS, event: events.recordVerified },
  BeginCutOver: {
    ...DEFAULTS,
    event: events.beginCutOver,
    isEventEssential: true,
    successors: (s, { target, incarnation }) => successorsOfCluster(s, target, incarnation),
    departure: (s) => s.occupied,
  },
  StopReplaced: DEFAULTS,
  NoteReached: DEFAULTS,
  StartRestored: DEFAULTS,
  CompleteRestoreInPlace: { ...DEFAULTS, event: events.completeRestoreInPlace, isEventEssential: true },
  GiveUpRestore: { ...DEFAULTS, event: events.giveUpRestore, isEventEssential: true },

  KeepPassword: DEFAULTS,
  EnableAuth: { ...DEFAULTS, event: events.enableAuth },
  ChangePassword: { ...DEFAULTS, event: events.changePassword },
  DisableAuth: { ...DEFAULTS, event: events.disableAuth },
  RecordAuth: DEFAULTS,
  UseCertificate: { ...DEFAULTS, event: events.useCertificate },
  GeneratePeerCertificate: DEFAULTS,
  FetchCertificates: DEFAULTS,
  CopySigningKeys: DEFAULTS,
  DeleteCopiedSecrets: { ...DEFAULTS, event: events.deleteCopiedSecrets },

  BeginTakeover: { ...DEFAULTS, event: events.beginTakeover },
  SnapshotOldMembers: { ...DEFAULTS, event: events.snapshotOldMembers },
  ScaleDownStatefulSet: { ...DEFAULTS, event: events.scaleDownStatefulSet },
  BeginReturn: { ...DEFAULTS, event: events.beginReturn },
  TakeBack: DEFAULTS,
  DeleteExpired: DEFAULTS,
  LetGo: { ...DEFAULTS, event: events.letGo, isEventEssential: true },
  Teardown: { ...DEFAULTS, event: events.teardown, isEventEssential: true },
};

// The cast is safe because the table is keyed by step name.
export const traitsOf = (step: Step): StepTraits<Step['do']> => STEP_TRAITS[step.do] as StepTraits<Step['do']>;

export const eventForStep = (step: Step): events.StepEvent | undefined => traitsOf(step).event(step);

export const listDeparture = (s: ClusterState, step: Step): Departure => traitsOf(step).departure(s, step);

export const listSuccessors = (s: ClusterState, step: Step, installation: Installation): Successors | undefined =>
  traitsOf(step).successors(s, step, installation);
