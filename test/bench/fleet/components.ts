/** Runs the runtime, the function and Crossplane as host processes, with the settings of their Deployments. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Deployment } from 'kubernetes-types/apps/v1.js';
import type { Container } from 'kubernetes-types/core/v1.js';
import { binaryPath, builds } from '../../../scripts/lib/builds.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import type * as bundling from '../../../scripts/release/bundle.ts';
import { findDaemon, startDaemon, stopDaemon } from '../../tools/cluster/processes.ts';
import { type Installation, writeFiles } from './install.ts';
import { type Component, FLEET_PORTS, fetchLocal, fleetDaemon } from './layout.ts';
import { requirePid, waitForCount, waitForStart } from './wait.ts';

export type Components = {
  /** Starts the component unless it is running, and waits until it is ready. The limit defaults to its Deployment's. */
  start(name: Component, memoryMiB?: number, env?: NodeJS.ProcessEnv): Promise<void>;
  /** Restarts the component with settings that trade memory for CPU time. It must be stopped before a measurement. */
  startForSetup(name: Component): Promise<void>;
  stop(name: Component): Promise<void>;
  /**
   * An overloaded API server can cost the runtime its Lease, so it is restarted as a kubelet would restart it.
   * @throws if any other process has exited by itself
   */
  check(): Promise<void>;
  /** How often `check` has restarted the runtime, whose counters and CPU time then begin at zero. */
  restarts(): number;
};

const SETUP_MEMORY_MIB = 4_096;
const SETUP_ENV = { NODE_OPTIONS: '--max-semi-space-size=64', GOGC: '800', GOMEMLIMIT: '4GiB' };

type Command = { readonly argv: readonly string[]; readonly env: NodeJS.ProcessEnv };

/**
 * Node.js sizes both generations of its heap from the cgroup's memory limit. The fleet has a private tmpfs in place of
 * the cgroup files, so the next process sizes them as in a Pod, but is measured rather than killed if it uses more.
 */
const announceMemoryLimit = async (mebibytes: number): Promise<void> => {
  const bytes = `${mebibytes * 2 ** 20}\n`;
  const unified = /^0::(.*)$/m.exec(await readFile('/proc/self/cgroup', 'utf8'))?.[1] ?? '';
  await writeFiles(join('/sys/fs/cgroup', unified), { 'memory.max': bytes, 'memory.high': bytes });
  await writeFiles('/sys/fs/cgroup/memory', { 'memory.limit_in_bytes': bytes, 'memory.soft_limit_in_bytes': bytes });
};

type ProgramName = keyof typeof bundling.programs;

const findContainer = ({ manifests }: Installation, name: ProgramName): Container => {
  const manifest = manifests.find(
    ({ kind }) => kind === (name === 'runtime' ? 'Deployment' : 'DeploymentRuntimeConfig'),
  );
  assert.ok(manifest, `deploy/ has no manifest for the ${name}`);
  const { deploymentTemplate = manifest as Deployment } = manifest.spec as { deploymentTemplate?: Deployment };
  return deploymentTemplate.spec?.template.spec?.containers[0] ?? assert.fail(`the ${name} has no container`);
};

const memoryLimitMiB = ({ name, resources }: Container): number =>
  Number(/^(\d+)Mi$/.exec(resources?.limits?.memory ?? '')?.[1] ?? assert.fail(`the limit of ${name} is not in Mi`));

const crossplaneCommand = (directory: string): Command => ({
  argv: [
    ...[binaryPath(builds.crossplane, 'crossplane-core'), 'core', 'start', '--enable-webhooks=false'],
    `--health-probe-port=${FLEET_PORTS.crossplane.health}`,
    `--metrics-port=${FLEET_PORTS.crossplane.metrics}`,
    `--tls-client-certs-dir=${directory}/crossplane-tls`,
    `--xpkg-cache-dir=${directory}/cache/xpkg`,
  ],
  // Crossplane's chart derives the two Go settings from its default limits.
  env: { KUBECONFIG: join(directory, 'crossplane.kubeconfig'), HOME: directory, GOMAXPROCS: '1', GOMEMLIMIT: '1GiB' },
});

/** Stops the runtime and the function, and bundles them from the installed sources with their own scripts. */
export const buildComponents = async (
  directory: string,
  installation: Installation,
  inspect: boolean,
): Promise<Components> => {
  const { bundle, bundleEntry, programs }: typeof bundling = await import(
    join(installation.sources, 'scripts/release/bundle.ts')
  );
  const running = new Set<Component | 'simulator'>(['simulator']);
  let restartRuntime: (() => Promise<void>) | undefined;
  let restarts = 0;
  let checkedAt = 0;

  const nodeCommand = (name: ProgramName): Command => {
    const { args = [], env = [], image } = findContainer(installation, name);
    const { health, metrics, inspector } = FLEET_PORTS[name];
    return {
      argv: [
        ...[process.execPath, ...programs[name].flags],
        ...(inspect ? [`--inspect=127.0.0.1:${inspector}`] : []),
        ...[join(directory, name, bundleEntry), ...args],
        ...[`--health-address=127.0.0.1:${health}`, `--metrics-address=127.0.0.1:${metrics}`],
        ...(name === 'runtime'
          ? [`--agent-image=${image}`]
          : [
              `--address=127.0.0.1:${FLEET_PORTS.function.grpc}`,
              `--tls-certs-dir=${directory}/function-tls`,
              '--linger-seconds=0',
            ]),
      ],
      env: {
        ...Object.fromEntries(env.map((variable) => [variable.name, variable.value])),
        NODE_ENV: 'production',
        POD_NAME: `${name}-${Date.now()}`,
        KUBERNETES_SERVICE_HOST: installation.server.hostname,
        KUBERNETES_SERVICE_PORT: installation.server.port,
      },
    };
  };

  const components: Components = {
    start: async (name, memoryMiB, overrides) => {
      const daemon = fleetDaemon(directory, name);
      const { argv, env } = name === 'crossplane' ? crossplaneCommand(directory) : nodeCommand(name);
      const launch = async (): Promise<void> => {
        if ((await findDaemon(daemon)) === undefined) {
          if (name !== 'crossplane')
            await announceMemoryLimit(memoryMiB ?? memoryLimitMiB(findContainer(installation, name)));
          await startDaemon(daemon, argv, { ...env, ...overrides });
        }
        await waitForStart(daemon, () => fetchLocal(FLEET_PORTS[name].health, '/readyz'));
      };
      await launch();
      if (name === 'runtime') restartRuntime = launch;
      running.add(name);
    },
    startForSetup: async (name) => {
      await components.stop(name);
      await components.start(name, SETUP_MEMORY_MIB, SETUP_ENV);
    },
    stop: async (name) => {
      running.delete(name);
      await stopDaemon(fleetDaemon(directory, name), name === 'crossplane' ? 0 : 30_000);
      // The threads of a killed process keep its ports open for a moment after the main thread has exited.
      await waitForCount(`the ports of ${name} to close`, 1, () =>
        fetchLocal(FLEET_PORTS[name].health, '/readyz').then(
          () => 0,
          (error) => Number(error.cause?.code === 'ECONNREFUSED'),
        ),
      );
    },
    check: async () => {
      if (performance.now() - checkedAt < 1_000) return;
      checkedAt = performance.now();
      for (const name of running) {
        const daemon = fleetDaemon(directory, name);
        if (name !== 'runtime') await requirePid(daemon);
        else if ((await findDaemon(daemon)) === undefined) {
          toStderr('  restarting the runtime, which has exited');
          restarts += 1;
          await restartRuntime?.();
        }
      }
    },
    restarts: () => restarts,
  };
  for (const program of Object.values(programs)) {
    await components.stop(program.name);
    await bundle(program, directory);
  }
  return components;
};
