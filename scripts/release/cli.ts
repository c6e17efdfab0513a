/** `npm run build` writes the images and the package as files, and pushes them to a registry with `--push`. */
import { join } from 'node:path';
import { Command } from 'commander';
import { buildFunctionPackage, buildRuntime } from './build.ts';
import { root } from './bundle.ts';
import { imagePrefix, release } from './names.ts';
import { crossplane } from './operator-files.ts';

const options = new Command('build')
  .description('Builds the controller image and the function package. No Docker daemon is needed.')
  .option('--prefix <registry/path>', 'registry and path where images and package will be published', imagePrefix)
  .option('--tag <tag>', 'tag of images and package', release)
  .option('--push', 'push images and package to --prefix, with the credentials of your Docker configuration')
  .parse()
  .opts<{ prefix: string; tag: string; push?: true }>();

// Each directory keeps only its newest archive, so this must not be the one that the test cluster uses.
const out = join(root, 'build/release');
const how = { prefix: options.prefix, tag: options.tag, out, progress: console.error };
for (const image of [await buildRuntime(how), await buildFunctionPackage(crossplane, how)]) {
  console.log(`${image.name}:${image.tag}  ${image.archive}`);
  if (options.push) await crossplane(['xpkg', 'push', '-f', image.archive, `${image.name}:${image.tag}`]);
}
