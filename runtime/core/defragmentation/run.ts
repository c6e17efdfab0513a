/**
 * Carries out an EtcdDefrag. Its status records each member before the runtime defragments it, and what became of it. So another
 * process of the runtime can continue the run.
 */

import { bytes } from '../../../api/bytes.ts';
import type { EtcdDefragMember } from '../../../api/generated/etcddefrag.gen.ts';
import { alarmsIn } from '../cluster/alarms.ts';
import type { ObservedDefrag } from '../cluster/observed.ts';
import { named, type Rule } from '../cluster/rule.ts';
import { isLeader, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { type Measured, measured } from '../repair/space.ts';
import { defragmented, isAtWork, progress, size, skipped } from './progress.ts';
import { isWorthIt } from './threshold.ts';
import { goesFirst } from './waiting.ts';

/** The EtcdDefrag that is carried out: the one that has begun, or else the oldest. */
export const nextDefrag = (defrags: readonly ObservedDefrag[]): ObservedDefrag | undefined =>
  defrags.toSorted(
    (a, b) =>
      Number(b.status.phase === 'Running') - Number(a.status.phase === 'Running') ||
      a.createdAt - b.createdAt ||
      (a.name < b.name ? -1 : 1),
  )[0];

const beginning = (s: Listed, all: readonly Measured[]): readonly EtcdDefragMember[] =>
  all.map(({ slot }) => ({
    name: slot.member.name,
    role: isLeader(s, slot) ? 'leader' : 'follower',
    outcome: 'Pending',
  }));

/** Skips the members that are not worth it, up to the next one to defragment. One write records all of this. */
const choose = (s: Listed, defrag: ObservedDefrag, all: readonly Measured[]): Step => {
  const { now } = s.observed;
  const members = new Map((defrag.status.members ?? beginning(s, all)).map((one) => [one.name, one]));
  const isHere = (name: string): boolean => all.some(({ slot }) => slot.member.name === name);
  for (const member of members.values()) {
    if (member.outcome === 'Pending' && !isHere(member.name)) {
      members.set(member.name, skipped(member, now, 'MemberGone'));
    }
  }
  // In the order of today, because the leader may have changed since the run began.
  for (const { slot, space } of all) {
    const member = members.get(slot.member.name);
    if (member?.outcome !== 'Pending') continue;
    if (isWorthIt(defrag.rule, space)) {
      members.set(member.name, { ...member, reason: 'InProgress', dbSizeBefore: size(space.size) });
      break;
    }
    members.set(member.name, skipped(member, now, 'BelowThreshold', space.size));
  }
  return { do: 'RecordDefrag', defrag, status: progress(defrag, now, [...members.values()]) };
};

const work = (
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
      (defrag.status.members ?? []).map((one) => (one === member ? changed : one)),
    ),
  });
  const target = all.find(({ slot }) => slot.member.name === member.name);
  if (target === undefined) return record(skipped(member, now, 'MemberGone'));
  const { slot, space } = target;
  // Nothing else makes the file of a member smaller. So a process of the runtime has defragmented it, and died before it could record that.
  if (size(space.size) < (member.dbSizeBefore ?? 0)) return record(defragmented(member, now, space.size));
  if (slot.pod === undefined || slot.memberID === undefined) return undefined;
  const successor = all.find((other) => other.slot !== slot)?.slot.memberID;
  if (isLeader(s, slot) && successor !== undefined) {
    return {
      do: 'MoveLeader',
      from: slot.memberID,
      to: successor,
      why: `${member.name} is to be defragmented, and does not answer meanwhile`,
    };
  }
  return {
    do: 'DefragmentAsked',
    defrag,
    target: member.name,
    pod: named(slot.pod),
    inUse: space.inUse,
    why: `EtcdDefrag ${defrag.name} asks for it, and ${bytes(space.size - space.inUse)} of its file of ${bytes(space.size)} are free`,
  };
};

const hasToWait = (s: Listed): boolean =>
  goesFirst(s.quorum.status, s.observed.snapshotting) !== undefined ||
  // The data of the members differs, and the one that is wrong will be replaced.
  alarmsIn(s).some(({ alarm }) => alarm === 'CORRUPT');

export const defragment: Rule<Listed> = {
  answer: (s) => {
    const defrag = nextDefrag(s.observed.defrags ?? []);
    if (defrag === undefined || hasToWait(s)) return undefined;
    const all = measured(s);
    if (all === undefined) return undefined;
    const atWork = defrag.status.members?.find(isAtWork);
    return atWork === undefined ? choose(s, defrag, all) : work(s, defrag, atWork, all);
  },
};
