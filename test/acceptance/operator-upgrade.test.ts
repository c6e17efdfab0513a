/** Upgrades the operator from each release while clients write to ten clusters: with kubectl, and with Helm and a rollback. */
import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { runtimeName, systemNamespace } from '../../scripts/release/names.ts';
import { installOperator } from '../cluster/install.ts';
import { down } from '../cluster/lifecycle.ts';
import { clusterIn, condition, edit, podsOf, ready, uidsOf } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { allKinds, onSameCluster, type Place, placeIn } from '../e2e/place.ts';
import { type SecureTraffic, secureTraffic, wayOf } from '../e2e/secure-traffic.ts';
import {
  FIRST_RELEASE,
  freshCluster,
  helm,
  installChart,
  installFirstRelease,
  onlyLocal,
  patience,
  publishReleaseBefore,
  publishThisCommit,
  RELEASE_BEFORE,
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
    const { name, uid, generation, labels } = metadata;
    const { [ANNOTATIONS.rendering]: _, ...annotations } = metadata.annotations as Record<string, string>;
    return { kind, name, uid, generation, labels, annotations, spec, data };
  });
}

/** A member that restarts gets another Pod, or another container in its Pod. */
const containers = async (place: Place): Promise<string[]> =>
  (await place.list(allKinds.pods, LABELS.member)).map(({ metadata, status }) => {
    const { containerID, restartCount } = status?.containerStatuses?.[0] ?? {};
    return `${metadata.name} ${metadata.uid} ${containerID} ${restartCount} ${status?.phase}`;
  });

/** The images of runtime and function, once no Pod with another image is left and a Pod of the runtime acts. */
async function runningImages(place: Place): Promise<string[]> {
  const system = placeIn(place, systemNamespace);
  const probe = async (): Promise<string[]> => {
    const runtimes = await system.list(allKinds.pods);
    const functions = await placeIn(place, 'crossplane-system').list(allKinds.pods, 'pkg.crossplane.io/function');
    const images = [...runtimes, ...functions].map(
      ({ spec, status }) => status?.containerStatuses?.[0]?.ready && spec?.containers[0]?.image,
    );
    const runtime = await system.kubectl(['get', 'deployment', runtimeName, '-o', 'jsonpath={.spec..image}']);
    const named = await place.kubectl(['get', 'function.pkg/function-etcd', '-o', 'jsonpath={.spec.package}']);
    // Crossplane leaves the tag out if there is a digest.
    const pack = named.replace(/:[^/:]+@/, '@');
    assert.deepEqual(images, [runtime, runtime, pack, pack]);
    const holder = (await system.get(allKinds.leases, runtimeName))?.spec?.holderIdentity;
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
    for (const name of names) await condition(() => clusterIn(place, name), 'Synced', { status }, patience);
  }
  for (const name of names) await ready(place, name, patience);
}

async function startWriter(place: Place, name: string): Promise<SecureTraffic> {
  const { spec, status } = await clusterIn(place, name);
  const way = spec.tls === undefined ? undefined : await wayOf(place, name, status?.connection?.secretName);
  return secureTraffic(place, name, {
    ways: async () => [way],
    everyMs: 500,
    fresh: false,
    prefix: 'written',
    patienceMs: 30_000,
  });
}

type Changes = Readonly<Record<string, () => Promise<unknown>>>;

/** Makes each change to the operator while clients write. `look` returns what must stay equal, besides the members' containers. */
async function unnoticed(
  { place, t }: { readonly place: Place; readonly t: TestContext },
  names: readonly string[],
  changes: Changes,
  look: () => Promise<unknown>,
): Promise<void> {
  let images = await runningImages(place);
  const state = async () => ({ objects: await look(), containers: await containers(place) });
  const before = await state();
  assert.deepEqual([names.length, before.containers.length], [10, 16]);
  await using open = new AsyncDisposableStack();
  const writers = new Map<string, SecureTraffic>();
  for (const name of names) writers.set(name, open.use(await startWriter(place, name)));

  for (const [what, change] of Object.entries(changes)) {
    await onSameCluster({ place, t }, `the ${what} restarts no member`, async (own) => {
      const [started, former] = [performance.now(), images];
      await change();
      images = await runningImages(place);
      own.diagnostic(`after ${secondsSince(started)}: ${images.join(', ')}`);
      assert.ok(images.every((image) => !former.includes(image)));
      await renderAgain(place, names);
      await pause(WATCHED_MS);
      assert.deepEqual(await state(), before);
    });
  }
  for (const [name, writer] of writers) {
    const { acknowledged, failed, lost, longestGapMs, lastError } = await writer.stop();
    t.diagnostic(
      `${name}: ${acknowledged} writes, ${failed} failed, ${lost.length} lost, longest gap ${longestGapMs} ms`,
    );
    assert.deepEqual({ failed, lost }, { failed: 0, lost: [] }, `${name}: ${lastError}`);
  }
}

after(() => (onlyLocal.skip === false ? down() : undefined));

test(`ten clusters of ${FIRST_RELEASE} do not notice an upgrade with kubectl`, onlyLocal, async (t) => {
  const place = await freshCluster('cert-manager', 's3');
  await installFirstRelease(place.cluster);
  await runningImages(place);
  const names = await tenClusters(place, { hasNetworkPolicy: false });
  const volumes = async (): Promise<string[]> => uidsOf(await place.list(allKinds.persistentvolumeclaims));
  await unnoticed({ place, t }, names, { upgrade: () => installOperator(place.cluster) }, volumes);

  await onSameCluster(
    { place, t },
    'a scale-up keeps the old template, and a requested restart replaces it',
    async () => {
      const probes = async (): Promise<unknown[]> =>
        (await podsOf(place, 'older')).map(({ spec }) => spec?.containers[0]?.livenessProbe?.httpGet?.path);
      const [first = ''] = uidsOf(await podsOf(place, 'older'));
      await edit(place, 'older', { replicas: 3 });
      await ready(place, 'older', patience);
      assert.ok(uidsOf(await podsOf(place, 'older')).includes(first));
      assert.deepEqual(await probes(), Array(3).fill('/livez'));

      await place.kubectl(['annotate', 'etcdcluster', 'older', `${ANNOTATIONS.restartedAt}=now`]);
      const newest = Array(3).fill('/livez?exclude=serializable_read');
      await eventually('every member has restarted', async () => assert.deepEqual(await probes(), newest), patience);
      await ready(place, 'older', patience);
    },
  );
});

test(`ten clusters of ${RELEASE_BEFORE} do not notice an upgrade with Helm, or its rollback`, onlyLocal, async (t) => {
  const place = await freshCluster('cert-manager', 's3');
  const [older, newer] = [await publishReleaseBefore(), await publishThisCommit()];
  await installChart(place.cluster, older);
  await runningImages(place);
  const names = await tenClusters(place);
  await renderAgain(place, names);
  assert.ok((await rendering(place)).length > 5 * names.length);
  const changes = {
    upgrade: () => installChart(place.cluster, newer),
    rollback: () => helm(place.cluster, 'rollback', 'etcd-operator'),
  };
  await unnoticed({ place, t }, names, changes, () => rendering(place));
});
