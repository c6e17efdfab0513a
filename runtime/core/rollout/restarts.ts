/** Rolls out spec changes to running members one at a time, and stops while a member is unhealthy. */

import { quotaOf } from '../../../api/default-quota.ts';
import { compareMinors, compareVersions, validateVersionChange } from '../../../api/upgrade-path.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { activeAlarms } from '../cluster/alarms.ts';
import type { ObservedMember, ObservedPod } from '../cluster/observed.ts';
import { type ClusterState, isLeader, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { isFailing } from '../pods/crash-loop.ts';
import { hasObsoleteGatewayCertificate } from '../pods/json-gateway.ts';
import { desiredTrust } from '../pods/member-config.ts';
import { doOthersServe, needsRolloutToServe, wasCreatedWithOtherMetadata } from '../pods/outdated.ts';
import { oldMemberStatuses } from '../takeover/state/old-members.ts';
import { hasOutdatedAccess } from './enforcement.ts';
import { needsPodWithPrevious } from './state/metadata-change.ts';
import { isOutdated, runsRevision } from './state/revision.ts';
import { failureOf, type Rollout, soaksUntil } from './state/rollout.ts';

/**
 * Whether a member trusts different CAs than it should. etcd only reads them at startup, so the member has to restart.
 * A CA rotation therefore takes one rollout to trust both CAs and another to trust only the new one. Renewed
 * certificates need no restart.
 */
export const hasOutdatedTrust = (s: ClusterState, slot: Slot): boolean => {
  const { pod } = slot;
  if (pod === undefined || pod.deleting || isOutdated(slot) || s.observed.certificates === undefined) return false;
  const wanted = desiredTrust(s, slot);
  // The members for which this one skipped peer checks have left.
  if (pod.trust?.unchecked !== undefined && wanted?.unchecked === undefined) return true;
  // Mutual TLS was turned off. etcd requires client certificates until it restarts.
  if (pod.trust?.client !== undefined && slot.member.spec.tls?.client?.mutual === false) return true;
  if (hasObsoleteGatewayCertificate(s, pod)) return true;
  const differs = (has: string | undefined, needs: string | undefined): boolean => needs !== undefined && has !== needs;
  return differs(pod.trust?.client, wanted?.client) || differs(pod.trust?.peer, wanted?.peer);
};

/** Whether a rollout has yet to restart the member, for whatever cause. */
export const awaitsRestart = (s: ClusterState, slot: Slot): boolean =>
  isOutdated(slot) || hasOutdatedTrust(s, slot) || hasOutdatedAccess(s, slot);

/** A member's own status may not have been written since the upgrade that the current revision has recorded. */
const lastVersion = ({ clusterID, quorum }: ClusterState, { status }: ObservedMember): string | undefined => {
  const recorded = status.clusterID === clusterID ? status.version : undefined;
  const served = quorum?.status.servedSettings?.version;
  if (quorum === undefined || recorded === undefined || served === undefined) return recorded;
  const isDowngrading = compareMinors(quorum.spec.version, served) < 0;
  return !isDowngrading && compareMinors(recorded, served) < 0 ? served : recorded;
};

/**
 * The version that members run, or `lowest-highest` if they differ, as in the status. This includes the old members of
 * a takeover, because a 3.6 member would permanently crash those on 3.4.
 */
export const runningVersions = (s: ClusterState): string | undefined => {
  const versions = [
    // A member that is down still has the data of the version that it last ran, and may come back with it.
    ...s.occupied.flatMap(({ pod, member }) =>
      pod?.etcd.known === true ? pod.etcd.value.version : (lastVersion(s, member) ?? []),
    ),
    ...oldMemberStatuses(s).flatMap(({ answer: status }) => (status === undefined ? [] : [status.version])),
  ].toSorted(compareVersions);
  const [lowest] = versions;
  const highest = versions.at(-1);
  return lowest === highest ? lowest : `${lowest}-${highest}`;
};

/** Why etcd cannot change to the desired version. This is a second check, after that of the composition functions. */
export const rolloutRefusal = (s: ClusterState): string | undefined => {
  const running = runningVersions(s);
  for (const { member } of s.occupied) {
    const why = validateVersionChange(running ?? member.status.version, member.spec.version);
    if (why !== undefined) return `${member.name}: ${why}`;
  }
  return s.quorum === undefined ? undefined : validateVersionChange(running, s.quorum.spec.version);
};

/** The version to which etcd is being downgraded. Only members that still run the higher version report it. */
export const downgradeUnderWay = (s: ClusterState): string | undefined =>
  s.occupied.flatMap(({ pod }) => (pod?.etcd.known === true ? (pod.etcd.value.downgradeTarget ?? []) : []))[0];

/**
 * Whether every member could start with the minor version of `version` on its current data. A member on a higher minor
 * version must have migrated its data, and must also keep it that way, either because a downgrade is enabled or because
 * another member already runs the lower version.
 */
export const isPreparedFor = (s: ClusterState, version: string): boolean => {
  const statuses = s.occupied.flatMap(({ pod }) => (pod?.etcd.known === true ? [pod.etcd.value] : []));
  if (statuses.length < s.occupied.length) return false;
  const runsIt = statuses.some((status) => compareMinors(status.version, version) <= 0);
  return statuses.every(
    ({ version: runs, storageVersion, downgradeTarget }) =>
      compareMinors(runs, version) <= 0 ||
      (storageVersion !== undefined &&
        compareMinors(storageVersion, version) <= 0 &&
        (runsIt || (downgradeTarget !== undefined && compareMinors(downgradeTarget, version) === 0))),
  );
};

/** Whether etcd is still migrating its data to the running minor version, which must finish before the next upgrade. */
export const isMigrating = (s: ClusterState, version: string): boolean =>
  s.occupied.some(
    ({ pod }) =>
      pod?.etcd.known === true &&
      pod.etcd.value.storageVersion !== undefined &&
      compareMinors(pod.etcd.value.version, version) < 0 &&
      compareMinors(pod.etcd.value.storageVersion, pod.etcd.value.version) < 0,
  );

/**
 * Whether the Pod runs without serving, has another revision than the current one, and gives the others no vote that they
 * need. It takes no record to know that, so a revert or a further commit changes nothing about it.
 */
const hangsWithOtherRevision = (s: ClusterState, slot: Slot): boolean => {
  const current = s.quorum?.status.servedSettings;
  const isSilent = slot.pod?.etcd.known !== true;
  // The record is lost if the EtcdQuorum is deleted during a rollout. It then takes more to tell that the Pod is to blame.
  const hangs =
    current === undefined
      ? isSilent && doOthersServe(s, slot) && s.occupied.length > 1
      : !runsRevision(slot, current) && (isSilent || doOthersServe(s, slot));
  return hangs && !slot.serving && (slot.pod?.host?.is ?? 'ready') === 'ready';
};

/** Any other member that runs but is unresponsive is left alone, because the others may need its vote. */
const isDownWithWrongSettings = (s: ClusterState, slot: Slot, { container }: ObservedPod): boolean => {
  if (needsPodWithPrevious(s.metadataChange, slot) || wasCreatedWithOtherMetadata(s, slot)) return true;
  // A Pod's CAs are immutable, so a member that crashes on one of them also needs a new Pod.
  const isWrong = isOutdated(slot) || (hasOutdatedTrust(s, slot) && isFailing(container));
  return isWrong && (container.state !== 'running' || hangsWithOtherRevision(s, slot));
};

/** Deletes the Pods that are down with settings that they should no longer have, so that they are recreated at once. */
export const deleteStoppedOutdatedPods = (s: ClusterState): Step | undefined => {
  const pods = s.occupied.flatMap((slot) => {
    const { pod, volume, hasMemoryStorage, wantsMemoryStorage } = slot;
    const keepsData = !hasMemoryStorage && !wantsMemoryStorage && volume?.deleting !== true;
    return pod !== undefined && pod.awaitsFiles !== true && keepsData && isDownWithWrongSettings(s, slot, pod)
      ? [{ name: pod.name, uid: pod.uid }]
      : [];
  });
  const why =
    failureOf(s.rollout) === undefined
      ? 'the spec changed and etcd is not running in this Pod'
      : 'the new settings have failed, so the member returns to the previous ones';
  return pods.length === 0 ? undefined : { do: 'DeletePods', reason: 'Restarting', why, pods };
};

/**
 * The next member to restart in a rollout: first those that need the change in order to serve, then the followers from
 * the highest ordinal down, and the leader last. One round of restarts for revoked permissions ends before the next
 * begins, or the leader might never get its turn.
 *
 * Crossplane updates the EtcdMembers one by one, and no member restarts until all have the same template. Otherwise the
 * order would depend on which was updated first, and `kubectl etcd plan` could not predict it.
 */
export const nextToRoll = (s: ClusterState): Slot | undefined => {
  const outdated = s.occupied.filter((slot) => awaitsRestart(s, slot));
  const [next] = outdated.toSorted(
    (a, b) =>
      Number(needsRolloutToServe(b)) - Number(needsRolloutToServe(a)) ||
      (a.pod?.restartAt ?? 0) - (b.pod?.restartAt ?? 0) ||
      Number(isLeader(s, a)) - Number(isLeader(s, b)) ||
      b.member.ordinal - a.member.ordinal,
  );
  const written = s.observed.members.filter(({ name }) => s.occupied.some(({ member }) => member.name === name));
  return written.every((member) => hasSameTemplate(member, written[0] ?? member)) ? next : undefined;
};

/** Whether a pending change may be what ends an outage, such as a higher quota for a full database. */
export const mayNeedRollout = (s: ClusterState): boolean => activeAlarms(s).length > 0 || readmitsMembers(s);

const makesRoom = (s: ClusterState, { current, update, trial }: Rollout): boolean =>
  activeAlarms(s).some(({ alarm }) => alarm === 'NOSPACE') &&
  (quotaOf(update.spec) > quotaOf(current.spec) || trial.problemsBefore?.includes('SpaceExhausted') === true);

const readmitsClients = (_: ClusterState, { current, update }: Rollout): boolean =>
  current.spec.tls?.client !== undefined && update.spec.tls?.client === undefined;

/** Restored data may need the spec's quota on every member, and has only one copy until the others have joined. */
const completesRestore = (s: ClusterState, { current, update }: Rollout): boolean =>
  s.quorum?.status.phase === 'Restoring' && quotaOf(update.spec) > quotaOf(current.spec);

const readmitsMembers = (s: ClusterState): boolean => s.occupied.some(needsRolloutToServe);

/** Whether clients suffer until all members have the update revision, so that it must not wait for a soak. */
export const repairsOutage = (s: ClusterState, rollout: Rollout): boolean =>
  [makesRoom, readmitsClients, completesRestore, readmitsMembers].some((repairs) => repairs(s, rollout));

/** Whether every member serves with the settings in the spec, or the cluster is paused. */
export const isRolloutOver = (s: ClusterState): boolean =>
  s.quorum?.spec.replicas === 0 ||
  (s.quorum?.status.operation === undefined &&
    failureOf(s.rollout) === undefined &&
    soaksUntil(s.rollout) === undefined &&
    s.occupied.every((slot) => slot.serving && !awaitsRestart(s, slot)));

/** Whether two EtcdMembers have the same template. Their names differ, but the name is not part of the Pod's spec. */
const hasSameTemplate = ({ spec: a }: ObservedMember, { spec: b }: ObservedMember): boolean =>
  a.version === b.version && equalJson(a.options, b.options) && equalJson(a.template.spec, b.template.spec);
