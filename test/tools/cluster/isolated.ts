/**
 * `node test/tools/cluster/isolated.ts NAME ARGUMENT…` runs Node.js in network and PID namespaces of its own. A local
 * cluster that it starts there neither sees nor disturbs any other, and is removed at the end.
 */
import { spawnSync } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import { ensureBuilds } from '../../../scripts/lib/builds.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { ensurePackages } from './debian.ts';
import { ISOLATED, operatorBuildDirectory } from './layout.ts';
import { neededBuilds, requireCapableMachine } from './lifecycle.ts';

const ADDONS = ['cert-manager', 's3'] as const;

/** The shell stays as PID 1, because the cluster's daemons need a parent that reaps them. */
const SCRIPT = 'cli=$1; shift; ip link set lo up && "$0" "$@"; status=$?; "$0" "$cli" down; exit $status';

const [name = '', ...args] = new Command('isolated')
  .argument('<name>', 'a name that no other running cluster has')
  .argument('<arguments...>', 'the arguments for Node.js')
  .passThroughOptions()
  .parse().args;

requireCapableMachine();
// Nothing can be downloaded inside.
await ensurePackages(ADDONS, toStderr);
await ensureBuilds(neededBuilds(ADDONS));

const namespaces = ['--net', '--pid', '--mount-proc', '--fork', '--kill-child'];
const command = ['sh', '-c', SCRIPT, process.execPath, join(import.meta.dirname, 'cli.ts'), ...args];
const env = { ...process.env, KUBECONFIG: undefined, [ISOLATED]: name };
const { status } = spawnSync('unshare', [...namespaces, ...command], { env, stdio: 'inherit' });
await rm(operatorBuildDirectory(name), { recursive: true, force: true });
process.exitCode = status ?? 1;
