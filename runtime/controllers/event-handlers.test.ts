import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { GROUP, LABELS, SEED_ROLE } from '../../api/names.ts';
import { clusterKeyForRequest, type HandlerCaches, requestsFor } from './event-handlers.ts';

type Fields = { readonly labels?: Record<string, string>; readonly [field: string]: unknown };

/** Builds an object with only the fields that the event handlers read. */
const fakeObject = (name: string, { labels, ...fields }: Fields = {}) =>
  ({ metadata: { namespace: 'ns', name, uid: name, resourceVersion: '1', labels }, ...fields }) as never;

const withClusterRef = (cluster: string) => ({ spec: { clusterRef: { name: cluster } } });
const inCluster = (cluster: string) => ({ labels: { [LABELS.cluster]: cluster } });

const sharedUser = fakeObject('app', { spec: { clusterRef: { namespace: 'etcd', name: 'shared' } } });

/** Two clusters: `demo`, which is referenced by objects of each kind, and `lost`, which has lost quorum. */
const caches: HandlerCaches = {
  quorums: {
    get: (_, name) =>
      name === 'demo'
        ? fakeObject('demo')
        : name === 'lost'
          ? fakeObject('lost', { status: { phase: 'QuorumLost' } })
          : undefined,
  },
  pods: {
    list: () => [
      fakeObject('demo-0-aaaaa', { ...inCluster('demo'), spec: { nodeName: 'n1' } }),
      fakeObject('other-0-aaaaa', { ...inCluster('other'), spec: { nodeName: 'n2' } }),
    ],
  },
  restores: { byIndex: (cluster) => (cluster === 'ns/demo' ? [fakeObject('back')] : []) },
  defrags: {
    byIndex: (cluster) =>
      cluster === 'ns/demo' ? [fakeObject('now'), fakeObject('past', { status: { phase: 'Complete' } })] : [],
  },
  snapshots: {
    byIndex: (cluster) =>
      cluster === 'ns/demo'
        ? [
            fakeObject('new'),
            fakeObject('waits', { status: { phase: 'Pending' } }),
            fakeObject('old', { status: { phase: 'Complete' } }),
          ]
        : [],
  },
  schedules: { byIndex: (cluster) => (cluster === 'ns/demo' ? [fakeObject('nightly')] : []) },
  users: { list: () => [sharedUser] },
};

describe('a watch event enqueues', () => {
  it('for an EtcdQuorum: its cluster and everything that may be waiting for it', () => {
    assert.deepEqual(requestsFor('quorums', undefined, fakeObject('demo'), caches), {
      claims: ['ns/demo'],
      clusters: ['ns/demo'],
      statuses: ['ns/demo'],
      restores: ['ns/back'],
      defrags: ['ns/now'],
      snapshots: ['ns/new', 'ns/waits'],
      schedules: ['ns/nightly'],
      users: ['ns/demo'],
    });
  });

  it('for an EtcdUser or its namespace: the users of its cluster, which may be elsewhere, but not the cluster', () => {
    assert.deepEqual(requestsFor('users', sharedUser, undefined, caches), { users: ['etcd/shared'] });
    assert.deepEqual(requestsFor('namespaces', undefined, fakeObject('ns'), caches), { users: ['etcd/shared'] });
    assert.deepEqual(requestsFor('namespaces', undefined, fakeObject('other'), caches), {});
  });

  it('for an archiver Pod: its schedule, and for a schedule: a cluster that has lost quorum', () => {
    const pod = fakeObject('p', { labels: { [LABELS.archiver]: 'nightly' } });
    assert.deepEqual(requestsFor('archivers', pod, undefined, caches), { schedules: ['ns/nightly'] });
    const clusters = (name: string) =>
      requestsFor('schedules', undefined, fakeObject('nightly', withClusterRef(name)), caches).clusters;
    assert.deepEqual([clusters('lost'), clusters('demo')], [['ns/lost'], undefined]);
  });

  it('for a deleted EtcdMember: its cluster', () => {
    const member = fakeObject('demo-0', { spec: { clusterName: 'demo' } });
    assert.deepEqual(requestsFor('members', member, undefined, caches), {
      claims: ['ns/demo'],
      clusters: ['ns/demo'],
    });
  });

  it('for a Pod: its cluster, and for a seed Pod also the restores', () => {
    assert.deepEqual(requestsFor('pods', undefined, fakeObject('p', inCluster('demo')), caches), {
      clusters: ['ns/demo'],
    });
    const seed = fakeObject('p', { labels: { [LABELS.cluster]: 'demo', [LABELS.role]: SEED_ROLE } });
    assert.deepEqual(requestsFor('pods', undefined, seed, caches), { clusters: ['ns/demo'], restores: ['ns/back'] });
  });

  it('for an object whose cluster label changed: both clusters', () => {
    const [before, after] = [fakeObject('v', inCluster('demo')), fakeObject('v', inCluster('other'))];
    assert.deepEqual(requestsFor('foreignVolumes', before, after, caches), { clusters: ['ns/demo', 'ns/other'] });
    assert.deepEqual(requestsFor('volumes', before, after, caches), {
      clusters: ['ns/demo', 'ns/other'],
      restores: ['ns/back'],
    });
  });

  it('for a PodDisruptionBudget: the cluster with the same name, if it exists', () => {
    assert.deepEqual(requestsFor('budgets', undefined, fakeObject('demo'), caches), { clusters: ['ns/demo'] });
    assert.deepEqual(requestsFor('budgets', undefined, fakeObject('web'), caches), {});
  });

  it('for a Node: the clusters and restores with Pods on it, but only if its readiness changed or it was cordoned', () => {
    const node = (status: string, unschedulable = false) =>
      fakeObject('n1', { spec: { unschedulable }, status: { conditions: [{ type: 'Ready', status }] } });
    const expected = { clusters: ['ns/demo'], restores: ['ns/back'] };
    assert.deepEqual(requestsFor('nodes', node('True'), node('True'), caches), {});
    assert.deepEqual(requestsFor('nodes', node('True'), node('False'), caches), expected);
    assert.deepEqual(requestsFor('nodes', node('True'), node('True', true), caches), expected);
    assert.deepEqual(requestsFor('nodes', node('True'), undefined, caches), expected);
  });

  it('for an EtcdRestore: itself and its cluster', () => {
    assert.deepEqual(requestsFor('restores', undefined, fakeObject('r', withClusterRef('demo')), caches), {
      clusters: ['ns/demo'],
      restores: ['ns/r'],
    });
  });

  it('for an EtcdDefrag: itself, its cluster and the EtcdDefrags queued behind it', () => {
    assert.deepEqual(requestsFor('defrags', undefined, fakeObject('d', withClusterRef('demo')), caches), {
      clusters: ['ns/demo'],
      defrags: ['ns/d', 'ns/now'],
    });
    const ownerReferences = [{ kind: 'EtcdDefragPolicy', name: 'weekly', controller: true }];
    const owned = { metadata: { namespace: 'ns', name: 'd', ownerReferences }, ...withClusterRef('demo') } as never;
    assert.deepEqual(requestsFor('defrags', undefined, owned, caches).defragPolicies, ['ns/weekly']);
  });

  it('for an EtcdSnapshot: itself, its schedule, a cluster waiting for it, and the EtcdCluster whose last snapshot it may be', () => {
    const labels = { [`${GROUP}/snapshot-schedule`]: 'nightly' };
    assert.deepEqual(
      requestsFor('snapshots', undefined, fakeObject('s', { labels, ...withClusterRef('other') }), caches),
      {
        claims: ['ns/other'],
        snapshots: ['ns/s'],
        schedules: ['ns/nightly'],
      },
    );
    assert.deepEqual(requestsFor('snapshots', undefined, fakeObject('s', withClusterRef('lost')), caches), {
      claims: ['ns/lost'],
      clusters: ['ns/lost'],
      snapshots: ['ns/s'],
    });
    assert.deepEqual(requestsFor('snapshots', undefined, fakeObject('s', withClusterRef('demo')), caches), {
      claims: ['ns/demo'],
      clusters: ['ns/demo'],
      restores: ['ns/back'],
      defrags: ['ns/now'],
      snapshots: ['ns/s'],
    });
  });

  it('for a Job: its snapshot; for a schedule: itself and its EtcdCluster', () => {
    const job = fakeObject('j', { labels: { [`${GROUP}/snapshot`]: 's' } });
    assert.deepEqual(requestsFor('jobs', undefined, job, caches), { snapshots: ['ns/s'] });
    assert.deepEqual(requestsFor('schedules', undefined, fakeObject('nightly', withClusterRef('demo')), caches), {
      claims: ['ns/demo'],
      schedules: ['ns/nightly'],
    });
  });
});

it('a snapshot belongs to the cluster in its clusterRef, not to a cluster with the same name', () => {
  const nightly = fakeObject('nightly', withClusterRef('demo'));
  const one = { get: (_: string, name: string) => (name === 'nightly' ? nightly : undefined) };
  const watches = { restores: one, defrags: one, defragPolicies: one, snapshots: one, schedules: one };
  assert.equal(clusterKeyForRequest('snapshots', 'ns/nightly', watches), 'ns/demo');
  assert.equal(clusterKeyForRequest('snapshots', 'ns/gone', watches), undefined);
  assert.equal(clusterKeyForRequest('clusters', 'ns/demo', watches), 'ns/demo');
});
