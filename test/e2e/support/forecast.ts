/** Previews an edit with `kubectl etcd plan`. */
import { join } from 'node:path';
import type { ClusterForecast } from '../../../kubectl/cluster/forecast.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { run } from '../../../scripts/lib/command.ts';
import type { TestNamespace } from './namespace.ts';

export const pluginEntry = join(import.meta.dirname, '../../../kubectl/main.ts');

/** Throws CommandFailed with exit code 2 if the edit would be rejected. */
export const forecast = async ({ cluster, namespace }: TestNamespace, edited: KubeObject): Promise<ClusterForecast> => {
  const args = ['plan', '-f', '-', '-o', 'json', '-n', namespace];
  const output = await run([process.execPath, pluginEntry, ...args], {
    input: JSON.stringify(edited),
    env: cluster.env,
  });
  return JSON.parse(output) as ClusterForecast;
};

/** The members that would restart, in order. */
export const restartsIn = ({ steps }: ClusterForecast): string[] =>
  steps.flatMap((step) => (step.do === 'RestartMember' ? (step.member ?? []) : []));
