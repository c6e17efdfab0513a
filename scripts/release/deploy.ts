/** `npm run deploy` builds and pushes the images of this checkout, and installs them with deploy/install.sh. */
import { spawnSync } from 'node:child_process';
import { cp, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { buildFunctionPackage, buildRuntime } from './build.ts';
import { root } from './bundle.ts';
import { crossplane } from './operator-files.ts';

const command = new Command('deploy')
  .description('Installs this checkout in the current kubectl context, with Crossplane and cert-manager if absent.')
  .requiredOption('--registry <host/path>', 'where this machine pushes the images and the cluster pulls them from')
  .argument('[helm-arguments...]', "values for the operator's chart, such as --set baseline=Enforce")
  .allowUnknownOption()
  .parse();

// Without a tag, each image is named after its content, so that deploying a change replaces the operator's Pods.
const prefix = command.opts<{ registry: string }>().registry.replace(/\/+$/, '');
const how = { prefix, out: join(root, 'build/release'), progress: console.error };
const images = {
  'runtime.image': await buildRuntime(how),
  'function.package': await buildFunctionPackage(crossplane, how),
};
const values: string[] = [];
for (const [value, { name, tag, archive }] of Object.entries(images)) {
  await crossplane(['xpkg', 'push', '-f', archive, `${name}:${tag}`]);
  values.push(`--set=${value}=${name}:${tag}`);
}
// Helm prints a warning for each symbolic link.
await using chart = await mkdtempDisposable(join(tmpdir(), 'chart-'));
await cp(join(root, 'deploy/chart'), chart.path, { recursive: true, dereference: true });
const { status } = spawnSync('sh', [join(root, 'deploy/install.sh'), ...values, ...command.args], {
  stdio: 'inherit',
  env: { ...process.env, OPERATOR_CHART: chart.path },
});
process.exitCode = status ?? 1;
