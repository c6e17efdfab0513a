/** Determines from one sample whether etcd could commit writes at that moment, and if not, who caused that. */
import type { Step } from '../../../runtime/core/cluster/steps.ts';
import type { ActionRecord, MemberSample, Recording, Sample } from './records.ts';
import type { ActionKind } from './schedule.ts';

export type Availability =
  | 'leader with a majority'
  | 'no leader'
  | 'majority needs a link that was just healed'
  | 'majority lost to faults'
  | 'majority lost to faults and an operator step'
  | 'majority stopped by the operator'
  | 'majority lost for an unknown reason';

export type Evidence = Pick<Recording, 'samples' | 'actions' | 'runtimeLog'>;

/** A sample has the time of its requests, whose responses may be this much later. */
const SAMPLE_SPAN_MS = 1_000;
/** A fault or step stops being an excuse for a member that is still down this much later. */
const RESTART_LIMIT_MS = 120_000;
/** The kubelet retries a Pod's status every ten seconds, and may first wait as long for a request to time out. */
const KUBELET_REPORT_MS = 20_000;
/** How far back a membership change counts as a possible contribution. */
export const LOOKBACK_MS = 30_000;

const STOPPING_STEPS: readonly (Step['do'] | undefined)[] = [
  'DeletePods',
  'MoveLeader',
  'Retire',
  'ScaleDownStatefulSet',
  'StopWrongData',
];

/** A member, and the last time at which it responded. */
type LastSeen = MemberSample & { readonly at: number };

const findLastSeen = (samples: readonly Sample[], name: string, at: number): LastSeen | undefined => {
  const responded = ({ pod, etcd }: MemberSample): boolean => pod === name && etcd !== undefined;
  const index = samples.findLastIndex((sample) => sample.at <= at && sample.members.some(responded));
  const sample = samples[index];
  const member = sample?.members.find(responded);
  if (sample === undefined || member === undefined) return undefined;
  // The watch may report the deletion of a Pod only after its etcd has exited.
  const later = samples.filter((other) => other.at >= sample.at && other.at <= sample.at + 2 * SAMPLE_SPAN_MS);
  const stopping = later.flatMap(({ members }) => members).findLast(({ uid }) => uid === member.uid)?.stopping;
  return { ...member, stopping, at: sample.at };
};

const keepsDown = (fault: ActionRecord, member: LastSeen, at: number): boolean => {
  const isRecent = at <= fault.to + RESTART_LIMIT_MS;
  const hasNotReturned = isRecent && member.at <= fault.to;
  const isOnNode = fault.nodes?.includes(member.node) === true;
  const isTarget = fault.pod === member.pod;
  const effects: Partial<Record<ActionKind, boolean>> = {
    'power-off': isOnNode && hasNotReturned,
    unplug: isOnNode && hasNotReturned,
    drain: isOnNode && isRecent && member.stopping === 'evicted',
    'kill-etcd': isTarget && hasNotReturned,
    'freeze-etcd': isTarget && hasNotReturned,
    'slow-disk': isTarget && hasNotReturned,
    'hang-disk': isTarget && hasNotReturned,
    'delete-pod': fault.uid === member.uid && isRecent,
    'force-delete-pod': fault.uid === member.uid && isRecent,
    'wipe-volume': isTarget,
    'damage-volume': isTarget,
  };
  return effects[fault.kind] === true;
};

const isolates = ({ kind, nodes = [] }: ActionRecord, node: string, other: string): boolean =>
  node !== other &&
  nodes[0] === node &&
  (kind === 'unplug' || ((kind === 'partition' || kind === 'cut-link') && nodes.includes(other)));

export const assessSample = (sample: Sample, { samples, actions, runtimeLog }: Evidence): Availability => {
  const { at, voters } = sample;
  const faults = actions.filter(({ outcome, from }) => outcome !== 'skipped' && from <= at + SAMPLE_SPAN_MS);
  const cuts = faults.filter(({ from, to }) => from <= at && at <= to);
  const reachesMajority = (
    member: MemberSample,
    among: readonly MemberSample[],
    size: number,
    despite = cuts,
  ): boolean =>
    among.filter(
      ({ node }) => !despite.some((cut) => isolates(cut, member.node, node) || isolates(cut, node, member.node)),
    ).length >
    size / 2;
  const hasMajority = (names: readonly string[], isUp: (member: LastSeen) => boolean): boolean => {
    // A voter that never responded has no known node, and no fault is blamed for it.
    const up = names.map((pod) => findLastSeen(samples, pod, at) ?? { pod, uid: '', node: '', at: -1 }).filter(isUp);
    return up.some((member) => reachesMajority(member, up, names.length));
  };

  const responding = sample.members.filter(({ pod, etcd }) => etcd !== undefined && voters.includes(pod));
  const leads = (member: MemberSample): boolean => {
    const followers = responding.filter(({ etcd }) => etcd?.leader === member.etcd?.id);
    return followers.includes(member) && reachesMajority(member, followers, voters.length);
  };
  if (responding.some(leads)) {
    // Kubernetes takes the Pods of an unplugged node out of the Service, until their kubelet reports them again.
    const wasUnplugged = ({ node }: MemberSample): boolean =>
      faults.some(({ kind, nodes, to }) => kind === 'unplug' && nodes?.includes(node) && at <= to + KUBELET_REPORT_MS);
    return sample.endpoints === 0 && responding.filter(wasUnplugged).length > voters.length / 2
      ? 'majority needs a link that was just healed'
      : 'leader with a majority';
  }
  if (hasMajority(voters, (member) => member.at === at)) {
    // TCP doubles its retransmission timeout, so a connection can stay silent for as long again as its link was cut.
    const lingering = faults.filter(({ from, to }) => from <= at && at <= to + (to - from));
    return responding.some((member) => reachesMajority(member, responding, voters.length, lingering))
      ? 'no leader'
      : 'majority needs a link that was just healed';
  }

  const survivesFaults = (member: LastSeen): boolean =>
    member.at === at || !faults.some((fault) => keepsDown(fault, member, at));
  if (!hasMajority(voters, survivesFaults)) {
    const earlier = new Map(
      samples
        .filter((sample) => sample.at < at && sample.at >= at - LOOKBACK_MS)
        .map((sample) => [sample.voters.join(), sample.voters]),
    );
    return [...earlier.values()].some((names) => hasMajority(names, survivesFaults))
      ? 'majority lost to faults and an operator step'
      : 'majority lost to faults';
  }
  const wasStopped = (member: LastSeen): boolean =>
    member.at !== at &&
    member.stopping === 'deleted' &&
    runtimeLog.some(
      (line) =>
        STOPPING_STEPS.includes(line.step) && line.at <= member.at + SAMPLE_SPAN_MS && at <= line.at + RESTART_LIMIT_MS,
    );
  if (hasMajority(voters, (member) => survivesFaults(member) && !wasStopped(member)))
    return 'majority lost for an unknown reason';
  const stopped = voters
    .flatMap((pod) => findLastSeen(samples, pod, at) ?? [])
    .filter((member) => survivesFaults(member) && wasStopped(member));
  return stopped.length >= voters.length / 2
    ? 'majority stopped by the operator'
    : 'majority lost to faults and an operator step';
};
