/**
 * Upgrades the operator from earlier releases while clients write to ten clusters: once with kubectl, and once with
 * Helm followed by a rollback.
 */

import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdQuorumSpec } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { installOperator } from '../cluster/install.ts';
import { down } from '../cluster/lifecycle.ts';
import { condition, edit, getCluster, podsOf, ready, uidsOf } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { allKinds, onSameCluster, type TestNamespace } from '../e2e/namespace.ts';
import { readClientTls, type SecureTraffic, secureTraffic } from '../e2e/secure-traffic.ts';
import {
  CHART_RELEASES,
  FIRST_RELEASE,
  freshCluster,
  helm,
  installChart,
  installFirstRelease,
  onlyLocal,
  publishEarlierRelease,
  publishThisCommit,
  runningImages,
  timeout,
} from './releases.ts';
import { createTenClusters } from './ten-clusters.ts';

/** Long enough for the new controller to start a rollout, if it were going to. */
const OBSERVATION_MS = 30_000;
const COMPOSED =
  'etcdquorums,etcdmembers,etcdcertificatesets,etcdsnapshotschedules,certificates,services,configmaps,networkpolicies';
/** Earlier releases lack these annotations, which only the function reads. */
const ADDED_ANNOTATIONS = [ANNOTATIONS.rendering, ANNOTATIONS.destinationHash];

type Composed = { kind: string; metadata: Record<string, unknown>; spec?: unknown; data?: unknown };

/** The resources that the function has composed. The generation also reveals a change that was reverted. */
async function listComposedResources(ns: TestNamespace): Promise<unknown[]> {
  const text = await ns.kubectl(['get', COMPOSED, '-l', 'crossplane.io/composite', '-o', 'json']);
  return (JSON.parse(text) as { items: Composed[] }).items.map(({ kind, metadata, spec, data }) => {
    const { name, uid, generation } = metadata;
    // Earlier releases lack this label, which only an admission policy reads.
    const { [LABELS.generated]: _generated, ...labels } = metadata.labels as Record<string, string>;
    const annotations = { ...(metadata.annotations as Record<string, string>) };
    for (const added of ADDED_ANNOTATIONS) delete annotations[added];
    if (kind !== 'EtcdQuorum') return { kind, name, uid, generation, labels, annotations, spec, data };
    // Earlier releases lack this field, which concerns only EtcdUsers. Adding it also raises the generation.
    delete (spec as EtcdQuorumSpec).tls?.client?.userCertificates;
    return { kind, name, uid, labels, annotations, spec };
  });
}

/** Changes whenever a member restarts, because it then gets a new Pod or a new container. */
const listMemberContainers = async (ns: TestNamespace): Promise<string[]> =>
  (await ns.list(allKinds.pods, LABELS.member)).map(({ metadata, status }) => {
    const { containerID, restartCount } = status?.containerStatuses?.[0] ?? {};
    return `${metadata.name} ${metadata.uid} ${containerID} ${restartCount} ${status?.phase}`;
  });

/**
 * Crossplane may not call the new function for up to an hour. Pausing and resuming forces a call, and `Synced` shows
 * when it has happened.
 */
async function forceRender(ns: TestNamespace, names: readonly string[]): Promise<void> {
  for (const [suffix, status] of [
    ['=true', 'False'],
    ['-', 'True'],
  ] as const) {
    await ns.kubectl(['annotate', 'etcdclusters', '--all', `crossplane.io/paused${suffix}`]);
    for (const name of names) await condition(() => getCluster(ns, name), 'Synced', { status }, timeout);
  }
  for (const name of names) await ready(ns, name, timeout);
}

async function startWriter(ns: TestNamespace, name: string): Promise<SecureTraffic> {
  const { spec, status } = await getCluster(ns, name);
  const way = spec.tls === undefined ? undefined : await readClientTls(ns, name, status?.connection?.secretName);
  return secureTraffic(ns, name, {
    transports: async () => [way],
    everyMs: 500,
    fresh: false,
    prefix: 'written',
    timeoutMs: 30_000,
  });
}

type Changes = Readonly<Record<string, () => Promise<unknown>>>;

/**
 * Applies each change to the operator while clients write, and asserts that the member containers and the result of the
 * last argument stay the same.
 */
async function assertNoDisruption(
  { ns, t }: { readonly ns: TestNamespace; readonly t: TestContext },
  names: readonly string[],
  changes: Changes,
  captureObjects: () => Promise<unknown>,
): Promise<void> {
  let images = await runningImages(ns);
  const state = async () => ({ objects: await captureObjects(), containers: await listMemberContainers(ns) });
  const before = await state();
  assert.deepEqual([names.length, before.containers.length], [10, 16]);
  await using open = new AsyncDisposableStack();
  const writers = new Map<string, SecureTraffic>();
  for (const name of names) writers.set(name, open.use(await startWriter(ns, name)));

  for (const [what, change] of Object.entries(changes)) {
    await onSameCluster({ ns, t }, `the ${what} restarts no member`, async (own) => {
      const [started, previous] = [performance.now(), images];
      await change();
      images = await runningImages(ns);
      own.diagnostic(`after ${secondsSince(started)}: ${images.join(', ')}`);
      assert.ok(images.every((image) => !previous.includes(image)));
      await forceRender(ns, names);
      await pause(OBSERVATION_MS);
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
  const ns = await freshCluster('cert-manager', 's3');
  await installFirstRelease(ns.cluster);
  await runningImages(ns);
  const names = await createTenClusters(ns, { hasNetworkPolicy: false });
  const volumes = async (): Promise<string[]> => uidsOf(await ns.list(allKinds.persistentvolumeclaims));
  await assertNoDisruption({ ns, t }, names, { upgrade: () => installOperator(ns.cluster) }, volumes);

  await onSameCluster({ ns, t }, 'a scale-up keeps the old template, and a requested restart replaces it', async () => {
    const probes = async (): Promise<unknown[]> =>
      (await podsOf(ns, 'older')).map(({ spec }) => spec?.containers[0]?.livenessProbe?.httpGet?.path);
    const [first = ''] = uidsOf(await podsOf(ns, 'older'));
    await edit(ns, 'older', { replicas: 3 });
    await ready(ns, 'older', timeout);
    assert.ok(uidsOf(await podsOf(ns, 'older')).includes(first));
    assert.deepEqual(await probes(), Array(3).fill('/livez'));

    await ns.kubectl(['annotate', 'etcdcluster', 'older', `${ANNOTATIONS.restartedAt}=now`]);
    const newest = Array(3).fill('/livez?exclude=serializable_read');
    await eventually('every member has restarted', async () => assert.deepEqual(await probes(), newest), timeout);
    await ready(ns, 'older', timeout);
  });
});

for (const commit of CHART_RELEASES)
  test(`upgrading from ${commit} with Helm and rolling back does not disrupt ten clusters`, onlyLocal, async (t) => {
    const ns = await freshCluster('cert-manager', 's3');
    const [older, newer] = [await publishEarlierRelease(commit), await publishThisCommit()];
    await installChart(ns.cluster, older);
    await runningImages(ns);
    const names = await createTenClusters(ns);
    await forceRender(ns, names);
    assert.ok((await listComposedResources(ns)).length > 5 * names.length);
    const changes = {
      upgrade: () => installChart(ns.cluster, newer),
      rollback: () => helm(ns.cluster, 'rollback', 'etcd-operator'),
    };
    await assertNoDisruption({ ns, t }, names, changes, () => listComposedResources(ns));
  });
