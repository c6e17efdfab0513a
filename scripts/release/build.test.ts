import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { bundle, bundleEntry, directoryDigest, programs } from './bundle.ts';

describe('a bundle', () => {
  // Outside the repository, so that node_modules cannot supply a module that the bundle lacks.
  const out = mkdtempSync(join(tmpdir(), 'etcd-operator-bundle-'));
  before(async () => {
    for (const program of Object.values(programs)) await bundle(program, out);
  });
  after(() => rm(out, { recursive: true, force: true }));

  for (const { name } of Object.values(programs)) {
    test(`of ${name} starts without node_modules, because its image has none`, async () => {
      const { stdout } = await promisify(execFile)(process.execPath, [join(out, name, bundleEntry), '--help'], {
        cwd: out,
        env: {},
        timeout: 120_000,
      });
      assert.match(stdout, /--metrics-address/);
    });
  }

  test('is reproducible, since image tags are derived from its content', async () => {
    const again = await bundle(programs.function, join(out, 'again'));
    assert.equal(await directoryDigest(again), await directoryDigest(join(out, programs.function.name)));
  });

  test("of the controller has client-node's KubeConfig, but not its generated clients", async () => {
    const directory = join(out, programs.runtime.name, bundleEntry, '..');
    const files = await Promise.all((await readdir(directory)).map((file) => readFile(join(directory, file), 'utf8')));
    const has = (name: string): boolean => files.some((text) => text.includes(name));
    assert.deepEqual([has('loadFromCluster'), has('CoreV1Api')], [true, false]);
  });

  /** Returns the files of the runtime's bundle that contain the text, and those of them that `entry` loads at its start. */
  const filesWith = async (text: string, entry: string): Promise<{ all: string[]; eager: string[] }> => {
    const directory = join(out, programs.runtime.name, bundleEntry, '..');
    const read = (file: string): Promise<string> => readFile(join(directory, file), 'utf8');
    const loaded = new Set([entry]);
    // This loop also visits the files that it adds to the set.
    for (const file of loaded) {
      for (const [, name = ''] of (await read(file)).matchAll(/^(?:import|export)\b[^;]*?from "\.\/([^"]+)"/gm))
        loaded.add(name);
      for (const [, name = ''] of (await read(file)).matchAll(/^import "\.\/([^"]+)"/gm)) loaded.add(name);
    }
    const all = [];
    for (const file of await readdir(directory)) if ((await read(file)).includes(text)) all.push(file);
    return { all, eager: all.filter((file) => loaded.has(file)) };
  };

  for (const [entry, library, text] of [
    ['main.mjs', 'the tracing SDK', 'BatchSpanProcessor'],
    ['agent.mjs', "Azure's SDK", 'node_modules/@azure/storage-blob/'],
    ['agent.mjs', "Azure's identity library", 'node_modules/@azure/identity/'],
    ['agent.mjs', "Google's library", 'node_modules/google-auth-library/'],
  ] as const) {
    test(`loads ${library} on demand, to save memory and startup time`, async () => {
      const { all, eager } = await filesWith(text, entry);
      assert.ok(all.length > 0, `the bundle contains ${library}`);
      assert.deepEqual(eager, []);
      const urls = all.map((file) => pathToFileURL(join(out, programs.runtime.name, 'lib', file)));
      const script = urls.map((url) => `await import('${url}');`).join('');
      await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], { cwd: out, env: {} });
    });
  }
});
