/** A real Chromium, and what tests ask of every page in it. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import type { AxeResults } from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { run } from '../../scripts/lib/command.ts';
import { ensureProgram } from '../cluster/debian.ts';

/** Without these, the browser itself asks servers of its makers for updates. */
const QUIET = ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-quic'];

/** Other tests may need all processors meanwhile. */
export const PATIENCE_MS = 120_000;

export const startBrowser = async (): Promise<Browser> => {
  await ensureProgram('chromium', 'chromium', console.log);
  const executablePath = (await run(['sh', '-c', 'command -v chromium'])).trim();
  return chromium.launch({ executablePath, args: QUIET });
};

/** `wrong` gets requests to other servers, errors, and what the browser complains about. */
export type Opened = { readonly page: Page; readonly wrong: readonly string[] };

export const openIn = async (browser: Browser, address: string, options: BrowserContextOptions): Promise<Opened> => {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(PATIENCE_MS);
  const page = await context.newPage();
  const wrong: string[] = [];
  const { origin } = new URL(address);
  page.on('request', (request) => {
    const { protocol, origin: asked } = new URL(request.url());
    if (asked !== origin && protocol !== 'data:') wrong.push(`asked ${request.url()}`);
  });
  page.on('console', (message) => wrong.push(`said ${message.text()}`));
  page.on('pageerror', (error) => wrong.push(`failed: ${error.message}`));
  await page.goto(address);
  return { page, wrong };
};

export const barriers = async (page: Page): Promise<string[]> => {
  await page.evaluate(await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const { violations } = (await page.evaluate('axe.run()')) as AxeResults;
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html}: ${failureSummary}`),
  );
};

export const isTooWide = (page: Page): Promise<boolean> =>
  page.evaluate('document.documentElement.scrollWidth > document.documentElement.clientWidth');

/** The address that `kubectl etcd ui` prints when it has started. */
export const addressFrom = async ({ stdout }: ChildProcess): Promise<string> => {
  assert.ok(stdout);
  const [said] = await once(stdout, 'data');
  return /http:\S+/.exec(String(said))?.[0] ?? assert.fail(`no address in ${said}`);
};
