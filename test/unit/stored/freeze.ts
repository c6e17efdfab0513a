/**
 * Records how a release renders and hashes the clusters of specs.ts: `node test/unit/stored/freeze.ts COMMIT`. Run it once per release.
 * It never overwrites a file, because running clusters do not change when the code does.
 */
import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { type Frozen, loadPipeline, membersIn } from './pipeline.ts';
import { CLUSTERS } from './specs.ts';

const [name] = process.argv.slice(2);
if (name === undefined) throw new Error('Usage: node test/unit/stored/freeze.ts COMMIT');
const commit = (await run(['git', 'rev-parse', '--short=7', `${name}^{commit}`], { cwd: root })).trim();

// Inside this repository, so that the sources find node_modules.
const sources = join(root, 'build', `freeze-${commit}`);
await mkdir(sources, { recursive: true });
try {
  await run(['git', 'archive', '--output', join(sources, 'sources.tar'), commit], { cwd: root });
  await run(['tar', '-xf', 'sources.tar'], { cwd: sources });
  const { compose } = (await import(
    join(sources, 'functions/steps.ts')
  )) as typeof import('../../../functions/steps.ts');
  const { templateHash, restartHash } = (await import(
    join(sources, 'runtime/controllers/template-hash.ts')
  )) as typeof import('../../../runtime/controllers/template-hash.ts');
  const render = loadPipeline(sources, compose);
  const lines = Object.entries(CLUSTERS)
    .filter(([, { needs }]) => needs === undefined || existsSync(join(sources, needs)))
    .map(([name, { needs: _, ...cluster }]) => {
      const objects = render(cluster);
      const hashes = membersIn(objects).map(({ spec }) => ({
        template: templateHash(spec),
        restart: restartHash(spec),
      }));
      return `${JSON.stringify({ name, ...cluster, objects, hashes } satisfies Frozen)}\n`;
    });
  await writeFile(join(import.meta.dirname, `${commit}.jsonl`), lines.join(''), { flag: 'wx' });
} finally {
  await rm(sources, { recursive: true });
}
