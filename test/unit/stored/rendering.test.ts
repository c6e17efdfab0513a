/**
 * Tests when a cluster moves from an old rendering to the newest, and which clusters get a quota derived from their
 * volume size.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { compose } from '../../../functions/steps.ts';
import { restartHash } from '../../../runtime/controllers/template-hash.ts';
import { type Cluster, type Composed, type Frozen, loadPipeline, membersIn, running } from './pipeline.ts';

const MIB = 1 << 20;
const render = loadPipeline(join(import.meta.dirname, '../../..'), compose);
const [line = ''] = readFileSync(join(import.meta.dirname, 'eefc313.jsonl'), 'utf8').split('\n');
const old = JSON.parse(line) as Frozen;

const edited = (spec: object, more: Partial<Cluster> = {}): Cluster => ({
  spec: { ...old.spec, ...spec },
  status: { clusterID: 'c1' },
  ...more,
});
const after = (observed: Composed, spec: object, more?: Partial<Cluster>): Composed =>
  running(render(edited(spec, more), observed));
const create = (spec: object = {}): Composed => render(edited(spec, { status: {} }));

/** The value that all members must have in common. */
const common = <T>(objects: Composed, read: (member: EtcdMember) => T): T | undefined => {
  const values = membersIn(objects).map(read);
  assert.equal(new Set(values).size, 1, `members differ: ${values.join(', ')}`);
  return values[0];
};
const podOf = (objects: Composed): string | undefined => common(objects, ({ spec }) => restartHash(spec));
const probeOf = (objects: Composed): string | undefined =>
  common(objects, ({ spec }) => spec.template.spec.containers[0]?.livenessProbe?.httpGet?.path);
const quotaOf = (objects: Composed): number | undefined =>
  common(objects, ({ spec }) => spec.options?.quotaBackendBytes);

const NEW_PROBE = '/livez?exclude=serializable_read';
/** The status of an EtcdQuorum whose cluster the controller discovered rather than bootstrapped. */
const FOUND = { phase: 'Running', clusterID: 'c1', clusterUID: 'uid' } as const;
const RESTARTING = { resources: { requests: { memory: '1Gi' } } };
const GROWN = { storage: { medium: '', size: '2Gi' } };
const restartedAt = (value: string): Partial<Cluster> => ({ annotations: { [ANNOTATIONS.restartedAt]: value } });

const at = { reason: 'Settled', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' };
const conditions: EtcdQuorumStatus['conditions'] = [
  { type: 'Ready', status: 'True', ...at },
  { type: 'Progressing', status: 'False', ...at },
];

const upgraded = after(running(old.objects), {});
const created = running(create());

for (const [what, objects] of Object.entries({ 'an upgraded cluster': upgraded, 'a new cluster': created })) {
  describe(`${what} keeps its Pods`, () => {
    const edits = {
      'it scales up': { replicas: 5 },
      'its volumes grow': GROWN,
      'a label is added': { additionalMetadata: { labels: { a: 'b' } } },
      "an option is set to etcd's default": { options: { logLevel: 'info' } },
      'a version is rejected': { version: '3.4.0' },
    };
    for (const [when, spec] of Object.entries(edits)) {
      test(`when ${when}`, () => assert.equal(podOf(after(objects, spec)), podOf(objects)));
    }

    test('when Crossplane recreates all EtcdMembers or the EtcdQuorum', () => {
      const { quorum, ...members } = objects;
      assert.ok(quorum !== undefined);
      assert.equal(podOf(after({ quorum }, {})), podOf(objects));
      const recreated = after(members, {}).quorum ?? quorum;
      const withoutBootstrap = { ...recreated, status: FOUND } as const;
      assert.equal(podOf(after({ ...members, quorum: withoutBootstrap }, {})), podOf(objects));
    });

    test('when the status of every object is lost and the controller rediscovers the cluster', () => {
      const { quorum, ...members } = after(after(objects, {}), GROWN);
      assert.ok(quorum !== undefined);
      for (const status of [{}, FOUND] as const) {
        const found = render(edited(GROWN, { status: {} }), { ...members, quorum: { ...quorum, status } });
        assert.equal(podOf(found), podOf(objects));
      }
    });

    test('when a new EtcdCluster adopts its orphaned members', () => {
      assert.equal(podOf(render(edited({}, { status: {} }), {}, membersIn(objects))), podOf(objects));
    });

    test('when another function has changed its members', () => {
      const patched = structuredClone(objects);
      for (const { spec } of membersIn(patched)) spec.template.spec.terminationGracePeriodSeconds = 5;
      assert.equal(podOf(after(patched, { replicas: 5 })), podOf(objects));
    });

    test('when an edit is undone before its rollout has finished', () => {
      const begun = after(after(after(objects, GROWN), { ...GROWN, ...RESTARTING }), { ...GROWN, version: '3.6.99' });
      assert.equal(podOf(after(begun, GROWN)), podOf(objects));
    });
  });
}

describe('an old cluster moves to the newest template', () => {
  test('with an edit that restarts it anyway, in a single rollout', () => {
    assert.equal(probeOf(upgraded), '/livez');
    const moved = after(upgraded, RESTARTING);
    assert.equal(probeOf(moved), NEW_PROBE);
    assert.deepEqual(after(moved, RESTARTING), moved);
  });

  test('even if Crossplane applied only part of that edit', () => {
    const moved = after(upgraded, RESTARTING);
    for (const key of ['quorum', 'member-0', 'member-2'] as const) {
      assert.equal(podOf(after({ ...upgraded, [key]: moved[key] }, RESTARTING)), podOf(moved), key);
    }
  });

  test('permanently once the rollout has finished', () => {
    // The EtcdQuorum still reports the state from before the edit when the function first sees that edit.
    const begun = after(running(upgraded, { conditions }), RESTARTING);
    assert.equal(probeOf(after(begun, {})), '/livez');
    const finished = after(running(begun, { conditions }), RESTARTING);
    assert.equal(probeOf(after(finished, {})), NEW_PROBE);
  });

  test('on request: each new value restarts it once, and removing the annotation afterwards does not', () => {
    const first = after(running(old.objects), {}, restartedAt('1'));
    assert.equal(probeOf(first), NEW_PROBE);
    assert.equal(podOf(after(first, {}, restartedAt('1'))), podOf(first));
    assert.equal(podOf(after(running(first, { conditions }), {})), podOf(first));
    assert.notEqual(podOf(after(first, {}, restartedAt('2'))), podOf(first));
  });
});

test("a malformed rendering annotation, or one with another release's fingerprint, restarts no old cluster", () => {
  for (const text of ['{', 'null', '{"template":"1"}', '{"template":1,"pod":"other"}']) {
    const damaged = structuredClone(upgraded);
    for (const { metadata } of Object.values(damaged)) metadata.annotations = { [ANNOTATIONS.rendering]: text };
    assert.equal(podOf(after(damaged, {})), podOf(upgraded), text);
  }
});

describe('the default quota', () => {
  test("of a new cluster fits its volume or tmpfs, up to etcd's default", () => {
    assert.equal(quotaOf(created), 283 * MIB);
    assert.equal(quotaOf(create({ storage: { medium: 'Memory', size: '256Mi' } })), 25 * MIB);
    assert.equal(quotaOf(create({ storage: { size: '8Gi' } })), undefined);
  });

  test('never replaces a quota in the spec, even one that does not fit', () => {
    assert.equal(quotaOf(create({ options: { quotaBackendBytes: 4096 * MIB } })), 4096 * MIB);
    assert.equal(quotaOf(create({ options: { quotaBackendBytes: 0 } })), 0);
    assert.equal(quotaOf(create({ extraArgs: { 'quota-backend-bytes': '5000' } })), 5000);
  });

  test('follows a corrected size until the cluster has bootstrapped', () => {
    const large = create({ storage: { size: '8Gi' } });
    const forming = running(large, { phase: 'Bootstrapping', clusterID: '' });
    assert.equal(quotaOf(render(edited({}, { status: {} }), forming)), 283 * MIB);
  });

  test('follows a grown volume at the next restart', () => {
    const grown = after(created, GROWN);
    assert.equal(quotaOf(grown), 283 * MIB);
    assert.equal(quotaOf(after(grown, { ...GROWN, ...RESTARTING })), 607 * MIB);
    assert.equal(quotaOf(after(grown, GROWN, restartedAt('1'))), 607 * MIB);
  });

  test("stays etcd's default for an old cluster, even if it restarts or only its cluster ID is left", () => {
    assert.equal(quotaOf(after(upgraded, RESTARTING)), undefined);
    assert.equal(quotaOf(after(upgraded, {}, restartedAt('1'))), undefined);
    assert.equal(quotaOf(after({}, {})), undefined);
  });

  test("is etcd's default after a larger quota is removed from the spec", () => {
    const raised = after(running(create({ options: { quotaBackendBytes: 900 * MIB } })), {});
    assert.equal(quotaOf(raised), undefined);
  });

  test("is etcd's default for a restore or a takeover, even if that is added later", () => {
    const restore = { bootstrap: { restore: { source: { pvc: { claimName: 'b', subPath: 'a.db' } } } } };
    for (const spec of [restore, { takeover: { service: 'etcd', clusterID: 'c0' } }]) {
      assert.equal(quotaOf(create(spec)), undefined);
      assert.equal(quotaOf(render(edited(spec, { status: {} }), create())), undefined);
    }
  });

  test("is etcd's default for a cluster with existing data on its volumes", () => {
    const { quorum, ...members } = create();
    assert.ok(quorum !== undefined);
    const found = { ...members, quorum: { ...quorum, status: FOUND } } as const;
    const lifted = render(edited({}, { status: {} }), found);
    assert.equal(quotaOf(lifted), undefined);
    assert.equal(quotaOf(render(edited({}), { ...lifted, quorum: found.quorum })), undefined, 'with a stale copy');
  });

  const lifting: Readonly<Record<string, object>> = {
    'a large snapshot was restored': { pastRestores: [{ outcome: 'Complete', verified: { sizeBytes: 300 * MIB } }] },
    'a recovery from a snapshot has finished': { recovered: [{ uri: 'pvc://b/a.db' }] },
  };
  for (const [when, status] of Object.entries(lifting)) {
    test(`is lifted permanently when ${when}`, () => {
      const lifted = after(running(created, status), {});
      assert.equal(quotaOf(lifted), undefined);
      assert.equal(quotaOf(after(lifted, RESTARTING)), undefined);
    });
  }

  const pending: Readonly<Record<string, object>> = {
    'a large snapshot is verified': { restoring: { verified: { sizeBytes: 250 * MIB } } },
    'a snapshot of unknown size is verified': { restoring: { verified: {} } },
    'a recovery from a snapshot begins': { operation: { kind: 'RecoverQuorum', recovery: { location: {} } } },
  };
  for (const [when, status] of Object.entries(pending)) {
    test(`is lifted when ${when}, and returns if that operation is abandoned`, () => {
      const lifted = after(running(created, status), {});
      assert.equal(quotaOf(lifted), undefined);
      assert.equal(podOf(after(lifted, {})), podOf(created));
      assert.equal(quotaOf(after(running(lifted, { recovered: [{ uri: 'pvc://b/a.db' }] } as object), {})), undefined);
    });
  }

  const keeping: Readonly<Record<string, object>> = {
    'a restore has not verified its snapshot yet': { restoring: {} },
    'a snapshot that fits is restored': { restoring: { verified: { sizeBytes: 100 * MIB } } },
    'a restore has failed': { pastRestores: [{ outcome: 'Failed' }] },
    'the cluster recovers from a survivor': { recovered: [{ survivor: 'demo-0' }] },
  };
  for (const [when, status] of Object.entries(keeping)) {
    test(`stays when ${when}`, () => assert.equal(podOf(after(running(created, status), {})), podOf(created)));
  }
});
