import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { access, cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { allWrongImports, wrongImports } from './imports.ts';

const root = join(import.meta.dirname, '..');

describe('import rules', () => {
  const members = 'runtime/core/bootstrap/rules.ts';
  it('allow imports from the same layer and from lower layers', () => {
    const down = [`import { named } from '../cluster/rule.ts';`, `import { allPods } from './foreign-members.ts';`];
    assert.deepEqual(wrongImports(members, down.join('\n')), []);
  });
  it('reject imports from a higher layer, even of a type', () => {
    assert.deepEqual(wrongImports(members, `import type {\n  Consent,\n} from '../quorum-loss/confirmation.ts';`), [
      `${members} imports runtime/core/quorum-loss/confirmation.ts, which is above it in LAYERS: move the shared code down to bootstrap`,
    ]);
    for (const source of [
      `import { observe } from '../../controllers/observe/observe.ts';`,
      `export * from '../../controllers/observe/observe.ts';`,
      `const { observe } = await import('../../controllers/observe/observe.ts');`,
    ]) {
      assert.match(wrongImports(members, source).join(), /is above it in LAYERS: move the shared code down to core/);
    }
  });
  it('isolate the plugin from the operator', () => {
    assert.match(
      wrongImports('runtime/core/plan.ts', `import { judge } from '../../kubectl/cluster/health.ts';`).join(),
      /kubectl\/ must not be imported from outside/,
    );
    assert.match(
      wrongImports('kubectl/cluster/health.ts', `import { plan } from '../../runtime/core/plan.ts';`).join(),
      /kubectl\/ may import only api\//,
    );
    assert.deepEqual(wrongImports('kubectl/cluster/health.ts', `import { REASONS } from '../../api/reasons.ts';`), []);
  });
  it('allow the plugin to load the operator rules only lazily', () => {
    const rules = `import { plan } from '../../runtime/core/plan.ts';`;
    assert.deepEqual(wrongImports('kubectl/simulate/simulate.ts', rules), []);
    const command = 'kubectl/commands/plan/command.ts';
    for (const lazy of [
      `import type { Installed } from '../../simulate/simulate.ts';`,
      `const { foresee } = await import('../../lazy.ts');`,
    ]) {
      assert.deepEqual(wrongImports(command, lazy), []);
    }
    assert.match(
      wrongImports(command, `import { foresee } from '../../lazy.ts';`).join(),
      /loads kubectl\/lazy\.ts at every start/,
    );
  });
  it('reject imports of runtime/ from functions/, except in tests', () => {
    const source = `import type { Clock } from '../../runtime/ports/clock.ts';`;
    assert.deepEqual(wrongImports('functions/server/runner.ts', source), [
      'functions/server/runner.ts imports runtime/ports/clock.ts, but functions/ must not import runtime/: move the shared code to api/',
    ]);
    assert.deepEqual(wrongImports('functions/server/runner.test.ts', source), []);
  });
  it('reject imports of test/ from scripts/, except in tests', () => {
    const source = `import { connect } from '../../test/tools/cluster/cluster.ts';`;
    for (const path of ['scripts/release/build.ts', 'scripts/lib/builds.ts']) {
      assert.deepEqual(wrongImports(path, source), [
        `${path} imports test/tools/cluster/cluster.ts, but scripts/ must not import test/: move the shared code to scripts/lib/`,
      ]);
    }
    assert.deepEqual(wrongImports('scripts/release/build.test.ts', source), []);
    assert.deepEqual(wrongImports('scripts/release/build.ts', `import { run } from '../lib/command.ts';`), []);
  });
  it('require a new directory to be listed as a layer', () => {
    assert.match(wrongImports('runtime/core/policy/limits.ts', '').join(), /limits\.ts: add policy to LAYERS/);
  });
  it('hold in this repository', async () => {
    assert.deepEqual(await allWrongImports(root), []);
  });
});

describe('the linter', () => {
  /** Lints sources with this repository's settings. @returns the rules that each path violates */
  const lint = async (sources: Readonly<Record<string, string>>): Promise<Record<string, string[]>> => {
    const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-lint-'));
    try {
      for (const file of ['biome.json', 'scripts/pure.grit']) await cp(join(root, file), join(directory, file));
      for (const [path, source] of Object.entries(sources)) {
        // Fails if a directory was renamed, because biome.json would then no longer cover it.
        await access(join(root, dirname(path)));
        await mkdir(dirname(join(directory, path)), { recursive: true });
        await writeFile(join(directory, path), source);
      }
      const options = [
        '--vcs-enabled=false',
        '--diagnostic-level=error',
        '--max-diagnostics=none',
        '--reporter=github',
      ];
      const { stdout } = spawnSync(join(root, 'node_modules/.bin/biome'), ['lint', ...options], {
        cwd: directory,
        encoding: 'utf8',
      });
      const broken: Record<string, string[]> = {};
      for (const [, rule = '', path = ''] of stdout.matchAll(/^::error title=([^,]+),file=([^,]+)/gm)) {
        broken[relative(directory, path)] = [...(broken[relative(directory, path)] ?? []), rule];
      }
      return broken;
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  };

  const sideEffects: Readonly<Record<string, readonly [source: string, rule: string]>> = {
    'a Node module': [`export { readFile } from 'node:fs';`, 'lint/style/noRestrictedImports'],
    'a Node type': [`export type { Stats } from 'node:fs';`, 'lint/style/noRestrictedImports'],
    'a side-effect import': [`import 'pino';`, 'lint/style/noRestrictedImports'],
    'a package by dynamic import': [`export const etcd = await import('etcd3');`, 'lint/style/noRestrictedImports'],
    'an adapter': [`export * from '../adapters/system-clock.ts';`, 'lint/style/noRestrictedImports'],
    'the function server': [`export * from '../server/listener.ts';`, 'lint/style/noRestrictedImports'],
    'the environment': ['export const debug = process.env.DEBUG;', 'lint/style/noRestrictedGlobals'],
    'the network': [`export const answer = await fetch('http://x');`, 'lint/style/noRestrictedGlobals'],
    output: ['console.log(1);', 'lint/style/noRestrictedGlobals'],
    'the clock': ['export const now = Date.now();', 'plugin'],
    'the current date': ['export const now = new Date();', 'plugin'],
    randomness: ['export const token = Math.random();', 'plugin'],
  };
  const violationsIn = (directories: readonly string[]): { path: string; source: string; rule: string }[] =>
    directories.flatMap((directory) =>
      Object.entries(sideEffects).map(([what, [source, rule]]) => ({ path: `${directory}/${what}.ts`, source, rule })),
    );

  it('allows no side effects in pure code', async () => {
    const violations = violationsIn([
      'api',
      'functions/composing',
      'functions/members',
      'kubectl/cluster',
      'runtime/core',
      'runtime/ports',
    ]);
    const found = await lint(Object.fromEntries(violations.map(({ path, source }) => [path, source])));
    assert.deepEqual(found, Object.fromEntries(violations.map(({ path, rule }) => [path, [rule]])));
  });

  it('allows side effects in all other code', async () => {
    const violations = violationsIn(['functions/server', 'runtime/adapters']);
    assert.deepEqual(await lint(Object.fromEntries(violations.map(({ path, source }) => [path, source]))), {});
  });

  it('allows Kubernetes types, port types and a given timestamp in pure code', async () => {
    const source = [
      `export type { Pod } from 'kubernetes-types/core/v1.js';`,
      `export type { Clock } from '../ports/clock.ts';`,
      'export const date = (at: number): string => new Date(at).toISOString();',
    ];
    assert.deepEqual(await lint({ 'runtime/core/plan.ts': source.join('\n') }), {});
  });

  it('finds import cycles', async () => {
    const cycle = {
      'runtime/core/a.ts': `import { b } from './b.ts';\nexport const a = (): number => b();`,
      'runtime/core/b.ts': `import { a } from './a.ts';\nexport const b = (): number => a();`,
    };
    const rule = ['lint/suspicious/noImportCycles'];
    assert.deepEqual(await lint(cycle), { 'runtime/core/a.ts': rule, 'runtime/core/b.ts': rule });
  });
});
