/** Provides the binaries and the cluster that integration tests require. */
import { join } from 'node:path';
import { builds, ensureBuilds, helmBuild, kubernetesBuild } from '../../../scripts/lib/builds.ts';
import { type Progress, secondsSince } from '../../../scripts/lib/progress.ts';
import { helmVersions, oldestKubernetes } from '../../../scripts/lib/versions.ts';
import { connect, namedKubeconfig } from '../cluster/cluster.ts';
import { installOperator, SHORT_WAITS } from '../cluster/install.ts';
import { neededBuilds } from '../cluster/lifecycle.ts';
import { runScript } from './execute.ts';
import { print } from './files.ts';
import { type Requirement, root } from './suites.ts';

/** Each function resolves once its requirement is met, and may be called repeatedly. */
export type Setup = Readonly<Record<Requirement, () => Promise<void>>>;

/**
 * Starts the local cluster in the background if a part needs the operator. It starts in a separate process, so that the
 * work does not delay the timers of tests that run meanwhile.
 */
export function startSetup(requirements: readonly Requirement[]): Setup {
  const progress: Progress = (line) => print(`   [cluster] ${line}`);
  const started = performance.now();
  const isLocal = namedKubeconfig(process.env) === undefined;
  const clusterExitCode =
    isLocal && requirements.includes('operator')
      ? runScript([join(root, 'test/tools/cluster/cli.ts'), 'up', '--with', 'cert-manager,s3'], progress)
      : Promise.resolve(0);
  // Continues even if the cluster failed to start, because `schema` and `golden` need only the binaries.
  const binaries = memoize(async () => {
    await clusterExitCode;
    // The cluster's binaries are included, because the cache that GitHub's jobs share is saved after the part `contract`.
    await ensureBuilds([...neededBuilds(['cert-manager', 's3']), builds.fluxStatus], progress);
    await ensureBuilds([kubernetesBuild(oldestKubernetes), ...Object.values(helmVersions).map(helmBuild)], progress);
  });
  const operator = memoize(async () => {
    if ((await clusterExitCode) !== 0) throw new Error('the test cluster failed to start; see the [cluster] lines');
    // A build uses all CPUs and would make concurrent cluster tests time out.
    if (requirements.includes('binaries')) await binaries();
    const cluster = await connect({ progress });
    Object.assign(process.env, SHORT_WAITS, { KUBECONFIG: cluster.kubeconfigPath });
    await installOperator(cluster, { progress });
    progress(`ready after ${secondsSince(started)}`);
  });
  return { node: async () => undefined, binaries, operator };
}

function memoize(work: () => Promise<void>): () => Promise<void> {
  let result: Promise<void> | undefined;
  return () => {
    result ??= work();
    return result;
  };
}
