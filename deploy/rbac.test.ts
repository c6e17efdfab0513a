import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ClusterRole, PolicyRule, Role } from 'kubernetes-types/rbac/v1.js';
import { parse, parseAllDocuments } from 'yaml';
import { MAX_SHARDS, shardLeaseName } from '../api/shards.ts';
import { resources } from '../runtime/ports/kube.ts';
import { root } from '../scripts/release/bundle.ts';

const WATCHED = ['get', 'list', 'watch'];

/**
 * The permissions that the controller's API requests need. An apply needs patch, plus create if the object may not
 * exist. The end-to-end tests additionally check that a real API server denies no request.
 */
const needed: Readonly<Record<string, readonly string[]>> = {
  etcdmembers: [...WATCHED, 'patch'],
  etcdquorums: [...WATCHED, 'patch'],
  'etcdmembers/status': ['patch'],
  'etcdquorums/status': ['patch'],
  etcdsnapshots: [...WATCHED, 'create', 'patch', 'delete'],
  'etcdsnapshots/status': ['patch'],
  etcdsnapshotschedules: WATCHED,
  'etcdsnapshotschedules/status': ['patch'],
  etcddefragpolicies: WATCHED,
  'etcddefragpolicies/status': ['patch'],
  etcddefrags: [...WATCHED, 'create', 'patch', 'delete'],
  'etcddefrags/status': ['patch'],
  etcdrestores: [...WATCHED, 'patch'],
  'etcdrestores/status': ['patch'],
  etcdusers: WATCHED,
  'etcdusers/status': ['patch'],
  jobs: [...WATCHED, 'create', 'delete'],
  etcdclusters: [...WATCHED, 'patch'],
  'etcdclusters/status': ['patch'],
  etcdpolicies: ['list', 'watch'],
  'etcdpolicies/status': ['patch'],
  certificates: [...WATCHED, 'create', 'patch', 'delete'],
  endpointslices: ['list'],
  statefulsets: ['get'],
  'statefulsets/scale': ['patch'],
  leases: ['list'],
  namespaces: WATCHED,
  nodes: WATCHED,
  persistentvolumes: ['get'],
  storageclasses: ['list'],
  pods: [...WATCHED, 'create', 'patch', 'delete'],
  persistentvolumeclaims: [...WATCHED, 'create', 'patch', 'delete'],
  'pods/resize': ['patch'],
  poddisruptionbudgets: [...WATCHED, 'create', 'patch', 'delete'],
  // Delete is for copied Secrets, and for changing owners under OwnerReferencesPermissionEnforcement.
  secrets: ['list', 'watch', 'create', 'patch', 'delete'],
  events: ['create', 'list', 'patch'],
};

const neededInOwnNamespace: Readonly<Record<string, readonly string[]>> = { leases: ['create', 'get', 'patch'] };

const documents = parseAllDocuments(await readFile(join(root, 'deploy/runtime/rbac.yaml'), 'utf8')).map(
  (document) => document.toJS() as (ClusterRole | Role) & { kind: string },
);

const findRules = (kind: 'ClusterRole' | 'Role'): PolicyRule[] => {
  const found = documents.find((object) => object.kind === kind && object.metadata?.name === 'etcd-operator-runtime');
  assert.ok(found?.rules, `deploy/runtime/rbac.yaml has a ${kind} etcd-operator-runtime`);
  return found.rules;
};

const granted = (rules: readonly PolicyRule[]): Record<string, string[]> => {
  const verbs = new Map<string, Set<string>>();
  for (const rule of rules) {
    for (const resource of rule.resources ?? []) {
      verbs.set(resource, new Set([...(verbs.get(resource) ?? []), ...rule.verbs]));
    }
  }
  return Object.fromEntries([...verbs].map(([resource, of]) => [resource, [...of].sort()]));
};

const sorted = (table: Readonly<Record<string, readonly string[]>>): Record<string, string[]> =>
  Object.fromEntries(Object.entries(table).map(([resource, verbs]) => [resource, [...verbs].sort()]));

test('the controller has exactly the permissions that it uses, because it can write in every namespace', () => {
  assert.deepEqual(granted(findRules('ClusterRole')), sorted(needed));
  assert.deepEqual(granted(findRules('Role')), sorted(neededInOwnNamespace));
});

test('the controller may renew the Lease of every possible shard', () => {
  const main = 'etcd-operator-runtime';
  assert.deepEqual(
    findRules('Role').flatMap(({ resourceNames = [] }) => resourceNames),
    [main, ...Array.from({ length: MAX_SHARDS }, (_, index) => shardLeaseName(main, index))],
  );
});

test("each rule names its resource's API group, without which it has no effect", () => {
  for (const { apiGroups, resources: names } of [...findRules('ClusterRole'), ...findRules('Role')]) {
    for (const name of names ?? []) {
      const [plural = ''] = name.split('/');
      const known = Object.values(resources).find((resource) => resource.plural === plural);
      assert.deepEqual(apiGroups, [known?.group], name);
    }
  }
});

test('the controller has permissions for every resource that its source code references', async () => {
  const named = new Set<string>();
  for await (const file of glob('runtime/{*,adapters/**/*,controllers/**/*}.ts', { cwd: root })) {
    await collect(join(root, file), named);
  }
  const plurals = Object.keys({ ...needed, ...neededInOwnNamespace }).filter((name) => !name.includes('/'));
  assert.deepEqual([...named].sort(), plurals.sort());
});

async function collect(file: string, named: Set<string>): Promise<void> {
  if (!file.endsWith('.ts') || file.endsWith('.test.ts')) return;
  const source = await readFile(file, 'utf8');
  for (const [, plural = ''] of source.matchAll(/\bresources\.(\w+)/g)) {
    if (plural in resources) named.add(plural);
  }
}

test('no role can exec into Pods or use wildcards, and only the controller has access to Secrets', () => {
  for (const { metadata, rules = [] } of documents) {
    for (const { resources: names = [], verbs, apiGroups = [] } of rules) {
      assert.ok(!names.includes('pods/exec'), String(names));
      if (names.includes('secrets')) assert.equal(metadata?.name, 'etcd-operator-runtime');
      assert.ok(![...names, ...verbs, ...apiGroups].includes('*'), String(names));
    }
  }
});

test("Crossplane may compose, for a platform's own kind, every kind that users write in a namespace", async () => {
  const role: ClusterRole = parse(await readFile(join(root, 'deploy/crossplane/rbac.yaml'), 'utf8'));
  const verbs = granted(role.rules ?? []);
  const kinds = ['users', 'snapshots', 'snapshotschedules', 'restores', 'defrags', 'defragpolicies'];
  for (const kind of kinds)
    assert.deepEqual(verbs[`etcd${kind}`], ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'], kind);
});
