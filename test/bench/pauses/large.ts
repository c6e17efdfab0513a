/**
 * Measures how long each kind of work takes with a large database on disk, ending with a rebuild after the namespace is
 * lost. Needs the local cluster. ETCD_OPERATOR_BENCH_MB, _REPLICAS and _OPERATIONS select other cases.
 */

import { ensureBucket } from '../../e2e/support/bucket.ts';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import { loseNamespace } from '../../e2e/support/disaster.ts';
import { getCluster } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { issuers } from '../../e2e/support/issuers.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import { readClientTls } from '../../e2e/support/secure-traffic.ts';
import { s3 } from '../../tools/cluster/addons.ts';
import { inPlace } from '../cluster.ts';
import type { Measurement } from '../function.ts';
import { dial } from './clients.ts';
import { fill, withMembers } from './members.ts';
import { selected } from './pauses.ts';
import { NAME, operatorSubject, SLOW } from './subjects.ts';

const OPERATIONS = ['snapshot', 'restore test', 'restart', 'defragmentation'];
/** Leaves room for etcd's overhead, which is a tenth with these values. */
const QUOTA_BYTES_PER_MB = 1_500_000;
const MAX_MB_WITH_XATTRS = 5_000;
const REBUILD_BUDGET = { megabytes: 1_000, seconds: 90 };

const secondsFor = async (work: () => Promise<unknown>): Promise<number> => {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
};

/**
 * versitygw lists an object's parts in an extended attribute, which on ext4 is too small for 8 GB. This restarts it with its
 * metadata in files, and deletes all buckets.
 */
const allowLargeObjects = async ({ cluster, namespace }: TestNamespace): Promise<void> => {
  const args = ['--port', ':7070', '--region', s3.region, 'posix', '--sidecar=/metadata', '/data'];
  const spec = {
    containers: [{ name: 'versitygw', args, volumeMounts: [{ name: 'metadata', mountPath: '/metadata' }] }],
    volumes: [{ name: 'metadata', emptyDir: {} }],
  };
  await cluster.kubectl(['-n', 's3', 'patch', 'deployment/s3', '-p', JSON.stringify({ spec: { template: { spec } } })]);
  await cluster.kubectl(['-n', 's3', 'rollout', 'status', 'deployment/s3']);
  // A rollout is complete while the old Pod still runs, and kube-proxy sends requests to it for a moment longer.
  await eventually('only the new S3 server answers', async () => {
    const pods = await cluster.kubectl(['-n', 's3', 'get', 'pods', '-o', 'name']);
    if (pods.trim().split('\n').length > 1) notYet('the old Pod is still there');
    await ensureBucket(cluster, namespace);
  });
};

/** Returns the seconds from applying the manifests until the first write. */
const rebuild = async (ns: TestNamespace): Promise<number> => {
  const cluster = await getCluster(ns, NAME);
  const secret = (await ns.get(allKinds.secrets, 's3')) ?? notYet('the Secret is gone');
  const { crossplane: _, ...spec } = cluster.spec as typeof cluster.spec & { crossplane?: unknown };
  const { status: __, ...manifest } = { ...cluster, metadata: { name: NAME }, spec };
  await loseNamespace(ns);
  await using endpoints = await watchReadyEndpoints(ns, NAME);
  const write = async (): Promise<void> => {
    const client = dial(endpoints.members()[0]?.ip ?? notYet('no member serves'), await readClientTls(ns, NAME));
    await client.put('bench/rebuilt', '').finally(() => client.close());
  };
  return await secondsFor(async () => {
    await ns.apply(...issuers('ca'), { ...secret, metadata: { name: 's3' } }, manifest);
    await eventually('the application writes', write, SLOW);
  });
};

const benchSize = async (ns: TestNamespace, megabytes: number, replicas: number): Promise<Measurement[]> => {
  if (megabytes > MAX_MB_WITH_XATTRS) await allowLargeObjects(ns);
  // A restore needs room for three copies.
  const size = `${Math.max(8, Math.ceil(megabytes / 250))}Gi`;
  const subject = await operatorSubject(ns, { size }, replicas, { quotaBackendBytes: megabytes * QUOTA_BYTES_PER_MB });
  await using endpoints = await watchReadyEndpoints(ns, NAME);
  const access = { endpoints, tls: subject.tls };
  await withMembers(access, replicas, (members) => fill(members, megabytes));
  await subject.prepare();
  const results: Measurement[] = [];
  const record = (what: string, value: number, budget = {}): void => {
    console.log(`  ${what} took ${value.toFixed(0)} s`);
    results.push({ what: `${megabytes} MB, ${replicas} replicas: ${what}`, value, unit: 's', ...budget });
  };
  for (const name of selected('OPERATIONS', OPERATIONS)) {
    await subject.settle();
    const run = subject.operations[name] ?? notYet(`there is no operation ${name}`);
    record(name, await withMembers(access, replicas, (members) => secondsFor(() => run(members))));
  }
  await subject.settle();
  record('rebuild', await rebuild(ns), megabytes <= REBUILD_BUDGET.megabytes ? { budget: REBUILD_BUDGET.seconds } : {});
  return results;
};

export const benchLarge = async (): Promise<Measurement[]> => {
  const replicas = Number(process.env.ETCD_OPERATOR_BENCH_REPLICAS ?? 3);
  const results: Measurement[] = [];
  for (const megabytes of selected('MB', ['1000']))
    results.push(...(await inPlace((ns) => benchSize(ns, Number(megabytes), replicas))));
  return results;
};
