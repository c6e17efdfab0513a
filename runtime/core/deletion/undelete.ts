/**
 * Brings a deleted cluster back. Its volumes stay for a while after the EtcdCluster was deleted. If a person or Git applies an
 * EtcdCluster of that name meanwhile, its members start on these volumes. Afterwards the volumes are deleted.
 */

import { LABELS } from '../../../api/names.ts';
import type { RetainedMember } from '../../../api/retained-notes.ts';
import { needsDowngrade, upgradeRefusal } from '../../../api/upgrade-path.ts';
import { type Instant, known } from '../cluster/fact.ts';
import type { ObservedRetained } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import type { ClusterState, Recorded } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods, allVolumes } from '../pods/member-predicates.ts';

/** The longest wait between two looks at volumes that wait for their end. A person may have changed that time. */
const MAX_REST_MS = 3_600_000;

type MemberVolume = ObservedRetained & { readonly of: RetainedMember };

const isOfMember = (volume: ObservedRetained): volume is MemberVolume => volume.of !== undefined && !volume.deleting;

/**
 * The volumes of the last cluster. Others may be from before a recovery or a restore, which had given that cluster up. The new one
 * went on with higher revisions. The time of the deletion does not tell them apart, since all volumes were kept at about that time.
 */
const lastDeleted = (volumes: readonly ObservedRetained[]): readonly MemberVolume[] => {
  const members = volumes.filter(isOfMember);
  const last = members.toSorted(
    (a, b) =>
      Number((b.revision ?? 0n) - (a.revision ?? 0n)) || b.of.deletedAt - a.of.deletedAt || (a.name < b.name ? -1 : 1),
  )[0]?.of;
  return members.filter(({ of }) => of.clusterID === last?.clusterID);
};

/**
 * Volumes of the present cluster whose members have none. A person deleted the EtcdQuorum during the return, and the record of the
 * return with it. Without these volumes, the runtime would report that all data is lost.
 */
const forgotten = ({ clusterID, slots, observed }: ClusterState): readonly MemberVolume[] =>
  clusterID === undefined || observed.membership.known || observed.retained?.known !== true
    ? []
    : observed.retained.value
        .filter(isOfMember)
        .filter(
          ({ of, member: name }) =>
            of.clusterID === clusterID &&
            !slots.some(({ member }) => member.name === name && member.pods.length + member.volumes.length > 0),
        );

/** The command that ends the wait for a return, as part of a message. */
const discardCommand = (cluster: string): string => `kubectl delete pvc -l ${LABELS.retained}=${cluster}`;

/** What of the claim the members could not start with. */
const obstacle = (s: Recorded, { of }: MemberVolume): string | undefined => {
  const { version, tls } = s.quorum.spec;
  if (upgradeRefusal(of.version, version) !== undefined || needsDowngrade(of.version, version)) {
    return `etcd ${version} cannot open data of etcd ${of.version}: set spec.version to ${of.version}`;
  }
  const peerTls = tls?.peer !== undefined;
  if (peerTls === of.peerTls) return undefined;
  return of.peerTls
    ? 'its members reach each other only with TLS: put spec.tls.peer back'
    : 'its members reach each other only without TLS: remove spec.tls.peer';
};

const beginReturn = (s: Recorded, volumes: readonly MemberVolume[]): Step | undefined => {
  const [first] = volumes;
  const { etcdCluster, cluster } = s.observed;
  if (first === undefined) return undefined;
  if (!etcdCluster.known) return wait('Returning', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
  // The rules below handle a claim that is being deleted.
  if (!etcdCluster.value.exists || etcdCluster.value.deleting) return undefined;
  if (s.clusterID === undefined && allPods(s).length + allVolumes(s).length > 0) {
    // The rule formCluster clears what an attempt has left that was given up.
    if (s.quorum.status.bootstrap?.abandoned !== undefined) return undefined;
    return wait('Returning', 'waiting until the Pods of the deleted cluster have ended', RETRY_MS);
  }
  const why = volumes.map((volume) => obstacle(s, volume)).find((one) => one !== undefined);
  if (why !== undefined) {
    return {
      do: 'AskHuman',
      reason: 'ReturnRefused',
      message:
        `an EtcdCluster ${cluster} was deleted, and its volumes are still there. This one cannot continue on them: ${why}. You can ` +
        `change that field again once the cluster serves. Or delete the old data, and a new cluster forms: ${discardCommand(cluster)}`,
    };
  }
  return {
    do: 'BeginReturn',
    clusterID: first.of.clusterID,
    clusterUID: etcdCluster.value.uid,
    members: volumes.map(({ member }) => member).toSorted(),
    deletedAt: first.of.deletedAt,
  };
};

/**
 * Gives the volumes back to the cluster, all in one step and only once each has its EtcdMember. A member that started alone could
 * take the others for lost.
 */
const takeBack = (s: Recorded, retained: readonly ObservedRetained[]): Step => {
  const volumes = retained.filter(isOfMember).filter(({ of }) => of.clusterID === s.clusterID);
  if (volumes.length === 0 && s.slots.every(({ member }) => member.volumes.length === 0)) {
    return { do: 'ForgetRecord', why: 'a person has deleted the volumes on which the cluster was to continue' };
  }
  const missing = volumes
    .map(({ member }) => member)
    .filter((name) => !s.slots.some(({ member }) => member.name === name && !member.deleting));
  if (missing.length > 0) {
    return wait('Returning', `waiting for Crossplane to make ${missing.toSorted().join(', ')} again`, RETRY_MS);
  }
  // The function took this for a new cluster until it saw the return. The data may exceed the quota that it derived.
  return s.slots.some(({ member }) => member.spec.derivedQuota === true)
    ? wait('Returning', 'waiting for Crossplane to lift the default quota of a new cluster', RETRY_MS)
    : { do: 'TakeBack', volumes: volumes.map(named) };
};

export const bringBack: Rule<Recorded> = {
  answer: (s) => {
    const { bootstrap, returning } = s.quorum.status;
    const { retained = known([]) } = s.observed;
    if (returning === undefined) {
      const volumes = forgotten(s);
      if (volumes.length > 0) return beginReturn(s, volumes);
      // A cluster with data in memory cannot use a volume. It forms anew, and the volumes stay until their time is over.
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
    return returning === undefined ? beginReturn(s, lastDeleted(retained.value)) : takeBack(s, retained.value);
  },
};

/** Whether an EtcdCluster may continue on the volumes, or whether that is not known. */
const mayReturn = (s: ClusterState): boolean => {
  const { clusterID, quorum, observed } = s;
  if (quorum === undefined) return !observed.etcdCluster.known || observed.etcdCluster.value.exists;
  return clusterID === undefined || quorum.status.returning !== undefined || forgotten(s).length > 0;
};

const isOver =
  (now: Instant) =>
  ({ until, deleting }: ObservedRetained): boolean =>
    !deleting && until !== undefined && until <= now;

export const deleteExpired: Rule = {
  answer: (s) => {
    const { retained, now } = s.observed;
    if (retained?.known !== true || retained.value.length === 0 || mayReturn(s)) return undefined;
    const over = retained.value.filter(isOver(now));
    if (over.length > 0) return { do: 'DeleteExpired', volumes: over.map(named) };
    if (s.quorum !== undefined || s.slots.length > 0) return undefined;
    const next = Math.min(...retained.value.map(({ until }) => until ?? Number.POSITIVE_INFINITY));
    return wait(
      'VolumesRetained',
      'the EtcdCluster was deleted, and its volumes stay for a while',
      Math.max(RETRY_MS, Math.min(MAX_REST_MS, next - now)),
    );
  },
  canWait: ({ quorum }) => quorum !== undefined,
};
