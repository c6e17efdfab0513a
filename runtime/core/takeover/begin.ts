/**
 * Starts the takeover of an existing etcd cluster by checking that cluster and obtaining the user's confirmation. The
 * `scale` rule then adds the new members, and `removeOldMembers` removes the old ones.
 */

import type { EtcdMember } from '../../ports/etcd.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Recorded } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import { reportOnly } from '../cluster/suspension.ts';
import { findUnknownMembers, listedIncarnation } from '../cluster/unknown-members.ts';
import { copiedFrom } from '../members/copied-volumes.ts';
import { allPods, allVolumes } from '../pods/member-predicates.ts';
import { checkTakeover } from './checks.ts';
import {
  hasOldMembers,
  isTakeoverConfirmed,
  mayHaveOldMembers,
  mayOldMembersRun,
  oldService,
} from './state/old-members.ts';

const beginTakeoverStep = (clusterID: string, oldMembers: readonly EtcdMember[]): StepOf<'BeginTakeover'> => ({
  do: 'BeginTakeover',
  clusterID,
  oldMembers: oldMembers.map(({ id, name }) => ({ id, name })),
});

const blocked = (message: string): Step => ({ do: 'AskHuman', reason: 'TakeoverBlocked', message });

const askForConsent = (clusterID: string, message: string): Step => ({
  do: 'AskHuman',
  reason: 'TakeoverConsent',
  message,
  details: { clusterID },
});

/** A StatefulSet is checked and recorded only at the start, and members must not join against the user's wish. */
const lateAdoption = ({ quorum: { spec, status }, occupied }: Recorded): Step | undefined =>
  spec.takeover?.mode === 'InPlace' && status.takingOver?.statefulSet === undefined && occupied.length === 0
    ? blocked(
        'this takeover began without spec.takeover.statefulSet; to adopt the members in place, remove spec.takeover.clusterID, delete this EtcdCluster and apply it again',
      )
    : undefined;

/** Crossplane updates the EtcdMembers after the EtcdQuorum, which would look like a spec change after the adoption. */
const waitForMemberSpec = ({ quorum: { spec }, observed: { members } }: Recorded): Step | undefined =>
  spec.takeover?.statefulSet === undefined || members[0]?.spec.version === spec.version
    ? undefined
    : wait('Creating', 'waiting for Crossplane to write the EtcdMembers', RETRY_MS);

/** Applies once the new members have been removed again because the user withdrew the confirmation. */
const afterRollback = (s: Recorded, clusterID: string): Step | undefined => {
  if (isTakeoverConfirmed(s) || !hasOldMembers(s) || s.occupied.length > 0 || s.quorum.status.operation !== undefined)
    return undefined;

  const message = `the members of cluster ${clusterID} are running as they did before the takeover. To take them over after all, set spec.takeover.clusterID to "${clusterID}"`;
  return askForConsent(clusterID, message);
};

/** Whether one of this operator's members has joined the cluster behind the Service. */
const hasJoined = (s: Recorded): boolean => s.occupied.some(({ entry }) => entry.known && entry.value !== undefined);

/**
 * Records the takeover again if its record was deleted with the EtcdQuorum. Otherwise the old members would be treated
 * as unknown members, or a second cluster would be bootstrapped.
 */
const recordAgain = (s: Recorded): Step | undefined => {
  const { membership } = s.observed;
  const clusterID = s.quorum.spec.takeover?.clusterID;
  if (!membership.known || membership.value.clusterId !== clusterID) return undefined;
  if (s.clusterID !== clusterID && !hasJoined(s)) return undefined;
  const old = findUnknownMembers(s).filter(
    (unknownMember) => listedIncarnation(s.observed, unknownMember) === undefined,
  );
  return old.length === 0 ? undefined : beginTakeoverStep(clusterID, old);
};

/**
 * Whether a deleted EtcdCluster had already taken that cluster over, in which case the `bringBack` rule resumes from
 * its volumes.
 */
const isResuming = ({ quorum: { spec, status }, observed: { retained } }: Recorded): boolean =>
  status.returning !== undefined ||
  (retained?.known === true &&
    retained.value.some(({ of }) => of !== undefined && of.clusterID === spec.takeover?.clusterID));

/** In a copy of the namespace, the Service may lead to the original, whose members the copy would then replace. */
const refuseCopy = (s: Recorded): Step | undefined => {
  const [origin] = s.occupied.flatMap((slot) => copiedFrom(s, slot) ?? []);
  if (origin === undefined || !mayOldMembersRun(s)) return undefined;
  const remedy =
    s.clusterID === undefined
      ? 'no member has served from them, so remove spec.takeover to bootstrap a new cluster'
      : 'remove spec.takeover from this copy, and a recovery will be offered';
  return blocked(
    `the volumes were copied from namespace ${origin}, and Service ${oldService(s.quorum, s.observed.cluster)} may lead to the original cluster; ${remedy}`,
  );
};

export const takeOver: Rule<Recorded> = {
  // With a cluster ID, it only writes a lost record again, without which the old members could not be observed.
  whileSuspended: (step, s) => (step.do === 'BeginTakeover' && s.clusterID !== undefined ? step : reportOnly(step)),
  evaluate: (s) => {
    const { spec, status } = s.quorum;
    if (status.takingOver !== undefined)
      return afterRollback(s, status.takingOver.clusterID) ?? (hasOldMembers(s) ? lateAdoption(s) : undefined);
    if (spec.takeover === undefined || !mayHaveOldMembers(s.quorum)) return undefined;
    if (isResuming(s)) return undefined;
    const refusal = refuseCopy(s);
    if (refusal !== undefined) return refusal;
    const own = allPods(s).length + allVolumes(s).length;
    // Adopted members have passed the checks before, and must stay managed even if one of them is down now.
    const wasAdopted = s.observed.oldPods?.some(({ cluster }) => cluster === s.observed.cluster) === true;
    const readopted = wasAdopted && s.slots.length > 0 ? recordAgain(s) : undefined;
    if (readopted !== undefined) return readopted;
    if (own + s.occupied.length > 0) {
      const again = recordAgain(s);
      if (again !== undefined || s.clusterID !== undefined) return again;
    }
    if (hasJoined(s) && s.observed.membership.known) {
      const { clusterId } = s.observed.membership.value;
      const message = `a new member has already joined cluster ${clusterId}. To continue, set spec.takeover.clusterID to "${clusterId}"`;
      return askForConsent(clusterId, message);
    }
    // The formCluster rule cleans up after an earlier bootstrap attempt.
    if (own > 0 && s.observed.membership.known) return undefined;
    if (spec.replicas === 0) return blocked('replicas is 0: set it to the number of new members');
    const checked = checkTakeover(s);
    if (checked.is === 'blocked') return blocked(checked.why);
    const { clusterId: clusterID, members } = checked.membership;
    if (s.clusterID !== undefined && s.clusterID !== clusterID) {
      return blocked(
        `Service ${oldService(s.quorum, s.observed.cluster)} points to cluster ${clusterID}, but the data of this EtcdCluster is in cluster ${s.clusterID}`,
      );
    }
    if (spec.takeover.clusterID !== clusterID) {
      const names = members.map(({ name }) => name).join(', ');
      const given = spec.takeover.clusterID === undefined ? '' : ` instead of "${spec.takeover.clusterID}"`;
      return askForConsent(
        clusterID,
        `cluster ${clusterID} can be taken over (etcd ${checked.versions}, members ${names}). To confirm, set spec.takeover.clusterID to "${clusterID}"${given}`,
      );
    }
    const inPlace = spec.takeover.mode === 'InPlace';
    return waitForMemberSpec(s) ?? { ...beginTakeoverStep(clusterID, members), ...(inPlace && { inPlace }) };
  },
};
