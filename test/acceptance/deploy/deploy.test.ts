/**
 * Runs `npm run deploy` with an empty cache and only the programs that the README lists, against a mirror and its own
 * registries. Scripts stand in for kubectl and Helm; release.test.ts installs the images for real.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtempDisposable, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { builds } from '../../../scripts/lib/builds.ts';
import { CommandFailed, run } from '../../../scripts/lib/command.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { architectures } from '../../../scripts/release/debian-packages.ts';
import { architecture as ownArchitecture } from '../../../scripts/release/image-archive.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { libraryFiles, startMirror } from '../support/mirror.ts';

const systemPrograms = 'npm sh awk cat date grep gzip head sed sleep sort tail tar xargs xz'.split(' ');

const kubectl = `case "$*" in
  config*) echo test ;;
  *--raw=/version*) echo '"gitVersion": "v1.35.4"' ;;
  "get nodes"*) echo linux/arm64 ;;
  create*) cat >/dev/null; echo created ;;
esac`;

/** Returns the address of a registry that runs until the test ends. */
async function startRegistry(t: TestContext, directory: string, isReadOnly: boolean): Promise<string> {
  await mkdir(directory);
  const storage = { filesystem: { rootdirectory: directory }, maintenance: { readonly: { enabled: isReadOnly } } };
  const config = join(directory, 'config.yaml');
  await writeFile(config, JSON.stringify({ version: '0.1', storage, http: { addr: '127.0.0.1:0' } }));
  const registry = spawn('docker-registry', ['serve', config], { stdio: ['ignore', 'ignore', 'pipe'] });
  t.after(async () => void (registry.kill() && (await once(registry, 'exit'))));
  for await (const line of createInterface({ input: registry.stderr })) {
    const [, address] = /listening on ([\d.:]+)/.exec(line) ?? [];
    if (address === undefined) continue;
    setImmediate(() => registry.stderr.resume());
    return address;
  }
  throw new Error('the registry did not start');
}

test('npm run deploy', async (t) => {
  await ensureProgram('docker-registry', 'docker-registry', toStderr);
  await ensureProgram('skopeo', 'skopeo', toStderr);
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'deploy-test-'));
  await using mirror = await startMirror([builds.crossplaneCli], await libraryFiles());
  const registry = await startRegistry(t, join(scratch.path, 'registry'), false);
  const [bin, log] = [join(scratch.path, 'bin'), join(scratch.path, 'helm.log')];
  await mkdir(bin);
  await symlink(process.execPath, join(bin, 'node'));
  for (const name of systemPrograms)
    await symlink((await run(['sh', '-c', `command -v ${name}`])).trim(), join(bin, name));
  const script = (name: string, body: string) => writeFile(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  await script('kubectl', kubectl);
  const env = {
    ...process.env,
    PATH: bin,
    DOCKER_CONFIG: scratch.path,
    ETCD_OPERATOR_CACHE: scratch.path,
    ETCD_OPERATOR_DOWNLOADS: mirror.url,
  };
  const deploy = (prefix: string, more: NodeJS.ProcessEnv = {}): Promise<string> =>
    run(['npm', 'run', '--silent', 'deploy', '--', '--registry', prefix, '--set', 'baseline=Enforce'], {
      cwd: root,
      env: { ...env, ...more },
      timeoutMs: 1_200_000,
    });
  const assertFails = (deployment: Promise<string>, message: RegExp): Promise<void> =>
    assert.rejects(deployment, (error: unknown) => {
      assert.ok(error instanceof CommandFailed);
      const last = error.stderr.trimEnd().split('\n').at(-1) ?? '';
      t.diagnostic(last);
      assert.match(last, /^error: /, error.stderr);
      assert.match(last, message);
      assert.doesNotMatch(error.stderr, /building the images/);
      return true;
    });

  await t.test('fails with one line before it builds', async (t) => {
    await assertFails(deploy(registry), /helm is not installed/);
    await script('helm', `if [ "$1" = version ]; then echo v3.18.5; else echo "$*" >>${log}; fi`);
    await assertFails(deploy(`https://${registry}`), /must look like/);
    const noDownloads = { ETCD_OPERATOR_DOWNLOADS: `${mirror.url}/empty` };
    await assertFails(deploy(registry, noDownloads), /crossplane-cli \S+ was not downloaded.*the PATH has none/);
    const readOnly = await startRegistry(t, join(scratch.path, 'read-only'), true);
    await assertFails(deploy(`${readOnly}/etcd`), /cannot push .* 405/);
  });

  await t.test('pushes images for both architectures, and gives them to Helm', async () => {
    await rm(join(scratch.path, 'etcd-operator'), { recursive: true, force: true });
    await rm(join(root, 'build/deploy'), { recursive: true, force: true });
    assert.match(await deploy(`${registry}/etcd`), /The etcd operator is ready/);
    const [, runtime, functionPackage] =
      /runtime.image=(\S+) --set=function.package=(\S+) --set baseline=Enforce/.exec(await readFile(log, 'utf8')) ?? [];
    for (const [index, image] of [runtime, functionPackage].entries()) {
      for (const architecture of architectures) {
        const pulled = join(scratch.path, `${index}-${architecture}`);
        const pull = ['copy', '--src-tls-verify=false', `--override-arch=${architecture}`, `docker://${image}`];
        await run(['skopeo', ...pull, `dir:${pulled}`]);
        const { layers } = JSON.parse(await readFile(join(pulled, 'manifest.json'), 'utf8')) as {
          layers: { digest: string }[];
        };
        for (const { digest } of layers) await run(['tar', '-xzf', digest.replace('sha256:', '')], { cwd: pulled });
        // e_machine in the ELF header.
        const machine = (await readFile(join(pulled, 'usr/local/bin/node'))).readUInt16LE(18);
        assert.equal(machine, { amd64: 62, arm64: 183 }[architecture]);
        assert.equal((await readdir(pulled)).includes('package.yaml'), image === functionPackage);
        if (architecture !== ownArchitecture) continue;
        const help = ['/usr/local/bin/node', '/opt/etcd-operator/lib/main.mjs', '--help'];
        assert.match(await run(['chroot', pulled, ...help]), /--metrics-address/);
      }
    }
  });
});
