import { existsSync } from 'node:fs';
import { access, mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { controlGroup } from './layout.ts';

const mountPoint = '/sys/fs/cgroup';

/** The roots of all cgroup hierarchies. Version 2 has one hierarchy, version 1 has one per controller. */
async function hierarchies(): Promise<string[]> {
  if (await isVersion2()) return [mountPoint];
  const entries = await readdir(mountPoint, { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory()).map((entry) => join(mountPoint, entry.name));
}

async function isVersion2(): Promise<boolean> {
  try {
    await access(join(mountPoint, 'cgroup.controllers'));
    return true;
  } catch {
    return false;
  }
}

/**
 * The CPU weight of all Pods together, ten times the default of cgroup v1 or v2. The kernel weights each session on the
 * host like one group, and every test and daemon is a session. With the default, six busy sessions left a group 18% of
 * the CPU time.
 */
const POD_CPU_WEIGHT = { 'cpu.shares': '10240', 'cpu.weight': '1000' } as const;

/** Creates the cgroup for a node's Pods in every hierarchy. The kubelet creates only the groups below it. */
export async function createNodeCgroup(node: string): Promise<void> {
  for (const root of await hierarchies()) {
    let above = root;
    for (const part of [controlGroup, node]) {
      const directory = join(above, part);
      if (await isVersion2()) await enableControllers(above);
      await mkdir(directory, { recursive: true });
      // In cgroup v1, a new cpuset has no CPUs, and no process can join it until it has some.
      for (const file of ['cpuset.cpus', 'cpuset.mems']) await copyIfEmpty(join(above, file), join(directory, file));
      above = directory;
    }
    for (const [name, weight] of Object.entries(POD_CPU_WEIGHT)) {
      const file = join(root, controlGroup, name);
      if (existsSync(file)) await writeFile(file, weight);
    }
  }
}

async function enableControllers(directory: string): Promise<void> {
  const available = (await readFile(join(directory, 'cgroup.controllers'), 'utf8')).trim().split(' ').filter(Boolean);
  await writeFile(join(directory, 'cgroup.subtree_control'), available.map((name) => `+${name}`).join(' '));
}

async function copyIfEmpty(from: string, to: string): Promise<void> {
  try {
    if ((await readFile(to, 'utf8')).trim() === '') await writeFile(to, await readFile(from, 'utf8'));
  } catch (error) {
    // Other controllers have no such file. It may also be missing in cgroup v2, where a group inherits its parent's
    // CPUs.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** Removes the cluster's cgroups from every hierarchy. Their processes must have exited. */
export async function removeGroups(): Promise<void> {
  for (const root of await hierarchies()) await removeTree(join(root, controlGroup));
}

async function removeTree(directory: string): Promise<void> {
  let entries: string[];
  try {
    entries = (await readdir(directory, { withFileTypes: true })).filter((e) => e.isDirectory()).map((e) => e.name);
  } catch {
    return;
  }
  for (const name of entries) await removeTree(join(directory, name));
  // A cgroup stays busy for a moment after its last process exits.
  for (let attempt = 0; ; attempt++) {
    try {
      await rmdir(directory);
      return;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT') return;
      if (code !== 'EBUSY' || attempt > 200) throw error;
      await pause(25);
    }
  }
}

/** A recursive `readdir` would fail altogether if any Pod's group is removed while it runs. */
async function processesBelow(directory: string): Promise<number[]> {
  const [listed, entries] = await Promise.all([
    readFile(join(directory, 'cgroup.procs'), 'utf8').catch(() => ''),
    readdir(directory, { withFileTypes: true }).catch(() => []),
  ]);
  const below = await Promise.all(
    entries.filter((entry) => entry.isDirectory()).map(({ name }) => processesBelow(join(directory, name))),
  );
  return [...listed.split('\n').map(Number), ...below.flat()].filter((pid) => pid > 0);
}

/** Returns the host PIDs of all processes in the cluster's cgroups. */
export async function processesInGroups(only?: 'containers'): Promise<number[]> {
  const all = await hierarchies();
  // With cgroup v1, each hierarchy lists every container, and reading all of them takes seconds on a busy machine.
  const one = only === undefined ? undefined : all.find((root) => root.endsWith('/pids'));
  const found = await Promise.all(
    (one === undefined ? all : [one]).map((root) => processesBelow(join(root, controlGroup))),
  );
  return [...new Set(found.flat())];
}
