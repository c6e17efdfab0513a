/**
 * Measures how long each command and operation takes with an empty and with a large database on disk, ending with a rebuild
 * after the namespace is lost. Needs the local cluster. ETCD_OPERATOR_BENCH_MB, _REPLICAS and _OPERATIONS select other cases.
 */

import { LABELS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import { loseNamespace } from '../../e2e/support/disaster.ts';
import { edit, getCluster, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { issuers } from '../../e2e/support/issuers.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import { readClientTls } from '../../e2e/support/secure-traffic.ts';
import { s3 } from '../../tools/cluster/addons.ts';
import { inPlace } from '../cluster.ts';
import { openTerminal, readCommands, secondsFor, type Terminal } from '../commands.ts';
import type { Measurement } from '../function.ts';
import { dial } from './clients.ts';
import { fill, withMembers } from './members.ts';
import { selected } from './pauses.ts';
import { type Members, NAME, type Operation, operatorSubject, SLOW, type Subject } from './subjects.ts';

/** Leaves room for etcd's overhead, which is a tenth with these values. */
const QUOTA_BYTES_PER_MB = 1_500_000;
const MAX_MB_WITH_XATTRS = 5_000;
const REBUILD_BUDGET = { megabytes: 1_000, seconds: 90 };
const MIN_QUOTA_BYTES = 100_000_000;

/** In the order in which they run, because later ones use the snapshot and the key of earlier ones. */
const listOperations = (ns: TestNamespace, subject: Subject, { kubectl }: Terminal): Record<string, Operation> => {
  const plugin = (line: string) => () => kubectl(`etcd ${line}`);
  const scale = (replicas: number) => edit(ns, NAME, { replicas }).then(() => ready(ns, NAME, SLOW));
  const { upgrade, restart, scaling } = subject.operations;
  const memberOf = async (members: Members): Promise<string> =>
    (await ns.get(allKinds.pods, members[0]?.pod ?? ''))?.metadata.labels?.[LABELS.member] ?? notYet('no member');
  return {
    ...omitUndefined({ upgrade, restart, scaling }),
    ctl: plugin(`ctl ${NAME} --write -- put kept yes`),
    logs: plugin(`logs ${NAME}`),
    report: plugin(`report ${NAME}`),
    'snapshot take': plugin(`snapshot take ${NAME} taken`),
    'snapshot prove': plugin('snapshot prove taken'),
    'snapshot list': plugin(`snapshot list ${NAME}`),
    'snapshot download': plugin('snapshot download taken'),
    'snapshot save': async (members) => kubectl(`etcd snapshot save ${await memberOf(members)}`),
    space: plugin(`space ${NAME}`),
    history: plugin(`history ${NAME} kept`),
    lead: async (members) => kubectl(`etcd lead ${await memberOf(members)}`),
    replace: async (members) => kubectl(`etcd replace ${await memberOf(members)} --yes`),
    defrag: plugin(`defrag ${NAME} --all`),
    'restore --key': plugin(`restore ${NAME} taken --key kept --target-prefix old/ --yes`),
    'restore --at': plugin(`restore ${NAME} --at latest --yes`),
    restore: plugin(`restore ${NAME} taken --yes`),
    'pause and resume': async ({ length }) => {
      await edit(ns, NAME, { replicas: 0 });
      await eventually(
        'the Pods are gone',
        async () => (await podsOf(ns, NAME)).length === 0 || notYet('not all'),
        SLOW,
      );
      await scale(length);
    },
  };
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
  const quotaBackendBytes = Math.max(MIN_QUOTA_BYTES, megabytes * QUOTA_BYTES_PER_MB);
  const subject = await operatorSubject(ns, { size }, replicas, { quotaBackendBytes });
  await using endpoints = await watchReadyEndpoints(ns, NAME);
  const access = { endpoints, tls: subject.tls };
  await withMembers(access, replicas, (members) => fill(members, megabytes));
  await subject.prepare();
  const results: Measurement[] = [];
  const record = (what: string, value: number, budget = {}): void => {
    console.log(`  ${what} took ${value.toFixed(2)} s`);
    results.push({ what: `${megabytes} MB, ${replicas} replicas: ${what}`, value, unit: 's', ...budget });
  };
  await using terminal = await openTerminal(ns.cluster.env, ns.namespace);
  await subject.settle();
  for (const line of readCommands(NAME)) record(line, await terminal.timeRead(line));
  const operations = listOperations(ns, subject, terminal);
  for (const name of selected('OPERATIONS', Object.keys(operations))) {
    await subject.settle();
    const run = operations[name] ?? notYet(`there is no operation ${name}`);
    record(name, await withMembers(access, replicas, (members) => secondsFor(() => run(members))));
  }
  await subject.settle();
  record('rebuild', await rebuild(ns), megabytes <= REBUILD_BUDGET.megabytes ? { budget: REBUILD_BUDGET.seconds } : {});
  return results;
};

export const benchLarge = async (): Promise<Measurement[]> => {
  const replicas = Number(process.env.ETCD_OPERATOR_BENCH_REPLICAS ?? 3);
  const results: Measurement[] = [];
  for (const megabytes of selected('MB', ['0', '1000']))
    results.push(...(await inPlace((ns) => benchSize(ns, Number(megabytes), replicas))));
  return results;
};
