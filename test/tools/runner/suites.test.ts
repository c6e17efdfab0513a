import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, delimiter, join, relative } from 'node:path';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import manifest from '../../../package.json' with { type: 'json' };
import { type FileSet, findFiles, longSuites, type Part, partLevel, parts, root, selectParts } from './suites.ts';

const fileSets = ({ groups }: Part): FileSet[] =>
  groups === 'check' ? [] : groups.flatMap(({ files, loaders }) => (loaders ? [loaders.loads, ...files] : files));

describe('test files', () => {
  test('each belongs to exactly one level or long suite', () => {
    const owners = new Map(findFiles({ include: ['**/*.{test,variant}.ts'] }, true).map((file) => [file, 0]));
    assert.ok(owners.has(import.meta.filename));
    for (const set of [...parts.flatMap(fileSets), ...Object.values(longSuites)]) {
      for (const file of findFiles(set, true)) owners.set(file, (owners.get(file) ?? 0) + 1);
    }
    const wrong = [...owners].filter(([, count]) => count !== 1);
    assert.deepEqual(
      wrong.map(([file, count]) => `${relative(root, file)} is listed ${count} times in test/tools/runner/suites.ts`),
      [],
    );
  });

  test('every pattern matches a file, so a rename cannot silently move a test to another part', () => {
    const patterns = parts.flatMap(fileSets).flatMap(({ include }) => include);
    // Expands the first pair of braces if it lists names, as in `dir/{a,b}.test.ts`.
    const expanded = patterns.flatMap((pattern) => {
      const [, before, names, after] = /^([^{*]*)\{([^}]*)\}(.*)$/.exec(pattern) ?? [];
      return names === undefined ? [pattern] : names.split(',').map((name) => `${before}${name}${after}`);
    });
    assert.deepEqual(
      expanded.filter((pattern) => findFiles({ include: [pattern] }, true).length === 0),
      [],
    );
  });

  test('each level has a directory per feature, named like a directory of the source', () => {
    const source = findFiles({ include: ['{api,deploy,functions,kubectl,runtime,scripts}/**/*'] });
    const features = new Set(source.flatMap((file) => relative(root, file).split('/').slice(0, -1)));
    const others = ['combined', 'faults', 'gitops', 'model', 'restricted', 'scenarios', 'stored'];
    const tests = findFiles(
      { include: ['test/{acceptance,contract,e2e,simulated,unit}/**/*.{test,variant,crashes}.ts'] },
      true,
    );
    const misplaced = tests
      .map((file) => relative(root, file))
      .filter((file) => ![...features, ...others].includes(file.split('/')[2] ?? ''));
    assert.deepEqual(misplaced, []);
  });

  test('no describe of the shared processes is async, because its hooks would apply to all their tests', () => {
    const shared = parts.filter(({ name }) => name === 'unit').flatMap(fileSets);
    const isAsync = (file: string): boolean => /^ *describe\(.*async \(/m.test(readFileSync(file, 'utf8'));
    assert.deepEqual(shared.flatMap((set) => findFiles(set)).filter(isAsync), []);
  });

  test('the acceptance tests have different names', () => {
    const names = findFiles(longSuites.acceptance).map((file) => basename(file));
    assert.equal(new Set(names).size, names.length);
  });

  test('files that contain only variants run only with --variants', () => {
    const set = { include: ['test/e2e/**/*.variant.ts'] };
    assert.deepEqual(findFiles(set), []);
    assert.notDeepEqual(findFiles(set, true), []);
  });

  test('each part runs in a job of the checks workflow', async () => {
    const { jobs } = parse(await readFile(join(root, '.github/workflows/checks.yaml'), 'utf8'));
    const inJobs: string[] = jobs.test.strategy.matrix.parts.flatMap((line: string) => line.split(' '));
    assert.deepEqual(inJobs.toSorted(), [...new Set(parts.map(({ name }) => name))].toSorted());
  });

  test('each long suite has an npm script', () => {
    for (const name of Object.keys(longSuites)) assert.ok(name in manifest.scripts, name);
  });
});

describe('selectParts', () => {
  const none = { names: [], integration: false, variants: false };

  test('selects the Node-only parts by default, and all others with --integration', () => {
    const [node, integration] = [selectParts(none), selectParts({ ...none, integration: true })];
    assert.ok(node.every(({ requires }) => requires === 'node'));
    assert.deepEqual([...node, ...integration], parts);
    assert.deepEqual(selectParts({ ...none, integration: true, variants: true }), integration);
  });

  test('selects both levels with --variants', () => {
    assert.deepEqual(selectParts({ ...none, variants: true }), parts);
  });

  test('selects named parts of either level', () => {
    assert.deepEqual(selectParts({ ...none, names: ['unit', 'contract'] }).map(partLevel), ['node', 'integration']);
    for (const name of ['check', 'unit', 'bundles', 'schema', 'golden', 'contract', 'e2e', 'faults']) {
      assert.deepEqual([...new Set(selectParts({ ...none, names: [name] }).map((part) => part.name))], [name]);
    }
  });

  test('rejects an unknown name', () => {
    assert.throws(() => selectParts({ ...none, names: ['unit', 'units'] }), /unknown part units; the parts are check,/);
  });
});

describe('.ci/run', () => {
  /** Runs the script with a fake npm that logs its arguments, and fails if they start with `failing`. */
  async function runCi(args: readonly string[], failing = 'none'): Promise<unknown> {
    const bin = await mkdtemp(join(tmpdir(), 'ci-run-'));
    try {
      const npm = `echo "$*" >> '${bin}/calls'
        case "$*" in ${failing}*) echo '3 passed, 2 failed'; exit 1;; *) echo '5 passed, 0 failed';; esac`;
      await writeFile(join(bin, 'npm'), `#!/bin/sh\n${npm}\n`, { mode: 0o755 });
      await writeFile(join(bin, 'node'), '#!/bin/sh\n', { mode: 0o755 });
      const env = { PATH: `${bin}${delimiter}${process.env.PATH}` };
      const { status, stdout } = spawnSync(join(root, '.ci/run'), args, { env, encoding: 'utf8' });
      const calls = (await readFile(join(bin, 'calls'), 'utf8')).trim().split('\n');
      return { status, calls, lastLine: stdout.trim().split('\n').at(-1) };
    } finally {
      await rm(bin, { recursive: true });
    }
  }

  test('runs both levels and prints their total', async () => {
    assert.deepEqual(await runCi(['--variants']), {
      status: 0,
      calls: ['test', 'run test:integration -- --variants'],
      lastLine: '10 passed, 0 failed',
    });
  });

  for (const failing of ['test', 'run']) {
    test(`runs both levels and fails if "npm ${failing}" fails`, async () => {
      const calls = ['test', 'run test:integration --'];
      assert.deepEqual(await runCi([], failing), { status: 1, calls, lastLine: '8 passed, 2 failed' });
    });
  }

  test('runs only the named parts', async () => {
    assert.deepEqual(await runCi(['unit']), { status: 0, calls: ['test -- unit'], lastLine: '5 passed, 0 failed' });
  });
});
