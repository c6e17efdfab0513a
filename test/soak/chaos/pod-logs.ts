/** Keeps what the kubelet discards together with a container: its log and its exit status. */
import { appendFileSync, closeSync, fstatSync, globSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Kube, resources } from '../../../runtime/ports/kube.ts';
import { systemNamespace } from '../../../scripts/release/names.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { nodeDisks } from '../../tools/cluster/layout.ts';
import { append, now } from './journal.ts';

/** Follows the logs on the nodes' disks. An open file stays readable after the kubelet has rotated or deleted it. */
export const copyPodLogs = (namespaces: readonly string[], directory: string): Disposable => {
  const byInode = new Map<number, { readonly fd: number; readonly target: string }>();
  for (const namespace of namespaces) mkdirSync(join(directory, 'logs', namespace), { recursive: true });
  const follow = (path: string): void => {
    const [, , podDirectory = '', container, file] = path.split('/');
    const [namespace = '', pod, uid = ''] = podDirectory.split('_');
    const target = join(directory, 'logs', namespace, `${pod}_${uid.slice(0, 8)}_${container}_${file}`);
    try {
      const { ino } = statSync(join(nodeDisks, path));
      if (!byInode.has(ino)) byInode.set(ino, { fd: openSync(join(nodeDisks, path), 'r'), target });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  };
  const copy = (): void => {
    globSync(
      namespaces.map((namespace) => `*/pod-logs/${namespace}_*/*/*.log`),
      { cwd: nodeDisks },
    ).forEach(follow);
    for (const [inode, { fd, target }] of byInode) {
      const isDeleted = fstatSync(fd).nlink === 0;
      // Reading a descriptor continues at its current position.
      appendFileSync(target, readFileSync(fd));
      if (!isDeleted) continue;
      closeSync(fd);
      byInode.delete(inode);
    }
  };
  const timer = setInterval(copy, 1_000);
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer);
      copy();
      for (const { fd } of byInode.values()) closeSync(fd);
    },
  };
};

const toMonotonic = (time: string | undefined): number => now() - (time ? Date.now() - Date.parse(time) : 0);

export const recordRuntimeExits = (kube: Kube, directory: string): Promise<AsyncDisposable> => {
  const began = now();
  const seen = new Set<string>();
  return recordHistory(
    kube,
    resources.pods,
    { namespace: systemNamespace },
    ({ object: { metadata, spec, status } }) => {
      for (const state of (status?.containerStatuses ?? []).flatMap((container) => [
        container.lastState,
        container.state,
      ])) {
        if (state?.terminated === undefined) continue;
        const { containerID, startedAt, finishedAt, exitCode, reason } = state.terminated;
        const at = toMonotonic(finishedAt);
        if (containerID === undefined || seen.has(containerID) || at < began) continue;
        seen.add(containerID);
        const podDeleted = metadata.deletionTimestamp !== undefined;
        append(directory, 'exits', {
          startedAt: toMonotonic(startedAt),
          at,
          pod: metadata.name,
          node: spec?.nodeName ?? '',
          exitCode,
          reason,
          podDeleted,
        });
      }
    },
  );
};
