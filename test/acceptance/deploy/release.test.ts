/** Builds and signs a real release, verifies it as the docs say, and installs it outside the checkout. */
import assert from 'node:assert/strict';
import { appendFile, cp, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { buildDirectory, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { functionName, release, runtimeName } from '../../../scripts/release/names.ts';
import { readExample } from '../../e2e/support/bucket.ts';
import { readShellBlocks } from '../../e2e/support/docs-runner.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { crossplaneImage } from '../../tools/cluster/images.ts';
import { registryAddress } from '../../tools/cluster/layout.ts';
import { down } from '../../tools/cluster/lifecycle.ts';
import { libraryFiles, startMirror } from '../support/mirror.ts';
import { freshCluster, onlyLocal, runningImages, timeout } from '../support/releases.ts';

const prefix = `${registryAddress}/signed`;

/** Removes Crossplane, and returns a copy of its chart that names the image on the nodes. */
async function uninstallCrossplane({ cluster }: TestNamespace, directory: string): Promise<string> {
  await cluster.helm(['uninstall', 'crossplane', '--namespace=crossplane-system', '--wait']);
  const crds = (await cluster.kubectl(['get', 'crd', '-o', 'name'])).match(/\S+crossplane\.io/g) ?? [];
  await cluster.kubectl(['delete', 'validatingwebhookconfigurations', '--all']);
  for (const crd of crds)
    await cluster.kubectl(['patch', crd, '--type=merge', '-p', '{"metadata":{"finalizers":null}}']);
  await cluster.kubectl(['delete', ...crds, 'namespace/crossplane-system', '--wait=false']);
  for (const crd of crds)
    await cluster
      .kubectl(['patch', crd, '--type=merge', '-p', '{"metadata":{"finalizers":null}}'])
      .catch(() => undefined);
  await cluster.kubectl(['wait', '--for=delete', ...crds, 'namespace/crossplane-system', '--timeout=2m'], timeout);
  const chart = join(directory, 'crossplane');
  await cp(join(buildDirectory(builds.crossplane), 'chart'), chart, { recursive: true });
  const values = parse(await readFile(join(chart, 'values.yaml'), 'utf8'));
  await writeFile(join(chart, 'values.yaml'), stringify({ ...values, image: { ...values.image, ...crossplaneImage } }));
  return chart;
}

test('a signed release', onlyLocal, async (t) => {
  t.after(() => down());
  await Promise.all([ensureBuilds([builds.cosign]), ensureProgram('skopeo', 'skopeo', toStderr)]);
  const ns = await freshCluster('cert-manager', 's3');
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'release-'));
  const registries = join(scratch.path, 'registries.conf');
  await writeFile(registries, `[[registry]]\nlocation = "${registryAddress}"\ninsecure = true\n`);
  const skopeo = `#!/bin/sh\nPATH='${process.env.PATH}' exec skopeo --registries-conf ${registries} "$@"\n`;
  await writeFile(join(scratch.path, 'skopeo'), skopeo, { mode: 0o755 });
  await using mirror = await startMirror([], await libraryFiles());
  const env = {
    ...ns.cluster.env,
    PATH: [scratch.path, buildDirectory(builds.cosign), ns.cluster.env.PATH].join(delimiter),
    COSIGN_PASSWORD: '',
    ETCD_OPERATOR_DOWNLOADS: mirror.url,
    CROSSPLANE_CHART: await uninstallCrossplane(ns, scratch.path),
  };
  const shell = (script: string) => run(['sh', '-ec', script], { cwd: scratch.path, env, timeoutMs: 1_800_000 });
  await shell('cosign generate-key-pair');
  await shell(
    `${process.execPath} ${root}/scripts/release/release.ts --unverified --prefix ${prefix} --push --sign cosign.key`,
  );
  await cp(join(root, 'dist'), scratch.path, { recursive: true });
  const [withKey] = await readShellBlocks('reference/releases.md', 'Releases with your own key');
  const [commands] = await readShellBlocks('reference/releases.md', 'Verify a release');
  const verify = () => shell(`${withKey}\n${commands.replaceAll('REGISTRY', prefix)}`);

  await t.test('verifies', async () => {
    const [, statement = ''] = /"payload":"([^"]+)"/.exec(await verify()) ?? [];
    assert.ok(atob(statement).includes((await run(['git', 'rev-parse', 'HEAD'], { cwd: root })).trim()));
  });

  await t.test('installs with one command, and leaves cert-manager alone', async () => {
    const certManager = () =>
      ns.cluster.kubectl(['-n', 'cert-manager', 'get', 'deployments', '-o', 'jsonpath={..generation}']);
    const before = await certManager();
    assert.match(await shell('sh install.sh --plain-http'), /Installing Crossplane.*cert-manager is already/s);
    await ns.kubectl(['apply', '-f', '-'], { input: await readExample(ns, 'production.yaml') });
    await ns.kubectl(['wait', 'job/app', '--for=condition=Complete', '--timeout=5m'], timeout);
    assert.match(await shell('sh install.sh --plain-http'), /Crossplane is already/);
    assert.equal(await certManager(), before);
  });

  await t.test('is replaced by the images of npm run deploy', async () => {
    await shell(`${process.execPath} ${root}/scripts/release/deploy.ts --registry ${registryAddress}/deployed`);
    for (const image of await runningImages(ns)) assert.ok(image.startsWith(`${registryAddress}/deployed/`), image);
  });

  await t.test('does not verify with another image under its tag, or with changed checksums', async () => {
    const replaceImage = (name: string) =>
      shell(
        `skopeo copy --all --preserve-digests oci-archive:${name}-${release}.oci.tar docker://${prefix}/${runtimeName}:${release}`,
      );
    await replaceImage(functionName);
    await assert.rejects(verify(), /no signatures found/);
    await replaceImage(runtimeName);
    await verify();
    await appendFile(join(scratch.path, 'SHA256SUMS'), '\n');
    await assert.rejects(verify(), /invalid signature|failed to verify/);
  });
});
