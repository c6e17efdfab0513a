/** Combines all checks into a verdict and a report. */
import { LOOKBACK_MS } from './availability.ts';
import { checkFinalData, checkRevisionOrder, checkWatches, isAcknowledgedWrite } from './history.ts';
import { findOutages, MIN_OUTAGE_MS, type Outage } from './outages.ts';
import type { ActionRecord, Recording, Sample } from './records.ts';
import { checkRuntime } from './runtime-checks.ts';
import { chooseProfile, FAULTS } from './schedule.ts';

/** Porcupine's result for each key. `Unknown` is a timeout. */
export type KeyResults = Readonly<Record<string, 'Ok' | 'Illegal' | 'Unknown'>>;

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

const tally = (names: readonly string[]): string =>
  [...Map.groupBy(names.toSorted(), (name) => name)].map(([name, { length }]) => `${length} ${name}`).join(', ') ||
  'none';

export const describeAction = (
  { kind, from, to, nodes = [], pod, detail, outcome, why }: ActionRecord,
  origin: number,
): string =>
  [
    `${seconds(from - origin)}:`,
    kind,
    ...nodes,
    pod,
    detail,
    to - from >= 1_000 && `until ${seconds(to - origin)}`,
    outcome !== 'applied' && `(${outcome}: ${why?.split('\n')[0]})`,
  ]
    .filter(Boolean)
    .join(' ');

const describeMembers = ({ voters, members, endpoints }: Sample): string => {
  const described = [...new Set([...voters, ...members.map(({ pod }) => pod)])].map((name) => {
    const pods = members.filter(({ pod }) => pod === name);
    const { node = 'no Pod', etcd, stopping } = pods.find((pod) => pod.etcd !== undefined) ?? pods.at(-1) ?? {};
    const role = etcd?.id === etcd?.leader ? 'leader' : 'up';
    const facts = [node, etcd === undefined ? 'down' : role, stopping, !voters.includes(name) && 'no voter'];
    return `${name} (${facts.filter(Boolean).join(', ')})`;
  });
  return `${voters.length} voters, ${endpoints} endpoints: ${described.join(' ')}`;
};

const describeOutage = (
  { from, to, cause, phases }: Outage,
  { run, actions, runtimeLog, history }: Recording,
): string[] => {
  const steps = runtimeLog.filter(({ msg, at }) => msg === 'step' && at >= from - LOOKBACK_MS && at <= to);
  return [
    '',
    `${seconds(from - run.from)} (${new Date(from + run.wallOffset).toISOString()}) for ${seconds(to - from)}: ${cause}`,
    ...actions
      .filter((action) => action.outcome !== 'skipped' && action.from <= to && action.to >= from - LOOKBACK_MS)
      .map((action) => `  injected  ${describeAction(action, run.from)}`),
    ...steps.map(({ at, rule, step }) => `  operator  ${seconds(at - run.from)}: ${step} (${rule})`),
    ...phases.map(
      (phase) => `  members   ${seconds(phase.from - run.from)}: ${phase.state}; ${describeMembers(phase.sample)}`,
    ),
    `  clients   ${tally(history.filter((operation) => operation.return > from && operation.call < to).flatMap(({ error }) => error ?? []))}`,
  ];
};

const checkKeyResults = (results: KeyResults, staleReads: boolean): string[] => {
  const illegal = Object.keys(results).find((key) => results[key] === 'Illegal');
  if (staleReads) return illegal === undefined ? ['the check did not detect the serializable reads'] : [];
  if (illegal !== undefined) return [`the history of key ${illegal} is not linearizable, as illegal.html shows`];
  return Object.values(results).every((result) => result === 'Ok') ? [] : ['the linearizability check timed out'];
};

const checkSnapshots = ({ snapshots }: Recording): string[] =>
  snapshots.flatMap(({ name, phase, proof }) => {
    if (phase === 'Failed') return [];
    if (proof?.result !== 'Passed') return `snapshot ${name} did not pass its restore test: ${proof?.message}`;
    const { result, message } = proof.archive ?? {};
    return result === 'Different' || result === 'Damaged'
      ? `the archive does not match snapshot ${name}: ${message}`
      : [];
  });

/** A run in which nothing happened would pass every other check. */
const checkCoverage = ({ history, actions }: Recording): string[] => [
  ...['get', 'put', 'swap'].flatMap((kind) =>
    history.some((operation) => operation.kind === kind && operation.outcome === 'ok') ? [] : `no ${kind} succeeded`,
  ),
  ...(actions.some(({ kind, outcome }) => outcome === 'applied' && FAULTS.some((fault) => fault === kind))
    ? []
    : ['no fault took effect']),
];

export const createReport = (recording: Recording, results: KeyResults): { failures: string[]; text: string } => {
  const { run, history, watches, actions, snapshots, runtimeLog, exits, data } = recording;
  const outages = findOutages(recording);
  const failures = [
    ...run.errors,
    ...checkKeyResults(results, run.staleReads),
    ...[checkRevisionOrder, checkWatches, checkFinalData, checkSnapshots, checkRuntime, checkCoverage].flatMap(
      (check) => check(recording),
    ),
    ...outages.flatMap(({ cause, from, to }) =>
      cause === 'unexplained'
        ? `${seconds(to - from)} without writes at ${seconds(from - run.from)} are unexplained`
        : [],
    ),
  ];
  const kinds = (wanted: ActionRecord['outcome']): string =>
    tally(actions.flatMap(({ outcome, kind }) => (outcome === wanted ? kind : [])));
  const { setup, olderEtcd } = chooseProfile(run.seed);
  const lengths = outages.map(({ from, to }) => to - from);
  const summary = {
    Run: `seed ${run.seed}, ${run.minutes} min, ${setup}${olderEtcd ? ', older etcd' : ''}${run.staleReads ? ', control with serializable reads' : ''}`,
    'Took effect': kinds('applied'),
    Skipped: kinds('skipped'),
    'Effect unknown': kinds('failed'),
    'Operator steps': tally(
      runtimeLog.flatMap(({ msg, step, at }) => (msg === 'step' && at >= run.from ? (step ?? []) : [])),
    ),
    'Controller exits': exits.length,
    Operations: `${tally(history.map(({ outcome }) => outcome))}; ${history.filter(isAcknowledgedWrite).length} acknowledged writes`,
    'Porcupine, keys': tally(Object.values(results)),
    'Watch events': Object.entries(watches)
      .map(([node, { length }]) => `${length} on ${node}`)
      .join(', '),
    Snapshots: tally(
      snapshots.map(({ proof }) =>
        proof === undefined ? 'not completed' : `${proof.result} (archive ${proof.archive?.result ?? 'NotCompared'})`,
      ),
    ),
    'Whole again':
      run.recoveryMs === undefined ? 'no' : `after ${seconds(run.recoveryMs)}, with ${data.length} members`,
    'Without writes': `${seconds(lengths.reduce((sum, ms) => sum + ms, 0))} in all, at most ${seconds(Math.max(0, ...lengths))}: ${tally(outages.map(({ cause }) => cause))}`,
  };
  const lines = [
    `Periods of more than ${seconds(MIN_OUTAGE_MS)} without writes: ${outages.length}`,
    ...outages.flatMap((outage) => describeOutage(outage, recording)),
    '',
    ...Object.entries(summary).map(([name, value]) => `${name.padEnd(18)}${value}`),
    '',
    ...(failures.length === 0 ? ['PASSED'] : failures.map((failure) => `FAILED: ${failure}`)),
  ];
  return { failures, text: `${lines.join('\n')}\n` };
};
