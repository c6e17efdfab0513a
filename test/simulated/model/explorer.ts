/**
 * Explores every ordering of moves on a small simulated cluster, breadth first. A move is a reconcile (which may crash
 * after any effect or read stale state), an action by the kubelets, etcd or Crossplane, a fault, or a spec edit. Each
 * move is a scenario command, so a counterexample is a scenario file, and the first one found is a shortest one from where the
 * sweep starts.
 */

import { majority } from '../../../runtime/core/cluster/state.ts';
import type { Step } from '../../../runtime/core/cluster/steps.ts';
import type { Decision } from '../../../runtime/core/plan.ts';
import { assertSafeState } from '../scenarios/forbidden-states.ts';
import { line, runCommand } from '../scenarios/runner.ts';
import { observe, type Planner, reconcile, turn } from '../scenarios/simulate.ts';
import { emptySimulation, runningMembers, type Simulation, Violation, votersOf } from '../scenarios/simulation.ts';
import { assertServes } from './progress.ts';
import { fingerprintOf, pack, unpack } from './state.ts';

/** The maximum number of moves of each kind on one path. */
export type Budget = {
  readonly faults?: number;
  readonly deaths?: number;
  readonly edits?: number;
  /** Reconciles on stale state. */
  readonly late?: number;
  /** Long waits in which nothing else happens. */
  readonly jumps?: number;
};

export type Sweep = {
  readonly name: string;
  /** The scenario commands that set up the initial state. */
  readonly prelude: readonly string[];
  readonly edits: readonly string[];
  /** `%` expands to each member in turn. */
  readonly faults: readonly string[];
  readonly budget: Budget;
  /**
   * Starts from every state of the fault-free run that follows the prelude. A search from its first state alone would
   * use up its states long before the end of an operation.
   */
  readonly throughout?: true;
  /** If set, a fault-free run must have one of these outcomes, so that a request for manual action is a violation. */
  readonly outcomes?: readonly string[];
};

export type Counterexample = {
  readonly sweep: string;
  readonly why: string;
  readonly scenario: string;
  readonly moves: number;
};

export type ExplorationResult = {
  readonly states: number;
  readonly edges: number;
  readonly depth: number;
  /** Whether every state within the budget was explored. */
  readonly complete: boolean;
  readonly violation: Counterexample | undefined;
  /** The outcomes of the fault-free runs, with the number of states that lead to each. */
  readonly ends: ReadonlyMap<string, number>;
  /** The steps that were planned after the prelude. */
  readonly steps: ReadonlySet<Step['do']>;
};

export type Limits = {
  readonly seconds?: number;
  readonly states?: number;
  readonly depth?: number;
};

const KINDS = ['faults', 'deaths', 'edits', 'late', 'jumps'] as const;
type Spent = Readonly<Record<(typeof KINDS)[number], number>>;
const NOTHING_SPENT: Spent = { faults: 0, deaths: 0, edits: 0, late: 0, jumps: 0 };

/** The placeholder for a member name in a sweep's faults. */
const ANY = '%';
const LONG_MS = 130_000;
const MAX_CRASH_POINTS = 16;
const MAX_FAIR_MOVES = 600;

export type Move = { readonly line: string; readonly costs?: (typeof KINDS)[number] };

/** Counts the running voters of the serving cluster. */
const countVoters = (
  sim: Simulation,
): { readonly alive: number; readonly voters: number; readonly enough: boolean } | undefined => {
  const etcd = sim.etcd.find(
    ({ served, foreign, id }) => served && !foreign && sim.served.includes(id) && !sim.abandoned.includes(id),
  );
  if (etcd === undefined) return undefined;
  const voters = votersOf(etcd);
  const alive = runningMembers(sim, etcd).filter(
    ({ pod, disk }) => !pod.deleting && voters.some(({ id }) => id === disk.memberID),
  ).length;
  return { alive, voters: voters.length, enough: alive >= majority(voters.length) };
};

/** Throws if the controller's own step caused quorum loss. */
const assertQuorumKept = (
  before: ReturnType<typeof countVoters>,
  sim: Simulation,
  decision: Decision,
  late: boolean,
): void => {
  const after = countVoters(sim);
  const desiredReplicas = sim.etcdCluster?.replicas ?? 0;
  // A pause, a restore and newer backups stop all members, and restarting one of two voters always loses quorum.
  if (
    sim.etcdCluster === undefined ||
    sim.etcdCluster.deleting ||
    sim.namespaceTerminating ||
    desiredReplicas === 0 ||
    decision.step.do === 'StopReplaced' ||
    ['stopOlderData', 'compareWithBackups'].includes(decision.rule) ||
    late
  )
    return;
  if (before?.enough === true && after?.enough === false && before.voters > 2) {
    throw new Violation(
      `${decision.step.do} loses quorum: ${after.alive} of ${after.voters} voters remain, down from ${before.alive} of ${before.voters}`,
    );
  }
};

/** The revision of each serving cluster. etcd has acknowledged all writes up to it, so it must never decrease. */
const acknowledgedRevisions = (sim: Simulation): Map<string, bigint> =>
  new Map(sim.etcd.filter(({ served, foreign }) => served && !foreign).map(({ id, revision }) => [id, revision]));

const assertNoLostWrites = (before: ReadonlyMap<string, bigint>, sim: Simulation): void => {
  for (const etcd of sim.etcd) {
    const promised = before.get(etcd.id);
    if (promised !== undefined && etcd.revision < promised && !sim.abandoned.includes(etcd.id)) {
      throw new Violation(`acknowledged writes are lost: etcd is at revision ${etcd.revision}, down from ${promised}`);
    }
  }
};

const checked = <T>(sim: Simulation, action: () => T): T => {
  const before = acknowledgedRevisions(sim);
  const result = action();
  assertNoLostWrites(before, sim);
  assertSafeState(sim);
  return result;
};

/** Steps that leave the controller idle. */
const IDLE_STEPS = new Set<string>(['Wait', 'AskHuman', 'Settled']);

/** Applies one move and returns, among other things, its result in scenario format. */
const applyMove = (
  sim: Simulation,
  { line: directive }: Move,
  planner: Planner,
): {
  readonly format: () => string;
  readonly survived: boolean;
  readonly idle: boolean;
  readonly hasFailed?: boolean;
} =>
  checked(sim, () => {
    const [verb = '', how = ''] = directive.split(' ');
    if (verb !== 'pass' && verb !== 'die') {
      const output = runCommand(sim, directive);
      return { format: () => output, survived: false, idle: true };
    }
    const late = how === 'late';
    const before = countVoters(sim);
    const crashAfter = verb === 'die' ? Number(how.split('=')[1]) : undefined;
    const {
      decision,
      stepError: fault,
      crashed: died,
    } = reconcile(sim, crashAfter, late ? sim.view : undefined, planner);
    assertQuorumKept(before, sim, decision, late);
    if (!late && fault?.message.includes('too many learner') === true) {
      throw new Violation('the controller tried to add a second learner');
    }
    return {
      format: () => `${line(decision, fault)}${died ? ' (the controller crashes)' : ''}`,
      survived: verb === 'die' && !died,
      hasFailed: fault !== undefined,
      idle: fault !== undefined || IDLE_STEPS.has(decision.step.do),
    };
  });

const listMoves = (sim: Simulation, sweep: Sweep, spent: Spent): Move[] => {
  const { budget } = sweep;
  const left = (kind: (typeof KINDS)[number]): boolean => spent[kind] < (budget[kind] ?? 0);
  const moves: Move[] = [{ line: 'pass' }];
  if (sim.view !== undefined) {
    moves.push({ line: 'forget' });
    if (left('late')) moves.push({ line: 'pass late', costs: 'late' });
  } else if (left('late')) moves.push({ line: 'remember' });
  for (const component of ['kubelet', 'etcd', 'crossplane', 'collector']) moves.push({ line: `turn ${component}` });
  if (sim.etcdCluster?.backup !== undefined) moves.push({ line: 'turn archiver' });
  if (sim.restores.length > 0) moves.push({ line: 'turn restores' });
  if (left('jumps')) moves.push({ line: `turn ${LONG_MS}`, costs: 'jumps' });
  if (left('edits')) for (const edit of sweep.edits) moves.push({ line: edit, costs: 'edits' });
  if (left('faults')) {
    for (const fault of sweep.faults) {
      if (!fault.includes(ANY)) moves.push({ line: fault, costs: 'faults' });
      else for (const { name } of sim.members) moves.push({ line: fault.replace(ANY, name), costs: 'faults' });
    }
  }
  for (const pod of sim.pods) {
    if (pod.lost) moves.push({ line: `recover ${pod.member}` });
    if (pod.cut === true) moves.push({ line: `cut ${pod.member} off` });
    if (pod.lagging === true) moves.push({ line: `lag ${pod.member} off` });
  }
  return moves;
};

/**
 * Clears all faults: nodes return, connectivity is restored and Crossplane runs. Destroyed data and objects stay lost.
 */
const clearFaults = (sim: Simulation): void => {
  sim.composing = true;
  sim.podRejection = sim.unschedulable = sim.unprovisioned = sim.imagePullError = sim.seedError = sim.view = undefined;
  sim.unreadable = { etcdCluster: false, namespace: false, etcd: false };
  for (const pod of sim.pods)
    Object.assign(pod, { lost: false, noticed: undefined, unreachable: false, cut: false, lagging: false });
};

/** Wait reasons that only manual action can resolve. Their messages explain what to do. */
const MANUAL_ACTION_REASONS = new Set<string>(['QuorumLost', 'ForeignData', 'VolumeLost', 'ReplacementHeld']);

/** Whether a condition reports the reason, since users read conditions rather than the controller's last decision. */
const isReported = (sim: Simulation, reason: string): boolean =>
  (sim.quorum?.status.conditions ?? []).some(
    (condition) =>
      condition.reason === reason ||
      (condition.status === 'True' && (condition.type === 'Degraded' || condition.type === 'Stalled')),
  );

/** Returns the outcome of a fault-free run, or undefined if a run must not end in this state. */
const classifyOutcome = (sim: Simulation, { step, holds, clusterState }: Decision): string | undefined => {
  if (step.do === 'AskHuman') return `AskHuman ${step.reason}`;
  const refusal = holds.find(({ isRefusal, needsUser }) => isRefusal && needsUser);
  if (refusal !== undefined) return `Refused ${refusal.reason}`;
  if (step.do === 'Settled') {
    const serving = clusterState.occupied.filter((slot) => slot.serving).length;
    if (sim.restores.some(({ phase }) => phase !== 'Complete' && phase !== 'Failed')) return undefined;
    return sim.etcdCluster === undefined || serving === sim.etcdCluster.replicas ? 'Settled' : undefined;
  }
  if (step.do !== 'Wait') return undefined;
  if (sim.etcdCluster === undefined) {
    if (sim.pods.some(({ controllerUID }) => controllerUID === undefined)) return 'Orphaned';
    return sim.pods.length + sim.volumes.length + sim.early.length === 0 ? 'Gone' : undefined;
  }
  if (step.reason === 'Paused' && sim.etcdCluster.replicas === 0) return 'Paused';
  return MANUAL_ACTION_REASONS.has(step.reason) && isReported(sim, step.reason) ? `Wait ${step.reason}` : undefined;
};

/** Increasing delays, because rules wait for seconds, for minutes, or for as long as `--node-patience`. */
const IDLE_DELAYS_MS = [1_000, 1_000, 5_000, 10_000, 60_000, 600_000, 3_600_000];

/**
 * Continues from `sim` without new faults until the state stops changing. `good` caches the states known to reach an
 * allowed outcome, so most runs need only a few moves.
 */
const runFair = (
  sim: Simulation,
  { outcomes }: Pick<Sweep, 'outcomes'>,
  planner: Planner,
  good: Map<string, string>,
  emit?: (directive: string, output: string) => void,
): string => {
  const path: string[] = [];
  const finish = (last: Decision): string => {
    assertServes(sim);
    const end = classifyOutcome(sim, last);
    if (end === undefined || outcomes?.includes(end) === false)
      throw new Violation(`without new faults, the run ends in ${line(last, undefined)} (${last.sketch})`);
    for (const state of path) good.set(state, end);
    return end;
  };
  let idle = 0;
  clearFaults(sim);
  let fingerprint = fingerprintOf(sim);
  for (let i = 0; i < MAX_FAIR_MOVES; i += 1) {
    const known = good.get(fingerprint);
    if (known !== undefined && idle === 0) {
      for (const state of path) good.set(state, known);
      return known;
    }
    // A rule that asks for a decision may keep checking whether it still needs one.
    const again = idle === 0 && path.includes(fingerprint) ? planner.decide(observe(sim), sim) : undefined;
    if (again?.step.do === 'AskHuman') return finish(again);
    if (idle === 0) path.push(fingerprint);
    const own = applyMove(sim, { line: 'pass' }, planner);
    emit?.('pass', own.format());
    if (!own.idle) {
      idle = 0;
      fingerprint = fingerprintOf(sim);
      continue;
    }
    const ms = IDLE_DELAYS_MS[idle] ?? 0;
    checked(sim, () => turn(sim, ms));
    emit?.(`turn ${ms}`, 'ok');
    const before = fingerprint;
    fingerprint = fingerprintOf(sim);
    idle = fingerprint === before ? idle + 1 : 0;
    if (idle < IDLE_DELAYS_MS.length) continue;
    const last = planner.decide(observe(sim), sim);
    // A timeout has passed during the last delay.
    if (!own.hasFailed && !IDLE_STEPS.has(last.step.do)) {
      idle = 0;
      continue;
    }
    return finish(last);
  }
  throw new Violation(`without new faults, the run does not terminate within ${MAX_FAIR_MOVES} moves`);
};

type Node = { readonly from: number; readonly move: Move | undefined; readonly spent: Spent; readonly depth: number };

/** The maximum number of moves from the fault-free run that a counterexample includes. */
const MAX_PRINTED_FAIR_MOVES = 40;

/** Formats the moves and their results as a scenario file. With `fair`, the fault-free run is appended. */
export const formatScenario = (
  sweep: Pick<Sweep, 'prelude' | 'outcomes'>,
  moves: readonly Move[],
  planner: Planner,
  why: string,
  fair: boolean,
): string => {
  const sim = emptySimulation();
  const lines = [`# ${why}`, ''];
  const emit = (directive: string, output: string): void => void lines.push(directive, '----', output, '');
  for (const directive of sweep.prelude) emit(directive, runCommand(sim, directive));
  try {
    for (const move of moves) {
      let output = '';
      try {
        output = applyMove(sim, move, planner).format();
      } catch (error) {
        emit(move.line, error instanceof Error ? error.message : String(error));
        throw error;
      }
      emit(move.line, output);
    }
    if (fair) {
      lines.push('# No new faults are injected from here on.', '');
      let output = 0;
      runFair(sim, sweep, planner, new Map(), (directive, answer) => {
        output += 1;
        if (output <= MAX_PRINTED_FAIR_MOVES) emit(directive, answer);
        else if (output === MAX_PRINTED_FAIR_MOVES + 1) lines.push('# … and so on.', '');
      });
    }
  } catch (error) {
    lines.push(`# ${error instanceof Error ? error.message : String(error)}`);
  }
  return `${lines.join('\n')}\n`;
};

export const explore = (
  sweep: Sweep,
  { decide, validate }: Planner,
  limits: Limits = {},
  onProgress?: (states: number) => void,
): ExplorationResult => {
  const deadline = performance.now() + (limits.seconds ?? Number.POSITIVE_INFINITY) * 1_000;
  const steps = new Set<Step['do']>();
  const planner: Planner = {
    validate,
    decide: (state, attempts) => {
      const decision = decide(state, attempts);
      steps.add(decision.step.do);
      return decision;
    },
  };
  const first = emptySimulation();
  for (const directive of sweep.prelude) runCommand(first, directive);
  const nodes: Node[] = [{ from: -1, move: undefined, spent: NOTHING_SPENT, depth: 0 }];
  const observed = new Set([fingerprintOf(first, JSON.stringify(NOTHING_SPENT))]);
  const good = new Map<string, string>();
  const ends = new Map<string, number>();
  let frontier: { readonly node: number; readonly packed: Buffer }[] = [{ node: 0, packed: pack(first) }];
  let edges = 0;
  let depth = 0;

  const pathTo = (node: number): Move[] => {
    const moves: Move[] = [];
    for (let at = node; at > 0; at = nodes[at]?.from ?? 0) {
      const { move } = nodes[at] ?? {};
      if (move !== undefined) moves.unshift(move);
    }
    return moves;
  };
  const result = (complete: boolean, violation?: Counterexample): ExplorationResult => ({
    states: nodes.length,
    edges,
    depth,
    complete,
    violation,
    ends,
    steps,
  });
  const found = (moves: readonly Move[], error: unknown, fair: boolean): ExplorationResult => {
    if (!(error instanceof Error)) throw error;
    const why = error instanceof Violation ? error.message : `${error.stack}`;
    return result(false, {
      sweep: sweep.name,
      why,
      scenario: formatScenario(sweep, moves, planner, why, fair),
      moves: moves.length,
    });
  };
  const checkLiveness = (sim: Simulation): void => {
    const end = runFair(sim, sweep, planner, good);
    ends.set(end, (ends.get(end) ?? 0) + 1);
  };

  const isOver = (): boolean =>
    performance.now() > deadline || nodes.length >= (limits.states ?? Number.POSITIVE_INFINITY);

  const fairMoves: Move[] = [];
  try {
    const end = runFair(unpack(pack(first)), sweep, planner, good, (directive) => fairMoves.push({ line: directive }));
    ends.set(end, 1);
  } catch (error) {
    return found([], error, true);
  }
  for (const move of sweep.throughout === true ? fairMoves : []) {
    if (isOver()) return result(false);
    applyMove(first, move, planner);
    nodes.push({ from: nodes.length - 1, move, spent: NOTHING_SPENT, depth });
    const fingerprint = fingerprintOf(first, JSON.stringify(NOTHING_SPENT));
    if (!observed.has(fingerprint)) frontier.push({ node: nodes.length - 1, packed: pack(first) });
    observed.add(fingerprint);
  }
  while (frontier.length > 0) {
    if (depth >= (limits.depth ?? Number.POSITIVE_INFINITY)) return result(false);
    depth += 1;
    const next: typeof frontier = [];
    for (const { node, packed } of frontier) {
      const { spent } = nodes[node] ?? { spent: NOTHING_SPENT };
      const moves = listMoves(unpack(packed), sweep, spent);
      if (spent.deaths < (sweep.budget.deaths ?? 0)) {
        for (let crashAfter = 0; crashAfter < MAX_CRASH_POINTS; crashAfter += 1)
          moves.push({ line: `die after=${crashAfter}`, costs: 'deaths' });
      }
      let survives = false;
      for (const move of moves) {
        if (survives && move.costs === 'deaths') continue;
        if (isOver()) return result(false);
        const sim = unpack(packed);
        edges += 1;
        try {
          const { survived: over } = applyMove(sim, move, planner);
          // The reconcile finished before the crash point, so it would also finish before any later one.
          if (over) {
            survives = true;
            continue;
          }
        } catch (error) {
          return found([...pathTo(node), move], error, false);
        }
        const paid = move.costs === undefined ? spent : { ...spent, [move.costs]: spent[move.costs] + 1 };
        const fingerprint = fingerprintOf(sim, JSON.stringify(paid));
        if (observed.has(fingerprint)) continue;
        observed.add(fingerprint);
        nodes.push({ from: node, move, spent: paid, depth });
        const own = nodes.length - 1;
        next.push({ node: own, packed: pack(sim) });
        if (nodes.length % 1_000 === 0) onProgress?.(nodes.length);
        try {
          checkLiveness(sim);
        } catch (error) {
          return found(pathTo(own), error, true);
        }
      }
    }
    frontier = next;
  }
  return result(true);
};
