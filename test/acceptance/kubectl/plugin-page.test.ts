/** Watches the `kubectl etcd ui` page in three browser windows while a real member loses its data and is replaced. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { axeViolations, isTooWide, openPage, readPageUrl, startBrowser } from '../../contract/support/browser.ts';
import { etcdCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';
import { killAfter, moveDataAside, volumeOf } from '../../e2e/support/volume.ts';
import { openTerminal } from './terminal.ts';

const SCREENS: Readonly<Record<string, BrowserContextOptions>> = {
  light: { colorScheme: 'light' },
  dark: { colorScheme: 'dark' },
  phone: { viewport: { width: 360, height: 740 } },
};

const assertRejections = async (address: string): Promise<void> => {
  const { origin, hash } = new URL(address);
  const token = { authorization: `Bearer ${hash.slice(1)}` };
  const codes = [token, {}, { ...token, host: 'evil.example' }, { ...token, origin: 'https://evil.example' }].map(
    async (headers) => {
      const [response] = await once(get(`${origin}/clusters`, { headers }), 'response');
      return response.resume().statusCode;
    },
  );
  assert.deepEqual(await Promise.all(codes), [200, 401, 421, 403]);
};

/** Opens the only cluster with the keyboard. The returned function waits for a state, takes a screenshot and checks the page. */
const openWindow = async (
  browser: Browser,
  address: string,
  options: BrowserContextOptions,
  screenshotPrefix: string,
) => {
  const { page, problems: wrong } = await openPage(browser, address, options);
  await page.getByRole('link', { name: 'demo', exact: true }).waitFor();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  return async (stage: string, state: string, text: RegExp): Promise<void> => {
    await page.getByText(text).first().waitFor();
    await page.getByRole('status').getByText(state).waitFor();
    await page.screenshot({ path: `${screenshotPrefix}-${stage}.png`, fullPage: true, caret: 'initial' });
    assert.deepEqual([await axeViolations(page), await isTooWide(page), wrong], [[], false, []]);
  };
};

test(
  'the page follows a member that is killed and replaced',
  inNamespace('page', async (ns, t) => {
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo', { deadlineMs: 240_000 });
    const { env } = await openTerminal(ns, t, 'edit');
    const plugin = spawn('kubectl', ['etcd', 'ui'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
    t.after(() => plugin.kill());
    const address = await readPageUrl(plugin);
    await assertRejections(address);
    await using browser = await startBrowser();
    const screenshots = await mkdtemp(join(tmpdir(), 'kubectl-etcd-screenshots-'));
    t.diagnostic(`the screenshots are in ${screenshots}`);
    const windows = await Promise.all(
      Object.entries(SCREENS).map(([name, options]) => openWindow(browser, address, options, join(screenshots, name))),
    );
    await Promise.all(windows.map((expectState) => expectState('before', 'healthy', /3 of 3/)));

    const { metadata } = await podOf(ns, 'demo-1');
    const volume = await volumeOf(ns, 'demo-1');
    await killAfter(metadata, async () => void (await moveDataAside(volume)));
    await Promise.all(windows.map((expectState) => expectState('killed', 'degraded', /Volume empty/)));
    await Promise.all(windows.map((expectState) => expectState('replaced', 'healthy', /Add member demo-1/)));
    assert.notEqual((await podOf(ns, 'demo-1')).metadata.name, metadata.name);
  }),
);
