/** Checks the alert rules against the operator's metrics and docs/alerts.md. */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { registerArchiveMetrics } from '../../runtime/controllers/archiver/metrics.ts';
import { registerFleetMetrics } from '../../runtime/controllers/manager/fleet-metrics.ts';
import { createMetrics } from '../../runtime/controllers/manager/metrics.ts';
import { createBackupMetrics } from '../../runtime/controllers/snapshots/backup-metrics.ts';
import { root } from '../../scripts/release/bundle.ts';
import { project } from '../../scripts/release/names.ts';

type Rule = {
  readonly alert: string;
  readonly expr: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly runbook_url: string };
};

const { groups } = parse(await readFile(join(root, 'deploy/monitoring/rules.yaml'), 'utf8')) as {
  groups: { rules: Rule[] }[];
};
const rules = groups.flatMap((group) => group.rules);

test('docs/alerts.md has a section for each alert, and runbook_url points to it', async () => {
  const page = await readFile(join(root, 'docs/alerts.md'), 'utf8');
  const sections = [...page.matchAll(/^## (Etcd\w+)$/gm)].map(([, name]) => name);
  assert.deepEqual(
    rules.map(({ alert }) => alert),
    sections,
  );
  for (const { alert, annotations } of rules) {
    assert.equal(annotations.runbook_url, `${project}/blob/main/docs/alerts.md#${alert.toLowerCase()}`);
  }
});

test('each section of docs/alerts.md links to a runbook', async () => {
  const [, ...sections] = (await readFile(join(root, 'docs/alerts.md'), 'utf8')).split(/^## /m);
  assert.equal(sections.length, rules.length);
  for (const section of sections)
    assert.match(section, /\]\((runbooks\/|guides\/disaster-recovery\.md|reference\/rebuilds\.md)/);
});

test('a critical alert reads the Available condition of each cluster', () => {
  const { expr = '', labels } = rules.find(({ alert }) => alert === 'EtcdClusterUnavailable') ?? {};
  assert.equal(labels?.severity, 'critical');
  assert.match(expr, /condition="Available=False"/);
  // In a large fleet some cluster is always restarting, which would keep a shared timer running.
  assert.match(expr, /^max by \(namespace, cluster\) /);
});

test('the alerts use only operator metrics and labels that exist', async () => {
  const { registry } = createMetrics();
  createBackupMetrics(registry);
  registerFleetMetrics(registry, { etcdClusters: { list: () => [] }, policies: { list: () => [] } });
  registerArchiveMetrics(registry, new Map());
  for (const { alert, expr } of rules) {
    for (const [, name = '', filter = ''] of expr.matchAll(/(etcd_operator_\w+)(?:\{([^}]*)\})?/g)) {
      const metric = registry.getSingleMetric(name) as { readonly labelNames?: readonly string[] } | undefined;
      assert.ok(metric, `${alert} uses ${name}, which does not exist`);
      for (const [, label = ''] of filter.matchAll(/(\w+)[=!][=~]?"/g)) {
        assert.ok(metric.labelNames?.includes(label), `${alert}: ${name} has no label ${label}`);
      }
    }
  }
});
