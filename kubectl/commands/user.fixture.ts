/** A person who runs one command against a fake API server. What the operator would do happens while the command pauses. */

import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { resources } from '../../runtime/ports/kube.ts';
import { type InProcessKube, kubeInProcess } from '../../test/fakes/fake-kube-in-process.ts';
import { fakeKubeStore, type Store } from '../../test/fakes/fake-kube-store.ts';
import type { Command, CommandContext, Given, Output } from '../cli/command.ts';

export const NAMESPACE = 'team-a';
export const NOW = Date.parse('2026-01-01T00:30:00Z');

export type Place = { readonly store: Store; readonly server: InProcessKube };

export const openPlace = (): Place => {
  let uids = 0;
  const store = fakeKubeStore({ now: () => NOW, ownedUpdates: false, drawUid: () => `uid-${++uids}` });
  store.put(resources.namespaces, { metadata: { name: NAMESPACE }, status: { phase: 'Active' } });
  return { store, server: kubeInProcess(store) };
};

export type Person = {
  /** Undefined: there is no terminal. */
  readonly answer?: () => string | Promise<string>;
  readonly output?: Output;
  /** A list: one call in each pause of the command; after the last one the person presses Ctrl-C. A function: called in every pause. */
  readonly meanwhile?: readonly (() => void)[] | (() => Promise<void>);
  /** What kubectl prints, by its arguments. */
  readonly kubectl?: (args: string) => string | undefined;
  /** What kubectl answers to a text that it gets. */
  readonly asked?: (args: string, input: string) => { readonly said: string; readonly complaint: string };
  /** What the file or the standard input has that the person names. */
  readonly file?: string;
  /** The bytes that a command in a Pod sends. */
  readonly sent?: () => AsyncIterable<Uint8Array>;
  readonly now?: () => number;
  /** Gets the files that the command writes. */
  readonly saved?: (name: string, content: Uint8Array) => void;
};

/** A command that waits for ever must fail its test. */
const MAX_PAUSES = 100;

export const runAs = async (
  { server }: Pick<Place, 'server'>,
  command: Command,
  { name, rest = [], options = {} }: Partial<Given>,
  { answer, output = 'text', meanwhile = [], kubectl, asked, file, saved, sent, now = () => NOW }: Person = {},
): Promise<{ readonly code: number; readonly said: string }> => {
  const ended = new AbortController();
  const events = typeof meanwhile === 'function' ? undefined : [...meanwhile];
  let pauses = 0;
  let said = '';
  const ctx: CommandContext = {
    page: { width: Number.POSITIVE_INFINITY, colours: false },
    output,
    redraws: false,
    canAsk: answer !== undefined,
    ask: async (question) => {
      said += `${question}\n`;
      return answer?.();
    },
    signal: ended.signal,
    now,
    pause: async () => {
      pauses += 1;
      const next = typeof meanwhile === 'function' ? meanwhile : events?.shift();
      if (next === undefined || pauses > MAX_PAUSES) ended.abort();
      else await next();
    },
    print: (text) => {
      said += `${text}\n`;
    },
    complain: (text) => {
      said += `${text}\n`;
    },
    readText: async () => file ?? assert.fail('no file is needed'),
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
      metrics: () => assert.fail('no metrics are needed'),
      run: () => assert.fail('kubectl is not needed'),
      stream: () => sent?.() ?? assert.fail('no Pod sends anything'),
      read: async (args) => kubectl?.(args.join(' ')),
      ask: async (args, input) => asked?.(args.join(' '), input) ?? assert.fail('kubectl is not asked'),
    }),
  };
  const code = await command.run(ctx, { name, rest, options });
  return { code, said };
};
