/** Helm upgrades the operator from the release before, and rolls it back, while clients write to ten clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS } from '../../api/names.ts';
import { runtimeName, systemNamespace } from '../../deploy/names.ts';
import { down } from '../cluster/lifecycle.ts';
import { secondsSince } from '../cluster/progress.ts';
import { claimIn, condition, ready } from '../e2e/claim.ts';
import { eventually } from '../e2e/eventually.ts';
import { onSameCluster, type Place, placeIn, seenKinds } from '../e2e/place.ts';
import { type SecureTraffic, secureTraffic, wayOf } from '../e2e/secure-traffic.ts';
import {
  freshCluster,
  helm,
  installChart,
  onlyLocal,
  patience,
  publishReleaseBefore,
  publishThisCommit,
} from './releases.ts';
import { tenClusters } from './ten-clusters.ts';

/** Time for the new runtime to begin a restart, if it wanted one. */
const WATCHED_MS = 30_000;
const COMPOSED =
  'etcdquorums,etcdmembers,etcdcertificatesets,etcdsnapshotschedules,certificates,services,configmaps,networkpolicies';

type Composed = { kind: string; metadata: Record<string, unknown>; spec?: unknown; data?: unknown };

/** What the function has made. The generation also shows a change that was undone. */
async function rendering(place: Place): Promise<unknown[]> {
  const text = await place.kubectl(['get', COMPOSED, '-l', 'crossplane.io/composite', '-o', 'json']);
  return (JSON.parse(text) as { items: Composed[] }).items.map(({ kind, metadata, spec, data }) => {
    const { name, uid, generation, labels, annotations } = metadata;
    return { kind, name, uid, generation, labels, annotations, spec, data };
  });
}

/** A member that restarts gets another container. */
const containers = async (place: Place): Promise<string[]> =>
  (await place.list(seenKinds.pods, LABELS.member)).map(
    ({ metadata, status }) => `${metadata.name} ${status?.containerStatuses?.[0]?.containerID} ${status?.phase}`,
  );

/** The images of runtime and function, once no Pod with another image is left and a Pod of the runtime acts. */
async function runningImages(place: Place): Promise<string[]> {
  const system = placeIn(place, systemNamespace);
  const probe = async (): Promise<string[]> => {
    const runtimes = await system.list(seenKinds.pods);
    const functions = await placeIn(place, 'crossplane-system').list(seenKinds.pods, 'pkg.crossplane.io/function');
    const images = [...runtimes, ...functions].map(
      ({ spec, status }) => status?.containerStatuses?.[0]?.ready && spec?.containers[0]?.image,
    );
    const runtime = await system.kubectl(['get', 'deployment', runtimeName, '-o', 'jsonpath={.spec..image}']);
    const named = await place.kubectl(['get', 'function.pkg/function-etcd', '-o', 'jsonpath={.spec.package}']);
    // Crossplane leaves the tag out if there is a digest.
    const pack = named.replace(/:[^/:]+@/, '@');
    assert.deepEqual(images, [runtime, runtime, pack, pack]);
    const holder = (await system.get(seenKinds.leases, runtimeName))?.spec?.holderIdentity;
    assert.ok(
      runtimes.some(({ metadata }) => holder?.startsWith(metadata.name)),
      `${holder} has the lease`,
    );
    return [runtime, pack];
  };
  return eventually('only the wanted operator runs', probe, { ...patience, everyMs: 3_000 });
}

/** Crossplane might not call the new function for an hour. After a pause it has to, and `Synced` shows when it has. */
async function renderAgain(place: Place, names: readonly string[]): Promise<void> {
  for (const [mark, status] of [
    ['=true', 'False'],
    ['-', 'True'],
  ] as const) {
    await place.kubectl(['annotate', 'etcdclusters', '--all', `crossplane.io/paused${mark}`]);
    for (const name of names) await condition(() => claimIn(place, name), 'Synced', { status }, patience);
  }
  for (const name of names) await ready(place, name, patience);
}

async function startWriter(place: Place, name: string): Promise<SecureTraffic> {
  const { spec, status } = await claimIn(place, name);
  const way = spec.tls === undefined ? undefined : await wayOf(place, name, status?.connection?.secretName);
  return secureTraffic(place, name, {
    ways: async () => [way],
    everyMs: 500,
    fresh: false,
    prefix: 'written',
    patienceMs: 30_000,
  });
}

test('ten clusters do not notice that the operator is upgraded and rolled back', onlyLocal, async (t) => {
  t.after(() => down());
  const place = await freshCluster('cert-manager', 's3');
  const [older, newer] = [await publishReleaseBefore(), await publishThisCommit()];
  await installChart(place.cluster, older);
  let images = await runningImages(place);
  const names = await tenClusters(place);
  await renderAgain(place, names);
  const before = { rendering: await rendering(place), containers: await containers(place) };
  assert.deepEqual([names.length, before.containers.length], [10, 16]);
  assert.ok(before.rendering.length > 5 * names.length);
  await using open = new AsyncDisposableStack();
  const writers = new Map<string, SecureTraffic>();
  for (const name of names) writers.set(name, open.use(await startWriter(place, name)));

  const changes = {
    upgrade: () => installChart(place.cluster, newer),
    rollback: () => helm(place.cluster, 'rollback', 'etcd-operator'),
  };
  for (const [what, change] of Object.entries(changes)) {
    await onSameCluster({ place, t }, `the ${what} restarts no member and changes no object`, async (own) => {
      const [started, former] = [performance.now(), images];
      await change();
      images = await runningImages(place);
      own.diagnostic(`after ${secondsSince(started)}: ${images.join(', ')}`);
      assert.ok(images.every((image) => !former.includes(image)));
      await renderAgain(place, names);
      await pause(WATCHED_MS);
      assert.deepEqual({ rendering: await rendering(place), containers: await containers(place) }, before);
      own.diagnostic(`${before.containers.length} containers and ${before.rendering.length} objects are the same`);
    });
  }
  for (const [name, writer] of writers) {
    const { acknowledged, failed, lost, longestGapMs, lastError } = await writer.stop();
    t.diagnostic(
      `${name}: ${acknowledged} writes, ${failed} failed, ${lost.length} lost, longest gap ${longestGapMs} ms`,
    );
    assert.deepEqual({ failed, lost }, { failed: 0, lost: [] }, `${name}: ${lastError}`);
  }
});
