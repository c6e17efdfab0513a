/**
 * Detects volumes that a backup tool has recreated, and that may lack writes which the cluster's own backups have. A
 * write to the older data would fork the history, after which one side has to be lost. See
 * docs/design/bootstrap.md#recreated-volumes.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { fingerprint } from '../../../api/util/fingerprint.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import { type Bootstrapped, isLeader, type Slot } from '../cluster/state.ts';
import { isVerifiedStart } from '../pods/member-predicates.ts';
import { copiedFrom } from './copied-volumes.ts';

/** A copy in another namespace has other backups, and no member starts on it. */
const isRecreated = (s: Bootstrapped, slot: Slot): boolean =>
  slot.volume?.unserved === 'recreated' &&
  copiedFrom(s, slot) === undefined &&
  !(slot.pod !== undefined && isVerifiedStart(slot.pod));

/** Without quorum, later rules would take volumes that are still being filled for lost data. */
export const waitForFiles: Rule<Bootstrapped> = {
  holdsBack: 'StaleVolumes',
  traits: () => ({ rank: 'cause' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const names = s.occupied.flatMap(({ pod }) => (pod?.awaitsFiles === true && !pod.deleting ? pod.name : []));
    if (names.length === 0 || s.observed.membership.known) return undefined;
    const message = `Velero is restoring the files of ${names.join(', ')}. If that restore has failed, delete these Pods`;
    return wait('Returning', message, RETRY_MS);
  },
};

export type Comparison = {
  readonly backup: NonNullable<Bootstrapped['quorum']['spec']['backup']>;
  /** Identifies the stores and the volumes. */
  readonly request: string;
  /** Undefined until a search for this request has ended. */
  readonly result: EtcdQuorumStatus['backupSearch'];
};

/** Undefined if the volumes need no comparison. A minority of recreated ones catches up with the others. */
export const findComparison = (s: Bootstrapped): Comparison | undefined => {
  const { backup } = s.quorum.spec;
  const { backupSearch } = s.quorum.status;
  const slots = s.occupied.filter(({ volume }) => volume?.clusterID === s.clusterID);
  const isMajority = slots.filter((slot) => isRecreated(s, slot)).length * 2 > slots.length;
  if (backup === undefined || backup.ifExists === 'Ignore' || !isMajority) return undefined;
  const request = fingerprint([backup, slots.map(({ volume }) => volume?.uid)]);
  return { backup, request, result: backupSearch?.request === request ? backupSearch : undefined };
};

/** Volumes may differ in age, and the cluster continues with the leader's data. Undefined while it replays its log. */
export const leaderRevision = (s: Bootstrapped): bigint | undefined => {
  const etcd = s.occupied.find((slot) => isLeader(s, slot))?.pod?.etcd;
  return etcd?.known === true && etcd.value.raftAppliedIndex >= etcd.value.raftIndex ? etcd.value.revision : undefined;
};

/** True until the cluster is known to have reached the end of its backups. No member is opened to clients meanwhile. */
export const mayBeBehindBackups = (s: Bootstrapped): boolean => {
  const comparison = findComparison(s);
  if (comparison === undefined) return false;
  const { result } = comparison;
  if (result === undefined || result.reason !== undefined) return true;
  const { clusterID = s.clusterID, revision = '0' } = result.source ?? {};
  return clusterID !== s.clusterID || (leaderRevision(s) ?? -1n) < BigInt(revision);
};
