/** Finds invariant violations, and exits of the controller that no fault accounts for. */
import type { ActionRecord, Recording, RunInfo, RuntimeExit, RuntimeLine } from './records.ts';

const FATAL = 60;
/** The kubelet reports exit times in whole seconds, and the container runtime takes a moment to notice an exit. */
const EXIT_TOLERANCE_MS = 5_000;
/** How long after an outage of the API server a Lease may still expire. */
const LEASE_TOLERANCE_MS = 30_000;

/** Parses a container log in CRI format, without the lines about other clusters or from before the run. */
export const parseRuntimeLog = (
  pod: string,
  text: string,
  run: Pick<RunInfo, 'namespace' | 'from' | 'wallOffset'>,
): RuntimeLine[] =>
  text
    // Node.js ends the stack trace of an uncaught exception with its version. The exit code alone is not enough, because
    // the kubelet reports only the last exit after an outage of the API server.
    .replace(/^(\S+ stderr F )Node\.js v.*/gm, (_, prefix: string) => {
      const [time] = prefix.split(' ');
      return prefix + JSON.stringify({ time, level: FATAL, msg: `uncaught exception at ${time}` });
    })
    // The container runtime splits a long line into parts, which it tags with P.
    .replace(/^\S+ std(?:out|err) (?:P (.*)\n|F )/gm, '$1')
    .split('\n')
    .flatMap((line) => {
      try {
        const fields = JSON.parse(line) as RuntimeLine & { time: string };
        const at = Date.parse(fields.time) - run.wallOffset;
        return (fields.cluster?.startsWith(`${run.namespace}/`) ?? at >= run.from) ? { ...fields, pod, at } : [];
      } catch {
        // Node.js prints warnings and stack traces as text.
        return [];
      }
    });

type Evidence = Pick<Recording, 'actions' | 'exits' | 'runtimeLog'>;

const isInjected = (exit: RuntimeExit, { actions, runtimeLog }: Evidence): boolean => {
  const during = (kind: ActionRecord['kind'], afterMs = EXIT_TOLERANCE_MS): boolean =>
    actions.some(
      (fault) =>
        fault.kind === kind &&
        fault.outcome !== 'skipped' &&
        (fault.pod ?? exit.pod) === exit.pod &&
        (fault.nodes?.includes(exit.node) ?? true) &&
        exit.at >= fault.from - EXIT_TOLERANCE_MS &&
        exit.at <= fault.to + afterMs,
    );
  if (exit.reason === 'OOMKilled') return false;
  switch (exit.exitCode) {
    // SIGTERM, which without a deletion means that a probe failed.
    case 0:
    case 143:
      return exit.podDeleted;
    // SIGKILL, or a container that had vanished when the container runtime started.
    case 137:
    case 255:
      return exit.podDeleted || during('kill-runtime') || during('power-off');
    default:
      return (
        // The container runtime stops with the kubelet, and the log of that time is lost.
        (during('stop-kubelet') ||
          runtimeLog.some(
            ({ pod, why, at }) =>
              pod === exit.pod && why === 'lease lost' && exit.at > at - EXIT_TOLERANCE_MS && at >= exit.startedAt,
          )) &&
        (during('stop-api-server', LEASE_TOLERANCE_MS) || during('unplug', LEASE_TOLERANCE_MS))
      );
  }
};

export const checkRuntime = (evidence: Evidence): string[] => {
  const { runtimeLog, exits } = evidence;
  const problems = [
    ...(runtimeLog.some(({ step }) => step !== undefined) ? [] : ["the controller's log was not recorded"]),
    ...runtimeLog.flatMap(({ veto, rule, step }) =>
      veto === undefined ? [] : `InvariantBroken: ${rule} planned ${step}: ${veto}`,
    ),
    ...runtimeLog.flatMap(({ level, pod, msg }) => (level >= FATAL ? `${pod} crashed: ${msg}` : [])),
    ...exits.flatMap((exit) =>
      isInjected(exit, evidence)
        ? []
        : `${exit.pod} exited with ${exit.exitCode} (${exit.reason}), which no fault accounts for`,
    ),
  ];
  return [...new Set(problems)];
};
