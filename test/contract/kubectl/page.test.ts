/** Tests the `kubectl etcd ui` page in a real browser, with the bundled plugin and a kubeconfig. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { DOCS_BASE_URL } from '../../../api/docs.ts';
import { redirectHtml } from '../../../kubectl/commands/ui/open-browser.ts';
import { bundlePlugin } from '../../../scripts/release/plugin.ts';
import { type FakeKube, startFakeKube } from '../../tools/fakes/fake-kube.ts';
import { axeViolations, isTooWide, type OpenedPage, openPage, readPageUrl, startBrowser } from '../support/browser.ts';
import { eventually } from '../support/eventually.ts';
import { createMetricsProxy, loseMember, putClusters, XSS_PAYLOAD } from './page-clusters.ts';

let directory: string;
let fake: FakeKube;
let proxy: ReturnType<typeof createMetricsProxy>;
let plugin: ChildProcess;
let address: string;
let browser: Browser;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'kubectl-etcd-page-'));
  const path = await bundlePlugin(directory);
  fake = await startFakeKube();
  putClusters(fake);
  proxy = createMetricsProxy(fake).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const server = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const config = {
    'current-context': 'one',
    contexts: [{ name: 'one', context: { cluster: 'one', user: 'me', namespace: 'team-a' } }],
    clusters: [{ name: 'one', cluster: { server } }],
    users: [{ name: 'me', user: { token: 'secret' } }],
  };
  await writeFile(join(directory, 'config'), JSON.stringify(config));
  const env = { HOME: directory, KUBECONFIG: join(directory, 'config') };
  plugin = spawn(process.execPath, [path, 'ui'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  address = await readPageUrl(plugin);
  browser = await startBrowser();
});

after(async () => {
  await browser?.close();
  plugin?.kill('SIGKILL');
  proxy?.closeAllConnections();
  proxy?.close();
  await fake?.close();
  await rm(directory, { recursive: true, force: true });
});

const open = async (options: BrowserContextOptions): Promise<OpenedPage> => {
  const opened = await openPage(browser, address, options);
  await opened.page.getByRole('heading', { name: 'etcd clusters' }).waitFor();
  return opened;
};

const ALL_CLUSTERS = ['search', 'orders', 'demo', 'billing'];

const listed = (page: Page): Promise<string[]> => page.locator('.clusters a').allTextContents();

const nextRefresh = async (page: Page): Promise<void> => {
  const footer = (await page.getByText(/^Updated at/).textContent()) ?? '';
  await page.getByText(footer).waitFor({ state: 'detached' });
};

describe('the kubectl etcd ui page', () => {
  const screens: readonly (readonly [name: string, options: BrowserContextOptions])[] = [
    ['in light mode', { colorScheme: 'light' }],
    ['in dark mode', { colorScheme: 'dark' }],
    ['on a phone', { viewport: { width: 360, height: 740 } }],
    ['with forced colors', { forcedColors: 'active' }],
  ];
  for (const [name, options] of screens) {
    test(`passes axe ${name}, fits the screen, and makes no cross-origin requests`, async () => {
      const { page, problems: wrong } = await open(options);
      assert.deepEqual(await listed(page), ALL_CLUSTERS);
      assert.deepEqual(await axeViolations(page), []);
      assert.equal(await isTooWide(page), false);
      // The cluster without quorum has the longest diagnosis, and the other one has the most in its database section.
      for (const cluster of ['search', 'orders']) {
        await page.getByRole('link', { name: cluster, exact: true }).click();
        await page.getByRole('heading', { name: cluster, level: 1 }).waitFor();
        for (const details of await page.locator('summary').all()) await details.click();
        assert.deepEqual(await axeViolations(page), []);
        assert.equal(await isTooWide(page), false);
        await page.getByRole('link', { name: 'All clusters' }).click();
      }
      assert.deepEqual(wrong, []);
      await page.context().close();
    });
  }

  test('shows the windows, gaps and lag of a continuous backup', async () => {
    const { page } = await open({});
    await page.getByRole('link', { name: 'orders', exact: true }).click();
    await page.getByText(/with 1 gap .*Lag 1 s/).waitFor();
    const rows = await page.getByRole('table', { name: 'Restorable windows' }).textContent();
    assert.match(rows ?? '', /restorable.*81390 to 90440.*gap.*40 min.*restorable.*36412 to 81007/s);
    await page.context().close();
  });

  test('works with the keyboard alone and keeps the focus across refreshes', async () => {
    const { page } = await open({ permissions: ['clipboard-read', 'clipboard-write'] });
    const focused = (): Promise<unknown> => page.evaluate('document.activeElement.textContent.trim()');
    // The first two tab stops are the text filter and the state filter.
    for (const key of ['Tab', 'Tab', 'Tab']) await page.keyboard.press(key);
    assert.equal(await focused(), 'search');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'search', level: 1 }).waitFor();
    assert.equal(await focused(), 'search', 'the focus moves to the heading');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await eventually(async () => {
      assert.equal(await page.evaluate('navigator.clipboard.readText()'), 'kubectl get nodes');
    });
    await nextRefresh(page);
    assert.match(String(await focused()), /^Copy/);
    await page.context().close();
  });

  test('filters by text and state with the keyboard, and keeps the filter across refreshes and reloads', async () => {
    const { page, problems: wrong } = await open({});
    await page.keyboard.press('Tab');
    await page.keyboard.type('team');
    await nextRefresh(page);
    await page.keyboard.type('-a');
    assert.deepEqual(await listed(page), ['orders', 'demo']);
    await page.keyboard.press('Tab');
    await page.keyboard.press('ArrowRight');
    assert.deepEqual(await listed(page), ['orders']);
    assert.deepEqual(await axeViolations(page), []);
    await page.reload();
    await page.getByText('Showing 1 of 4 clusters.').waitFor();
    assert.equal(await page.getByRole('searchbox').inputValue(), 'team-a');
    assert.ok(await page.getByRole('radio', { name: 'Needs attention' }).isChecked());
    await page.getByRole('button', { name: 'Clear filter' }).press('Enter');
    assert.deepEqual(await listed(page), ALL_CLUSTERS);
    assert.equal(await page.evaluate('document.activeElement.type'), 'search');
    assert.deepEqual(wrong, []);
    await page.context().close();
  });

  test('does not show a new cluster as an outage', async () => {
    const { page } = await open({});
    assert.equal(await page.getByRole('status').textContent(), '2 of 4 clusters need attention.');
    await page.getByRole('link', { name: 'billing', exact: true }).click();
    await page.getByRole('status').getByText('creating', { exact: true }).waitFor();
    assert.equal(await page.locator('.mark.bad').count(), 0);
    await page.context().close();
  });

  test('shows the tighter limit, the largest prefixes, a readable timeline and links to the docs', async () => {
    const { page } = await open({});
    await page.getByRole('link', { name: 'orders', exact: true }).click();
    await page.getByRole('table', { name: 'Largest key prefixes' }).getByText('/registry/events/').waitFor();
    assert.equal(await page.locator('dt', { hasText: 'tighter limit' }).textContent(), 'Volume tighter limit');
    assert.match((await page.locator('.chart .limit text').textContent()) ?? '', /^Volume limit /);
    const titles = await page.locator('.timeline strong').allTextContents();
    assert.deepEqual(titles.slice(0, 2), ['Rolling update', 'Volumes retained']);
    assert.equal(titles.lastIndexOf('Volumes retained'), 1);
    assert.doesNotMatch((await page.locator('main').textContent()) ?? '', /:\d\d\.\d+/);
    const link = page.getByRole('link', { name: /^docs\// }).first();
    assert.equal(await link.getAttribute('href'), `${DOCS_BASE_URL}${await link.textContent()}`);
    await page.context().close();
  });

  test('opens through the redirect file and can then be reloaded', async () => {
    const file = join(directory, 'open.html');
    await writeFile(file, redirectHtml(address));
    const page = await browser.newPage();
    await page.goto(`file://${file}`);
    await page.getByRole('link', { name: 'demo', exact: true }).waitFor();
    await page.reload();
    await page.getByRole('link', { name: 'demo', exact: true }).waitFor();
    await page.close();
  });

  test('renders cluster data as text, never as markup', async () => {
    const { page, problems: wrong } = await open({});
    await page.getByRole('link', { name: 'demo', exact: true }).click();
    await page.getByText(XSS_PAYLOAD).waitFor();
    assert.equal(await page.title(), 'demo: healthy');
    assert.deepEqual(wrong, []);
    await page.context().close();
  });

  test('names the risks of each cluster, and filters by them', async () => {
    const { page } = await open({});
    await page.getByText(/^At risk: \d without a backup/).waitFor();
    await page.getByText(/^Clusters without a backup: .*team-a\/demo/).waitFor();
    await page.getByRole('searchbox').fill('without a backup');
    assert.equal((await listed(page)).includes('demo'), true);
    assert.match((await page.locator('.protection').first().textContent()) ?? '', /Backup\s*none/);
    await page.context().close();
  });

  test("shows only the error for a cluster that is gone, and not another cluster's data", async () => {
    const { page } = await open({});
    await page.getByRole('link', { name: 'billing', exact: true }).click();
    await page.getByRole('heading', { name: 'billing', level: 1 }).waitFor();
    await page.evaluate("location.hash = location.hash.replace('billing', 'missing')");
    await page.getByRole('alert').getByText('has no EtcdCluster missing').waitFor();
    assert.deepEqual([await page.getByRole('heading').count(), await page.title()], [0, 'etcd: not found']);
    await page.context().close();
  });

  test('says in view that its data is old while the server hangs', async () => {
    const { page } = await open({ viewport: { width: 800, height: 300 } });
    await page.mouse.wheel(0, 400);
    plugin.kill('SIGSTOP');
    const alert = page.getByRole('alert');
    await alert
      .getByText('Showing data from')
      .waitFor()
      .finally(() => plugin.kill('SIGCONT'));
    assert.ok(((await alert.boundingBox())?.y ?? 0) >= 0);
    await alert.waitFor({ state: 'detached' });
    await page.context().close();
  });

  test('reports a lost member, and that the command has exited', async () => {
    const { page } = await open({});
    await page.getByRole('link', { name: 'demo', exact: true }).click();
    await page.getByRole('status').getByText('healthy').waitFor();
    loseMember(fake, 'demo-2');
    await page.getByRole('status').getByText('degraded').waitFor();
    plugin.kill('SIGINT');
    assert.deepEqual(await once(plugin, 'close'), [0, null]);
    await page.getByRole('alert').getByText('is not responding').waitFor();
    await page.context().close();
  });
});
