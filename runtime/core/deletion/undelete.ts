/**
 * Resumes a deleted cluster from its retained volumes. If an EtcdCluster of the same name is applied during the
 * retention period, its members start on these volumes. Otherwise they are deleted when the period expires. See
 * docs/design/deletion.md#retained-volumes.
 */

import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { LABELS } from '../../../api/names.ts';
import {
  isMemberVolume,
  type MemberVolume,
  type RetainedVolume,
  volumesOfLastCluster,
} from '../../../api/retained-volume.ts';
import { minorOf, needsDowngrade, validateVersionChange } from '../../../api/upgrade-path.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Instant, known } from '../cluster/fact.ts';
import { wait } from '../cluster/hold.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Recorded } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods, allVolumes } from '../pods/member-predicates.ts';
import { bootstrapSourceURI } from '../store/sources.ts';

/** Maximum requeue delay while waiting for volumes to expire, since the user may change the expiry time. */
const MAX_EXPIRY_RECHECK_MS = 3_600_000;

/**
 * Retained volumes of the current cluster whose members have none. This happens if the EtcdQuorum, and with it
 * `status.returning`, is deleted while the cluster resumes. Ignoring these volumes would report a total data loss.
 */
const unclaimedVolumes = ({ clusterID, slots, observed }: ClusterState): readonly MemberVolume[] =>
  clusterID === undefined || observed.membership.known || observed.retained?.known !== true
    ? []
    : observed.retained.value
        .filter(isMemberVolume)
        .filter(
          ({ of, member: name }) =>
            of.clusterID === clusterID &&
            !slots.some(({ member }) => member.name === name && member.pods.length + member.volumes.length > 0),
        );

type Named = { readonly namespace: string; readonly cluster: string };

/** The command that discards the retained volumes, for use in a message. */
const discardCommand = ({ namespace, cluster }: Named): string =>
  `kubectl delete pvc -l ${LABELS.retained}=${cluster} -n ${namespace}`;

/** Why the members could not start on the volume with the current spec. */
const resumeBlocker = ({ version }: EtcdQuorumSpec, { of }: MemberVolume): string | undefined => {
  // Only a rollout prepares the Raft log for 3.7; see rollout/canary.ts.
  const needsRollout = minorOf(of.version) === '3.6' && minorOf(version) === '3.7';
  return validateVersionChange(of.version, version) !== undefined || needsDowngrade(of.version, version) || needsRollout
    ? `etcd ${version} cannot open the data of etcd ${of.version}: set spec.version to ${of.version}`
    : undefined;
};

/** Why a cluster with this spec cannot resume from the volumes, and what the user can do. */
export const resumeRefusal = (
  named: Named,
  spec: EtcdQuorumSpec,
  volumes: readonly MemberVolume[],
): string | undefined => {
  const why = volumes.map((volume) => resumeBlocker(spec, volume)).find((blocker) => blocker !== undefined);
  return why === undefined
    ? undefined
    : `the volumes of a deleted EtcdCluster ${named.cluster} were retained, but this one cannot resume from them: ${why}. You can ` +
        `change that field again once the cluster is serving. Or delete the old data to bootstrap a new cluster: ${discardCommand(named)}`;
};

/** Deleting a cluster and applying it with a new source is how other operators restore, so it must not look as if it had worked. */
const skippedRestore = ({ quorum, clusterID, observed }: Recorded, { of }: MemberVolume): string | undefined => {
  const source = bootstrapSourceURI(quorum.spec);
  return clusterID !== undefined || source === undefined || (of.source ?? source) === source
    ? undefined
    : `spec.bootstrap.restore would not be used, because the volumes of a deleted EtcdCluster ${observed.cluster} were retained. ` +
        `Remove it to resume from them, and then use kubectl etcd restore. Or delete the old data: ${discardCommand(observed)}`;
};

const beginReturn = (s: Recorded, volumes: readonly MemberVolume[]): Step | undefined => {
  const [first] = volumes;
  const { etcdCluster } = s.observed;
  if (first === undefined) return undefined;
  if (!etcdCluster.known) return wait('Returning', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
  // Later rules handle an EtcdCluster that is being deleted.
  if (!etcdCluster.value.exists || etcdCluster.value.deleting) return undefined;
  if (s.clusterID === undefined && allPods(s).length + allVolumes(s).length > 0) {
    // formCluster cleans up after an abandoned attempt.
    if (s.quorum.status.bootstrap?.abandoned !== undefined) return undefined;
    return wait('Returning', 'waiting for the Pods of the deleted cluster to terminate', RETRY_MS);
  }
  const message = resumeRefusal(s.observed, s.quorum.spec, volumes) ?? skippedRestore(s, first);
  if (message !== undefined) return { do: 'AskHuman', reason: 'ReturnRefused', message };
  return {
    do: 'BeginReturn',
    clusterID: first.of.clusterID,
    clusterUID: etcdCluster.value.uid,
    members: volumes.map(({ member }) => member).toSorted(),
    deletedAt: first.of.deletedAt,
    ...omitUndefined({ quota: first.of.quota }),
    ...(s.clusterID === undefined && s.quorum.spec.restore !== undefined ? { skipsRestore: true } : {}),
  };
};

/**
 * Reassigns all volumes to the cluster in one step, and only once each has its EtcdMember. If one member started alone,
 * the others could be mistaken for lost.
 */
const reassignVolumes = (s: Recorded, retained: readonly RetainedVolume[]): Step => {
  const volumes = retained.filter(isMemberVolume).filter(({ of }) => of.clusterID === s.clusterID);
  if (volumes.length === 0 && s.slots.every(({ member }) => member.volumes.length === 0)) {
    return { do: 'ForgetRecord', why: 'the retained volumes that the cluster was resuming from were deleted' };
  }
  const missing = volumes
    .map(({ member }) => member)
    .filter((name) => !s.slots.some(({ member }) => member.name === name && !member.deleting));
  if (missing.length > 0) {
    return wait('Returning', `waiting for Crossplane to recreate ${missing.toSorted().join(', ')}`, RETRY_MS);
  }
  // The composition function treated this as a new cluster until it saw `status.returning`, and the data may exceed the
  // quota that it derived.
  const { retainedQuota = Number.POSITIVE_INFINITY } = s.quorum.status;
  return s.slots.some(
    ({ member: { spec } }) => spec.derivedQuota && (spec.options?.quotaBackendBytes ?? 0) < retainedQuota,
  )
    ? wait('Returning', 'waiting for Crossplane to remove the default quota of a new cluster', RETRY_MS)
    : { do: 'TakeBack', volumes: volumes.map((volume) => ({ ...named(volume), peerTls: volume.of.peerTls })) };
};

export const bringBack: Rule<Recorded> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { bootstrap, returning } = s.quorum.status;
    const { retained = known([]) } = s.observed;
    if (returning === undefined) {
      const volumes = unclaimedVolumes(s);
      if (volumes.length > 0) return beginReturn(s, volumes);
      // An in-memory cluster cannot use the volumes, so it is bootstrapped and they are kept until they expire.
      if (s.clusterID !== undefined || s.quorum.spec.medium === 'Memory') return undefined;
      if (bootstrap !== undefined && bootstrap.abandoned === undefined) return undefined;
    }
    if (!retained.known) {
      return wait(
        'Returning',
        `the volumes of a deleted cluster of this name cannot be read: ${retained.why}`,
        RETRY_MS,
      );
    }
    return returning === undefined
      ? beginReturn(s, volumesOfLastCluster(retained.value))
      : reassignVolumes(s, retained.value);
  },
};

/** Whether an EtcdCluster may resume from the volumes. Also true if that is unknown. */
const mayResume = (s: ClusterState): boolean => {
  const { clusterID, quorum, observed } = s;
  if (quorum === undefined) return !observed.etcdCluster.known || observed.etcdCluster.value.exists;
  return clusterID === undefined || quorum.status.returning !== undefined || unclaimedVolumes(s).length > 0;
};

const isExpired =
  (now: Instant) =>
  ({ until, deleting }: RetainedVolume): boolean =>
    !deleting && until !== undefined && until <= now;

export const deleteExpired: Rule = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { retained, now } = s.observed;
    if (retained?.known !== true || retained.value.length === 0 || mayResume(s)) return undefined;
    const expired = retained.value.filter(isExpired(now));
    if (expired.length > 0) return { do: 'DeleteExpired', volumes: expired.map(named) };
    if (s.quorum !== undefined || s.slots.length > 0) return undefined;
    const next = Math.min(...retained.value.map(({ until }) => until ?? Number.POSITIVE_INFINITY));
    return wait(
      'VolumesRetained',
      'the EtcdCluster was deleted and its volumes are retained',
      Math.max(RETRY_MS, Math.min(MAX_EXPIRY_RECHECK_MS, next - now)),
    );
  },
};
