/** The entry point of `kubectl-etcd`, which kubectl runs for `kubectl etcd`. It wires the commands to the process. */

import { once } from 'node:events';
import { createInterface } from 'node:readline/promises';
import { withDocURLs } from '../api/docs.ts';
import { PORTS } from '../api/names.ts';
import { plainText } from '../api/util/plain-text.ts';
import release from '../package.json' with { type: 'json' };
import { createKube } from '../runtime/adapters/kube/kube-client.ts';
import { getFromPod } from '../runtime/adapters/kube/request.ts';
import { isKubeError } from '../runtime/ports/kube.ts';
import { connect } from './access/access.ts';
import { execOutput } from './access/exec-output.ts';
import type { AccessFlags } from './access/kubeconfig.ts';
import {
  kubectlArguments,
  kubectlFor,
  readKubectl,
  runKubectl,
  runKubectlWithInput,
  streamKubectl,
} from './access/run-kubectl.ts';
import type { CommandContext, Connection } from './cli/command.ts';
import { complete } from './cli/complete.ts';
import { save } from './cli/save.ts';
import { execArgs } from './cli/temporary-pod.ts';
import { readFiles } from './files/read.ts';
import { type Flags, grammar, runProgram } from './program.ts';

const { env, stdin, stdout, stderr } = process;

const abortController = new AbortController();
// A command may have created a Pod, which it must delete even if the terminal is closed.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => abortController.abort());

// `kubectl etcd status | head` closes the pipe early, which is not an error.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(0);
});

const printError = (text: string): void => void stderr.write(`${withDocURLs(text)}\n`);

const pause = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    const { signal } = abortController;
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done);
    if (signal.aborted) done();
  });

const connectionFor = async (flags: Flags, canPrompt: boolean): Promise<Connection> => {
  const { access, namespace } = await connect(flags, env, canPrompt);
  const config = { access, userAgent: `kubectl-etcd/${release.version}`, pauseWhenBusy: pause };
  const stream: Connection['stream'] = (args) =>
    streamKubectl(kubectlArguments(flags, namespace, args), abortController.signal);
  return {
    kube: createKube(config),
    namespace,
    isNamespaceExplicit: flags.namespace !== undefined,
    deadlineMs: flags.requestTimeout,
    kubectl: kubectlFor(flags, namespace),
    metrics: (of, name, options) =>
      getFromPod(config, { namespace: of, name, port: PORTS.metrics, path: 'metrics' }, options),
    run: (args, readsInput) => runKubectl(kubectlArguments(flags, namespace, args), readsInput, abortController.signal),
    read: (args) => readKubectl(kubectlArguments(flags, namespace, args), abortController.signal, flags.requestTimeout),
    stream,
    exec: (pod, container, command) => execOutput((all) => stream(execArgs(pod, container, false, all)), command),
    ask: (args, input) =>
      runKubectlWithInput(
        kubectlArguments(flags, namespace, args),
        input,
        abortController.signal,
        flags.requestTimeout,
      ),
  };
};

/** With `terminal: false`, Ctrl-C still raises SIGINT and exits as it does outside a prompt. */
const prompt = async (question: string): Promise<string | undefined> => {
  const lines = createInterface({ input: stdin, output: stderr, terminal: false });
  const closed = once(lines, 'close', { signal: abortController.signal }).then(() => undefined);
  try {
    return await Promise.race([lines.question(question, { signal: abortController.signal }), closed]);
  } catch {
    return undefined;
  } finally {
    lines.close();
  }
};

const createCommandContext = (flags: Flags): CommandContext => {
  const canPrompt = stdin.isTTY === true && stderr.isTTY === true;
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
    canPrompt,
    ask: prompt,
    signal: abortController.signal,
    now: Date.now,
    pause,
    print: (text) => void stdout.write(`${text}\n`),
    printError,
    readFiles,
    save,
    connect: () => {
      connection ??= connectionFor(flags, canPrompt);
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
const errorMessage = (error: unknown): string =>
  plainText(error instanceof Error ? error.message : String(error), 2_000);

/** The first argument that `kubectl_complete-etcd` passes to this binary. */
const COMPLETE = '__complete';

const main = async (): Promise<void> => {
  const [first, ...words] = process.argv.slice(2);
  if (first === COMPLETE) {
    const connectWith = (flags: AccessFlags) => connectionFor({ ...flags, output: 'text' }, false);
    stdout.write(`${await complete(grammar(), words, connectWith, abortController.signal)}\n`);
    return;
  }
  try {
    process.exitCode = await runProgram(
      process.argv.slice(2),
      (command, flags, args) => command.run(createCommandContext(flags), args),
      { out: (text) => void stdout.write(text), err: (text) => void stderr.write(text) },
    );
  } catch (error) {
    // An error caused by Ctrl-C during a request is not reported.
    if (!abortController.signal.aborted) printError(`${errorMessage(error)}${hint(error)}`);
    process.exitCode = 1;
  }
};

// The bundle is CommonJS, which has no top-level await.
void main();
