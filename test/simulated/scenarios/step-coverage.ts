/**
 * Which steps the model checker explores, and why not the others. `npm run model -- --gate` fails unless its sweeps
 * reach exactly the explored ones, and a test compares docs/development/model-checker.md with this list.
 */
import type { Step } from '../../../runtime/core/cluster/steps.ts';

export const EXPLORED = 'explored';

const ACCESS = 'The simulator has no Secrets, certificates or passwords.';
const SIZES = 'Simulated databases and volumes have no size, and etcd raises no alarm.';
const RESOURCES = 'Simulated members have no latency, CPU or memory.';
const IMAGES = 'Without the check, every bad image reaches a member, which is the harder case.';
const SNAPSHOTS = 'It only creates an EtcdSnapshot, and the simulator runs no snapshot Jobs.';
const OLD_PODS = 'The old members of a simulated takeover have no labels and no StatefulSet.';

export const STEP_COVERAGE = {
  Wait: EXPLORED,
  AskHuman: EXPLORED,
  Settled: EXPLORED,
  RecordAttempt: EXPLORED,
  AbandonAttempt: EXPLORED,
  ClearAttempt: EXPLORED,
  RecordClusterID: EXPLORED,
  BringUp: EXPLORED,
  DeletePods: EXPLORED,
  ForgetRecord: EXPLORED,
  Adopt: EXPLORED,
  Configure: EXPLORED,
  OpenToClients: EXPLORED,
  CloseToClients: EXPLORED,
  StopWrongData: EXPLORED,
  SetBudget: EXPLORED,
  BeginOperation: EXPLORED,
  RecordSurge: EXPLORED,
  AddLearner: EXPLORED,
  MakeVolumeEarly: EXPLORED,
  DeleteEarly: EXPLORED,
  Promote: EXPLORED,
  MoveLeader: EXPLORED,
  RemoveMember: EXPLORED,
  CommitEntry: EXPLORED,
  Retire: EXPLORED,
  EndOperation: EXPLORED,
  WriteMetadata: EXPLORED,
  RecordTrial: EXPLORED,
  Downgrade: EXPLORED,
  BeginRecovery: EXPLORED,
  Fence: EXPLORED,
  AdvanceRecovery: EXPLORED,
  Seed: EXPLORED,
  CompleteRecovery: EXPLORED,
  AbandonRecovery: EXPLORED,
  RetireLost: EXPLORED,
  StartSearch: EXPLORED,
  EndSearch: EXPLORED,
  BlockWrites: EXPLORED,
  UnblockWrites: EXPLORED,
  BeginRestore: EXPLORED,
  SeedFromSnapshot: EXPLORED,
  AdvanceRestore: EXPLORED,
  CompleteRestore: EXPLORED,
  AbandonRestore: EXPLORED,
  BeginRestoreInPlace: EXPLORED,
  PrepareRestore: EXPLORED,
  PrepareElsewhere: EXPLORED,
  RecordVerified: EXPLORED,
  BeginCutOver: EXPLORED,
  StopReplaced: EXPLORED,
  NoteReached: EXPLORED,
  StartRestored: EXPLORED,
  CompleteRestoreInPlace: EXPLORED,
  GiveUpRestore: EXPLORED,
  BeginTakeover: EXPLORED,
  BeginReturn: EXPLORED,
  TakeBack: EXPLORED,
  DeleteExpired: EXPLORED,
  LetGo: EXPLORED,
  Teardown: EXPLORED,
  UpdatePeer: ACCESS,
  KeepPassword: ACCESS,
  EnableAuth: ACCESS,
  ChangePassword: ACCESS,
  DisableAuth: ACCESS,
  RecordAuth: ACCESS,
  UseCertificate: ACCESS,
  GeneratePeerCertificate: ACCESS,
  FetchCertificates: ACCESS,
  DeleteCopiedSecrets: ACCESS,
  CopySigningKeys: ACCESS,
  RecordGrowth: SIZES,
  GrowVolumes: SIZES,
  Compact: SIZES,
  Defragment: SIZES,
  RecordDefrag: SIZES,
  DefragmentAsked: SIZES,
  Disarm: SIZES,
  DivertClients: RESOURCES,
  ResizePod: RESOURCES,
  CheckImage: IMAGES,
  DeleteHelperPods: IMAGES,
  SnapshotOldMembers: SNAPSHOTS,
  LabelOldMember: OLD_PODS,
  ScaleDownStatefulSet: OLD_PODS,
} as const satisfies Record<Step['do'], string>;

export type UnexploredStep = {
  [Do in Step['do']]: (typeof STEP_COVERAGE)[Do] extends typeof EXPLORED ? never : Do;
}[Step['do']];
