/**
 * Opens a member to clients only after its configuration is locked and its identity is verified, and stops members that
 * run on the wrong data. See docs/design/bootstrap.md#identity-verification-after-a-restart.
 */

import { incarnationName } from '../../../api/names.ts';
import { wait } from '../cluster/hold.ts';
import { staysDiverted } from '../cluster/maintenance.ts';
import { named, type Rule } from '../cluster/rule.ts';
import { isReplacingData } from '../cluster/seeding-view.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import type { ObjectName, Step } from '../cluster/steps.ts';
import { hasWrongData } from '../hash-check/hash-verdicts.ts';
import { optionProblems } from '../pods/etcd-config.ts';
import { isLocked, isUnreachable, lockConfigText, nextConfig, uncheckedConfig } from '../pods/member-config.ts';
import { allPods, allVolumes, hasPodOrVolume, isVerifiedStart } from '../pods/member-predicates.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { copiedFrom, copyWarning } from './copied-volumes.ts';
import { mayHaveOlderData } from './older-data.ts';
import { skipsInitialCheck } from './restart.ts';

/** A restore or recovery has taken the members out of service on purpose. */
const unlessReplacingData: Rule['whileSuspended'] = (step, s) => (isReplacingData(s.quorum?.status) ? undefined : step);

/** Removes a Pod from the client Service when its etcd restarts, until its identity is verified again. */
export const closeToClients: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const pods = s.slots.flatMap(({ member }) =>
      member.pods.filter(
        ({ voterRole, container, verifiedContainer, deleting }) =>
          voterRole &&
          // A stopped container of a terminating Pod never restarts, and Kubernetes itself removes that Pod from the
          // Service.
          (container.state === 'running' ? container.id !== verifiedContainer : !deleting),
      ),
    );
    return pods.length === 0
      ? undefined
      : {
          do: 'CloseToClients',
          why: 'its etcd restarted, so its identity must be verified again',
          pods: pods.map(named),
        };
  },
};

/**
 * Stops a Pod that a backup tool has restored together with its volume. This waits until etcd has started, because the
 * tool may fill the volume from an init container of that Pod.
 */
const stopCopy = (s: ClusterState): Step | undefined => {
  for (const slot of s.occupied) {
    const { member, pod } = slot;
    const origin = copiedFrom(s, slot);
    if (origin === undefined || pod?.container.id === undefined || pod.deleting) continue;
    const why = `volume ${pod.name} was ${copyWarning(origin)}`;
    return { do: 'StopWrongData', member: named(member), pod: named(pod), reason: 'VolumeCopied', why };
  }
  return undefined;
};

export const stopWrongData: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const copy = stopCopy(s);
    if (copy !== undefined) return copy;
    const foreign = s.occupied.flatMap(({ member, pod, identity, entry }) =>
      identity.is === 'foreign' && pod !== undefined && !pod.deleting ? [{ member, pod, identity, entry }] : [],
    );
    const [first] = foreign.filter(({ pod }) => !isVerifiedStart(pod));
    if (first !== undefined) {
      const { member, pod, identity } = first;
      return {
        do: 'StopWrongData',
        member: named(member),
        pod: named(pod),
        reason: identity.reason,
        why: identity.why,
      };
    }
    // The identity was verified for this container start and a running etcd cannot switch data, so it is a record that
    // has changed. replaceMember handles members that etcd does not list.
    const [contradicted] = foreign.filter(({ entry }) => !entry.known || entry.value !== undefined);
    return contradicted === undefined
      ? undefined
      : {
          do: 'AskHuman',
          reason: contradicted.identity.reason,
          message: `${contradicted.identity.why}, although its identity was correct at startup: the records of this cluster are inconsistent`,
        };
  },
};

export const adoptRecords: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const { quorum, observed } = s;
    if (quorum === undefined)
      return wait('Creating', 'the EtcdQuorum is missing; waiting for Crossplane to recreate it');
    const etcdCluster =
      observed.etcdCluster.known && observed.etcdCluster.value.exists ? observed.etcdCluster.value : undefined;
    const belongsToOtherCluster =
      etcdCluster !== undefined &&
      quorum.status.clusterUID !== undefined &&
      quorum.status.clusterUID !== etcdCluster.uid;
    const nothingLeft =
      allPods(s).length === 0 &&
      allVolumes(s).length === 0 &&
      observed.members.every(({ status }) => status.clusterID === undefined);
    if (belongsToOtherCluster && nothingLeft) {
      // Keep the record, which may be the only one of the cluster that other Pods with this label belong to. Do not
      // adopt it for the current EtcdCluster either, or it would never be cleared.
      if (observed.foreign.length > 0) return undefined;
      return {
        do: 'ForgetRecord',
        why: `it belongs to a deleted EtcdCluster of this name (UID ${quorum.status.clusterUID}), of which nothing else is left`,
      };
    }
    if (etcdCluster !== undefined && !etcdCluster.deleting && quorum.controllerUID === etcdCluster.uid) {
      const stale =
        belongsToOtherCluster ||
        observed.members.some(
          ({ firstClusterUID, deleting }) =>
            !deleting && firstClusterUID !== undefined && firstClusterUID !== etcdCluster.uid,
        ) ||
        allPods(s).some(({ controllerUID, deleting }) => !deleting && controllerUID !== etcdCluster.uid) ||
        (observed.budget !== undefined &&
          !observed.budget.deleting &&
          observed.budget.controllerUID !== etcdCluster.uid) ||
        // Crossplane has recreated an EtcdMember whose Pod or volume still exists, so it needs its finalizer back.
        (s.clusterID !== undefined &&
          s.occupied.some((slot) => !slot.member.deleting && !slot.member.hasFinalizer && hasPodOrVolume(slot)));
      if (stale) return { do: 'Adopt', clusterUID: etcdCluster.uid };
    }
    if (s.clusterID !== undefined && quorum.status.clusterID !== s.clusterID)
      return { do: 'RecordClusterID', clusterID: s.clusterID, recorded: true };
    return undefined;
  },
};

/** The Pod with the configuration for its next start, or undefined if it already has it. */
export const pendingConfig = (s: ClusterState, slot: Slot): (ObjectName & { readonly config: string }) | undefined => {
  const { pod, incarnation, member, entry } = slot;
  if (pod === undefined || pod.deleting || incarnation === undefined || isUnreachable(pod.config)) return undefined;
  // A one-off configuration must not be replaced before etcd has read it.
  const isUnread = entry.known ? pod.container.id === undefined : pod.container.state !== 'running';
  if (isUnread && skipsInitialCheck(s, slot) && pod.config === uncheckedConfig(s, slot, incarnation)?.text)
    return undefined;
  const upToDate = !isOutdated(slot) && optionProblems(member.spec.options ?? {}).length === 0;
  const next = upToDate ? nextConfig(s, slot, incarnation)?.text : undefined;
  // Not the Pod's name, because a ReplicaSet may have created the Pod while the operator was not managing the cluster.
  const name = incarnationName(member.name, incarnation);
  const text =
    next ??
    (pod.config === undefined || pod.container.id === undefined ? undefined : lockConfigText(s, pod.config, name));
  return text === undefined || text === pod.config ? undefined : { ...named(pod), config: text };
};

/**
 * Replaces the configuration of the first start. A member that has started gets a locked one, and one that has not gets
 * the current member list.
 */
export const lockConfig: Rule<Bootstrapped> = {
  whileSuspended: unlessReplacingData,
  evaluate: (s) => {
    const { operation } = s.quorum.status;
    const target = operation?.kind === 'AddMember' ? operation.target : undefined;
    const pods = s.occupied.flatMap((slot) => {
      // The operation that adds a learner writes its configuration.
      if (slot.member.name === target && !(slot.entry.known && slot.entry.value?.isLearner === false)) return [];
      if (slot.entry.known && slot.entry.value === undefined) return [];
      return pendingConfig(s, slot) ?? [];
    });
    return pods.length === 0
      ? undefined
      : { do: 'Configure', why: 'the member may only restart on its own data', pods };
  },
};

export const openToClients: Rule<Bootstrapped> = {
  whileSuspended: unlessReplacingData,
  evaluate: (s) => {
    if (mayHaveOlderData(s)) return undefined;
    const intact = s.occupied.filter((slot) => !hasWrongData(s, slot));
    const pods = intact.flatMap((slot) => {
      const { pod, entry, identity, memberID, volume } = slot;
      if (pod === undefined || pod.deleting || identity.is !== 'verified' || memberID === undefined) return [];
      if (!entry.known || entry.value === undefined || entry.value.isLearner) return [];
      if (pod.config === undefined || !isLocked(pod.config)) return [];
      if (pod.container.id === undefined || (pod.voterRole && pod.verifiedContainer === pod.container.id)) return [];
      if (!pod.etcd.known) return [];
      return [
        {
          ...named(pod),
          container: pod.container.id,
          clusterID: s.clusterID,
          memberID,
          revision: pod.etcd.value.revision,
          volume: volume?.name,
          ...(staysDiverted(s, slot) ? { diverted: true } : {}),
        },
      ];
    });
    return pods.length === 0 ? undefined : { do: 'OpenToClients', pods };
  },
};
