/**
 * Simulates a user who runs one command against a fake API server. The test acts as the operator whenever the command
 * sleeps.
 */

import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { type Kube, KubeError, resources } from '../../runtime/ports/kube.ts';
import { type InProcessKube, kubeInProcess } from '../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore, type Store } from '../../test/tools/fakes/fake-kube-store.ts';
import type { Command, CommandArgs, CommandContext, Connection, Output } from '../cli/command.ts';
import { execArgs } from '../cli/temporary-pod.ts';
import { readFiles } from '../files/read.ts';

export const NAMESPACE = 'team-a';
export const NOW = Date.parse('2026-01-01T00:30:00Z');

export type FakeApi = { readonly store: Store; readonly server: InProcessKube };

export const createFakeApi = (): FakeApi => {
  let uids = 0;
  const store = fakeKubeStore({ now: () => NOW, ownedUpdates: false, generateUid: () => `uid-${++uids}` });
  store.put(resources.namespaces, { metadata: { name: NAMESPACE }, status: { phase: 'Active' } });
  return { store, server: kubeInProcess(store) };
};

/** The same API server for a user who lacks these permissions, such as `list pods`. */
export const forbidding = ({ server }: Pick<FakeApi, 'server'>, ...permissions: string[]): Pick<FakeApi, 'server'> => {
  const { kube } = server;
  const forbidden = (): Promise<never> => Promise.reject(new KubeError('Forbidden', 'forbidden'));
  const get: Kube['get'] = (ref, options) =>
    permissions.includes(`get ${ref.resource.plural}`) ? forbidden() : kube.get(ref, options);
  const list: Kube['list'] = (resource, options) =>
    permissions.includes(`list ${resource.plural}`) ? forbidden() : kube.list(resource, options);
  return { server: { ...server, kube: { ...kube, get, list } } };
};

export type User = {
  /** The reply to a prompt. Undefined simulates a non-interactive session. */
  readonly answer?: () => string | Promise<string>;
  readonly output?: Output;
  /** The terminal's columns. By default, no line is wrapped. */
  readonly width?: number;
  /**
   * Runs while the command sleeps. A list is consumed one call per sleep, followed by Ctrl-C. A function runs on every
   * sleep.
   */
  readonly whileWaiting?: readonly (() => void)[] | (() => Promise<void>);
  /** Returns kubectl's output for the given arguments. */
  readonly kubectl?: (args: string) => string | undefined;
  /** Returns kubectl's stdout and stderr for the given arguments and stdin. Without it, the command reads the real file. */
  readonly withInput?: (args: string, input: string) => Awaited<ReturnType<Connection['ask']>>;
  readonly metrics?: Connection['metrics'];
  /** The content of the input file or stdin. */
  readonly file?: string;
  /** The output stream of kubectl, such as that of a command executed in a Pod. */
  readonly sent?: (args: readonly string[]) => AsyncIterable<Uint8Array>;
  readonly now?: () => number;
  /** Receives the files that the command writes. */
  readonly saved?: (name: string, content: Uint8Array) => void;
};

/** Makes a command that waits forever fail its test. */
const MAX_PAUSES = 100;

export const runAs = async (
  { server }: Pick<FakeApi, 'server'>,
  command: Command,
  { name, rest = [], options = {} }: Partial<CommandArgs>,
  {
    answer,
    output = 'text',
    width,
    whileWaiting = [],
    kubectl,
    withInput,
    metrics = () => assert.fail('no metrics are needed'),
    file,
    saved,
    sent,
    now = () => NOW,
  }: User = {},
): Promise<{ readonly code: number; readonly output: string }> => {
  const ended = new AbortController();
  const events = typeof whileWaiting === 'function' ? undefined : [...whileWaiting];
  let pauses = 0;
  let printed = '';
  const ctx: CommandContext = {
    page: { width: width ?? Number.POSITIVE_INFINITY, colours: false },
    output,
    redraws: false,
    canPrompt: answer !== undefined,
    ask: async (question) => {
      printed += `${question}\n`;
      return answer?.();
    },
    signal: ended.signal,
    now,
    pause: async () => {
      pauses += 1;
      const next = typeof whileWaiting === 'function' ? whileWaiting : events?.shift();
      if (next === undefined || pauses > MAX_PAUSES) ended.abort();
      else await next();
    },
    print: (text) => {
      printed += `${text}\n`;
    },
    printError: (text) => {
      printed += `${text}\n`;
    },
    readFiles: async (name) => (file === undefined ? await readFiles(name) : [{ name, text: file }]),
    save: async (name, content) => {
      (saved ?? assert.fail('no file is written'))(
        name,
        content instanceof Uint8Array ? content : await buffer(content),
      );
      return `/home/me/${name}`;
    },
    connect: async () => ({
      kube: server.kube,
      namespace: NAMESPACE,
      deadlineMs: undefined,
      kubectl: (words) => `kubectl ${words}`,
      metrics,
      run: () => assert.fail('kubectl is not needed'),
      stream: (args) => sent?.(args) ?? assert.fail('no stream is expected'),
      exec: (pod, container, command) =>
        sent?.(execArgs(pod, container, false, command)) ?? assert.fail('no command is expected'),
      read: async (args) => kubectl?.(args.join(' ')),
      ask: async (args, input) =>
        withInput?.(args.join(' '), input) ?? assert.fail('no kubectl call with stdin is expected'),
    }),
  };
  const code = await command.run(ctx, { name, rest, options });
  return { code, output: printed };
};
