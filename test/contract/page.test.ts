/** Opens the page of `kubectl etcd ui` in a real browser, as people do: with the installed program and a kubeconfig. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { leadingTo } from '../../kubectl/commands/ui/open-browser.ts';
import { bundlePlugin } from '../../scripts/release/plugin.ts';
import { type FakeKube, startFakeKube } from '../fakes/fake-kube.ts';
import { addressFrom, barriers, isTooWide, type Opened, openIn, startBrowser } from './browser.ts';
import { HOSTILE, loseMember, putClusters, withMetrics } from './page-clusters.ts';
import { eventually } from './patience.ts';

let folder: string;
let fake: FakeKube;
let front: ReturnType<typeof withMetrics>;
let program: ChildProcess;
let address: string;
let browser: Browser;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kubectl-etcd-page-'));
  const path = await bundlePlugin(folder);
  fake = await startFakeKube();
  putClusters(fake);
  front = withMetrics(fake).listen(0, '127.0.0.1');
  await once(front, 'listening');
  const server = `http://127.0.0.1:${(front.address() as AddressInfo).port}`;
  const config = {
    'current-context': 'one',
    contexts: [{ name: 'one', context: { cluster: 'one', user: 'me', namespace: 'team-a' } }],
    clusters: [{ name: 'one', cluster: { server } }],
    users: [{ name: 'me', user: { token: 'geheim' } }],
  };
  await writeFile(join(folder, 'config'), JSON.stringify(config));
  const env = { HOME: folder, KUBECONFIG: join(folder, 'config') };
  program = spawn(process.execPath, [path, 'ui'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  address = await addressFrom(program);
  browser = await startBrowser();
});

after(async () => {
  await browser?.close();
  program?.kill('SIGKILL');
  front?.closeAllConnections();
  front?.close();
  await fake?.close();
  await rm(folder, { recursive: true, force: true });
});

const open = async (options: BrowserContextOptions): Promise<Opened> => {
  const opened = await openIn(browser, address, options);
  await opened.page.getByRole('heading', { name: 'etcd clusters' }).waitFor();
  return opened;
};

describe('the page of kubectl etcd ui', () => {
  const screens: readonly (readonly [name: string, options: BrowserContextOptions])[] = [
    ['in light colours', { colorScheme: 'light' }],
    ['in dark colours', { colorScheme: 'dark' }],
    ['on a telephone', { viewport: { width: 360, height: 740 } }],
    ['in the colours that a person has forced', { forcedColors: 'active' }],
  ];
  for (const [name, options] of screens) {
    test(`has no barriers ${name}, fits the screen, and asks no other server`, async () => {
      const { page, wrong } = await open(options);
      assert.deepEqual(await page.locator('.clusters a').allTextContents(), ['search', 'orders', 'demo']);
      assert.deepEqual(await barriers(page), []);
      assert.equal(await isTooWide(page), false);
      // This one has lost its quorum, so it shows the most.
      await page.getByRole('link', { name: 'search', exact: true }).click();
      await page.getByRole('heading', { name: 'search', level: 1 }).waitFor();
      for (const details of await page.locator('summary').all()) await details.click();
      assert.deepEqual(await barriers(page), []);
      assert.equal(await isTooWide(page), false);
      assert.deepEqual(wrong, []);
      await page.context().close();
    });
  }

  test('can be used by the keyboard alone, also while it is drawn again', async () => {
    const { page } = await open({ permissions: ['clipboard-read', 'clipboard-write'] });
    const focused = (): Promise<unknown> => page.evaluate('document.activeElement.textContent.trim()');
    await page.keyboard.press('Tab');
    assert.equal(await focused(), 'search');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'search', level: 1 }).waitFor();
    assert.equal(await focused(), 'search', 'reading goes on at the title');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await eventually(async () => {
      assert.equal(await page.evaluate('navigator.clipboard.readText()'), 'kubectl get nodes');
    });
    const looked = (await page.getByText(/^Looked at/).textContent()) ?? '';
    await page.getByText(looked).waitFor({ state: 'detached' });
    assert.match(String(await focused()), /^Copy/);
    await page.context().close();
  });

  test('opens by a file that leads to it, and can be loaded again after that', async () => {
    const file = join(folder, 'open.html');
    await writeFile(file, leadingTo(address));
    const page = await browser.newPage();
    await page.goto(`file://${file}`);
    await page.getByRole('link', { name: 'demo', exact: true }).waitFor();
    await page.reload();
    await page.getByRole('link', { name: 'demo', exact: true }).waitFor();
    await page.close();
  });

  test('shows text from a cluster as text', async () => {
    const { page, wrong } = await open({});
    await page.getByRole('link', { name: 'demo', exact: true }).click();
    await page.getByText(HOSTILE).waitFor();
    assert.equal(await page.title(), 'demo: healthy');
    assert.deepEqual(wrong, []);
    await page.context().close();
  });

  test('tells when a member is lost, and when the program has ended', async () => {
    const { page } = await open({});
    await page.getByRole('link', { name: 'demo', exact: true }).click();
    await page.getByRole('status').getByText('healthy').waitFor();
    loseMember(fake, 'demo-2');
    await page.getByRole('status').getByText('degraded').waitFor();
    program.kill('SIGINT');
    assert.deepEqual(await once(program, 'close'), [0, null]);
    await page.getByRole('alert').getByText('does not answer').waitFor();
    await page.context().close();
  });
});
