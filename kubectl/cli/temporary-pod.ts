/** Runs a command in a temporary Pod. */
import type { ContainerState, Pod } from 'kubernetes-types/core/v1.js';
import { isRejection, resources } from '../../runtime/ports/kube.ts';
import { ifKnown } from '../cluster/observed.ts';
import type { CommandContext, Connection } from './command.ts';
import { CommandError } from './command-error.ts';
import { tryRead } from './read.ts';
import { describeForbidden } from './task.ts';

/** Allows time for an image pull. */
const START_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 200;

export const execArgs = (pod: string, container: string, readsInput: boolean, command: readonly string[]): string[] => [
  'exec',
  ...(readsInput ? ['--stdin'] : []),
  `--container=${container}`,
  pod,
  '--',
  ...command,
];

const stateOf = ({ status }: Pod, container: string): ContainerState =>
  status?.containerStatuses?.find(({ name }) => name === container)?.state ?? {};

const describePending = (pod: Pod, container: string): string => {
  const { status } = pod;
  const { waiting, terminated } = stateOf(pod, container);
  const unschedulable = status?.conditions?.find(({ reason }) => reason === 'Unschedulable');
  // An injected init container keeps ours from starting.
  const init = status?.initContainerStatuses?.find(({ state }) => state?.waiting?.message !== undefined);
  const { reason, message } = terminated ?? init?.state?.waiting ?? waiting ?? unschedulable ?? status ?? {};
  return [reason, message].filter((part) => part !== undefined).join(': ') || 'its container has not been started';
};

/** Only an Event explains why a volume is not mounted or the Pod's network is not set up. */
const lastWarning = async (
  { kube, namespace }: Connection,
  pod: Pod,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const fieldSelector = `involvedObject.name=${pod.metadata?.name}`;
  const events = await tryRead(
    'events',
    'list events',
    kube.list(resources.events, { namespace, fieldSelector, signal }),
  );
  return ifKnown(events)?.items.findLast(({ type }) => type === 'Warning')?.message;
};

/** Waits for our own container, because the Pod's phase also depends on injected sidecars. */
const waitUntilRunning = async (
  connection: Connection,
  name: string,
  container: string,
  ctx: CommandContext,
): Promise<void> => {
  const { kube, namespace } = connection;
  const until = ctx.now() + START_TIMEOUT_MS;
  const notStarted = (why: string): CommandError => new CommandError(`The temporary Pod ${name} did not start: ${why}`);
  for (;;) {
    const pod = await kube.get({ resource: resources.pods, namespace, name }, { signal: ctx.signal });
    if (pod === undefined) throw notStarted('it was deleted');
    const { running, waiting, terminated } = stateOf(pod, container);
    if (running !== undefined) return;
    if (terminated !== undefined || pod.status?.phase === 'Failed' || ctx.now() > until) {
      const warning =
        waiting?.reason === 'ContainerCreating' ? await lastWarning(connection, pod, ctx.signal) : undefined;
      throw notStarted(warning ?? describePending(pod, container));
    }
    await ctx.pause(POLL_INTERVAL_MS);
  }
};

const create = async ({ kube }: Connection, pod: Pod, why: string, signal: AbortSignal): Promise<string> => {
  try {
    return (await kube.create(resources.pods, pod, { signal })).metadata.name;
  } catch (error) {
    if (!isRejection(error)) throw error;
    throw new CommandError(`${why} ${describeForbidden(error.message)}`);
  }
};

/**
 * Creates a Pod for one command and always deletes it afterwards. `why` explains the Pod to a user who lacks permission
 * to create it.
 */
export const runInTemporaryPod = async <T>(
  ctx: CommandContext,
  pod: Pod,
  why: string,
  run: (name: string) => Promise<T>,
): Promise<T> => {
  const connection = await ctx.connect();
  const { kube, namespace } = connection;
  const name = await create(connection, pod, why, ctx.signal);
  try {
    await waitUntilRunning(connection, name, pod.spec?.containers[0]?.name ?? '', ctx);
    return await run(name);
  } finally {
    // No abort signal is passed, because the Pod must also be deleted after Ctrl-C.
    await kube.delete({ resource: resources.pods, namespace, name }, { gracePeriodSeconds: 0 });
  }
};
