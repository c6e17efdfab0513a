/** Finds the periods without writes and classifies each by what the members reported throughout it. */
import { type Availability, assessSample, type Evidence } from './availability.ts';
import { isAcknowledgedWrite } from './history.ts';
import type { Recording, Sample } from './records.ts';
import type { ActionKind } from './schedule.ts';

/** The clients' deadline. A shorter gap is latency. */
export const MIN_OUTAGE_MS = 1_000;
/** A longer time without a sample is a lack of evidence. */
const MAX_SAMPLE_GAP_MS = 3_000;
/** Peers have to time out their old connections and resolve each other again before they can vote. */
const MAX_ELECTION_MS = 15_000;
/** How long clients may need once there is a leader. After a lost majority, the Pods must also become endpoints again. */
const MAX_RECONNECT_MS = { election: 3_000, lostMajority: 10_000 };
/** The longest backoff of client-go's informers, after which kube-proxy watches a restarted API server again. */
const INFORMER_BACKOFF_MS = 60_000;
/** Samples are requests too, so one that is slow during an election can look like a lost majority. */
const MAX_UNKNOWN_MS = 1_000;
/** These faults can leave a member's connections open while it completes no request. */
const SILENCING: readonly ActionKind[] = ['freeze-etcd', 'hang-disk', 'power-off', 'unplug', 'partition', 'cut-link'];
/** A fault's record has the time at which its injection began. Powering off a node takes the longest. */
const MAX_INJECTION_MS = 3_000;

type Period = { readonly from: number; readonly to: number };
export type Phase = Period & { readonly state: Availability; readonly sample: Sample };
export type Cause =
  | 'lost majority (faults alone)'
  | 'lost majority (operator step contributed)'
  | 'lost majority (prolonged by an API server outage)'
  | 'leader election'
  | 'slow disk'
  | 'clients on a silent member'
  | 'unexplained';
export type Outage = Period & { readonly cause: Cause; readonly phases: readonly Phase[] };

const findGaps = (times: readonly number[], { from, to }: Period, minMs: number): Period[] =>
  [...times.filter((at) => at > from && at < to).sort((a, b) => a - b), to]
    .map((at, index, all) => ({ from: all[index - 1] ?? from, to: at }))
    .filter((gap) => gap.to - gap.from > minMs);

const splitIntoPhases = ({ from, to }: Period, evidence: Evidence): Phase[] =>
  evidence.samples
    .filter(({ at }) => at >= from && at <= to)
    .map((sample) => ({ sample, state: assessSample(sample, evidence) }))
    .filter(({ state }, index, all) => state !== all[index - 1]?.state)
    .map((phase, index, all) => ({ ...phase, from: phase.sample.at, to: all[index + 1]?.sample.at ?? to }));

/** A quick election, such as a leadership transfer, falls between two samples but raises the term. */
const hasNewTerm = ({ from, to }: Period, samples: readonly Sample[]): boolean => {
  // Followers count too, because the old leader may have stopped responding well before its last heartbeat.
  const terms = samples
    .filter(({ at }) => at >= from - MIN_OUTAGE_MS && at <= to + MIN_OUTAGE_MS)
    .flatMap(({ members }) => members.flatMap(({ etcd }) => (etcd?.leader === undefined ? [] : etcd.term)));
  return new Set(terms).size > 1;
};

/** Without a majority all Pods leave the client Service, and they can return only through the API server. */
const awaitsApiServer = (phase: Phase, actions: Evidence['actions']): boolean =>
  phase.state === 'leader with a majority' &&
  actions.some(
    ({ kind, outcome, from, to }) =>
      kind === 'stop-api-server' &&
      outcome === 'applied' &&
      from <= phase.from + MAX_RECONNECT_MS.lostMajority &&
      phase.to <= to + INFORMER_BACKOFF_MS,
  );

const findActiveFaults = (actions: Evidence['actions'], kind: ActionKind, at: number): Evidence['actions'] =>
  actions.filter((fault) => fault.kind === kind && fault.outcome === 'applied' && fault.from <= at && at <= fault.to);

/** A write waits for the disks of the leader and of a majority. A slow member still responds to the samples at once. */
const awaitsSlowDisk = ({ state, sample: { at, members, voters } }: Phase, actions: Evidence['actions']): boolean => {
  const slow = findActiveFaults(actions, 'slow-disk', at).map(({ pod }) => pod);
  const fast = members.flatMap(({ pod, etcd }) => (voters.includes(pod) && !slow.includes(pod) ? (etcd ?? []) : []));
  const canCommit = fast.length > voters.length / 2 && fast.some(({ id, leader }) => id === leader);
  return state === 'leader with a majority' && !canCommit;
};

/**
 * All writers may be connected to one member, for example because it was recently the only endpoint. If it goes silent,
 * they wait for their deadline before they reconnect. This can only happen when the fault begins.
 */
const awaitsSilentMember = ({ state, from, sample }: Phase, actions: Evidence['actions']): boolean => {
  const voters = sample.members.filter(({ pod }) => sample.voters.includes(pod));
  return (
    state === 'leader with a majority' &&
    actions.some(
      (fault) =>
        SILENCING.includes(fault.kind) &&
        fault.outcome === 'applied' &&
        fault.from >= from - MAX_INJECTION_MS &&
        fault.from <= from + MIN_OUTAGE_MS &&
        voters.some(({ pod, node }) => fault.pod === pod || fault.nodes?.includes(node)),
    )
  );
};

const classify = (period: Period, phases: readonly Phase[], { samples, actions }: Evidence): Cause => {
  const has = (state: Availability): boolean => phases.some((phase) => phase.state === state);
  const hasContributed = has('majority lost to faults and an operator step');
  const lostMajority =
    hasContributed || has('majority lost to faults') || has('majority needs a link that was just healed');
  const limits: Record<Availability, number> = {
    'leader with a majority': MAX_RECONNECT_MS[lostMajority ? 'lostMajority' : 'election'],
    'no leader': MAX_ELECTION_MS,
    'majority needs a link that was just healed': Number.POSITIVE_INFINITY,
    'majority lost to faults': Number.POSITIVE_INFINITY,
    'majority lost to faults and an operator step': Number.POSITIVE_INFINITY,
    'majority stopped by the operator': 0,
    'majority lost for an unknown reason': MAX_UNKNOWN_MS,
  };
  if (
    findGaps(
      samples.map(({ at }) => at),
      period,
      MAX_SAMPLE_GAP_MS,
    ).length > 0
  )
    return 'unexplained';
  const overdue = phases.filter(({ state, from, to }) => to - from > limits[state]);
  if (overdue.length > 0) {
    return lostMajority && overdue.every((phase) => awaitsApiServer(phase, actions))
      ? 'lost majority (prolonged by an API server outage)'
      : 'unexplained';
  }
  if (lostMajority)
    return hasContributed ? 'lost majority (operator step contributed)' : 'lost majority (faults alone)';
  if (hasNewTerm(period, samples) && period.to - period.from <= MAX_ELECTION_MS + MAX_RECONNECT_MS.election)
    return 'leader election';
  const [phase] = phases;
  if (phase === undefined || phases.length > 1) return 'unexplained';
  if (awaitsSlowDisk(phase, actions)) return 'slow disk';
  return awaitsSilentMember(phase, actions) ? 'clients on a silent member' : 'unexplained';
};

/** A member whose disk hangs can neither vote nor commit, but may keep responding with its last status. */
const discountHungMembers = (sample: Sample, actions: Evidence['actions']): Sample => {
  const hung = findActiveFaults(actions, 'hang-disk', sample.at).map(({ uid }) => uid);
  const members = sample.members.map(({ etcd, ...pod }) =>
    etcd === undefined || hung.includes(pod.uid) ? pod : { ...pod, etcd },
  );
  return { ...sample, members };
};

export const findOutages = (recording: Evidence & Pick<Recording, 'history' | 'run'>): Outage[] => {
  const { samples, actions, history, run } = recording;
  const evidence = { ...recording, samples: samples.map((sample) => discountHungMembers(sample, actions)) };
  const writeTimes = history.filter(isAcknowledgedWrite).map((write) => write.return);
  return findGaps(writeTimes, run, MIN_OUTAGE_MS).map((period) => {
    const phases = splitIntoPhases(period, evidence);
    return { ...period, phases, cause: classify(period, phases, evidence) };
  });
};
