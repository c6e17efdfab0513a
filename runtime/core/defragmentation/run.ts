/**
 * Executes an EtcdDefrag. Its status records each member before defragmentation and the outcome afterwards, so that the
 * run survives a controller restart.
 */

import type { EtcdDefragMember } from '../../../api/generated/etcddefrag.gen.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { activeAlarms, spaceOf } from '../cluster/alarms.ts';
import { handOver, ongoingWork } from '../cluster/maintenance.ts';
import type { ObservedDefrag } from '../cluster/observed.ts';
import type { Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { closeConnections } from '../members/close-connections.ts';
import { type Measured, measureVoters } from '../repair/space.ts';
import { clampSize, defragmented, isInProgress, progress, skipped } from './progress.ts';
import { exceedsThreshold, MAX_QUICK_DEFRAG_BYTES } from './threshold.ts';

/** The EtcdDefrag to execute: the running one, or else the oldest. */
export const nextDefrag = (defrags: readonly ObservedDefrag[]): ObservedDefrag | undefined =>
  defrags.toSorted(
    (a, b) =>
      Number(b.status.phase === 'Running') - Number(a.status.phase === 'Running') ||
      a.createdAt - b.createdAt ||
      (a.name < b.name ? -1 : 1),
  )[0];

const initialMembers = (s: Listed, all: readonly Measured[]): readonly EtcdDefragMember[] =>
  all.map(({ name, id }) => ({
    name,
    role: id === s.leaderID ? 'leader' : 'follower',
    outcome: 'Pending',
  }));

/** Skips members below the threshold up to the next one to defragment, and records all of that in one write. */
const selectNextMember = (s: Listed, defrag: ObservedDefrag, all: readonly Measured[]): Step => {
  const { now } = s.observed;
  const members = new Map((defrag.status.members ?? initialMembers(s, all)).map((entry) => [entry.name, entry]));
  const exists = (name: string): boolean => all.some((member) => member.name === name);
  for (const member of members.values()) {
    if (member.outcome === 'Pending' && !exists(member.name)) {
      members.set(member.name, skipped(member, now, 'MemberGone'));
    }
  }
  // Use the current order, because the leader may have changed since the run started.
  for (const { name, space } of all) {
    const member = members.get(name);
    if (member?.outcome !== 'Pending') continue;
    if (exceedsThreshold(defrag.rule, space)) {
      members.set(member.name, { ...member, reason: 'InProgress', dbSizeBefore: clampSize(space.size) });
      break;
    }
    members.set(member.name, skipped(member, now, 'BelowThreshold', space.size));
  }
  return { do: 'RecordDefrag', defrag, status: progress(defrag, now, [...members.values()]) };
};

const defragmentMember = (
  s: Listed,
  defrag: ObservedDefrag,
  member: EtcdDefragMember,
  all: readonly Measured[],
): Step | undefined => {
  const { now } = s.observed;
  const record = (changed: EtcdDefragMember): Step => ({
    do: 'RecordDefrag',
    defrag,
    status: progress(
      defrag,
      now,
      (defrag.status.members ?? []).map((entry) => (entry === member ? changed : entry)),
    ),
  });
  const target = all.find(({ name }) => name === member.name);
  if (target === undefined) return record(skipped(member, now, 'MemberGone'));
  const { pod, space } = target;
  // Only defragmentation shrinks the database file, so the controller must have crashed before recording it.
  if (clampSize(space.size) < (member.dbSizeBefore ?? 0)) return record(defragmented(member, now, space.size));
  const why = `${member.name} is about to be defragmented and will not respond during that time`;
  const whyRestart = `${member.name} restarts so that its clients move to other members before it is defragmented`;
  const blocksForLong = (spaceOf(target.slot)?.inUse ?? 0n) > MAX_QUICK_DEFRAG_BYTES;
  return (
    handOver(s, target.id, why) ??
    (blocksForLong ? closeConnections(s, target.slot, 'Defragmenting', whyRestart) : undefined) ?? {
      do: 'DefragmentAsked',
      defrag,
      target: member.name,
      pod,
      inUse: space.inUse,
      why: `requested by EtcdDefrag ${defrag.name}, and ${formatBytes(space.size - space.inUse)} of its ${formatBytes(space.size)} database file are free`,
    }
  );
};

const hasToWait = (s: Listed): boolean =>
  ongoingWork(s.quorum.status, s.observed) !== undefined ||
  // The members' data differs, and the corrupt member will be replaced.
  activeAlarms(s).some(({ alarm }) => alarm === 'CORRUPT');

export const defragment: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const defrag = nextDefrag(s.observed.defrags ?? []);
    if (defrag === undefined || hasToWait(s)) return undefined;
    const all = measureVoters(s);
    if (all === undefined) return undefined;
    const current = defrag.status.members?.find(isInProgress);
    return current === undefined ? selectNextMember(s, defrag, all) : defragmentMember(s, defrag, current, all);
  },
};
