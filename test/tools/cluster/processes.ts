import { spawn } from 'node:child_process';
import { mkdir, open, readdir, readFile, readlink, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

/**
 * Identifies a process by PID, start time and boot ID, because the kernel reuses PIDs.
 */
export type ProcessIdentity = { readonly pid: number; readonly started: string; readonly boot: string };

/** The fields of /proc/<pid>/stat that we need. */
type Stat = { readonly parent: number; readonly started: string; readonly hasExited: boolean };

/** Undefined if there is no such process. */
async function readStat(pid: number): Promise<Stat | undefined> {
  try {
    const text = await readFile(`/proc/${pid}/stat`, 'latin1');
    return parseStat(text);
  } catch {
    return undefined;
  }
}

/** The name in the second field may contain spaces and parentheses, so fields are counted from the last parenthesis. */
export function parseStat(text: string): Stat | undefined {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, parent] = fields;
  const started = fields[19];
  if (state === undefined || parent === undefined || started === undefined) return undefined;
  // The state is that of the main thread. The others keep the files and ports of the process open until they exit too.
  const threads = Number(fields[17]);
  return { parent: Number(parent), started, hasExited: state === 'Z' && threads <= 1 };
}

async function bootId(): Promise<string> {
  return (await readFile('/proc/sys/kernel/random/boot_id', 'utf8')).trim();
}

/** @throws if there is no process with this ID */
export async function identify(pid: number): Promise<ProcessIdentity> {
  const stat = await readStat(pid);
  if (stat === undefined) throw new Error(`process ${pid} exited before it could be recorded`);
  return { pid, started: stat.started, boot: await bootId() };
}

export async function isRunning(identity: ProcessIdentity): Promise<boolean> {
  const stat = await readStat(identity.pid);
  return (
    stat !== undefined && !stat.hasExited && stat.started === identity.started && identity.boot === (await bootId())
  );
}

/**
 * The timeout for a cluster component to start or stop. That normally takes seconds, but the API server has taken a
 * minute while tests kept the CPUs busy.
 */
export const COMPONENT_TIMEOUT_MS = 300_000;

/**
 * A process that outlives this one. Its identity is stored in a file, so that a later command can stop exactly that
 * process.
 */
export type Daemon = { readonly name: string; readonly pidFile: string; readonly logFile: string };

/**
 * Starts a daemon. The daemons are Go binaries, and GOGC is raised to trade memory for CPU time: with the default of
 * 100, the API server spent over a tenth of its time on garbage collection.
 */
export async function startDaemon(
  daemon: Daemon,
  argv: readonly string[],
  env: NodeJS.ProcessEnv = { GOGC: '400', ...process.env },
): Promise<ProcessIdentity> {
  const [file, ...rest] = argv;
  if (file === undefined) throw new Error(`${daemon.name} has no command`);
  await mkdir(dirname(daemon.pidFile), { recursive: true });
  await mkdir(dirname(daemon.logFile), { recursive: true });
  const log = await open(daemon.logFile, 'a');
  try {
    const child = spawn(file, rest, { detached: true, stdio: ['ignore', log.fd, log.fd], env, cwd: '/' });
    await new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve);
      child.once('error', (error) => reject(new Error(`${daemon.name} could not be started: ${error.message}`)));
    });
    child.unref();
    if (child.pid === undefined) throw new Error(`${daemon.name} has no PID`);
    const identity = await identify(child.pid);
    await writeFile(daemon.pidFile, JSON.stringify(identity));
    return identity;
  } finally {
    await log.close();
  }
}

/** Returns the process recorded in the daemon's file, if it is still running. */
export async function findDaemon(daemon: Daemon): Promise<ProcessIdentity | undefined> {
  try {
    const identity = JSON.parse(await readFile(daemon.pidFile, 'utf8')) as ProcessIdentity;
    return (await isRunning(identity)) ? identity : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the last lines of a daemon's log, which usually show why it exited. */
export async function logTail(daemon: Daemon, lines = 8): Promise<string> {
  try {
    return (await readFile(daemon.logFile, 'utf8')).trimEnd().split('\n').slice(-lines).join('\n');
  } catch {
    return '(no log)';
  }
}

export async function stopDaemon(daemon: Daemon, graceMs: number): Promise<void> {
  const identity = await findDaemon(daemon);
  if (identity !== undefined) await stopProcesses([identity], graceMs);
  await rm(daemon.pidFile, { force: true });
}

/** Sends SIGTERM, and SIGKILL to the processes still running after `graceMs`. With 0 it kills them immediately. */
export async function stopProcesses(identities: readonly ProcessIdentity[], graceMs: number): Promise<void> {
  if (graceMs > 0) {
    for (const identity of identities) await signal(identity, 'SIGTERM');
    if (await allGone(identities, graceMs)) return;
  }
  for (const identity of identities) await signal(identity, 'SIGKILL');
  if (!(await allGone(identities, COMPONENT_TIMEOUT_MS))) {
    throw new Error(`processes ${identities.map((identity) => identity.pid).join(', ')} did not exit after SIGKILL`);
  }
}

async function signal(identity: ProcessIdentity, name: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  if (!(await isRunning(identity))) return;
  try {
    process.kill(identity.pid, name);
  } catch {
    // The process exited just before the signal.
  }
}

async function allGone(identities: readonly ProcessIdentity[], timeoutMs: number): Promise<boolean> {
  const giveUp = performance.now() + timeoutMs;
  for (;;) {
    const running = await Promise.all(identities.map(isRunning));
    if (!running.includes(true)) return true;
    if (performance.now() > giveUp) return false;
    await pause(20);
  }
}

async function allPids(): Promise<number[]> {
  return (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
}

/** The IDs of the child processes. */
export async function childPids(parent: number): Promise<number[]> {
  const found: number[] = [];
  for (const pid of await allPids()) {
    if ((await readStat(pid))?.parent === parent) found.push(pid);
  }
  return found;
}

/**
 * Returns the processes called `name` in the same PID namespace as `member`, excluding nested namespaces. `member` is a
 * PID in this process's namespace.
 */
export async function findInPidNamespace(member: number, name: string): Promise<ProcessIdentity[]> {
  const namespace = await pidNamespace(member);
  if (namespace === undefined) return [];
  const found: ProcessIdentity[] = [];
  for (const pid of await allPids()) {
    if ((await pidNamespace(pid)) !== namespace || (await programName(pid)) !== name) continue;
    const stat = await readStat(pid);
    if (stat !== undefined && !stat.hasExited) found.push({ pid, started: stat.started, boot: await bootId() });
  }
  return found;
}

async function pidNamespace(pid: number): Promise<string | undefined> {
  try {
    return await readlink(join('/proc', String(pid), 'ns', 'pid'));
  } catch {
    return undefined;
  }
}

/** The name of the process. The kernel keeps only 15 characters of it. */
async function programName(pid: number): Promise<string | undefined> {
  try {
    return (await readFile(`/proc/${pid}/comm`, 'utf8')).trimEnd();
  } catch {
    return undefined;
  }
}
