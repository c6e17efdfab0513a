/**
 * `npm run gitops`: tests the lifecycle of an EtcdCluster managed from Git, on the local cluster with a real Argo CD.
 * It builds and starts whatever is missing. The first build of Argo CD takes ten minutes.
 */
import { builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { installHealthChecks } from '../../tools/cluster/argocd.ts';
import { type Cluster, connect, namedKubeconfig } from '../../tools/cluster/cluster.ts';
import { installOperator } from '../../tools/cluster/install.ts';
import { printSummary, runFiles } from '../../tools/runner/files.ts';
import { findFiles, longSuites } from '../../tools/runner/suites.ts';

const seconds: [what: string, seconds: number][] = [];

async function timed<T>(what: string, work: () => Promise<T>): Promise<T> {
  const started = performance.now();
  try {
    return await work();
  } finally {
    seconds.push([what, (performance.now() - started) / 1000]);
  }
}

async function start(): Promise<void> {
  const cluster = await connect({ addons: ['argocd'] });
  // The add-on may have been installed from a different checkout.
  await installHealthChecks();
  if (!(await hasOperator(cluster))) await installOperator(cluster);
}

/** An installed operator is reused, so `npm run cluster -- install` determines which version is tested. */
async function hasOperator({ kubectl }: Cluster): Promise<boolean> {
  const deployment = ['-n', systemNamespace, 'get', `deployment/${runtimeName}`];
  return (await kubectl([...deployment, '--ignore-not-found', '--output=name'])) !== '';
}

const named = namedKubeconfig(process.env);
if (named !== undefined) {
  console.error(`KUBECONFIG points to another cluster (${named}), which cannot read local Git repositories; unset it.`);
  process.exit(1);
}
try {
  await timed('Argo CD build', () => ensureBuilds([builds.argocd]));
  await timed('start', start);
  // The files run one at a time, because one of them replaces the cluster.
  process.exitCode = printSummary(await timed('test', () => runFiles(findFiles(longSuites.gitops), { verbose: true })));
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
for (const [what, took] of seconds) console.log(`${what.padEnd(20)}${took.toFixed(1).padStart(7)} s`);
