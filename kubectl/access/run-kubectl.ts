/**
 * Runs kubectl, which holds the connection to a command in a Pod. The machine has kubectl, because kubectl has started this
 * program.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { type AccessFlags, KubeconfigProblem } from './kubeconfig.ts';

const FLAGS = ['kubeconfig', 'context', 'cluster', 'user', 'server', 'as'] as const satisfies (keyof AccessFlags)[];

const NO_KUBECTL = 'This command needs the program kubectl. Put its folder into your PATH.';

/** The person's own flags, so that kubectl reaches the same Kubernetes cluster with the same rights. */
export const kubectlArguments = (flags: AccessFlags, namespace: string, args: readonly string[]): string[] => [
  `--namespace=${namespace}`,
  ...FLAGS.flatMap((name) => (flags[name] === undefined ? [] : [`--${name}=${flags[name]}`])),
  ...args,
];

/** `readsInput`: whether it gets the standard input of this program. Returns its exit code. */
export const runKubectl = async (
  args: readonly string[],
  readsInput: boolean,
  signal: AbortSignal,
): Promise<number> => {
  const child = spawn('kubectl', args, { stdio: [readsInput ? 'inherit' : 'ignore', 'inherit', 'inherit'] });
  // Ctrl-C reaches both programs, but `kill` only this one.
  signal.addEventListener('abort', () => child.kill());
  try {
    const [code] = await once(child, 'close');
    return typeof code === 'number' ? code : 1;
  } catch {
    throw new KubeconfigProblem(NO_KUBECTL);
  }
};

/** A Pod may send without end. */
const MAX_CHARACTERS = 1_000_000;
const MAX_DURATION_MS = 15_000;

/** What kubectl prints, also if it fails after that. Undefined if it fails before. The person does not see its errors. */
export const readKubectl = async (args: readonly string[], signal: AbortSignal): Promise<string | undefined> => {
  const child = spawn('kubectl', args, {
    stdio: ['ignore', 'pipe', 'ignore'],
    signal: AbortSignal.any([signal, AbortSignal.timeout(MAX_DURATION_MS)]),
  });
  const code = new Promise((resolve) => child.once('close', resolve));
  // Without a listener, a program that cannot be started would end this one.
  child.on('error', () => child.stdout.destroy());
  let said = '';
  try {
    for await (const chunk of child.stdout.setEncoding('utf8')) {
      said += chunk;
      if (said.length <= MAX_CHARACTERS) continue;
      child.kill();
      return undefined;
    }
  } catch {
    return undefined;
  }
  return said === '' && (await code) !== 0 ? undefined : said;
};

/** Gives kubectl a text to read, and returns what it prints and what it complains about. */
export const askKubectl = async (
  args: readonly string[],
  input: string,
  signal: AbortSignal,
): Promise<{ readonly said: string; readonly complaint: string }> => {
  const child = spawn('kubectl', args, { signal: AbortSignal.any([signal, AbortSignal.timeout(MAX_DURATION_MS)]) });
  const failed = new Promise<never>((_, reject) => child.once('error', reject));
  // kubectl may end before it has read everything. What it says then counts.
  child.stdin.on('error', () => {});
  child.stdin.end(input);
  try {
    const [said, complaint] = await Promise.race([Promise.all([text(child.stdout), text(child.stderr)]), failed]);
    return { said, complaint };
  } catch (error) {
    if (error instanceof Error && error.name === 'AbortError') {
      throw new KubeconfigProblem('The API server did not answer kubectl in time.');
    }
    throw new KubeconfigProblem(NO_KUBECTL);
  }
};

/** The bytes that kubectl prints. Throws at their end if it fails, with what it complains about. */
export async function* streamKubectl(args: readonly string[], signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const child = spawn('kubectl', args, { stdio: ['ignore', 'pipe', 'pipe'], signal });
  const failure = Promise.all([once(child, 'close'), text(child.stderr)]).then(
    ([[code], complaint]) => (code === 0 ? undefined : complaint.trim()),
    () => NO_KUBECTL,
  );
  try {
    yield* child.stdout;
    const why = await failure;
    signal.throwIfAborted();
    if (why !== undefined) throw new Error(why);
  } finally {
    child.kill();
  }
}
