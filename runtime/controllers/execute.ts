/** Executes the step that the planner chose by dispatching it to its handler. */

import type { Step, StepOf } from '../core/cluster/steps.ts';
import type { Decision } from '../core/plan.ts';
import { fetchCertificates, useCertificate } from './certificates/ca-change.ts';
import { deleteCopiedSecrets } from './certificates/copied-secrets.ts';
import { generatePeerCertificate } from './certificates/generated-peer.ts';
import { changePassword, disableAuth, enableAuth, keepPassword, recordAuth } from './certificates/passwords.ts';
import { writeSigningKeys } from './certificates/signing-keys.ts';
import type { ControllerContext } from './context.ts';
import { defragmentOnRequest, recordDefrag } from './defragmentation/member.ts';
import { setBudget } from './disruption-budget.ts';
import { blockWrites, endSearch, startSearch, unblockWrites } from './lineage/steps.ts';
import { abandonAttempt, clearAttempt, recordAttempt, recordClusterID } from './members/bootstrap.ts';
import { removeFinalizers, teardown } from './members/deletion.ts';
import { divertClients } from './members/divert.ts';
import { deleteEarly, provisionVolumeEarly } from './members/early-volume.ts';
import {
  adopt,
  clearQuorumStatus,
  closeToClients,
  configure,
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
  recordSurge,
  removeMember,
  retire,
} from './members/operation.ts';
import { bringUp, restartPods } from './members/restart.ts';
import { beginReturn, deleteExpired, reattachVolumes } from './members/return.ts';
import { compact, defragment, disarm } from './members/space.ts';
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
  prepareElsewhere,
  prepareRestore,
  recordReachedRevision,
  recordVerified,
  startRestored,
  stopReplaced,
} from './restore/in-place.ts';
import { abandonRestore, advanceRestore, beginRestore, completeRestore, seedFromSnapshot } from './restore/restore.ts';
import { seed } from './restore/seed.ts';
import { beginTakeover } from './takeover/begin.ts';
import { snapshotOldMembers } from './takeover/first-snapshot.ts';
import { scaleDownStatefulSet } from './takeover/stateful-set.ts';
import { checkImage, recordTrial } from './updates/canary.ts';
import {
  downgrade,
  growVolumes,
  recordGrowth,
  resizePod,
  updatePeer,
  writeMetadata,
} from './updates/without-restart.ts';
import { DONE, type Outcome, type StepContext } from './writes.ts';

const noop = async (): Promise<Outcome> => DONE;

/** The handler for each step. A missing entry is a compile error. */
const STEP_HANDLERS: { readonly [Do in Step['do']]: (stepCtx: StepContext, step: StepOf<Do>) => Promise<Outcome> } = {
  Wait: noop,
  AskHuman: noop,
  Settled: noop,

  RecordAttempt: recordAttempt,
  AbandonAttempt: abandonAttempt,
  ClearAttempt: clearAttempt,
  RecordClusterID: recordClusterID,

  BringUp: bringUp,
  DeletePods: restartPods,

  ForgetRecord: clearQuorumStatus,
  Adopt: adopt,
  Configure: configure,
  OpenToClients: openToClients,
  CloseToClients: closeToClients,
  DivertClients: divertClients,
  LabelOldMember: labelOldMember,
  StopWrongData: stopWrongData,
  SetBudget: setBudget,

  BeginOperation: beginOperation,
  RecordSurge: recordSurge,
  AddLearner: addLearner,
  MakeVolumeEarly: provisionVolumeEarly,
  DeleteEarly: deleteEarly,
  DeleteHelperPods: (stepCtx, { pods }) => deleteEarly(stepCtx, { do: 'DeleteEarly', pods, volumes: [] }),
  Promote: promote,
  MoveLeader: moveLeader,
  RemoveMember: removeMember,
  CommitEntry: commitEntry,
  Retire: retire,
  EndOperation: endOperation,

  WriteMetadata: writeMetadata,
  CheckImage: checkImage,
  RecordTrial: recordTrial,
  ResizePod: resizePod,
  RecordGrowth: recordGrowth,
  UpdatePeer: updatePeer,
  Downgrade: downgrade,
  GrowVolumes: growVolumes,

  Compact: compact,
  Defragment: defragment,
  RecordDefrag: recordDefrag,
  DefragmentAsked: defragmentOnRequest,
  Disarm: disarm,

  BeginRecovery: beginRecovery,
  Fence: fence,
  AdvanceRecovery: advanceRecovery,
  Seed: seed,
  CompleteRecovery: completeRecovery,
  AbandonRecovery: abandonRecovery,
  RetireLost: retireLost,

  StartSearch: startSearch,
  EndSearch: endSearch,
  BlockWrites: blockWrites,
  UnblockWrites: unblockWrites,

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
  NoteReached: recordReachedRevision,
  StartRestored: startRestored,
  CompleteRestoreInPlace: completeRestoreInPlace,
  GiveUpRestore: giveUpRestore,

  KeepPassword: keepPassword,
  EnableAuth: enableAuth,
  ChangePassword: changePassword,
  DisableAuth: disableAuth,
  RecordAuth: recordAuth,
  UseCertificate: useCertificate,
  GeneratePeerCertificate: generatePeerCertificate,
  FetchCertificates: fetchCertificates,
  CopySigningKeys: writeSigningKeys,
  DeleteCopiedSecrets: deleteCopiedSecrets,

  BeginTakeover: beginTakeover,
  SnapshotOldMembers: snapshotOldMembers,
  ScaleDownStatefulSet: scaleDownStatefulSet,
  BeginReturn: beginReturn,
  TakeBack: reattachVolumes,
  DeleteExpired: deleteExpired,
  LetGo: removeFinalizers,
  Teardown: teardown,
};

export const executeStep = async (
  ctx: ControllerContext,
  decision: Decision,
  signal: AbortSignal,
): Promise<Outcome> => {
  const { step } = decision;
  // The cast is safe because the table is keyed by step name.
  const handler = STEP_HANDLERS[step.do] as (stepCtx: StepContext, step: Step) => Promise<Outcome>;
  return handler({ ctx, decision, observed: decision.clusterState.observed, signal }, step);
};
