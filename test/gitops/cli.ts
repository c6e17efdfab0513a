/**
 * `npm run gitops`: plays the life of a claim in a git repository, on the local cluster with the real Argo CD. It builds and starts
 * what is missing. The first build of Argo CD takes ten minutes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { builds, ensureBuilds } from '../../scripts/lib/builds.ts';
import { runtimeName, systemNamespace } from '../../scripts/release/names.ts';
import { installHealthChecks } from '../cluster/argocd.ts';
import { type Cluster, connect, namedKubeconfig } from '../cluster/cluster.ts';
import { installOperator } from '../cluster/install.ts';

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
  // The add-on may have been installed from other sources.
  await installHealthChecks();
  if (!(await hasOperator(cluster))) await installOperator(cluster);
}

/** An operator that runs is used as it is, so `npm run cluster -- install` decides which one is tested. */
async function hasOperator({ kubectl }: Cluster): Promise<boolean> {
  const deployment = ['-n', systemNamespace, 'get', `deployment/${runtimeName}`];
  return (await kubectl([...deployment, '--ignore-not-found', '--output=name'])) !== '';
}

async function play(): Promise<number> {
  const files = join(import.meta.dirname, '*.test.ts');
  const child = spawn(process.execPath, ['--test', files], { stdio: 'inherit' });
  const [code] = (await once(child, 'close')) as [number | null];
  return code ?? 1;
}

const named = namedKubeconfig(process.env);
if (named !== undefined) {
  console.error(
    `KUBECONFIG names another cluster (${named}), which cannot read repositories of this machine; unset it.`,
  );
  process.exit(1);
}
try {
  await timed('build of Argo CD', () => ensureBuilds([builds.argocd]));
  await timed('start', start);
  process.exitCode = await timed('test', play);
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
for (const [what, took] of seconds) console.log(`${what.padEnd(20)}${took.toFixed(1).padStart(7)} s`);
