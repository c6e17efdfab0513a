/** Previews an edit with `kubectl etcd plan`. */
import { join } from 'node:path';
import type { ClusterForecast } from '../../kubectl/cluster/forecast.ts';
import type { KubeObject } from '../../runtime/ports/kube.ts';
import { run } from '../../scripts/lib/command.ts';
import type { Place } from './place.ts';

const program = join(import.meta.dirname, '../../kubectl/main.ts');

/** Throws CommandFailed with exit code 2 if the edit would be rejected. */
export const forecast = async ({ cluster, namespace }: Place, edited: KubeObject): Promise<ClusterForecast> => {
  const words = ['plan', '-f', '-', '-o', 'json', '-n', namespace];
  const said = await run([process.execPath, program, ...words], { input: JSON.stringify(edited), env: cluster.env });
  return JSON.parse(said) as ClusterForecast;
};

/** The members that would restart, in order. */
export const restartsIn = ({ steps }: ClusterForecast): string[] =>
  steps.flatMap((step) => (step.do === 'RestartMember' ? (step.member ?? []) : []));
