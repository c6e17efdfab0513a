/** Runs the table of objects in the harness, and the cases that involve more than one object. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { ClusterRole } from 'kubernetes-types/rbac/v1.js';
import { parseAllDocuments } from 'yaml';
import { LABELS } from '../../../../api/names.ts';
import { isOpen } from '../../../../functions/composing/external-access.ts';
import { status } from '../../../../kubectl/commands/status/command.ts';
import { runAs } from '../../../../kubectl/commands/user.fixture.ts';
import { applyMergePatch } from '../../../../kubectl/util/merge-patch.ts';
import { type Resource, resources } from '../../../../runtime/ports/kube.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';
import type { Cases } from '../../../tools/cases.ts';
import { testEach } from '../../../tools/cases.ts';
import { otherResources } from '../../../tools/fakes/fake-crossplane.ts';
import { isObject, type JsonObject } from '../../../tools/fakes/fake-kube-schema.ts';
import { type Obj, StatusError } from '../../../tools/fakes/fake-kube-store.ts';
import { type Cluster, createCluster } from '../../rollout/bad-commits/cluster.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { confirmAdoption, createStatefulSet } from '../../takeover/old-stateful-set.ts';
import { type Kind, MANIFESTS, NEVER_CREATED, type Row, TABLE } from './table.ts';

const RESOURCES: Readonly<Record<Kind, Resource>> = { ...resources, ...otherResources };
const root = new URL('../../../../', import.meta.url);

const write = ({ store }: Harness, resource: Resource, name: string, patch: Patch): void =>
  void store.write(
    { resource, namespace: NAMESPACE, name },
    { kind: 'merge', body: patch as JsonObject, manager: 'user' },
  );

const applyManifest = async ({ harness, original }: Cluster): Promise<void> => {
  if (original.takeover === undefined) return harness.apply(original);
  await createStatefulSet(harness);
  await confirmAdoption(harness);
  await harness.until((now) => now.get(resources.services, 'demo-client') !== undefined, 'the client Service exists');
  // The fake API server assigns no addresses.
  write(harness, resources.services, 'demo-client', { spec: { clusterIP: '10.96.0.7' } });
  harness.edit(original);
  const isReplaced = ({ quorum }: Harness): boolean => quorum?.status?.takingOver?.oldMembers.length === 0;
  await harness.until(isReplaced, 'the old members are replaced');
};

const untilSettled = (cluster: Cluster): Promise<void> => cluster.until(cluster.isSettled, 'the cluster is ready');

const withPlatform = (on: Row['on'], test: (cluster: Cluster) => Promise<void>) => async (): Promise<void> => {
  const cluster = createCluster(MANIFESTS[on ?? 'full']);
  try {
    await test(cluster);
    assert.deepEqual([...cluster.harness.violations, ...cluster.harness.repeatedSteps], []);
  } finally {
    cluster.harness.close();
  }
};

const withCluster = (on: Row['on'], test: (cluster: Cluster) => Promise<void>): (() => Promise<void>) =>
  withPlatform(on, async (cluster) => {
    await applyManifest(cluster);
    await untilSettled(cluster);
    await cluster.run(60_000);
    await test(cluster);
  });

const find = ({ store }: Harness, resource: Resource, name: string): Obj | undefined =>
  store
    .list(resource, NAMESPACE)
    .find(({ metadata }) => (name.endsWith('-') ? metadata.name.startsWith(name) : metadata.name === name));

/** Everything that the object's author decides. */
const contentOf = (object: Obj | undefined): JsonObject | undefined => {
  if (object === undefined) return undefined;
  const { apiVersion: _, kind: __, status: ___, metadata, ...content } = object;
  return { ...content, metadata: { labels: metadata.labels ?? {} } };
};

/** One merge patch for each part of the object, which removes it. */
const removals = (object: Obj, { records = [] }: Row): Patch[] => {
  const { metadata: _, type: __, ...content } = contentOf(object) ?? {};
  return Object.entries(content).flatMap(([field, value]): Patch[] =>
    isObject(value)
      ? Object.keys(value)
          .filter((part) => !records.includes(part))
          .map((part) => ({ [field]: { [part]: null } }))
      : [{ [field]: null }],
  );
};

const podUIDs = (cluster: Cluster): string[] => cluster.memberPods().map(({ metadata }) => metadata.uid);

const edited =
  (resource: Resource, row: Row) =>
  async (cluster: Cluster): Promise<void> => {
    const { harness } = cluster;
    const before = find(harness, resource, row.name);
    assert.ok(before, `${row.name} exists`);
    const { name } = before.metadata;
    const pods = podUIDs(cluster);
    const current = (): JsonObject | undefined => contentOf(find(harness, resource, name));
    const kept: string[] = [];
    for (const patch of [...row.restored, ...(row.immutable ? [] : removals(before, row))]) {
      try {
        write(harness, resource, name, patch);
      } catch (error) {
        // The schema requires this part.
        if (error instanceof StatusError && error.status === 422 && !row.restored.includes(patch)) continue;
        throw error;
      }
      assert.notDeepEqual(current(), contentOf(before), `${JSON.stringify(patch)} is an edit`);
      await cluster.run(30_000);
      if (isDeepStrictEqual(current(), contentOf(before))) continue;
      kept.push(JSON.stringify(patch));
      harness.store.put(resource, before);
    }
    assert.deepEqual(kept, [], 'every edit is taken back');
    for (const [field, patch] of Object.entries(row.named ?? {})) {
      write(harness, resource, name, patch);
      await cluster.run(30_000);
      assert.deepEqual(harness.etcdCluster?.status?.addedFields, [
        { object: `${resource.kind}/${name}`, fields: [field] },
      ]);
      const { output } = await runAs(harness, status, { name: CLUSTER }, { now: harness.clock.now });
      assert.ok(output.includes(`added ${field} to ${resource.kind}/${name}`), output);
      harness.store.put(resource, before);
      await cluster.run(30_000);
    }
    await untilSettled(cluster);
    assert.equal(harness.etcdCluster?.status?.addedFields, undefined);
    assert.deepEqual(podUIDs(cluster), pods, 'no member has restarted');
  };

const deleted =
  (resource: Resource, row: Row) =>
  async (cluster: Cluster): Promise<void> => {
    const { harness } = cluster;
    const before = find(harness, resource, row.name);
    assert.ok(before, `${row.name} exists`);
    harness.remove(resource, before.metadata.name);
    const isBack = (): boolean =>
      ![undefined, before.metadata.uid].includes(find(harness, resource, row.name)?.metadata.uid);
    await cluster.until(() => isBack() && cluster.isSettled(), 'it is back and the cluster is ready');
    if (row.deleted === 'restored') assert.deepEqual(contentOf(find(harness, resource, row.name)), contentOf(before));
  };

const messages = ({ etcdCluster }: Harness): string =>
  (etcdCluster?.status?.conditions ?? []).map(({ message }) => message).join('\n');

const shadowed =
  (resource: Resource, { name }: Row, twin: Patch) =>
  async (cluster: Cluster): Promise<void> => {
    const { harness } = cluster;
    const before = harness.store.put(resource, { ...(twin as JsonObject), metadata: { name, namespace: NAMESPACE } });
    await applyManifest(cluster);
    const named = new RegExp(`${resource.kind}[ /]${name}\\b`);
    await cluster.until(() => named.test(messages(harness)), 'the status names it');
    const after = find(harness, resource, name);
    assert.deepEqual([contentOf(after), after?.metadata.ownerReferences], [contentOf(before), undefined]);
    harness.remove(resource, name);
    await cluster.until(() => find(harness, resource, name) !== undefined && cluster.isReady(), 'ours takes its place');
  };

/** As `kubectl replace` does, this erases what Crossplane has written into the spec. */
const replace = (harness: Harness, patch: Patch): void => {
  const { apiVersion, kind, metadata, spec } = harness.etcdCluster as unknown as Obj;
  const body = {
    apiVersion,
    kind,
    metadata,
    spec: applyMergePatch(spec, { ...patch, crossplane: null }),
  } as JsonObject;
  const key = { resource: resources.etcdclusters, namespace: NAMESPACE, name: CLUSTER };
  harness.store.write(key, { kind: 'replace', body, manager: 'user' });
};

const WAYS = { apply: (harness: Harness, patch: Patch): void => harness.edit(patch), replace };

const dropped =
  (resource: Resource, { name }: Row, drop: (harness: Harness) => void) =>
  async (cluster: Cluster): Promise<void> => {
    const { harness } = cluster;
    assert.ok(find(harness, resource, name), `${name} exists`);
    drop(harness);
    await cluster.until(() => find(harness, resource, name) === undefined && cluster.isReady(), 'it is gone');
    await cluster.run(60_000);
    assert.equal(find(harness, resource, name), undefined, 'it stays away');
  };

type Case = readonly [name: string, run: () => Promise<void>];

const casesOf = (resource: Resource, row: Row): Case[] => {
  const { on = 'full', twin, droppedBy } = row;
  const subject = `${resource.kind} ${row.name} of a ${on} cluster`;
  return [
    [`${subject} is edited`, withCluster(on, edited(resource, row))],
    [`${subject} is deleted`, withCluster(on, deleted(resource, row))],
    ...(typeof twin === 'string'
      ? []
      : [[`${subject} has a twin`, withPlatform(on, shadowed(resource, row, twin))] as const]),
    ...(typeof droppedBy === 'string'
      ? []
      : Object.entries(WAYS).map(
          ([way, change]): Case => [
            `${subject} is dropped by ${way}`,
            withCluster(
              on,
              dropped(resource, row, (harness) => change(harness, droppedBy)),
            ),
          ],
        )),
  ];
};

const isComplete = async (): Promise<void> => {
  const documents = parseAllDocuments(readFileSync(new URL('deploy/runtime/rbac.yaml', root), 'utf8'));
  const creatable = documents
    .map((document) => document.toJS() as ClusterRole)
    .filter(({ metadata }) => metadata?.name === 'etcd-operator-runtime')
    .flatMap(({ rules = [] }) => rules)
    .flatMap(({ verbs, resources: kinds = [] }) => (verbs.includes('create') ? kinds : []));
  assert.ok(creatable.includes('pods'));
  assert.deepEqual(
    creatable.filter((kind) => (TABLE[kind as Kind] ?? NEVER_CREATED) === NEVER_CREATED),
    [],
  );
  for (const entry of Object.values(TABLE))
    if (typeof entry === 'object' && 'testedIn' in entry)
      assert.ok(existsSync(new URL(entry.testedIn, root)), entry.testedIn);
};

const hasRowsForAll = async ({ harness }: Cluster): Promise<void> => {
  const composed = (harness.etcdCluster?.spec.crossplane?.resourceRefs ?? []).filter(
    ({ kind }) => kind !== 'EtcdMember',
  );
  const rows = rowsOfTable().map(([{ kind }, { name }]) => `${kind}/${name}`);
  assert.ok(composed.length > 0);
  assert.deepEqual(
    composed.map(({ kind, name }) => `${kind}/${name}`).filter((id) => !rows.includes(id)),
    [],
  );
};

const rowsOfTable = (): (readonly [Resource, Row])[] =>
  Object.entries(TABLE).flatMap(([kind, rows]) =>
    Array.isArray(rows) ? rows.map((row: Row) => [RESOURCES[kind as Kind], row] as const) : [],
  );

const replacedUnchanged = async (cluster: Cluster): Promise<void> => {
  const { harness } = cluster;
  const changes: string[] = [];
  harness.store.onChange(({ type, object, before }) => {
    const isComposed = object.metadata.labels?.['crossplane.io/composite'] !== undefined || object.kind === 'Pod';
    if (isComposed && (type !== 'MODIFIED' || !isDeepStrictEqual(contentOf(object), contentOf(before))))
      changes.push(`${type} ${object.kind}/${object.metadata.name}`);
  });
  replace(harness, {});
  await untilSettled(cluster);
  assert.deepEqual(changes, []);
};

const closesBeforeAuthIsDisabled = async (cluster: Cluster): Promise<void> => {
  const { harness } = cluster;
  const wasOpen: boolean[] = [];
  harness.intercept(({ what }, proceed) => {
    if (what === 'authDisable') wasOpen.push(isOpen(harness.get(resources.services, 'demo-external')));
    return proceed();
  });
  replace(harness, { externalService: null, auth: { enabled: false } });
  await harness.until(() => wasOpen.length > 0, 'authentication is disabled');
  assert.deepEqual(wasOpen, [false]);
};

/** An earlier release left the Service behind, and Crossplane has since written references without it. */
const forgottenEarlier = async (cluster: Cluster): Promise<void> => {
  const { harness } = cluster;
  const resourceRefs = harness.etcdCluster?.spec.crossplane?.resourceRefs?.filter(
    ({ name }) => name !== 'demo-external',
  );
  harness.edit({ externalService: null, crossplane: { resourceRefs } });
  await cluster.until(() => harness.get(resources.services, 'demo-external') === undefined, 'the Service is gone');
};

const orphaned = async (cluster: Cluster): Promise<void> => {
  const { harness } = cluster;
  harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
  await harness.until(({ etcdCluster }) => etcdCluster === undefined, 'the EtcdCluster is gone');
  const { externalService: _, ...manifest } = cluster.original;
  harness.apply(manifest);
  await cluster.until(() => harness.get(resources.services, 'demo-external') === undefined, 'the Service is gone');
};

const heldByFinalizer =
  (resource: Resource, name: string, field: string, type: 'ExternalServiceReady' | 'BackupHealthy', gone: string) =>
  async (cluster: Cluster): Promise<void> => {
    const { harness } = cluster;
    write(harness, resource, name, { metadata: { finalizers: ['example.org/cleanup'] } });
    harness.edit({ [field]: null });
    await cluster.run(60_000);
    assert.deepEqual(
      [cluster.condition(type)?.reason, cluster.condition('Stalled')?.status],
      ['RemovalPending', 'False'],
    );
    await cluster.run(600_000);
    // The fake does not call the function again when its TTL ends.
    harness.crossplane.start();
    await cluster.run(5_000);
    assert.equal(harness.etcdCluster?.status?.stalledBy?.object, `${resource.kind}/${name}`);
    assert.match(cluster.condition('Stalled')?.message ?? '', /example\.org\/cleanup/);
    write(harness, resource, name, { metadata: { finalizers: null } });
    await cluster.until(
      () => cluster.condition(type)?.reason === gone && cluster.isReady(),
      'it is reported as removed',
    );
  };

const secondBudget = async (cluster: Cluster): Promise<void> => {
  const { harness } = cluster;
  const put = (name: string, cluster: string): void => {
    const spec = { maxUnavailable: 1, selector: { matchLabels: { [LABELS.cluster]: cluster } } };
    harness.store.put(resources.poddisruptionbudgets, { metadata: { name, namespace: NAMESPACE }, spec });
  };
  put('unrelated', 'other');
  put('leftover', CLUSTER);
  await cluster.until(() => cluster.condition('Degraded')?.reason === 'BudgetTaken', 'it is reported');
  assert.match(cluster.condition('Degraded')?.message ?? '', /^PodDisruptionBudget leftover /);
  harness.remove(resources.poddisruptionbudgets, 'leftover');
  await cluster.until(() => cluster.condition('Degraded')?.status === 'False', 'the warning ends');
};

const paused = async ({ harness }: Cluster): Promise<void> => {
  const before = harness.budget?.spec;
  harness.edit({ replicas: 0 });
  await harness.until(({ pods }) => pods.length === 0, 'the cluster is paused');
  await harness.advance(60_000);
  assert.equal(harness.budget?.spec?.minAvailable, 0);
  const atStart = new Set<unknown>();
  harness.store.onChange(({ object }) => {
    if (object.kind === 'Pod' && isObject(object.status) && object.status.phase === 'Running')
      atStart.add(harness.budget?.spec?.minAvailable);
  });
  harness.edit({ replicas: 3 });
  await harness.settled();
  assert.deepEqual(harness.budget?.spec, before);
  assert.ok(atStart.size > 0 && !atStart.has(0), 'no member runs unprotected');
};

const editedWithoutQuorum = async ({ harness }: Cluster): Promise<void> => {
  const before = harness.budget?.spec;
  for (const ordinal of [1, 2]) harness.etcd.hang(harness.kubelet.clientURL(harness.podOf(ordinal).metadata.name));
  await harness.until(({ quorum }) => quorum?.status?.phase === 'QuorumLost', 'quorum is lost');
  for (const spec of [
    { minAvailable: 1 },
    { minAvailable: null, maxUnavailable: 3 },
    { selector: { matchLabels: { a: 'b' } } },
  ]) {
    write(harness, resources.poddisruptionbudgets, CLUSTER, { spec });
    await harness.advance(30_000);
    assert.deepEqual(harness.budget?.spec, before);
  }
};

const cases: Cases = new Map([
  ['the table has every kind that the controller may create', isComplete],
  ['the table has every object that the function composes', withCluster('full', hasRowsForAll)],
  ...rowsOfTable().flatMap(([resource, row]) => casesOf(resource, row)),
  ['replacing an unchanged manifest changes no object', withCluster('full', replacedUnchanged)],
  [
    'after a replace, the external Service closes before authentication is disabled',
    withCluster('full', closesBeforeAuthIsDisabled),
  ],
  ['an external Service that was left behind earlier is removed', withCluster('full', forgottenEarlier)],
  ['an orphaned external Service is removed if the reapplied cluster has none', withCluster('full', orphaned)],
  [
    'the external Service is reported as removed only once it is gone',
    withCluster(
      'full',
      heldByFinalizer(
        resources.services,
        'demo-external',
        'externalService',
        'ExternalServiceReady',
        'ExternalServiceNotConfigured',
      ),
    ),
  ],
  [
    'the backup is reported as removed only once both schedules are gone',
    withCluster(
      'full',
      heldByFinalizer(resources.etcdsnapshotschedules, 'demo-second', 'backup', 'BackupHealthy', 'BackupNotConfigured'),
    ),
  ],
  ['a second budget that selects the members is reported', withCluster('plain', secondBudget)],
  ['the budget of a paused cluster requires no Pod, until it resumes', withCluster('plain', paused)],
  ['an edit of the budget is taken back without quorum', withCluster('plain', editedWithoutQuorum)],
]);

describe('an object that somebody else touches', () => testEach(cases));
