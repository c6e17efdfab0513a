/** A real Prometheus discovers the operator and the members, and every dashboard query returns data. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { glob, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { parse, stringify } from 'yaml';
import { root } from '../../../scripts/release/bundle.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { ensureBucket } from '../support/bucket.ts';
import { etcdCluster, inMemory, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { issuedBy, issuers } from '../support/issuers.ts';
import { connected, inNamespace } from '../support/namespace.ts';

const { cluster } = await connected();
const skip = !cluster.local
  ? 'Prometheus needs direct access to the Pods'
  : cluster.s3 === undefined
    ? 'needs an S3 server'
    : false;

const monitoring = join(root, 'deploy/monitoring');

type Prometheus = AsyncDisposable & {
  /** The number of series that the query returns. */
  count(query: string): Promise<number>;
};

/** The targets that Kubernetes service discovery would produce: one per container port, with the Pod's meta labels. */
const targetsIn = (pods: readonly Pod[]): object[] =>
  pods.flatMap(({ metadata, spec, status }) =>
    (spec?.containers ?? []).flatMap(({ ports }) =>
      (ports ?? []).map(({ name = '', containerPort }) => ({
        targets: [`${status?.podIP}:${containerPort}`],
        labels: {
          __meta_kubernetes_namespace: metadata?.namespace,
          __meta_kubernetes_pod_name: metadata?.name,
          __meta_kubernetes_pod_container_port_name: name,
          ...Object.fromEntries(
            Object.entries(metadata?.labels ?? {}).flatMap(([label, value]) => {
              const known = label.replaceAll(/[^a-zA-Z0-9_]/g, '_');
              return [
                [`__meta_kubernetes_pod_label_${known}`, value],
                [`__meta_kubernetes_pod_labelpresent_${known}`, 'true'],
              ];
            }),
          ),
        },
      })),
    ),
  );

/**
 * Starts Prometheus with the recommended scrape jobs and a shorter interval. Debian's build lacks Kubernetes service
 * discovery, so it reads the same targets from a file.
 */
const prometheus = async (pods: readonly Pod[]): Promise<Prometheus> => {
  await ensureProgram('prometheus', 'prometheus', () => undefined);
  const { scrape_configs: jobs } = parse(await readFile(join(monitoring, 'scrape.yaml'), 'utf8')) as {
    scrape_configs: { kubernetes_sd_configs?: object[] }[];
  };
  const directory = await mkdtemp(join(tmpdir(), 'prometheus-'));
  const [file, targets] = [join(directory, 'prometheus.yaml'), join(directory, 'targets.json')];
  await writeFile(targets, JSON.stringify(targetsIn(pods)));
  const config = {
    global: { scrape_interval: '2s' },
    scrape_configs: jobs.map(({ kubernetes_sd_configs: _, ...job }) => ({
      ...job,
      file_sd_configs: [{ files: [targets] }],
    })),
  };
  await writeFile(file, stringify(config));
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const child = spawn(
    'prometheus',
    [`--config.file=${file}`, `--storage.tsdb.path=${directory}/data`, `--web.listen-address=${address}`],
    { stdio: 'ignore' },
  );
  const exited = once(child, 'exit');
  return {
    count: async (query) => {
      if (child.exitCode !== null) throw new Error(`Prometheus exited with code ${child.exitCode}`);
      const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`);
      const { data, error } = (await response.json()) as { data?: { result: unknown[] }; error?: string };
      assert.ok(data, `${query}: ${error}`);
      return data.result.length;
    },
    [Symbol.asyncDispose]: async () => {
      child.kill();
      await exited;
      await rm(directory, { recursive: true });
    },
  };
};

type Dashboard = {
  readonly panels: readonly { readonly title: string; readonly targets: readonly { expr: string }[] }[];
};

test(
  'every dashboard query returns data for a cluster with TLS and backups',
  { skip },
  inNamespace('monitoring', async (ns, t) => {
    const bucket = await ensureBucket(cluster, 'e2e-monitoring');
    const backup = { schedule: '0 0 1 1 *', continuous: {}, destination: { s3: bucket.location } };
    await ns.apply(bucket.secret('s3'), ...issuers('clients'), ...issuers('members'));
    await ns.apply(etcdCluster('demo', { storage: inMemory, tls: issuedBy('clients', 'members'), backup }));
    await ready(ns, 'demo', { deadlineMs: 180_000 });
    const { items } = JSON.parse(await cluster.kubectl(['get', 'pods', '-A', '-o', 'json'])) as { items: Pod[] };
    await using server = await prometheus(items);

    const queries: { readonly title: string; readonly query: string }[] = [];
    for await (const path of glob('dashboards/*.json', { cwd: monitoring })) {
      const { panels } = JSON.parse(await readFile(join(monitoring, path), 'utf8')) as Dashboard;
      for (const { title, targets } of panels) {
        for (const { expr } of targets) {
          const query = expr.replaceAll('$namespace', ns.namespace).replaceAll('$etcd_cluster', 'demo');
          queries.push({ title, query });
        }
      }
    }
    t.diagnostic(`${queries.length} queries`);
    await eventually(
      'all queries return data',
      async () => {
        const counts = await Promise.all(
          queries.map(async (each) => ({ ...each, series: await server.count(each.query) })),
        );
        const empty = counts.filter(({ series }) => series === 0);
        if (empty.length > 0) notYet(empty.map(({ title, query }) => `${title}: ${query}`).join('\n'));
      },
      { deadlineMs: 90_000, everyMs: 2_000 },
    );
  }),
);
