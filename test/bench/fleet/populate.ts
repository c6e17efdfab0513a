/** Creates the clusters of a fleet. */
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { startWatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { isKubeError, type KubeObject, resources } from '../../../runtime/ports/kube.ts';
import { secondsSince, toStderr } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import type { Fleet } from './context.ts';
import { STUCK_PREFIX } from './layout.ts';

export const MEMBERS = 3;
const PER_NAMESPACE = 10;
/** Server, operator client and peer. */
const CERTIFICATES = 3;
const SETUP_MEMORY_MIB = 4_096;
const APPLY = { fieldManager: 'bench', deadlineMs: 60_000 };

type WithConditions = { status?: { conditions?: readonly { type: string; status: string }[] } };

export const hasCondition = (object: WithConditions | undefined, wanted: string): boolean =>
  object?.status?.conditions?.some(({ type, status }) => type === wanted && status === 'True') === true;

export const isWhole = (object: (WithConditions & { status?: { readyMembers?: number } }) | undefined): boolean =>
  hasCondition(object, 'Ready') && !hasCondition(object, 'Degraded') && object?.status?.readyMembers === MEMBERS;

const isSettled = (cluster: EtcdCluster): boolean =>
  isWhole(cluster) && (cluster.spec.backup === undefined || hasCondition(cluster, 'BackupHealthy'));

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
  const present = inNamespaces(prefix, fleet.clusters.list()).length;
  await fleet.stop('runtime');
  if (!isStuck && countSettled() === size) return;
  const start = performance.now();
  const report = (state: string): void => toStderr(`  ${size} clusters ${state} after ${secondsSince(start)}`);

  await fleet.stop('crossplane');
  for (let n = present; n < size; n += 1) {
    const namespace = `${prefix}-${Math.floor(n / PER_NAMESPACE)}`;
    if (n % PER_NAMESPACE === 0) await createNamespace(fleet, namespace);
    await createCluster(fleet, namespace, `etcd${n}`, n % 2 === 1 ? tlsAndBackup() : {});
  }
  report('created');

  await fleet.start('crossplane');
  await waitForObjects(fleet, prefix, 'certificates', Math.floor(size / 2) * CERTIFICATES);
  await waitForObjects(fleet, prefix, 'etcdmembers', size * MEMBERS);
  await fleet.waitFor(
    'composed clusters',
    size,
    () => inNamespaces(prefix, fleet.clusters.list()).filter((one) => hasCondition(one, 'Synced')).length,
  );
  await fleet.stop('crossplane');
  report('composed');

  await fleet.start('runtime', SETUP_MEMORY_MIB);
  if (isStuck) await waitForObjects(fleet, prefix, 'pods', size * MEMBERS);
  else await fleet.waitFor('ready quorums', size, () => fleet.quorums.list().filter(isWhole).length);
  report('have Pods');

  await fleet.start('crossplane');
  if (!isStuck) {
    await fleet.waitFor('settled clusters', size, countSettled);
    report('settled');
  }
  await fleet.stop('runtime');
};
