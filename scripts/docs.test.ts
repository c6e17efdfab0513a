import assert from 'node:assert/strict';
import { glob, readFile, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { concurrentFaults, serialFaults } from '../test/acceptance/kubectl/faults/table.ts';
import { helmVersions, kubernetesVersions, memberEtcdVersions, oldestKubernetes, versions } from './lib/versions.ts';
import { anchorOf } from './site.ts';

const root = join(import.meta.dirname, '..');
const read = (path: string): Promise<string> => readFile(join(root, path), 'utf8');

const pages: string[] = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md'];
for await (const page of glob('docs/**/*.md', { cwd: root })) pages.push(page);

type Link = { readonly page: string; readonly target: string };

/** The links to other places in the repository. Links inside code examples do not count. */
const linksOf = (page: string, text: string): Link[] =>
  [...text.replaceAll(/^```[\s\S]*?^```|`[^`\n]*`/gm, '').matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, target = '']) => ({ page, target }))
    .filter(({ target }) => !/^[a-z]+:/.test(target));

const links = (await Promise.all(pages.map(async (page) => linksOf(page, await read(page))))).flat();

const exists = async (page: string, target: string): Promise<boolean> => {
  const [path = '', anchor] = target.split('#');
  const file = path === '' ? page : join(dirname(page), path);
  const found = await stat(join(root, file)).catch(() => undefined);
  if (found === undefined || anchor === undefined) return found !== undefined;
  return [...(await read(file)).matchAll(/^#+ (.*)$/gm)].some(([, heading = '']) => anchorOf(heading) === anchor);
};

test('every link leads to an existing file and heading', async () => {
  const broken: string[] = [];
  for (const { page, target } of links) if (!(await exists(page, target))) broken.push(`${page}: ${target}`);
  assert.ok(links.length > 50, `${links.length} links`);
  assert.deepEqual(broken, []);
});

test('every page is reachable from the README', () => {
  const reached = new Set(['README.md']);
  // This loop also visits the pages that it adds to the set.
  for (const page of reached) {
    for (const link of links) {
      if (link.page === page) reached.add(relative('.', join(dirname(page), link.target.split('#')[0] ?? '')));
    }
  }
  assert.deepEqual(
    pages.filter((page) => !reached.has(page)),
    [],
  );
});

test('every documentation path that the source mentions exists, with its heading', async () => {
  const broken: string[] = [];
  const sources = glob('{api,compositions,deploy,examples,functions,kubectl,runtime,xrds}/**/*.{ts,yaml,txt,lua,sh}', {
    cwd: root,
  });
  for await (const file of sources) {
    if (file.endsWith('.test.ts')) continue;
    for (const [target] of (await read(file)).matchAll(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g)) {
      if (!(await exists('README.md', target))) broken.push(`${file}: ${target}`);
    }
  }
  assert.deepEqual(broken, []);
});

test('messages and field descriptions name a page by its URL, because their readers have no checkout', async () => {
  const bare: string[] = [];
  // The plugin turns paths into URLs when it prints them.
  for await (const file of glob('{api,deploy,functions,runtime,xrds}/**/*.{ts,yaml,txt,sh}', { cwd: root })) {
    if (/\.(test|fixture)\.ts$/.test(file)) continue;
    const lines = (await read(file)).split('\n').filter((line) => !/^\s*(\/\/|\/?\*|#)/.test(line));
    bare.push(...lines.filter((line) => /(?<![/}])\bdocs\/[\w/-]+\.md/.test(line)).map((line) => `${file}: ${line}`));
  }
  assert.deepEqual(bare, []);
});

test('the page about the installation names the versions that the tests run', async () => {
  const [, table = ''] =
    /^## What you need\n([\s\S]*?)\n\n[^|]/m.exec(await read('docs/getting-started/installation.md')) ?? [];
  const tested = table
    .split('\n')
    .slice(3)
    .map((row) => row.split('|').at(-3)?.trim());
  assert.deepEqual(tested, [
    versions.kubernetes,
    oldestKubernetes,
    kubernetesVersions.slice(1, -1).join(', '),
    versions.crossplane,
    memberEtcdVersions.join(', '),
    versions.certManager,
    Object.values(helmVersions).join(', '),
  ]);
  assert.ok(table.includes(`| ${helmVersions.oldest} or later |`));
});

test('every npm script that a page names exists', async () => {
  const { scripts } = JSON.parse(await read('package.json')) as { scripts: object };
  const text = (await Promise.all(pages.map(read))).join('\n');
  const named = [...text.matchAll(/npm run (?:--silent )?([a-z][\w:-]*)/g)].map(([, name = '']) => name);
  assert.ok(named.length > 20, `${named.length} commands`);
  assert.deepEqual(
    named.filter((name) => !(name in scripts)),
    [],
  );
});

test('the suite plugin-explain injects every fault that has a third-level heading in a runbook', async () => {
  const runbooks = await Promise.all(pages.filter((page) => page.startsWith('docs/runbooks/')).map(read));
  const described = [...runbooks.join('\n').matchAll(/^### (.*)$/gm)].map(([, fault]) => fault);
  assert.deepEqual(Object.keys({ ...concurrentFaults, ...serialFaults }).toSorted(), described.toSorted());
});
