/** Runs a command in a temporary Pod. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { isKubeError, resources } from '../../runtime/ports/kube.ts';
import type { CommandContext, Connection } from './command.ts';
import { Problem } from './problem.ts';
import { refusal } from './task.ts';

/** Allows time for an image pull. */
const START_MS = 60_000;
const LOOK_EVERY_MS = 200;

export const execIn = (pod: string, container: string, readsInput: boolean, words: readonly string[]): string[] => [
  'exec',
  ...(readsInput ? ['--stdin'] : []),
  `--container=${container}`,
  pod,
  '--',
  ...words,
];

const waitingFor = ({ status }: Pod): string => {
  const { waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  const unplaced = status?.conditions?.find(({ reason }) => reason === 'Unschedulable');
  const { reason, message } = waiting ?? terminated ?? unplaced ?? status ?? {};
  return [reason, message].filter((part) => part !== undefined).join(': ') || 'its container has not been started';
};

const started = async ({ kube, namespace }: Connection, name: string, ctx: CommandContext): Promise<void> => {
  const until = ctx.now() + START_MS;
  for (;;) {
    const pod = await kube.get({ resource: resources.pods, namespace, name }, { signal: ctx.signal });
    if (pod?.status?.phase === 'Running') return;
    if (pod === undefined || pod.status?.phase === 'Failed' || ctx.now() > until) {
      throw new Problem(`The temporary Pod ${name} did not start: ${pod ? waitingFor(pod) : 'it was deleted'}`);
    }
    await ctx.pause(LOOK_EVERY_MS);
  }
};

const create = async ({ kube }: Connection, pod: Pod, why: string, signal: AbortSignal): Promise<string> => {
  try {
    return (await kube.create(resources.pods, pod, { signal })).metadata.name;
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error;
    throw new Problem(`${why} ${refusal(error.message)}`);
  }
};

/**
 * Creates a Pod for one command and always deletes it afterwards. `why` explains the Pod to a user who lacks permission
 * to create it.
 */
export const runInOwnPod = async <T>(
  ctx: CommandContext,
  pod: Pod,
  why: string,
  run: (name: string) => Promise<T>,
): Promise<T> => {
  const connection = await ctx.connect();
  const { kube, namespace } = connection;
  const name = await create(connection, pod, why, ctx.signal);
  try {
    await started(connection, name, ctx);
    return await run(name);
  } finally {
    // No abort signal is passed, because the Pod must also be deleted after Ctrl-C.
    await kube.delete({ resource: resources.pods, namespace, name }, { gracePeriodSeconds: 0 });
  }
};
