/** Shows a harness's cluster as users see it: in the plugin, the metrics and Argo CD. */
import assert from 'node:assert/strict';
import { type LiveObject, runHealthCheck } from '../../../deploy/argocd/health.fixture.ts';
import type { Command, CommandContext, Connection } from '../../../kubectl/cli/command.ts';
import { createMetrics, updateClusterMetrics } from '../../../runtime/controllers/manager/metrics.ts';
import { type Harness, NAMESPACE } from '../support/harness.ts';

export const pluginContext = (harness: Harness, connection: Partial<Connection> = {}): CommandContext => {
  const ctx: Partial<CommandContext> = {
    page: { width: 200, colours: false },
    output: 'text',
    canPrompt: false,
    signal: new AbortController().signal,
    now: harness.clock.now,
    pause: () => assert.fail('the command waits'),
    connect: async () =>
      ({
        kube: harness.server.kube,
        namespace: NAMESPACE,
        kubectl: (rest: string) => `kubectl ${rest}`,
        ...connection,
      }) as Connection,
  };
  return ctx as CommandContext;
};

export const runPlugin = async (
  ctx: CommandContext,
  command: Command,
  name?: string,
  ...rest: string[]
): Promise<{ code: number; text: string }> => {
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const code = await command.run({ ...ctx, print, printError: print }, { name, rest, options: {} });
  return { code, text: lines.join('\n') };
};

const metrics = createMetrics();

export const scrapeMetrics = ({ quorum, clock }: Harness): Promise<string> => {
  updateClusterMetrics(metrics, quorum === undefined ? [] : [quorum], clock.now());
  return metrics.registry.metrics();
};

export const argoHealth = (object: object | undefined): string => runHealthCheck(object as LiveObject).status;
