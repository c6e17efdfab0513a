/** Installs examples/platform, with function-go-templating packaged from its cached build. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { buildDirectory, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { readExample } from '../../e2e/support/bucket.ts';
import type { Cluster } from '../../tools/cluster/cluster.ts';
import { ensureImages, goTemplating } from '../../tools/cluster/images.ts';
import { registryAddress, registryForPods } from '../../tools/cluster/layout.ts';

const PUBLIC_REGISTRY = 'xpkg.crossplane.io';
const PACKAGE = `crossplane-contrib/function-go-templating:v${builds.goTemplating.version}`;

const pushFunction = async (cluster: Cluster): Promise<void> => {
  await ensureBuilds([builds.goTemplating]);
  const [image = ''] = await ensureImages([goTemplating], toStderr);
  const directory = await mkdtemp(join(tmpdir(), 'function-'));
  const file = join(directory, 'function.xpkg');
  try {
    await cluster.crossplane([
      ...['xpkg', 'build', '--package-root', join(buildDirectory(builds.goTemplating), 'package')],
      ...['--embed-runtime-image-tarball', image, '--examples-root', directory, '--package-file', file],
    ]);
    await cluster.crossplane(['xpkg', 'push', '-f', file, `${registryAddress}/${PACKAGE}`], { timeoutMs: 600_000 });
  } finally {
    await rm(directory, { recursive: true });
  }
};

/** Uninstalls it after the test. */
export const installPlatform = async (cluster: Cluster, t: TestContext, s3Endpoint: string): Promise<void> => {
  await pushFunction(cluster);
  const files = ['function', 'definition', 'composition'];
  const example = (await Promise.all(files.map((name) => readExample({ cluster }, `platform/${name}.yaml`)))).join(
    '---\n',
  );
  assert.ok(example.includes(`${PUBLIC_REGISTRY}/${PACKAGE}\n`), 'the example names the version that is tested');
  const input = example.replace(PUBLIC_REGISTRY, registryForPods).replace('https://s3.example.org', s3Endpoint);
  t.after(() => cluster.kubectl(['delete', '--wait=false', '-f', '-'], { input }));
  await cluster.kubectl(['apply', '-f', '-'], { input });
  for (const [object, condition] of [
    ['function.pkg.crossplane.io/function-go-templating', 'Healthy'],
    ['xrd/apps.platform.example.org', 'Established'],
  ] as const)
    await cluster.kubectl(['wait', object, `--for=condition=${condition}`, '--timeout=5m'], { timeoutMs: 310_000 });
};
