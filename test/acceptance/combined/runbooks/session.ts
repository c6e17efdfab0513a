/** Somebody on call who runs the runbooks' commands against the cluster `demo`, while its application writes. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { generatedRootSecretName, inUseSecretName } from '../../../../api/names.ts';
import type { EtcdAuth } from '../../../../runtime/ports/etcd.ts';
import { SLOW } from '../../../e2e/support/disaster.ts';
import { type DocsRunner, readShellBlocks } from '../../../e2e/support/docs-runner.ts';
import { condition, getCluster, ready } from '../../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import { allKinds, type TestNamespace } from '../../../e2e/support/namespace.ts';
import { readClientTls, secureTraffic, type Transport } from '../../../e2e/support/secure-traffic.ts';
import { commandsOfScript } from './commands.ts';

/** Replacements for the placeholders and example values of a command. */
type Values = Readonly<Record<string, string>>;

export type Session = {
  readonly ns: TestNamespace;
  /** Runs commands that are not the runbooks', such as those that cause a problem. */
  run(script: string): Promise<string>;
  /** Runs commands that a runbook has in its text. */
  type(script: string, values?: Values): Promise<string>;
  /** Runs the `sh` blocks below a heading, or those that contain `only`. */
  follow(runbook: string, heading: string, values?: Values, only?: string): Promise<string>;
  until(type: string, wanted: Parameters<typeof condition>[2]): Promise<unknown>;
};

/** Adds each command that has succeeded to `followed`. */
export const openSession = (ns: TestNamespace, t: TestContext, reader: DocsRunner, followed: Set<string>): Session => {
  const type: Session['type'] = async (script, values = {}) => {
    const filled = Object.entries({ SCHEDULE: 'demo', ...values }).reduce(
      (text, [example, value]) => text.replaceAll(example, value),
      script,
    );
    const printed = await reader.run(filled);
    t.diagnostic(`${filled.trim()}\n${printed.split('\n').slice(-30).join('\n')}`);
    for (const command of commandsOfScript(script)) followed.add(command);
    return printed;
  };
  return {
    ns,
    run: reader.run,
    type,
    follow: async (runbook, heading, values, only = '') => {
      const blocks = await readShellBlocks(`runbooks/${runbook}.md`, heading);
      return await type(blocks.filter((block) => block.includes(only)).join(''), values);
    },
    until: (name, wanted) => condition(() => getCluster(ns, 'demo'), name, wanted, SLOW),
  };
};

export type ClientSettings = { readonly tls: Transport; readonly auth: EtcdAuth | undefined };

/** Read only once, because no remedy may need a change of the application's settings. */
export const readClientSettings = async (ns: TestNamespace): Promise<ClientSettings> => {
  const { spec } = await getCluster(ns, 'demo');
  const tls = spec.tls && (await readClientTls(ns, 'demo', inUseSecretName('demo', 'operator-client')));
  const password = (await ns.get(allKinds.secrets, generatedRootSecretName('demo')))?.data?.password;
  return { tls, auth: password === undefined ? undefined : { username: 'root', password: atob(password) } };
};

/** What the problem itself, or a step that the runbook warns about, does to clients. */
export type Impact = 'none' | 'requests fail' | 'writes are lost';

/** Runs `work` while the application writes. Afterwards the cluster must be ready, and the application must work. */
export const whileWriting = async (
  { ns }: Session,
  { tls, auth }: ClientSettings,
  impact: Impact,
  work: () => Promise<void>,
): Promise<string> => {
  await using writes = await secureTraffic(ns, 'demo', {
    transports: async () => [tls],
    auth,
    everyMs: 500,
    fresh: false,
    prefix: `written/${crypto.randomUUID()}`,
    timeoutMs: 15_000,
    tryMs: 5_000,
  });
  const waitForWrite = (): Promise<void> => {
    const before = writes.stats().acknowledged;
    return eventually('a write succeeds', () => assert.ok(writes.stats().acknowledged > before), SLOW);
  };
  await waitForWrite();
  await work();
  await ready(ns, 'demo', SLOW);
  await waitForWrite();
  const { acknowledged, failed, lost, lastError, longestGapMs } = await writes.stop();
  if (impact === 'none') assert.equal(failed, 0, lastError);
  if (impact !== 'writes are lost') assert.deepEqual(lost, []);
  return `${acknowledged} writes, ${failed} failed, ${lost.length} lost; longest pause ${longestGapMs} ms`;
};
