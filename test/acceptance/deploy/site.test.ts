/** Builds the documentation site and tests it in a real browser. Screenshots are saved in build/site-pictures. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { BrowserContextOptions } from 'playwright-core';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { axeViolations, isTooWide, openPage, startBrowser } from '../../contract/support/browser.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { freePorts } from '../../tools/free-ports.ts';

const built = join(root, 'build/site');
await run(['npm', 'run', 'site'], { cwd: root, timeoutMs: 900_000 });
const pages = await Array.fromAsync(glob('**/*.html', { cwd: built }));
const browser = await startBrowser();
const [port] = await freePorts(1);
const address = `http://127.0.0.1:${port}/`;
const server = spawn(process.execPath, ['node_modules/.bin/vitepress', 'preview', `--port=${port}`], {
  cwd: join(root, 'site'),
  stdio: 'ignore',
});
after(async () => {
  server.kill();
  await browser.close();
});
await eventually('the site is served', () => fetch(address));

test('every internal link points to an existing page and anchor', async (t) => {
  const texts = new Map<string, string>();
  for (const page of pages) texts.set(`/${page}`, await readFile(join(built, page), 'utf8'));
  const links = [...texts].flatMap(([page, text]) =>
    [...text.matchAll(/<a [^>]*href="(?!\w+:)([^"]+)"/g)].map(([, href = '']) => ({ page, href })),
  );
  const broken = links.filter(({ page, href }) => {
    const { pathname, hash } = new URL(href, new URL(page, address));
    const text = texts.get(pathname.replace(/\/$/, '/index.html'));
    return text === undefined || (hash !== '' && !text.includes(`id="${decodeURIComponent(hash.slice(1))}"`));
  });
  t.diagnostic(`${pages.length} pages, ${links.length} links`);
  assert.ok(links.length > 1_000);
  assert.deepEqual(broken, []);
});

const screens: Readonly<Record<string, BrowserContextOptions>> = {
  light: { colorScheme: 'light', viewport: { width: 1280, height: 900 } },
  dark: { colorScheme: 'dark', viewport: { width: 1280, height: 900 } },
  phone: { viewport: { width: 360, height: 900 } },
};

for (const [screen, options] of Object.entries(screens)) {
  test(`${screen}: pages fit the screen, pass the accessibility checks, and make no third-party requests`, async () => {
    const { page, problems: wrong } = await openPage(browser, address, { ...options, reducedMotion: 'reduce' });
    const found: string[] = [];
    for (const path of [
      'index.html',
      'alerts.html#etcdleaderunstable',
      'guides/gitops.html',
      'runbooks/node-failure.html',
      'reference/api/etcddefrag.html#spec',
    ]) {
      await page.goto(address + path, { waitUntil: 'networkidle' });
      await page.screenshot({ path: join(root, `build/site-pictures/${screen}-${/^\w+/.exec(path)}.png`) });
      assert.equal(await isTooWide(page), false, path);
      found.push(...(await axeViolations(page)));
    }
    assert.deepEqual([...new Set(found), ...wrong], []);
    await page.close();
  });
}

test('search ranks the relevant page first and makes no third-party requests', async () => {
  const { page, problems: wrong } = await openPage(browser, address, {});
  await page.waitForLoadState('networkidle');
  await page.getByRole('button', { name: 'Search' }).click();
  const first = page.locator('a.result').first();
  for (const [query, response] of [
    ['node failure', /node-failure/],
    ['database space exceeded', /database-full/],
    ['EtcdDiskSlow', /alerts.html#etcddiskslow/],
  ] as const) {
    await page.locator('#localsearch-input').fill(query);
    await eventually(query, async () => assert.match((await first.getAttribute('href')) ?? '', response));
  }
  await page.screenshot({ path: join(root, 'build/site-pictures/search.png') });
  assert.deepEqual(wrong, []);
});
