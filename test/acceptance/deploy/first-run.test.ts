/**
 * Runs the demo with an empty cache of binaries. The first test also starts with empty Go caches, so its timings are
 * those of a new machine. They are printed but not asserted.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable, rm } from 'node:fs/promises';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { down, neededBuilds } from '../../tools/cluster/lifecycle.ts';
import { startMirror } from '../support/mirror.ts';
import { onlyLocal } from '../support/releases.ts';

const goCaches = await mkdtempDisposable(join(tmpdir(), 'first-run-go-'));
after(goCaches.remove);

async function firstRun(t: TestContext, downloads: string): Promise<string> {
  await down();
  for (const stack of ['images', 'packages']) await rm(join(root, 'build', stack), { recursive: true, force: true });
  await using cache = await mkdtempDisposable(join(tmpdir(), 'first-run-'));
  const env = {
    ...process.env,
    ETCD_OPERATOR_DOWNLOADS: downloads,
    ETCD_OPERATOR_CACHE: cache.path,
    GOCACHE: join(goCaches.path, 'go-build'),
    GOMODCACHE: join(goCaches.path, 'go-modules'),
  };
  t.diagnostic(`${availableParallelism()} CPUs, initial load ${loadavg()[0]?.toFixed(1)}`);
  try {
    const printed = await run([process.execPath, join(root, 'test/tools/cluster/demo.ts')], {
      env,
      timeoutMs: 3_600_000,
    });
    for (const line of printed.match(/^ +(built .*|.*\S {2,}[\d.]+ s)$/gm) ?? []) t.diagnostic(line);
    assert.match(printed, /^greeting\nhello from etcd$/m);
    return printed;
  } finally {
    await down();
  }
}

test('when building from source, the first run reports its progress', onlyLocal, async (t) => {
  assert.match(await firstRun(t, 'off'), /\d+ of \d+ packages compiled/);
});

test('with a mirror, the first run downloads every published binary', onlyLocal, async (t) => {
  await using mirror = await startMirror(neededBuilds([], []));
  const printed = await firstRun(t, mirror.url);
  assert.match(printed, /downloading \S+kube-apiserver/);
  assert.doesNotMatch(printed, /not downloaded: /);
});
