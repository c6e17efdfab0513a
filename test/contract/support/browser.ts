/** Starts a real Chromium, and provides the checks that every page must pass. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import type { AxeResults } from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { run } from '../../../scripts/lib/command.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';

/** These flags stop Chromium's own update and sync requests. */
const OFFLINE_FLAGS = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
];

/** Generous, because other tests may be using all CPUs. */
export const BROWSER_TIMEOUT_MS = 120_000;

export const startBrowser = async (): Promise<Browser> => {
  await ensureProgram('chromium', 'chromium', console.log);
  const executablePath = (await run(['sh', '-c', 'command -v chromium'])).trim();
  return chromium.launch({ executablePath, args: OFFLINE_FLAGS });
};

/** `wrong` collects cross-origin requests, uncaught errors and console messages. */
export type OpenedPage = { readonly page: Page; readonly problems: readonly string[] };

export const openPage = async (
  browser: Browser,
  address: string,
  options: BrowserContextOptions,
): Promise<OpenedPage> => {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(BROWSER_TIMEOUT_MS);
  const page = await context.newPage();
  const wrong: string[] = [];
  const { origin } = new URL(address);
  page.on('request', (request) => {
    const { protocol, origin: requested } = new URL(request.url());
    if (requested !== origin && protocol !== 'data:') wrong.push(`request to ${request.url()}`);
  });
  page.on('console', (message) => wrong.push(`console: ${message.text()}`));
  page.on('pageerror', (error) => wrong.push(`uncaught error: ${error.message}`));
  await page.goto(address);
  return { page, problems: wrong };
};

export const axeViolations = async (page: Page): Promise<string[]> => {
  await page.evaluate(await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const { violations } = (await page.evaluate('axe.run()')) as AxeResults;
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html}: ${failureSummary}`),
  );
};

export const isTooWide = (page: Page): Promise<boolean> =>
  page.evaluate('document.documentElement.scrollWidth > document.documentElement.clientWidth');

/** Reads the URL that `kubectl etcd ui` prints on startup. */
export const readPageUrl = async ({ stdout }: ChildProcess): Promise<string> => {
  assert.ok(stdout);
  const [output] = await once(stdout, 'data');
  return /http:\S+/.exec(String(output))?.[0] ?? assert.fail(`no URL in ${output}`);
};
