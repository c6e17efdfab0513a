/** The entry point of `kubectl-etcd`, which kubectl runs for `kubectl etcd`. It wires the commands to the process. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline/promises';
import { text } from 'node:stream/consumers';
import { PORTS } from '../api/names.ts';
import { plainText } from '../api/plain-text.ts';
import release from '../package.json' with { type: 'json' };
import { createKube } from '../runtime/adapters/kube/kube-client.ts';
import { askPod } from '../runtime/adapters/kube/request.ts';
import { isKubeError } from '../runtime/ports/kube.ts';
import { connect } from './access/access.ts';
import type { AccessFlags } from './access/kubeconfig.ts';
import { askKubectl, kubectlArguments, readKubectl, runKubectl, streamKubectl } from './access/run-kubectl.ts';
import type { Kubectl } from './advice/actions.ts';
import type { CommandContext, Connection } from './cli/command.ts';
import { complete } from './cli/complete.ts';
import { save } from './cli/save.ts';
import { type Flags, grammar, runProgram } from './program.ts';

const { env, stdin, stdout, stderr } = process;

const ended = new AbortController();
// A command may have created a Pod, which it must delete even if the terminal is closed.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => ended.abort());

// `kubectl etcd status | head` closes the pipe early, which is not an error.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(0);
});

const complain = (text: string): void => void stderr.write(`${text}\n`);

/** Quotes an argument for the shell if necessary. */
const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

const kubectlFor =
  ({ kubeconfig, context }: Flags, namespace: string): Kubectl =>
  (rest, other = namespace) =>
    [
      `kubectl ${rest}`,
      ...(other === null ? [] : [`-n ${quoted(other)}`]),
      ...(context === undefined ? [] : [`--context ${quoted(context)}`]),
      ...(kubeconfig === undefined ? [] : [`--kubeconfig ${quoted(kubeconfig)}`]),
    ].join(' ');

const connectionFor = async (flags: Flags, canAsk: boolean): Promise<Connection> => {
  const { access, namespace } = await connect(flags, env, canAsk);
  const config = { access, userAgent: `kubectl-etcd/${release.version}` };
  return {
    kube: createKube(config),
    namespace,
    deadlineMs: flags.requestTimeout,
    kubectl: kubectlFor(flags, namespace),
    metrics: (of, name, options) =>
      askPod(config, { namespace: of, name, port: PORTS.metrics, path: 'metrics' }, options),
    run: (args, readsInput) => runKubectl(kubectlArguments(flags, namespace, args), readsInput, ended.signal),
    read: (args) => readKubectl(kubectlArguments(flags, namespace, args), ended.signal),
    stream: (args) => streamKubectl(kubectlArguments(flags, namespace, args), ended.signal),
    ask: (args, input) => askKubectl(kubectlArguments(flags, namespace, args), input, ended.signal),
  };
};

const pause = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    const { signal } = ended;
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done);
    if (signal.aborted) done();
  });

/** With `terminal: false`, Ctrl-C still raises SIGINT and exits as it does outside a prompt. */
const ask = async (question: string): Promise<string | undefined> => {
  const lines = createInterface({ input: stdin, output: stderr, terminal: false });
  const closed = once(lines, 'close', { signal: ended.signal }).then(() => undefined);
  try {
    return await Promise.race([lines.question(question, { signal: ended.signal }), closed]);
  } catch {
    return undefined;
  } finally {
    lines.close();
  }
};

const surroundings = (flags: Flags): CommandContext => {
  const canAsk = stdin.isTTY === true && stderr.isTTY === true;
  let connection: Promise<Connection> | undefined;
  return {
    page: {
      // Some terminals report a width of 0.
      width: (stdout.isTTY === true && stdout.columns) || Number.POSITIVE_INFINITY,
      // Any non-empty value disables colours (https://no-color.org).
      colours: stdout.isTTY === true && (env.NO_COLOR ?? '') === '' && env.TERM !== 'dumb',
    },
    output: flags.output,
    redraws: stdout.isTTY === true && env.TERM !== 'dumb',
    canAsk,
    ask,
    signal: ended.signal,
    now: Date.now,
    pause,
    print: (text) => void stdout.write(`${text}\n`),
    complain,
    readText: (path) => (path === '-' ? text(stdin) : readFile(path, 'utf8')),
    save,
    connect: () => {
      connection ??= connectionFor(flags, canAsk);
      return connection;
    },
  };
};

const hint = (error: unknown): string => {
  if (isKubeError(error, 'Unauthorized'))
    return '\nThe API server rejected your credentials. Log in again as you would for kubectl.';
  return isKubeError(error, 'Unavailable', 'Timeout')
    ? '\nThe API server cannot be reached. Check your network and your context: kubectl config current-context'
    : '';
};

/** Sanitizes the message, which may quote a server's response. */
const saidOf = (error: unknown): string => plainText(error instanceof Error ? error.message : String(error), 2_000);

/** The first argument that `kubectl_complete-etcd` passes to this binary. */
const COMPLETE = '__complete';

const main = async (): Promise<void> => {
  const [first, ...words] = process.argv.slice(2);
  if (first === COMPLETE) {
    const connectWith = (flags: AccessFlags) => connectionFor({ ...flags, output: 'text' }, false);
    stdout.write(`${await complete(grammar(), words, connectWith, ended.signal)}\n`);
    return;
  }
  try {
    process.exitCode = await runProgram(
      process.argv.slice(2),
      (command, flags, given) => command.run(surroundings(flags), given),
      { out: (text) => void stdout.write(text), err: (text) => void stderr.write(text) },
    );
  } catch (error) {
    // An error caused by Ctrl-C during a request is not reported.
    if (!ended.signal.aborted) complain(`${saidOf(error)}${hint(error)}`);
    process.exitCode = 1;
  }
};

// The bundle is CommonJS, which has no top-level await.
void main();
