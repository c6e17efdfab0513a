/**
 * Builds the Events on the EtcdCluster, each of which describes a step; step-traits.ts assigns them. State is reported in
 * conditions instead; see quorum-conditions.ts.
 */

import type { EventDetails } from '../../../api/event-details.ts';
import { LABELS } from '../../../api/names.ts';
import { adviceClause } from '../../../api/password-clients.ts';
import type { Reason } from '../../../api/reasons.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import { describeVerified, verifiedNoun } from '../restore/restore-report.ts';
import { describePoint } from '../store/sources.ts';

export type StepEvent = { readonly type: 'Normal' | 'Warning'; readonly reason: Reason; readonly message: string };

export type EventBuilder<Do extends Step['do']> = (step: StepOf<Do>) => StepEvent | undefined;

const volumesRetainedEvent = ({ volumes }: StepOf<'Teardown'>): StepEvent | undefined => {
  const [first] = volumes.flatMap(({ retain }) => (retain?.of === undefined ? [] : [retain]));
  if (first === undefined) return undefined;
  const end = first.until === undefined ? 'until you delete them' : `until ${new Date(first.until).toISOString()}`;
  const copy = first.finalSnapshot === undefined ? 'No snapshot is known to have' : `${first.finalSnapshot} has`;
  return {
    type: 'Normal',
    reason: 'VolumesRetained',
    message: `the EtcdCluster was deleted, and its volumes are retained ${end}. ${copy} all of their data. Apply the same EtcdCluster again to get its data back. To delete the data now, delete the PersistentVolumeClaims with the label ${LABELS.retained}`,
  };
};

export const recordAttempt: EventBuilder<'RecordAttempt'> = (step) => ({
  type: 'Normal',
  reason: 'Bootstrapping',
  message: `attempt ${step.attempt} to bootstrap a cluster of ${pluralize(step.members.length, 'member')}`,
});

export const abandonAttempt: EventBuilder<'AbandonAttempt'> = (step) => ({
  type: 'Warning',
  reason: 'BootstrapRestarted',
  message: step.why,
});

export const recordClusterID: EventBuilder<'RecordClusterID'> = (step) => {
  // The ID comes from an existing record, so the cluster was bootstrapped earlier or by another operator.
  if (step.recorded === true) return undefined;
  return {
    type: 'Normal',
    reason: 'Bootstrapping',
    message: `the cluster has bootstrapped with etcd cluster ID ${step.clusterID}`,
  };
};

export const openToClients: EventBuilder<'OpenToClients'> = (step) => ({
  type: 'Normal',
  reason: 'Serving',
  message: `verified the identity of these Pods, opening them to clients: ${step.pods.map(({ name }) => name).join(', ')}`,
});

export const closeToClients: EventBuilder<'CloseToClients'> = (step) => ({
  type: 'Normal',
  reason: 'Proving',
  message: `closing these Pods to clients: ${step.pods.map(({ name }) => name).join(', ')} (${step.why})`,
});

export const divertClients: EventBuilder<'DivertClients'> = ({ pods, away }) =>
  away
    ? {
        type: 'Normal',
        reason: 'MemberSlow',
        message: `taking these slow Pods out of the client Service: ${pods.map(({ name }) => name).join(', ')}`,
      }
    : undefined;

export const resizePod: EventBuilder<'ResizePod'> = ({ member }) => ({
  type: 'Normal',
  reason: 'RollingOut',
  message: `changing the CPU and memory of ${member} without a restart`,
});

export const recordGrowth: EventBuilder<'RecordGrowth'> = ({ why }) => ({
  type: 'Normal',
  reason: 'VolumeGrowing',
  message: why,
});

export const stopWrongData: EventBuilder<'StopWrongData'> = (step) => ({
  type: 'Warning',
  reason: step.reason,
  message: `${step.why}; stopping its Pod and keeping its volume`,
});

export const retire: EventBuilder<'Retire'> = (step) =>
  step.keep === true
    ? {
        type: 'Warning',
        reason: 'Replacing',
        message: `these volumes of ${step.target} are no longer used and are kept for inspection: ${step.volumes.map(({ name }) => name).join(', ')}`,
      }
    : undefined;

export const deletePods: EventBuilder<'DeletePods'> = (step) => ({
  type: 'Normal',
  reason: step.reason,
  message: `${step.why}: ${step.pods.map(({ name }) => name).join(', ')}`,
});

export const snapshotOldMembers: EventBuilder<'SnapshotOldMembers'> = (step) => ({
  type: 'Normal',
  reason: 'TakingOver',
  message: `taking EtcdSnapshot ${step.name} of the old members first`,
});

export const scaleDownStatefulSet: EventBuilder<'ScaleDownStatefulSet'> = (step) => ({
  type: 'Normal',
  reason: 'TakingOver',
  message: `scaling StatefulSet ${step.name} down to ${step.replicas}, because the members in its other Pods have been removed`,
});

export const beginTakeover: EventBuilder<'BeginTakeover'> = (step) => {
  if (step.inPlace === true) {
    const message = `adopting the members of cluster ${step.clusterID} in place: ${step.oldMembers.map(({ name }) => name).join(', ')}`;
    return { type: 'Normal', reason: 'AdoptedInPlace', message };
  }
  return {
    type: 'Normal',
    reason: 'TakingOver',
    message: `takeover confirmed: new members will join cluster ${step.clusterID}, and then its old members will be removed: ${step.oldMembers.map(({ name }) => name).join(', ')}`,
  };
};

export const beginReturn: EventBuilder<'BeginReturn'> = (step) => ({
  type: step.skipsRestore === true ? 'Warning' : 'Normal',
  reason: 'Returning',
  message: `an EtcdCluster with this name was deleted at ${new Date(step.deletedAt).toISOString()}, and its volumes were retained: resuming members ${step.members.join(', ')} with their data${step.skipsRestore === true ? '; spec.bootstrap.restore is not used, so run kubectl etcd restore if you want its data' : ''}`,
});

export const adopt: EventBuilder<'Adopt'> = () => ({
  type: 'Normal',
  reason: 'Adopting',
  message: 'the reapplied EtcdCluster is adopting the running cluster',
});

export const recordSurge: EventBuilder<'RecordSurge'> = (step) =>
  step.records.surge === undefined
    ? undefined
    : {
        type: step.records.surge.noRoom === undefined ? 'Normal' : 'Warning',
        reason: 'Replacing',
        message: step.why,
      };

export const beginOperation: EventBuilder<'BeginOperation'> = (step) => ({
  type: 'Normal',
  reason:
    step.kind === 'AddMember'
      ? 'Adding'
      : step.kind === 'RemoveMember'
        ? 'Removing'
        : step.kind === 'RemoveOrphan'
          ? 'MemberListOrphan'
          : step.kind === 'RemoveOldMember'
            ? 'TakingOver'
            : 'Replacing',
  message: `${step.kind} ${step.target}: ${step.why}`,
});

export const endOperation: EventBuilder<'EndOperation'> = (step) => ({
  type: step.outcome === 'abandoned' ? 'Warning' : 'Normal',
  reason: step.outcome === 'abandoned' ? 'ChangeAbandoned' : step.outcome === 'removed' ? 'Removed' : 'Settled',
  message: `${step.kind} ${step.target}: ${step.outcome}`,
});

export const defragment: EventBuilder<'Defragment'> = (step) => ({
  type: 'Normal',
  reason: 'SpaceFragmented',
  message: `defragmenting the database of ${step.target}: ${step.why}`,
});

export const defragmentAsked: EventBuilder<'DefragmentAsked'> = (step) => ({
  type: 'Normal',
  reason: 'Defragmenting',
  message: `defragmenting the database of ${step.target}: ${step.why}`,
});

export const disarm: EventBuilder<'Disarm'> = (step) => ({
  type: 'Normal',
  reason: step.reason,
  message: `disarming ${step.alarms.map(({ alarm, memberId }) => `${alarm} of ${memberId}`).join(', ')}: ${step.why}`,
});

export const beginRecovery: EventBuilder<'BeginRecovery'> = (step) => ({
  type: 'Warning',
  reason: 'Recovering',
  message:
    step.stored === undefined
      ? `recovery confirmed, recovering from ${step.target} at revision ${step.revision}: cluster ${step.clusterID} is discarded, including any data that only the other members had`
      : step.stored.location.archive !== undefined
        ? `recovery confirmed, recovering from archive ${step.source}: once its data is verified, cluster ${step.clusterID} is discarded, including all later writes`
        : `recovery confirmed, recovering from snapshot ${step.stored.name === undefined ? step.source : `${step.stored.name} (${step.source})`}: once the snapshot is verified, cluster ${step.clusterID} is discarded, including all data written since the snapshot`,
});

export const fence: EventBuilder<'Fence'> = (step) => ({
  type: 'Normal',
  reason: 'Recovering',
  message: `stopping these Pods of the lost cluster and keeping their volumes: ${step.pods.map(({ name }) => name).join(', ')}`,
});

export const advanceRecovery: EventBuilder<'AdvanceRecovery'> = (step) => {
  if (step.archive !== undefined) {
    return {
      type: step.warning === undefined ? 'Normal' : 'Warning',
      reason: 'Recovering',
      message: `the archived data was restored alongside the lost cluster (${describePoint(step.revision ?? '?', step.takenAt)}) and verified${adviceClause(step.warning)}`,
    };
  }
  return step.to === 'fencing'
    ? {
        type: 'Normal',
        reason: 'Recovering',
        message: `the snapshot was verified and restored alongside the lost cluster, at revision ${step.revision}`,
      }
    : undefined;
};

export const completeRecovery: EventBuilder<'CompleteRecovery'> = (step) => ({
  type: 'Normal',
  reason: 'Recovering',
  message: `the recovered cluster is ${step.clusterID}, at revision ${step.revision}; watches from older revisions fail with "compacted", so clients relist; ${step.lost}${adviceClause(step.advice)}`,
});

export const abandonRecovery: EventBuilder<'AbandonRecovery'> = (step) => ({
  type: 'Warning',
  reason: 'RecoveryRefused',
  message: `abandoning the recovery: ${step.why}`,
});

export const retireLost: EventBuilder<'RetireLost'> = (step) => ({
  type: 'Normal',
  reason: 'Settled',
  message: `all members are serving; these volumes of the former cluster will be deleted once the members' data matches: ${step.volumes.map(({ name }) => name).join(', ')}`,
});

export const beginRestoreInPlace: EventBuilder<'BeginRestoreInPlace'> = (step) => ({
  type: 'Normal',
  reason: 'RestoreVerifying',
  message: `EtcdRestore ${step.restore.name}: restoring ${step.uri} to a new volume and verifying it there; the cluster keeps serving its current data`,
});

export const prepareElsewhere: EventBuilder<'PrepareElsewhere'> = (step) => ({
  type: 'Warning',
  reason: 'NodeLost',
  message: `${step.why}: retrying the restore on another node; the cluster keeps serving its current data`,
});

export const endSearch: EventBuilder<'EndSearch'> = (step) => {
  // The conditions report a result that blocks the start, which may be repeated for days.
  if (step.result === undefined || step.result.reason !== undefined || step.result.reached) return undefined;
  return step.isResuming === true
    ? { type: 'Normal', reason: 'Returning', message: `the backups have been read; ${step.result.message}` }
    : {
        type: step.result.source?.clusterID === undefined ? 'Normal' : 'Warning',
        reason: 'Bootstrapping',
        message: step.result.message,
      };
};

export const advanceRestore: EventBuilder<'AdvanceRestore'> = (step) => ({
  type: step.warning === undefined ? 'Normal' : 'Warning',
  reason: 'Restoring',
  message: `restored ${describePoint(step.revision, step.takenAt)}${step.closed === true ? ', at which the archive was closed, so no write was lost' : ''}${adviceClause(step.warning)}`,
});

export const blockWrites: EventBuilder<'BlockWrites'> = (step) => ({
  type: 'Normal',
  reason: step.reason,
  message:
    step.reason === 'Deleting'
      ? 'blocking writes, so that the backups get the final data'
      : step.uri === undefined
        ? 'blocking writes, because there may be newer data than the volumes have'
        : `blocking writes, so that ${step.uri} can be closed at the final revision`,
});

export const unblockWrites: EventBuilder<'UnblockWrites'> = (step) =>
  step.leavesClosed && {
    type: 'Warning',
    reason: 'ArchiveOpen',
    message: 'accepting writes, although the archive may look closed until an archiver has reopened it',
  };

export const abandonRestore: EventBuilder<'AbandonRestore'> = (step) =>
  step.done ? undefined : { type: 'Warning', reason: 'Restoring', message: `restarting the restore: ${step.why}` };

export const recordVerified: EventBuilder<'RecordVerified'> = (step) => ({
  type: step.verified.warning === undefined ? 'Normal' : 'Warning',
  reason: 'RestoreVerifying',
  message: `the ${verifiedNoun(step.verified)} is valid: ${describeVerified(step.verified)}, SHA-256 ${step.verified.sha256}${adviceClause(step.verified.warning)}`,
});

export const beginCutOver: EventBuilder<'BeginCutOver'> = () => ({
  type: 'Warning',
  reason: 'Restoring',
  message:
    'closing the cluster to clients, stopping its members and starting the restored member; all volumes are kept',
});

export const completeRestoreInPlace: EventBuilder<'CompleteRestoreInPlace'> = (step) => ({
  type: 'Normal',
  reason: 'Restoring',
  message: `cluster ${step.clusterID} is serving the restored data from revision ${step.revision}; watches from older revisions fail with "compacted", so clients relist${adviceClause(step.advice)}`,
});

export const giveUpRestore: EventBuilder<'GiveUpRestore'> = (step) =>
  step.done
    ? undefined
    : {
        type: 'Warning',
        reason: step.reason,
        message: `abandoning the restore, so the cluster keeps its current data: ${step.why}`,
      };

export const moveLeader: EventBuilder<'MoveLeader'> = (step) =>
  step.why === undefined ? undefined : { type: 'Normal', reason: 'LeaderMoved', message: step.why };

export const downgrade: EventBuilder<'Downgrade'> = (step) => ({
  type: 'Normal',
  reason: 'Downgrading',
  message:
    step.action === 'enable'
      ? `enabling the etcd downgrade, which converts the data for ${step.target}`
      : `cancelling the downgrade to ${step.target}`,
});

export const enableAuth: EventBuilder<'EnableAuth'> = (step) => ({
  type: step.again ? 'Warning' : 'Normal',
  reason: 'AuthEnabled',
  message: step.again
    ? 'authentication was disabled outside the operator; re-enabling it to match the spec'
    : 'etcd now requires authentication',
});

export const disableAuth: EventBuilder<'DisableAuth'> = () => ({
  type: 'Normal',
  reason: 'AuthDisabled',
  message: 'authentication is disabled to match the spec',
});

export const changePassword: EventBuilder<'ChangePassword'> = () => ({
  type: 'Normal',
  reason: 'PasswordChanged',
  message: 'setting the root password to the one in the Secret',
});

export const useCertificate: EventBuilder<'UseCertificate'> = (step) => {
  const { what, from, caSubject: ca } = step;
  // A plain renewal needs no action and may happen as often as every minute, so it has no Event.
  if (ca === undefined || what === 'begin') return undefined;
  const messages = {
    widen: `Secret ${from}: members now also trust ${ca}`,
    'pass on': `Secret ${from}: all members trust ${ca}, so they now receive the certificate that it issued`,
    narrow: `Secret ${from}: all members present the new certificate, so they no longer need to trust ${ca}`,
  } as const;
  return { type: 'Normal', reason: 'CaChanging', message: messages[what] };
};

export const deleteCopiedSecrets: EventBuilder<'DeleteCopiedSecrets'> = ({ from }) => ({
  type: 'Normal',
  reason: 'VolumeCopied',
  message: `replacing the certificates and passwords that the operator created for the original in namespace ${from}; replace those that you supplied yourself`,
});

export const letGo: EventBuilder<'LetGo'> = (step) => ({ type: 'Warning', reason: 'Orphaned', message: step.why });

export const teardown: EventBuilder<'Teardown'> = (step) => {
  if (step.volumes.some(({ retain }) => retain !== undefined)) return volumesRetainedEvent(step);
  return step.pods.length > 0 ? { type: 'Normal', reason: 'Deleting', message: step.why } : undefined;
};

/** The members and Pods that a step acts on, and the membership change that it starts or ends. */
export const eventDetails = (step: Step): EventDetails => {
  const subjects = [
    ...('pods' in step ? step.pods.map(({ name }) => name) : []),
    ...(step.do === 'StopWrongData' ? [step.pod.name] : []),
    ...(step.do === 'MoveLeader' ? [step.from, step.to] : []),
    // The target of a downgrade is a version.
    ...('target' in step && step.do !== 'Downgrade' ? [step.target] : []),
  ];
  if (step.do !== 'BeginOperation' && step.do !== 'EndOperation') return { subjects };
  return {
    subjects,
    operation: `${step.kind} ${step.target}`,
    ...(step.do === 'EndOperation' ? { outcome: step.outcome } : {}),
  };
};
