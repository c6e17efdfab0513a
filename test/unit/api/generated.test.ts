import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, describe, it } from 'node:test';
import { findOutdatedFiles, renderGeneratedFiles, generate as runGenerate } from '../../../scripts/generated.ts';

const root = join(import.meta.dirname, '../../..');

/**
 * Runs the command in this process, because starting a process takes longer than the work. Returns its exit code and
 * error output.
 */
const generate = async (...args: string[]): Promise<{ code: number; stderr: string }> => {
  const errors: string[] = [];
  const code = await runGenerate(args, { log: () => {}, error: (line: string) => errors.push(line) });
  return { code, stderr: errors.join('\n') };
};

/** Runs `generate.ts` in a separate process, as a developer would. */
const generateInSubprocess = (...args: string[]): Promise<{ code: number; stderr: string }> =>
  new Promise((resolve) => {
    execFile(
      process.execPath,
      [join(root, 'scripts/generate.ts'), ...args],
      { timeout: 60_000 },
      (error, _, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code), stderr });
      },
    );
  });

describe('generated files', () => {
  const copy = mkdtempSync(join(tmpdir(), 'etcd-operator-generated-'));
  after(() => rm(copy, { recursive: true, force: true }));
  for (const part of ['xrds', 'runtime/crds', 'api', 'docs', 'deploy'])
    cpSync(join(root, part), join(copy, part), { recursive: true });

  it('are up to date with the XRD and the CRDs', async () => {
    const files = await renderGeneratedFiles(root);
    const kinds = [
      'certificateset',
      'cluster',
      'defrag',
      'defragpolicy',
      'member',
      'policy',
      'quorum',
      'restore',
      'snapshot',
      'snapshotschedule',
      'user',
    ];
    assert.deepEqual(
      [...files.keys()].filter((path) => /\.ts$|^docs\/reference\//.test(path)),
      [
        ...kinds.map((kind) => `api/generated/etcd${kind}.gen.ts`),
        ...kinds.map((kind) => `docs/reference/api/etcd${kind}.md`),
        'docs/reference/api/stores.md',
        'docs/reference/api.md',
        'docs/reference/conditions.md',
        'docs/reference/commands.md',
      ],
    );
    assert.deepEqual(await findOutdatedFiles(root, files), []);
  });

  it('describe the fields of a store on one page, which every store links to', async () => {
    const pages = [...(await renderGeneratedFiles(root))].filter(([path]) => path.startsWith('docs/reference/'));
    const mentioning = (words: string): string[] =>
      pages.filter(([, text]) => text.includes(words)).map(([path]) => basename(path, '.md'));
    assert.deepEqual(mentioning('s3.forcePathStyle'), ['stores']);
    assert.deepEqual(mentioning('source.snapshotRef.name'), ['etcdrestore']);
    assert.deepEqual(
      mentioning('Fields: [Stores](stores.md)'),
      ['cluster', 'quorum', 'restore', 'snapshot', 'snapshotschedule'].map((kind) => `etcd${kind}`),
    );
  });

  it('are not written if the schema has an etcd option that the operator does not pass to etcd', async () => {
    for (const path of ['xrds/etcdcluster.yaml', 'runtime/crds/etcdmember.yaml']) {
      const file = join(copy, path);
      const text = await readFile(file, 'utf8');
      const planted = text.replace(/^( *)quotaBackendBytes:$/m, '$1plantedOption: {type: integer}\n$&');
      assert.notEqual(planted, text);
      await writeFile(file, planted);
      for (const args of [['--check', copy], [copy]]) {
        const { code, stderr } = await generate(...args);
        assert.equal(code, 1);
        assert.match(stderr, new RegExp(`^${path}: spec.options.plantedOption would never reach etcd`));
        assert.match(stderr, /Add it there and run npm run generate/);
      }
      assert.equal(await readFile(file, 'utf8'), planted, 'the manual edit is preserved');
      await writeFile(file, text);
    }
  });

  it('are only listed by --check after a schema change, and are written without --check', async () => {
    const xrd = join(copy, 'xrds/etcdcluster.yaml');
    const text = await readFile(xrd, 'utf8');
    await writeFile(xrd, text.replace('Data storage of the members.', 'Where the data is.'));
    const types = join(copy, 'api/generated/etcdcluster.gen.ts');
    const before = await readFile(types, 'utf8');

    const checked = await generate('--check', copy);
    assert.equal(checked.code, 1);
    assert.match(
      checked.stderr,
      /api\/generated\/etcdcluster\.gen\.ts, docs\/reference\/api\/etcdcluster\.md; run npm run generate/,
    );
    assert.doesNotMatch(checked.stderr, /etcdmember/);
    assert.equal(await readFile(types, 'utf8'), before);

    assert.equal((await generate(copy)).code, 0);
    assert.match(await readFile(types, 'utf8'), /Where the data is\./);
    assert.equal((await generate('--check', copy)).code, 0);
  });

  it('include the store schema in each CRD, so a manual edit of one copy is reverted', async () => {
    const crd = join(copy, 'runtime/crds/etcdsnapshot.yaml');
    const text = await readFile(crd, 'utf8');
    await writeFile(crd, text.replace('description: Name of an existing bucket.', 'description: The bucket.'));

    const checked = await generate('--check', copy);
    assert.equal(checked.code, 1);
    assert.match(checked.stderr, /: runtime\/crds\/etcdsnapshot\.yaml; run npm run generate/);

    assert.equal((await generate(copy)).code, 0);
    assert.equal(await readFile(crd, 'utf8'), text);
  });

  it('are listed by --check if they are missing', async () => {
    await rm(join(copy, 'docs/reference/api.md'));
    const checked = await generateInSubprocess('--check', copy);
    assert.equal(checked.code, 1);
    assert.match(checked.stderr, /docs\/reference\/api\.md/);
  });
});
