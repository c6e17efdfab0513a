/**
 * Upgrades the operator from earlier releases while clients write to ten clusters: once with kubectl, and once with
 * Helm followed by a rollback.
 */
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

/** Long enough for the new controller to start a rollout, if it were going to. */
const WATCHED_MS = 30_000;
const COMPOSED =
  'etcdquorums,etcdmembers,etcdcertificatesets,etcdsnapshotschedules,certificates,services,configmaps,networkpolicies';

type Composed = { kind: string; metadata: Record<string, unknown>; spec?: unknown; data?: unknown };

/** The resources that the function has composed. The generation also reveals a change that was reverted. */
async function rendering(place: Place): Promise<unknown[]> {
  const text = await place.kubectl(['get', COMPOSED, '-l', 'crossplane.io/composite', '-o', 'json']);
  return (JSON.parse(text) as { items: Composed[] }).items.map(({ kind, metadata, spec, data }) => {
    const { name, uid, generation, labels } = metadata;
    const { [ANNOTATIONS.rendering]: _, ...annotations } = metadata.annotations as Record<string, string>;
    return { kind, name, uid, generation, labels, annotations, spec, data };
  });
}

/** Changes whenever a member restarts, because it then gets a new Pod or a new container. */
const containers = async (place: Place): Promise<string[]> =>
  (await place.list(allKinds.pods, LABELS.member)).map(({ metadata, status }) => {
    const { containerID, restartCount } = status?.containerStatuses?.[0] ?? {};
    return `${metadata.name} ${metadata.uid} ${containerID} ${restartCount} ${status?.phase}`;
  });

/** Returns the controller and function images once no Pod runs any other image and a controller Pod holds the Lease. */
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
    // Crossplane omits the tag if there is a digest.
    const pack = named.replace(/:[^/:]+@/, '@');
    assert.deepEqual(images, [runtime, runtime, pack, pack]);
    const holder = (await system.get(allKinds.leases, runtimeName))?.spec?.holderIdentity;
    assert.ok(
      runtimes.some(({ metadata }) => holder?.startsWith(metadata.name)),
      `the Lease is held by ${holder}`,
    );
    return [runtime, pack];
  };
  return eventually('only the expected operator version is running', probe, { ...patience, everyMs: 3_000 });
}

/**
 * Crossplane may not call the new function for up to an hour. Pausing and resuming forces a call, and `Synced` shows
 * when it has happened.
 */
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

/**
 * Applies each change to the operator while clients write, and asserts that the member containers and the result of the
 * last argument stay the same.
 */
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

test(`upgrading from ${FIRST_RELEASE} with kubectl does not disrupt ten clusters`, onlyLocal, async (t) => {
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

test(
  `upgrading from ${RELEASE_BEFORE} with Helm and rolling back does not disrupt ten clusters`,
  onlyLocal,
  async (t) => {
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
  },
);
