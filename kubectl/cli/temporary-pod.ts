/** Runs a command in a temporary Pod. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { isKubeError, resources } from '../../runtime/ports/kube.ts';
import type { CommandContext, Connection } from './command.ts';
import { CommandError } from './command-error.ts';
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

const describePending = ({ status }: Pod): string => {
  const { waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  const unschedulable = status?.conditions?.find(({ reason }) => reason === 'Unschedulable');
  const { reason, message } = waiting ?? terminated ?? unschedulable ?? status ?? {};
  return [reason, message].filter((part) => part !== undefined).join(': ') || 'its container has not been started';
};

const waitUntilRunning = async ({ kube, namespace }: Connection, name: string, ctx: CommandContext): Promise<void> => {
  const until = ctx.now() + START_TIMEOUT_MS;
  for (;;) {
    const pod = await kube.get({ resource: resources.pods, namespace, name }, { signal: ctx.signal });
    if (pod?.status?.phase === 'Running') return;
    if (pod === undefined || pod.status?.phase === 'Failed' || ctx.now() > until) {
      throw new CommandError(
        `The temporary Pod ${name} did not start: ${pod ? describePending(pod) : 'it was deleted'}`,
      );
    }
    await ctx.pause(POLL_INTERVAL_MS);
  }
};

const create = async ({ kube }: Connection, pod: Pod, why: string, signal: AbortSignal): Promise<string> => {
  try {
    return (await kube.create(resources.pods, pod, { signal })).metadata.name;
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error;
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
    await waitUntilRunning(connection, name, ctx);
    return await run(name);
  } finally {
    // No abort signal is passed, because the Pod must also be deleted after Ctrl-C.
    await kube.delete({ resource: resources.pods, namespace, name }, { gracePeriodSeconds: 0 });
  }
};
