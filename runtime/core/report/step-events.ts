/** The Events of the claim: each tells which step the runtime takes. Conditions tell the state; quorum-conditions.ts makes them. */
import type { EventDetails } from '../../../api/event-details.ts';
import { LABELS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Step, StepOf } from '../cluster/steps.ts';

/**
 * Steps that give up data or replace a cluster, with a person's consent. They come after long troubles with many events, when
 * further events of the claim are held back. The events of these steps are sent all the same.
 */
export const ESSENTIAL: ReadonlySet<Step['do']> = new Set([
  'BeginRecovery',
  'CompleteRecovery',
  'AbandonRecovery',
  'BeginCutOver',
  'CompleteRestoreInPlace',
  'GiveUpRestore',
  'LetGo',
  'Teardown',
]);

type Words = { readonly type: 'Normal' | 'Warning'; readonly reason: Reason; readonly message: string };

const volumesStay = ({ volumes }: StepOf<'Teardown'>): Words | undefined => {
  const [first] = volumes.flatMap(({ retain }) => (retain?.of === undefined ? [] : [retain]));
  if (first === undefined) return undefined;
  const end =
    first.until === undefined ? 'until a person deletes them' : `until ${new Date(first.until).toISOString()}`;
  return {
    type: 'Normal',
    reason: 'VolumesRetained',
    message: `the EtcdCluster was deleted, and its volumes stay ${end}. Apply the same EtcdCluster again to get its data back. To delete the data now, delete the PersistentVolumeClaims with the label ${LABELS.retained}`,
  };
};

/** The Event for a step. Steps that repeat or only prepare something have none. */
export const wordsFor = (step: Step): Words | undefined => {
  switch (step.do) {
    case 'RecordAttempt':
      return {
        type: 'Normal',
        reason: 'Bootstrapping',
        message: `attempt ${step.attempt} to form a cluster of ${step.members.length} members`,
      };
    case 'AbandonAttempt':
      return { type: 'Warning', reason: 'BootstrapRestarted', message: step.why };
    case 'RecordClusterID':
      // The ID comes from an older record: the cluster formed long ago, or under another operator.
      if (step.recorded === true) return undefined;
      return {
        type: 'Normal',
        reason: 'Bootstrapping',
        message: `the cluster has formed: etcd cluster ID ${step.clusterID}`,
      };
    case 'OpenToClients':
      return {
        type: 'Normal',
        reason: 'Serving',
        message: `the runtime has checked the identity of these Pods and opens them to clients: ${step.pods.map(({ name }) => name).join(', ')}`,
      };
    case 'CloseToClients':
      return {
        type: 'Normal',
        reason: 'Proving',
        message: `the runtime closes these Pods to clients: ${step.pods.map(({ name }) => name).join(', ')} (${step.why})`,
      };
    case 'StopWrongData':
      return {
        type: 'Warning',
        reason: step.reason,
        message: `${step.why}; the runtime stops its Pod and keeps its volume`,
      };
    case 'Retire':
      return step.keep === true
        ? {
            type: 'Warning',
            reason: 'Replacing',
            message: `these volumes of ${step.target} are kept for inspection; the cluster no longer uses them: ${step.volumes.map(({ name }) => name).join(', ')}`,
          }
        : undefined;
    case 'DeletePods':
      return {
        type: 'Normal',
        reason: step.reason,
        message: `${step.why}: ${step.pods.map(({ name }) => name).join(', ')}`,
      };
    case 'SnapshotOldMembers':
      return {
        type: 'Normal',
        reason: 'TakingOver',
        message: `EtcdSnapshot ${step.name} is stored before new members join`,
      };
    case 'BeginTakeover':
      return {
        type: 'Normal',
        reason: 'TakingOver',
        message: `the claim consents, so new members join cluster ${step.clusterID}, and then its old members leave: ${step.oldMembers.map(({ name }) => name).join(', ')}`,
      };
    case 'BeginReturn':
      return {
        type: 'Normal',
        reason: 'Returning',
        message: `an EtcdCluster of this name was deleted at ${new Date(step.deletedAt).toISOString()}, and its volumes are still there: its members ${step.members.join(', ')} come back with their data`,
      };
    case 'Adopt':
      return {
        type: 'Normal',
        reason: 'Adopting',
        message: 'the claim that was applied again takes over the running cluster',
      };
    case 'BeginOperation':
      return {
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
      };
    case 'EndOperation':
      return {
        type: step.outcome === 'abandoned' ? 'Warning' : 'Normal',
        reason: step.outcome === 'removed' ? 'Removed' : 'Settled',
        message: `${step.kind} ${step.target}: ${step.outcome}`,
      };
    case 'Defragment':
      return {
        type: 'Normal',
        reason: 'SpaceFragmented',
        message: `the runtime defragments the database of ${step.target}: ${step.why}`,
      };
    case 'DefragmentAsked':
      return {
        type: 'Normal',
        reason: 'Defragmenting',
        message: `the runtime defragments the database of ${step.target}: ${step.why}`,
      };
    case 'Disarm':
      return {
        type: 'Normal',
        reason: step.reason,
        message: `the runtime disarms ${step.alarms.map(({ alarm, memberId }) => `${alarm} of ${memberId}`).join(', ')}: ${step.why}`,
      };
    case 'BeginRecovery':
      return {
        type: 'Warning',
        reason: 'Recovering',
        message:
          step.stored === undefined
            ? `the claim consents, so the runtime recovers the cluster from ${step.target} at revision ${step.revision}: cluster ${step.clusterID} is given up, with all data that only the other members had`
            : `the claim consents, so the runtime recovers the cluster from snapshot ${step.stored.name === undefined ? step.source : `${step.stored.name} (${step.source})`}: once the snapshot is verified, cluster ${step.clusterID} is given up, with all data written since the snapshot`,
      };
    case 'Fence':
      return {
        type: 'Normal',
        reason: 'Recovering',
        message: `the runtime ends these Pods of the lost cluster and keeps their volumes: ${step.pods.map(({ name }) => name).join(', ')}`,
      };
    case 'AdvanceRecovery':
      return step.to === 'fencing'
        ? {
            type: 'Normal',
            reason: 'Recovering',
            message: `the snapshot is verified and restored beside the lost cluster, at revision ${step.revision}`,
          }
        : undefined;
    case 'CompleteRecovery':
      return {
        type: 'Normal',
        reason: 'Recovering',
        message: `the recovered cluster is ${step.clusterID}, at revision ${step.revision}; etcd answers watches from older revisions with "compacted", so clients list again; ${step.lost}`,
      };
    case 'AbandonRecovery':
      return { type: 'Warning', reason: 'RecoveryRefused', message: `the runtime gives the recovery up: ${step.why}` };
    case 'RetireLost':
      return {
        type: 'Normal',
        reason: 'Settled',
        message: `all members serve; once their data is equal, the runtime deletes these volumes of the former cluster: ${step.volumes.map(({ name }) => name).join(', ')}`,
      };
    case 'BeginRestoreInPlace':
      return {
        type: 'Normal',
        reason: 'RestoreVerifying',
        message: `EtcdRestore ${step.restore.name}: the runtime restores ${step.uri} onto a new volume and opens it there; the cluster serves its own data meanwhile`,
      };
    case 'PrepareElsewhere':
      return {
        type: 'Warning',
        reason: 'NodeLost',
        message: `${step.why}: the runtime restores the snapshot again on another node; the cluster serves its own data meanwhile`,
      };
    case 'AbandonRestore':
      return step.done
        ? undefined
        : { type: 'Warning', reason: 'Restoring', message: `the restore begins again: ${step.why}` };
    case 'RecordVerified':
      return {
        type: 'Normal',
        reason: 'RestoreVerifying',
        message: `the snapshot is good: ${step.verified.keys} keys at revision ${step.verified.revision}, SHA-256 ${step.verified.sha256}`,
      };
    case 'BeginCutOver':
      return {
        type: 'Warning',
        reason: 'Restoring',
        message:
          'the runtime closes the cluster to clients, stops its members and starts the restored one; it keeps all volumes',
      };
    case 'CompleteRestoreInPlace':
      return {
        type: 'Normal',
        reason: 'Restoring',
        message: `cluster ${step.clusterID} serves the restored data from revision ${step.revision} on; etcd answers watches from older revisions with "compacted", so clients list again`,
      };
    case 'GiveUpRestore':
      return step.done
        ? undefined
        : {
            type: 'Warning',
            reason: step.reason,
            message: `the runtime gives the restore up, and the cluster keeps its own data: ${step.why}`,
          };
    case 'MoveLeader':
      return step.why === undefined ? undefined : { type: 'Normal', reason: 'LeaderMoved', message: step.why };
    case 'Downgrade':
      return {
        type: 'Normal',
        reason: 'Downgrading',
        message:
          step.action === 'enable'
            ? `the runtime asks etcd to rewrite its data for ${step.target}`
            : `the runtime cancels the downgrade to ${step.target}`,
      };
    case 'EnableAuth':
      return {
        type: step.again ? 'Warning' : 'Normal',
        reason: 'AuthEnabled',
        message: step.again
          ? 'authentication was turned off outside the operator; the runtime turns it on again, as the claim says'
          : 'all members serve, so etcd asks for passwords from now on',
      };
    case 'DisableAuth':
      return {
        type: 'Normal',
        reason: 'AuthDisabled',
        message: 'etcd no longer asks for passwords, as the claim says',
      };
    case 'ChangePassword':
      return {
        type: 'Normal',
        reason: 'PasswordChanged',
        message: 'the runtime gives root the password from the Secret',
      };
    case 'UseCertificate': {
      const { what, from, authority } = step;
      // No event for a plain renewal: it comes every few weeks, or every minute, and needs no action.
      if (authority === undefined) return undefined;
      const words = {
        begin: '',
        widen: `Secret ${from}: members trust ${authority} as well from now on`,
        'pass on': `Secret ${from}: every member trusts ${authority}, so members now get its certificate`,
        narrow: `Secret ${from}: every member shows the new certificate, so members stop trusting ${authority}`,
      } as const;
      return { type: 'Normal', reason: 'CaChanging', message: words[what] };
    }
    case 'LetGo':
      return { type: 'Warning', reason: 'Orphaned', message: step.why };
    case 'Teardown':
      if (step.volumes.some(({ retain }) => retain !== undefined)) return volumesStay(step);
      return step.pods.length > 0 ? { type: 'Normal', reason: 'Deleting', message: step.why } : undefined;
    default:
      return undefined;
  }
};

/** The members and Pods that a step acts on, and the membership change that it starts or ends. */
export const eventDetails = (step: Step): EventDetails => {
  const subjects = [
    ...('pods' in step ? step.pods.map(({ name }) => name) : []),
    ...(step.do === 'StopWrongData' ? [step.pod.name] : []),
    ...(step.do === 'MoveLeader' ? [step.from, step.to] : []),
    ...('target' in step ? [step.target] : []),
  ];
  if (step.do !== 'BeginOperation' && step.do !== 'EndOperation') return { subjects };
  return {
    subjects,
    operation: `${step.kind} ${step.target}`,
    ...(step.do === 'EndOperation' ? { outcome: step.outcome } : {}),
  };
};
