/**
 * Runs kubectl for what the Kubernetes client does not implement, such as exec in a Pod. It is normally installed,
 * because kubectl launches this plugin.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import type { Kubectl } from '../advice/actions.ts';
import { shellQuote } from '../util/shell-quote.ts';
import { type AccessFlags, KubeconfigError } from './kubeconfig.ts';

const FLAGS = ['context', 'kubeconfig', 'cluster', 'user', 'server', 'as'] as const satisfies (keyof AccessFlags)[];

const NO_KUBECTL = 'This command requires kubectl. Add it to your PATH.';

/** Forwards the user's connection flags, so that kubectl uses the same Kubernetes cluster and credentials. */
export const kubectlArguments = (flags: AccessFlags, namespace: string, args: readonly string[]): string[] => [
  `--namespace=${namespace}`,
  ...FLAGS.flatMap((name) => (flags[name] === undefined ? [] : [`--${name}=${flags[name]}`])),
  ...args,
];

/** Formats commands for the user to copy, with the same connection flags. */
export const kubectlFor =
  (flags: AccessFlags, namespace: string): Kubectl =>
  (rest, other = namespace) =>
    [
      `kubectl ${rest}`,
      ...(other === null ? [] : [`-n ${shellQuote(other)}`]),
      ...FLAGS.flatMap((name) => (flags[name] === undefined ? [] : [`--${name} ${shellQuote(flags[name])}`])),
    ].join(' ');

/** Runs kubectl and returns its exit code. It inherits stdin only if `readsInput` is set. */
export const runKubectl = async (
  args: readonly string[],
  readsInput: boolean,
  signal: AbortSignal,
): Promise<number> => {
  const child = spawn('kubectl', args, { stdio: [readsInput ? 'inherit' : 'ignore', 'inherit', 'inherit'] });
  // Ctrl-C signals both processes, but `kill` signals only this one.
  signal.addEventListener('abort', () => child.kill());
  try {
    const [code] = await once(child, 'close');
    return typeof code === 'number' ? code : 1;
  } catch {
    throw new KubeconfigError(NO_KUBECTL);
  }
};

/** Bounds the output, because a Pod may write indefinitely. */
const MAX_CHARACTERS = 1_000_000;
const READ_MS = 15_000;
/** Before it sends a manifest, kubectl may download the OpenAPI document, which is slow with many CRDs. */
const WRITE_MS = 60_000;

/** The plugin applies `--request-timeout` itself, because that flag makes kubectl ignore a Pod's ServiceAccount. */
const withDeadline = (signal: AbortSignal, atLeastMs: number, requestTimeoutMs = 0): AbortSignal =>
  AbortSignal.any([signal, AbortSignal.timeout(Math.max(atLeastMs, requestTimeoutMs))]);

/**
 * Returns kubectl's stdout, even if it fails afterwards, or undefined if it fails without output. Its stderr is
 * discarded.
 */
export const readKubectl = async (
  args: readonly string[],
  signal: AbortSignal,
  requestTimeoutMs: number | undefined,
): Promise<string | undefined> => {
  const child = spawn('kubectl', args, {
    stdio: ['ignore', 'pipe', 'ignore'],
    signal: withDeadline(signal, READ_MS, requestTimeoutMs),
  });
  const code = new Promise((resolve) => child.once('close', resolve));
  // Without a listener, a failure to spawn would crash this process.
  child.on('error', () => child.stdout.destroy());
  let stdout = '';
  try {
    for await (const chunk of child.stdout.setEncoding('utf8')) {
      stdout += chunk;
      if (stdout.length <= MAX_CHARACTERS) continue;
      child.kill();
      return undefined;
    }
  } catch {
    return undefined;
  }
  return stdout === '' && (await code) !== 0 ? undefined : stdout;
};

/** Runs kubectl with `input` on stdin, and returns its stdout and stderr. */
export const runKubectlWithInput = async (
  args: readonly string[],
  input: string,
  signal: AbortSignal,
  requestTimeoutMs: number | undefined,
): Promise<{ readonly stdout: string; readonly stderr: string }> => {
  const child = spawn('kubectl', args, { signal: withDeadline(signal, WRITE_MS, requestTimeoutMs) });
  const failed = new Promise<never>((_, reject) => child.once('error', reject));
  // kubectl may exit before reading all input, in which case its own error is the one to report.
  child.stdin.on('error', () => {});
  child.stdin.end(input);
  try {
    const [stdout, stderr] = await Promise.race([Promise.all([text(child.stdout), text(child.stderr)]), failed]);
    return { stdout, stderr };
  } catch (error) {
    if (error instanceof Error && error.name === 'AbortError') {
      throw new KubeconfigError(
        'kubectl timed out waiting for the API server. To wait longer, add --request-timeout=5m.',
      );
    }
    throw new KubeconfigError(NO_KUBECTL);
  }
};

/** A helper Pod may download a whole database before it prints anything. */
const SILENCE_MS = 30 * 60_000;

/** Streams kubectl's stdout. If kubectl fails, throws its stderr at the end of the stream. */
export async function* streamKubectl(
  args: readonly string[],
  signal: AbortSignal,
  silenceMs = SILENCE_MS,
): AsyncGenerator<Uint8Array> {
  const child = spawn('kubectl', args, { stdio: ['ignore', 'pipe', 'pipe'], signal });
  const failure = Promise.all([once(child, 'close'), text(child.stderr)]).then(
    ([[code], stderr]) => (code === 0 ? undefined : stderr.trim()),
    () => NO_KUBECTL,
  );
  const giveUp = () => setTimeout(() => child.stdout.destroy(new Error('kubectl has stopped sending data')), silenceMs);
  let timer = giveUp();
  try {
    for await (const chunk of child.stdout) {
      // A port forward is silent for as long as the caller uses it.
      clearTimeout(timer);
      yield chunk;
      timer = giveUp();
    }
    const why = await failure;
    signal.throwIfAborted();
    if (why !== undefined) throw new Error(why);
  } finally {
    clearTimeout(timer);
    child.kill();
  }
}
