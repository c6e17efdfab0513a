/** Executes the step that the planner chose by dispatching it to its handler. */
import type { Step, StepOf } from '../core/cluster/steps.ts';
import type { Decision } from '../core/plan.ts';
import { fetchCertificates, useCertificate } from './certificates/ca-change.ts';
import { changePassword, disableAuth, enableAuth, keepPassword, recordAuth } from './certificates/passwords.ts';
import type { ControllerContext } from './context.ts';
import { defragmentAsked, recordDefrag } from './defragmentation/member.ts';
import { setBudget } from './disruption-budget.ts';
import { abandonAttempt, clearAttempt, recordAttempt, recordClusterID } from './members/bootstrap.ts';
import { letGo, teardown } from './members/deletion.ts';
import { deleteEarly, makeVolumeEarly } from './members/early-volume.ts';
import {
  adopt,
  closeToClients,
  configure,
  forgetRecord,
  labelOldMember,
  openToClients,
  stopWrongData,
} from './members/identity.ts';
import {
  addLearner,
  beginOperation,
  commitEntry,
  endOperation,
  moveLeader,
  promote,
  removeMember,
  retire,
} from './members/operation.ts';
import { bringUp, restartPods } from './members/restart.ts';
import { beginReturn, deleteExpired, takeBack } from './members/return.ts';
import { defragment, disarm } from './members/space.ts';
import {
  abandonRecovery,
  advanceRecovery,
  beginRecovery,
  completeRecovery,
  fence,
  retireLost,
} from './quorum-loss/recovery.ts';
import {
  beginCutOver,
  beginRestoreInPlace,
  completeRestoreInPlace,
  giveUpRestore,
  noteReached,
  prepareElsewhere,
  prepareRestore,
  recordVerified,
  startRestored,
  stopReplaced,
} from './restore/in-place.ts';
import { abandonRestore, advanceRestore, beginRestore, completeRestore, seedFromSnapshot } from './restore/restore.ts';
import { seed } from './restore/seed.ts';
import { snapshotOldMembers } from './snapshots/first-snapshot.ts';
import { beginTakeover } from './takeover/begin.ts';
import { downgrade, growVolumes, updatePeer, writeMetadata } from './updates/without-restart.ts';
import { DONE, type Outcome, type StepContext } from './writes.ts';

const nothing = async (): Promise<Outcome> => DONE;

/** The handler for each step. A missing entry is a compile error. */
const ACTIONS: { readonly [Do in Step['do']]: (stepCtx: StepContext, step: StepOf<Do>) => Promise<Outcome> } = {
  Wait: nothing,
  AskHuman: nothing,
  Settled: nothing,

  RecordAttempt: recordAttempt,
  AbandonAttempt: abandonAttempt,
  ClearAttempt: clearAttempt,
  RecordClusterID: recordClusterID,

  BringUp: bringUp,
  DeletePods: restartPods,

  ForgetRecord: forgetRecord,
  Adopt: adopt,
  Configure: configure,
  OpenToClients: openToClients,
  CloseToClients: closeToClients,
  LabelOldMember: labelOldMember,
  StopWrongData: stopWrongData,
  SetBudget: setBudget,

  BeginOperation: beginOperation,
  AddLearner: addLearner,
  MakeVolumeEarly: makeVolumeEarly,
  DeleteEarly: deleteEarly,
  Promote: promote,
  MoveLeader: moveLeader,
  RemoveMember: removeMember,
  CommitEntry: commitEntry,
  Retire: retire,
  EndOperation: endOperation,

  WriteMetadata: writeMetadata,
  UpdatePeer: updatePeer,
  Downgrade: downgrade,
  GrowVolumes: growVolumes,

  Defragment: defragment,
  RecordDefrag: recordDefrag,
  DefragmentAsked: defragmentAsked,
  Disarm: disarm,

  BeginRecovery: beginRecovery,
  Fence: fence,
  AdvanceRecovery: advanceRecovery,
  Seed: seed,
  CompleteRecovery: completeRecovery,
  AbandonRecovery: abandonRecovery,
  RetireLost: retireLost,

  BeginRestore: beginRestore,
  SeedFromSnapshot: seedFromSnapshot,
  AdvanceRestore: advanceRestore,
  CompleteRestore: completeRestore,
  AbandonRestore: abandonRestore,

  BeginRestoreInPlace: beginRestoreInPlace,
  PrepareRestore: prepareRestore,
  PrepareElsewhere: prepareElsewhere,
  RecordVerified: recordVerified,
  BeginCutOver: beginCutOver,
  StopReplaced: stopReplaced,
  NoteReached: noteReached,
  StartRestored: startRestored,
  CompleteRestoreInPlace: completeRestoreInPlace,
  GiveUpRestore: giveUpRestore,

  KeepPassword: keepPassword,
  EnableAuth: enableAuth,
  ChangePassword: changePassword,
  DisableAuth: disableAuth,
  RecordAuth: recordAuth,
  UseCertificate: useCertificate,
  FetchCertificates: fetchCertificates,

  BeginTakeover: beginTakeover,
  SnapshotOldMembers: snapshotOldMembers,
  BeginReturn: beginReturn,
  TakeBack: takeBack,
  DeleteExpired: deleteExpired,
  LetGo: letGo,
  Teardown: teardown,
};

export const act = async (ctx: ControllerContext, decision: Decision, signal: AbortSignal): Promise<Outcome> => {
  const { step } = decision;
  // The cast is safe because the table is keyed by step name.
  const carryOut = ACTIONS[step.do] as (stepCtx: StepContext, step: Step) => Promise<Outcome>;
  return carryOut({ ctx, decision, observed: decision.clusterState.observed, signal }, step);
};
