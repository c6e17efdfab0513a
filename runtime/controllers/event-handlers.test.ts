import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { GROUP, LABELS, SEED_ROLE } from '../../api/names.ts';
import { clusterBehind, type Known, requestsFor } from './event-handlers.ts';

type Made = { readonly labels?: Record<string, string>; readonly [field: string]: unknown };

/** Builds an object with only the fields that the event handlers read. */
const made = (name: string, { labels, ...fields }: Made = {}) =>
  ({ metadata: { namespace: 'ns', name, uid: name, resourceVersion: '1', labels }, ...fields }) as never;

const of = (cluster: string) => ({ spec: { clusterRef: { name: cluster } } });
const inCluster = (cluster: string) => ({ labels: { [LABELS.cluster]: cluster } });

/** Two clusters: `demo`, which is referenced by objects of each kind, and `lost`, which has lost quorum. */
const known: Known = {
  quorums: {
    get: (_, name) =>
      name === 'demo' ? made('demo') : name === 'lost' ? made('lost', { status: { phase: 'QuorumLost' } }) : undefined,
  },
  pods: {
    list: () => [
      made('demo-0-aaaaa', { ...inCluster('demo'), spec: { nodeName: 'n1' } }),
      made('other-0-aaaaa', { ...inCluster('other'), spec: { nodeName: 'n2' } }),
    ],
  },
  restores: { byIndex: (cluster) => (cluster === 'ns/demo' ? [made('back')] : []) },
  defrags: {
    byIndex: (cluster) => (cluster === 'ns/demo' ? [made('now'), made('past', { status: { phase: 'Complete' } })] : []),
  },
  snapshots: {
    byIndex: (cluster) =>
      cluster === 'ns/demo'
        ? [made('new'), made('waits', { status: { phase: 'Pending' } }), made('old', { status: { phase: 'Complete' } })]
        : [],
  },
  schedules: { byIndex: (cluster) => (cluster === 'ns/demo' ? [made('nightly')] : []) },
};

describe('a watch event enqueues', () => {
  it('for an EtcdQuorum: its cluster and everything that may be waiting for it', () => {
    assert.deepEqual(requestsFor('quorums', undefined, made('demo'), known), {
      claims: ['ns/demo'],
      clusters: ['ns/demo'],
      restores: ['ns/back'],
      defrags: ['ns/now'],
      snapshots: ['ns/new', 'ns/waits'],
      schedules: ['ns/nightly'],
    });
  });

  it('for a deleted EtcdMember: its cluster', () => {
    const member = made('demo-0', { spec: { clusterName: 'demo' } });
    assert.deepEqual(requestsFor('members', member, undefined, known), {
      claims: ['ns/demo'],
      clusters: ['ns/demo'],
    });
  });

  it('for a Pod: its cluster, and for a seed Pod also the restores', () => {
    assert.deepEqual(requestsFor('pods', undefined, made('p', inCluster('demo')), known), { clusters: ['ns/demo'] });
    const seed = made('p', { labels: { [LABELS.cluster]: 'demo', [LABELS.role]: SEED_ROLE } });
    assert.deepEqual(requestsFor('pods', undefined, seed, known), { clusters: ['ns/demo'], restores: ['ns/back'] });
  });

  it('for an object whose cluster label changed: both clusters', () => {
    const [before, after] = [made('v', inCluster('demo')), made('v', inCluster('other'))];
    assert.deepEqual(requestsFor('foreignVolumes', before, after, known), { clusters: ['ns/demo', 'ns/other'] });
    assert.deepEqual(requestsFor('volumes', before, after, known), {
      clusters: ['ns/demo', 'ns/other'],
      restores: ['ns/back'],
    });
  });

  it('for a PodDisruptionBudget: the cluster with the same name, if it exists', () => {
    assert.deepEqual(requestsFor('budgets', undefined, made('demo'), known), { clusters: ['ns/demo'] });
    assert.deepEqual(requestsFor('budgets', undefined, made('web'), known), {});
  });

  it('for a Node: the clusters and restores with Pods on it, but only if its readiness changed or it was cordoned', () => {
    const node = (status: string, unschedulable = false) =>
      made('n1', { spec: { unschedulable }, status: { conditions: [{ type: 'Ready', status }] } });
    const woken = { clusters: ['ns/demo'], restores: ['ns/back'] };
    assert.deepEqual(requestsFor('nodes', node('True'), node('True'), known), {});
    assert.deepEqual(requestsFor('nodes', node('True'), node('False'), known), woken);
    assert.deepEqual(requestsFor('nodes', node('True'), node('True', true), known), woken);
    assert.deepEqual(requestsFor('nodes', node('True'), undefined, known), woken);
  });

  it('for an EtcdRestore: itself and its cluster', () => {
    assert.deepEqual(requestsFor('restores', undefined, made('r', of('demo')), known), {
      clusters: ['ns/demo'],
      restores: ['ns/r'],
    });
  });

  it('for an EtcdDefrag: itself, its cluster and the EtcdDefrags queued behind it', () => {
    assert.deepEqual(requestsFor('defrags', undefined, made('d', of('demo')), known), {
      clusters: ['ns/demo'],
      defrags: ['ns/d', 'ns/now'],
    });
    const ownerReferences = [{ kind: 'EtcdDefragPolicy', name: 'weekly', controller: true }];
    const owned = { metadata: { namespace: 'ns', name: 'd', ownerReferences }, ...of('demo') } as never;
    assert.deepEqual(requestsFor('defrags', undefined, owned, known).defragPolicies, ['ns/weekly']);
  });

  it('for an EtcdSnapshot: itself, its schedule, a cluster waiting for it, and the EtcdCluster whose last snapshot it may be', () => {
    const labels = { [`${GROUP}/snapshot-schedule`]: 'nightly' };
    assert.deepEqual(requestsFor('snapshots', undefined, made('s', { labels, ...of('other') }), known), {
      claims: ['ns/other'],
      snapshots: ['ns/s'],
      schedules: ['ns/nightly'],
    });
    assert.deepEqual(requestsFor('snapshots', undefined, made('s', of('lost')), known), {
      claims: ['ns/lost'],
      clusters: ['ns/lost'],
      snapshots: ['ns/s'],
    });
    assert.deepEqual(requestsFor('snapshots', undefined, made('s', of('demo')), known), {
      claims: ['ns/demo'],
      clusters: ['ns/demo'],
      restores: ['ns/back'],
      defrags: ['ns/now'],
      snapshots: ['ns/s'],
    });
  });

  it('for a Job: its snapshot; for a schedule: itself and its EtcdCluster', () => {
    const job = made('j', { labels: { [`${GROUP}/snapshot`]: 's' } });
    assert.deepEqual(requestsFor('jobs', undefined, job, known), { snapshots: ['ns/s'] });
    assert.deepEqual(requestsFor('schedules', undefined, made('nightly', of('demo')), known), {
      claims: ['ns/demo'],
      schedules: ['ns/nightly'],
    });
  });
});

it('a snapshot belongs to the cluster in its clusterRef, not to a cluster with the same name', () => {
  const nightly = made('nightly', of('demo'));
  const one = { get: (_: string, name: string) => (name === 'nightly' ? nightly : undefined) };
  const watches = { restores: one, defrags: one, defragPolicies: one, snapshots: one, schedules: one };
  assert.equal(clusterBehind('snapshots', 'ns/nightly', watches), 'ns/demo');
  assert.equal(clusterBehind('snapshots', 'ns/gone', watches), undefined);
  assert.equal(clusterBehind('clusters', 'ns/demo', watches), 'ns/demo');
});
