/** Creates the clusters of a fleet. */
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { startWatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { clusterKey } from '../../../runtime/controllers/context.ts';
import { clusterOfMember } from '../../../runtime/controllers/watches.ts';
import { isKubeError, type KubeObject, resources } from '../../../runtime/ports/kube.ts';
import { secondsSince, toStderr } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import type { Fleet } from './context.ts';
import { STUCK_PREFIX } from './layout.ts';
import { waitUntilCalm } from './usage.ts';

export const MEMBERS = 3;
const PER_NAMESPACE = 10;
/** Server, operator client and peer. */
const CERTIFICATES = 3;
/** With many more, the API server times out while it allocates Service addresses. */
const CONCURRENCY = 6;
const PAUSED = 'crossplane.io/paused';
const APPLY = { fieldManager: 'bench', deadlineMs: 60_000 };

type WithConditions = { status?: { conditions?: readonly { type: string; status: string }[] } };

export const hasCondition = (object: WithConditions | undefined, wanted: string): boolean =>
  object?.status?.conditions?.some(({ type, status }) => type === wanted && status === 'True') === true;

export const isWhole = (object: (WithConditions & { status?: { readyMembers?: number } }) | undefined): boolean =>
  hasCondition(object, 'Ready') && !hasCondition(object, 'Degraded') && object?.status?.readyMembers === MEMBERS;

const isPaused = (cluster: KubeObject | undefined): boolean => cluster?.metadata?.annotations?.[PAUSED] !== undefined;

const isSettled = (cluster: EtcdCluster): boolean =>
  isWhole(cluster) &&
  !isPaused(cluster) &&
  hasCondition(cluster, 'Synced') &&
  (cluster.spec.backup === undefined || hasCondition(cluster, 'BackupHealthy'));

const tlsAndBackup = (): Partial<EtcdCluster['spec']> => ({
  tls: {
    client: { certManager: { serverIssuerRef: { name: 'clients' }, operatorClientIssuerRef: { name: 'clients' } } },
    peer: { certManager: { issuerRef: { name: 'peers' } } },
  },
  backup: {
    // The first snapshot is taken at once. The second must not fall into a measurement.
    schedule: `0 ${(new Date().getUTCHours() + 23) % 24} * * *`,
    retention: { keepLast: 3 },
    destination: { s3: { endpoint: 'https://127.0.0.1:9000', bucket: 'etcd', credentialsSecretRef: { name: 's3' } } },
  },
});

export const createNamespace = async ({ kube }: Fleet, namespace: string): Promise<void> => {
  await kube.apply(resources.namespaces, { metadata: { name: namespace } }, APPLY);
  const stringData = { AWS_ACCESS_KEY_ID: 'simulated', AWS_SECRET_ACCESS_KEY: 'simulated' };
  await kube.apply(resources.secrets, { metadata: { namespace, name: 's3' }, stringData }, APPLY);
};

export const createCluster = async (
  { kube }: Fleet,
  namespace: string,
  name: string,
  more: Partial<EtcdCluster['spec']> = {},
): Promise<void> => {
  const spec = { version: versions.etcd, replicas: MEMBERS, options: { autoCompactionRetention: '1h' }, ...more };
  for (let attempt = 1; ; attempt += 1) {
    try {
      await kube.apply(resources.etcdclusters, { metadata: { namespace, name }, spec }, APPLY);
      return;
    } catch (error) {
      // The admission policies reject every EtcdCluster until the API server has discovered the EtcdPolicy CRD.
      if (attempt === 60 || !isKubeError(error) || !error.message.includes('paramKind')) throw error;
      await pause(1_000);
    }
  }
};

export const inNamespaces = <T extends KubeObject>(prefix: string, objects: readonly T[]): T[] =>
  objects.filter(({ metadata }) => metadata?.namespace?.startsWith(prefix));

const setPaused = (
  { kube }: Fleet,
  { namespace = '', name }: { namespace?: string; name: string },
  paused: boolean,
): Promise<unknown> =>
  kube.mergePatch(
    { resource: resources.etcdclusters, namespace, name },
    { metadata: { annotations: { [PAUSED]: paused ? 'true' : null } } },
    APPLY,
  );

const forEachConcurrently = async <T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> => {
  const remaining = items.values();
  const worker = async (): Promise<void> => {
    for (const item of remaining) await work(item);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
};

/** Pauses each cluster once it is composed, or Crossplane would spend its time polling those that wait for the runtime. */
const composeClusters = async (fleet: Fleet, prefix: string, size: number): Promise<void> => {
  const { kube, clusters } = fleet;
  const missing = Array.from({ length: size }, (_, n) => ({
    n,
    namespace: `${prefix}-${Math.floor(n / PER_NAMESPACE)}`,
    name: `etcd${n}`,
  })).filter(({ namespace, name }) => fleet.quorums.get(namespace, name)?.status === undefined);
  for (const namespace of new Set(missing.map((cluster) => cluster.namespace))) await createNamespace(fleet, namespace);
  const members = startWatchCache({ kube, resource: resources.etcdmembers, index: clusterOfMember });
  await forEachConcurrently(missing, async ({ n, namespace, name }) => {
    if (isPaused(clusters.get(namespace, name))) return;
    await createCluster(fleet, namespace, name, n % 2 === 1 ? tlsAndBackup() : {});
    await fleet.waitFor(`the members of ${name}`, MEMBERS, () => {
      return hasCondition(clusters.get(namespace, name), 'Synced')
        ? members.byIndex(clusterKey({ namespace, name })).length
        : 0;
    });
    await setPaused(fleet, { namespace, name }, true);
    if (n % 100 === 0 && n > 0) toStderr(`  composed ${n} of ${size}`);
  });
  await members.stop();
  await waitForObjects(fleet, prefix, 'certificates', Math.floor(size / 2) * CERTIFICATES);
};

const waitForObjects = async (
  fleet: Fleet,
  prefix: string,
  kind: keyof typeof resources,
  wanted: number,
): Promise<void> => {
  const cache = startWatchCache<KubeObject>({ kube: fleet.kube, resource: resources[kind] });
  await fleet.waitFor(kind, wanted, () => inNamespaces(prefix, cache.list()).length);
  await cache.stop();
};

/**
 * Grows the clusters in the namespaces with this prefix to `size`, and leaves the runtime stopped. Crossplane and the
 * runtime take turns, because Crossplane would otherwise recompose a cluster after every step of its bootstrap.
 */
export const populate = async (fleet: Fleet, prefix: string, size: number): Promise<void> => {
  const isStuck = prefix === STUCK_PREFIX;
  const countSettled = (): number => fleet.clusters.list().filter(isSettled).length;
  await fleet.stop('runtime');
  if (!isStuck && countSettled() === size) return;
  const start = performance.now();
  const report = (state: string): void => toStderr(`  ${size} clusters ${state} after ${secondsSince(start)}`);

  await fleet.startForSetup('function');
  if (inNamespaces(prefix, fleet.quorums.list()).filter(({ status }) => status !== undefined).length < size) {
    await fleet.startForSetup('crossplane');
    await composeClusters(fleet, prefix, size);
    await fleet.stop('crossplane');
    report('composed');
  }

  await fleet.startForSetup('runtime');
  if (isStuck) await waitForObjects(fleet, prefix, 'pods', size * MEMBERS);
  else await fleet.waitFor('ready quorums', size, () => fleet.quorums.list().filter(isWhole).length);
  report('have Pods');

  await fleet.start('crossplane');
  await forEachConcurrently(fleet.clusters.list().filter(isPaused), ({ metadata }) =>
    setPaused(fleet, metadata, false),
  );
  if (!isStuck) {
    await fleet.waitFor('settled clusters', size, countSettled);
    report('settled');
  }
  await fleet.stop('runtime');
  // Stopping the function would fail the compositions in progress, and the runtime must not start on a busy machine.
  if (!isStuck) await waitUntilCalm(fleet, size);
  await fleet.stop('function');
  await fleet.start('function');
};
