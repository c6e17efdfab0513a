/** Changes the data of a member on the disk of its node, for faults that Kubernetes cannot cause. Works only with the local cluster. */
import { cp, mkdir, open, readFile, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { processesInGroups } from '../../tools/cluster/control-groups.ts';
import { diskInNode, isNodeName, nodeDisk } from '../../tools/cluster/layout.ts';
import { freeze } from '../../tools/freeze.ts';
import { podOf } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

export type Volume = {
  /** `<cluster>-<ordinal>-<token>`. The data directory on the volume has the same name. */
  readonly incarnation: string;
  /** The path of the volume on this machine. */
  readonly path: string;
  /** The path of etcd's data directory on the volume. */
  readonly data: string;
};

export const volumeOf = async (ns: TestNamespace, member: string): Promise<Volume> =>
  volumeUsedBy(ns, await podOf(ns, member));

/** The volume that has the name of this Pod. */
export const volumeUsedBy = async (ns: TestNamespace, pod: Stored<Pod>): Promise<Volume> => {
  const incarnation = pod.metadata.name;
  const node = pod.spec?.nodeName ?? '';
  if (!isNodeName(node)) throw new Error(`Pod ${incarnation} is on node ${node}, which is not one of this machine's`);
  const volumeName = (await ns.get(allKinds.persistentvolumeclaims, incarnation))?.spec?.volumeName;
  if (volumeName === undefined) return notYet(`volume ${incarnation} is not bound`);
  const volume = await ns.kube.get({ resource: allKinds.persistentvolumes, name: volumeName });
  const inNode = volume?.spec?.hostPath?.path ?? volume?.spec?.local?.path;
  if (inNode === undefined || !inNode.startsWith(`${diskInNode}/`)) {
    throw new Error(`volume ${volumeName} lies at ${inNode}, which is not on a node's disk`);
  }
  const path = join(nodeDisk(node), inNode.slice(diskInNode.length));
  return { incarnation, path, data: join(path, incarnation) };
};

/** Moves the data out of the volume, even while etcd uses it. {@link restoreData} undoes this. */
export const moveDataAside = async ({ path, data }: Volume): Promise<string> => {
  const aside = `${path}.aside`;
  await rename(data, aside);
  return aside;
};

/** Copies foreign data into the data directory of this member, with the right owner of the files. */
export const copyDataIn = async (volume: Volume, from: string): Promise<void> => {
  await cp(from, volume.data, { recursive: true, preserveTimestamps: true });
  const { uid, gid } = await stat(from);
  await chownTree(volume.data, uid, gid);
};

/** A restarting etcd may fill the data directory again at any step, so the steps are repeated until they succeed. */
export const restoreData = (volume: Volume, aside: string): Promise<void> =>
  eventually('the data is back on the volume', async () => {
    await rm(volume.data, { recursive: true, force: true });
    await rename(aside, volume.data);
  });

/** Copies the data of a member that does not run. */
export const copyDataOut = async ({ data }: Volume, to: string): Promise<void> => {
  await mkdir(to, { recursive: true });
  await cp(data, to, { recursive: true, preserveTimestamps: true });
  const { uid, gid } = await stat(data);
  await chownTree(to, uid, gid);
};

const chownTree = async (path: string, uid: number, gid: number): Promise<void> => {
  const { readdir, chown } = await import('node:fs/promises');
  await chown(path, uid, gid);
  for (const name of await readdir(path, { recursive: true })) await chown(join(path, name), uid, gid);
};

/** Kills the etcd of a Pod with SIGKILL. Its container then starts again, with the data that is on the volume at that time. */
export const killEtcd = (pod: { readonly name: string }): Promise<void> => signalEtcd(pod, 'SIGKILL');

/**
 * Pauses etcd, changes its data, then kills it. An etcd that runs on can notice the change and end by itself, and then there is
 * no process to kill.
 */
export const killAfter = async <T>(pod: { readonly name: string }, change: () => Promise<T>): Promise<T> => {
  await signalEtcd(pod, 'SIGSTOP');
  try {
    return await change();
  } finally {
    await killEtcd(pod);
  }
};

export const signalEtcd = async (pod: { readonly name: string }, signal: NodeJS.Signals): Promise<void> => {
  const pid = await processOf(pod);
  if (signal === 'SIGSTOP') await freeze(pid);
  else process.kill(pid, signal);
};

/** The process ID of a Pod's program. This machine sees it, because the nodes of the local cluster run on it. */
export const processOf = async (pod: { readonly name: string }, program = 'etcd'): Promise<number> => {
  for (const pid of await processesInGroups('containers')) {
    const cmdline = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    if (basename(cmdline.split('\0')[0] ?? '') !== program) continue;
    // In the container's file system, the host name is the name of the Pod.
    const host = await readFile(`/proc/${pid}/root/etc/hostname`, 'utf8').catch(() => '');
    if (host.trim() === pod.name) return pid;
  }
  throw new Error(`no ${program} process of Pod ${pod.name} was found`);
};

/** Overwrites both meta pages of an unused database. Without them etcd cannot open it. */
export const breakDatabase = async (data: string): Promise<void> => {
  const file = await open(join(data, 'member', 'snap', 'db'), 'r+');
  try {
    await file.write(Buffer.alloc(2 * META_PAGE, 0xa5), 0, 2 * META_PAGE, 0);
  } finally {
    await file.close();
  }
};

/** Changes all copies of a value in an unused database. */
export const corruptValue = async (data: string, value: string): Promise<void> => {
  const path = join(data, 'member', 'snap', 'db');
  const file = await open(path, 'r+');
  try {
    const content = await file.readFile();
    let found = 0;
    for (let at = content.indexOf(value); at >= 0; at = content.indexOf(value, at + 1)) {
      await file.write(Buffer.from('?'), 0, 1, at);
      found += 1;
    }
    if (found === 0) throw new Error(`"${value}" is not in ${path}`);
  } finally {
    await file.close();
  }
};
const META_PAGE = 4_096;
