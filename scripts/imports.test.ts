import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { access, cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { allWrongImports, wrongImports } from './imports.ts';

const root = join(import.meta.dirname, '..');

describe('rooms', () => {
  const members = 'runtime/core/bootstrap/rules.ts';
  it('are imported from above, and within themselves', () => {
    const down = [`import { named } from '../cluster/rule.ts';`, `import { allPods } from './standing.ts';`];
    assert.deepEqual(wrongImports(members, down.join('\n')), []);
  });
  it('are not imported from below, not even for a type, since that would make a circle', () => {
    assert.deepEqual(wrongImports(members, `import type {\n  Consent,\n} from '../quorum-loss/consent.ts';`), [
      `${members} imports runtime/core/quorum-loss/consent.ts, which is above it in the list ROOMS: move what both need down to bootstrap`,
    ]);
    for (const source of [
      `import { observe } from '../../controllers/observe/observe.ts';`,
      `export * from '../../controllers/observe/observe.ts';`,
      `const { observe } = await import('../../controllers/observe/observe.ts');`,
    ]) {
      assert.match(
        wrongImports(members, source).join(),
        /is above it in the list ROOMS: move what both need down to core/,
      );
    }
  });
  it('are closed to all other folders if they are for the machines of people', () => {
    assert.match(
      wrongImports('runtime/core/plan.ts', `import { judge } from '../../kubectl/cluster/health.ts';`).join(),
      /nothing outside kubectl\/ may do that/,
    );
    assert.match(
      wrongImports('kubectl/cluster/health.ts', `import { plan } from '../../runtime/core/plan.ts';`).join(),
      /kubectl\/ may import only api\//,
    );
    assert.deepEqual(wrongImports('kubectl/cluster/health.ts', `import { REASONS } from '../../api/reasons.ts';`), []);
  });
  it('hold the rules of the operator for one command of kubectl, which loads them when it needs them', () => {
    const rules = `import { plan } from '../../runtime/core/plan.ts';`;
    assert.deepEqual(wrongImports('kubectl/simulate/simulate.ts', rules), []);
    const command = 'kubectl/commands/plan/command.ts';
    for (const late of [
      `import type { Installed } from '../../simulate/simulate.ts';`,
      `const { foresee } = await import('../../lazy.ts');`,
    ]) {
      assert.deepEqual(wrongImports(command, late), []);
    }
    assert.match(
      wrongImports(command, `import { foresee } from '../../lazy.ts';`).join(),
      /loads kubectl\/lazy\.ts at each start/,
    );
  });
  it('are all in the list, so that a new one gets its place', () => {
    assert.match(wrongImports('runtime/core/policy/limits.ts', '').join(), /limits\.ts: add policy to ROOMS/);
  });
  it('are kept in this repository', async () => {
    assert.deepEqual(await allWrongImports(root), []);
  });
});

describe('the linter', () => {
  /** Lints sources with this repository's settings. @returns the rules that each path breaks */
  const lint = async (sources: Readonly<Record<string, string>>): Promise<Record<string, string[]>> => {
    const folder = await mkdtemp(join(tmpdir(), 'etcd-operator-lint-'));
    try {
      for (const file of ['biome.json', 'scripts/pure.grit']) await cp(join(root, file), join(folder, file));
      for (const [path, source] of Object.entries(sources)) {
        // Fails if a folder was renamed. biome.json would no longer name it, and the linter would find nothing here.
        await access(join(root, dirname(path)));
        await mkdir(dirname(join(folder, path)), { recursive: true });
        await writeFile(join(folder, path), source);
      }
      const options = [
        '--vcs-enabled=false',
        '--diagnostic-level=error',
        '--max-diagnostics=none',
        '--reporter=github',
      ];
      const { stdout } = spawnSync(join(root, 'node_modules/.bin/biome'), ['lint', ...options], {
        cwd: folder,
        encoding: 'utf8',
      });
      const broken: Record<string, string[]> = {};
      for (const [, rule = '', path = ''] of stdout.matchAll(/^::error title=([^,]+),file=([^,]+)/gm)) {
        broken[relative(folder, path)] = [...(broken[relative(folder, path)] ?? []), rule];
      }
      return broken;
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  };

  const ofTheWorld: Readonly<Record<string, readonly [source: string, rule: string]>> = {
    'a module of Node': [`export { readFile } from 'node:fs';`, 'lint/style/noRestrictedImports'],
    'a type of Node': [`export type { Stats } from 'node:fs';`, 'lint/style/noRestrictedImports'],
    'a package for its effects': [`import 'pino';`, 'lint/style/noRestrictedImports'],
    'a package by dynamic import': [`export const etcd = await import('etcd3');`, 'lint/style/noRestrictedImports'],
    'an adapter': [`export * from '../adapters/system-clock.ts';`, 'lint/style/noRestrictedImports'],
    'the server of functions': [`export * from '../server/wire.ts';`, 'lint/style/noRestrictedImports'],
    'the environment': ['export const debug = process.env.DEBUG;', 'lint/style/noRestrictedGlobals'],
    'the network': [`export const answer = await fetch('http://x');`, 'lint/style/noRestrictedGlobals'],
    output: ['console.log(1);', 'lint/style/noRestrictedGlobals'],
    'the clock': ['export const now = Date.now();', 'plugin'],
    'the present as a date': ['export const now = new Date();', 'plugin'],
    chance: ['export const token = Math.random();', 'plugin'],
  };
  const plantedIn = (folders: readonly string[]): { path: string; source: string; rule: string }[] =>
    folders.flatMap((folder) =>
      Object.entries(ofTheWorld).map(([what, [source, rule]]) => ({ path: `${folder}/${what}.ts`, source, rule })),
    );

  it('allows no side effects in pure code', async () => {
    const planted = plantedIn([
      'api',
      'functions/composing',
      'functions/members',
      'kubectl/cluster',
      'runtime/core',
      'runtime/ports',
    ]);
    const found = await lint(Object.fromEntries(planted.map(({ path, source }) => [path, source])));
    assert.deepEqual(found, Object.fromEntries(planted.map(({ path, rule }) => [path, [rule]])));
  });

  it('allows side effects in all other code', async () => {
    const planted = plantedIn(['functions/server', 'runtime/adapters']);
    assert.deepEqual(await lint(Object.fromEntries(planted.map(({ path, source }) => [path, source]))), {});
  });

  it('allows pure code types of Kubernetes, shapes of ports and a given instant', async () => {
    const source = [
      `export type { Pod } from 'kubernetes-types/core/v1.js';`,
      `export type { Clock } from '../ports/clock.ts';`,
      'export const date = (at: number): string => new Date(at).toISOString();',
    ];
    assert.deepEqual(await lint({ 'runtime/core/plan.ts': source.join('\n') }), {});
  });

  it('finds files that import each other', async () => {
    const circle = {
      'runtime/core/a.ts': `import { b } from './b.ts';\nexport const a = (): number => b();`,
      'runtime/core/b.ts': `import { a } from './a.ts';\nexport const b = (): number => a();`,
    };
    const rule = ['lint/suspicious/noImportCycles'];
    assert.deepEqual(await lint(circle), { 'runtime/core/a.ts': rule, 'runtime/core/b.ts': rule });
  });
});
