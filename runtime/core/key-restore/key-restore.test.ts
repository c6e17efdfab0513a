import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KEY_OUTCOMES, replacesAllData } from '../../../api/backup/keys.ts';
import { findRestoreBlocker } from '../restore/restores.ts';
import { KEYS_REQUEST_ENV, keysJob, parseKeysReport } from './job.ts';
import { Tally } from './outcome.ts';
import { type KeysObserved, planKeyRestore } from './plan.ts';
import { createSelector } from './selection.ts';

describe('a selection of keys', () => {
  const selector = createSelector({
    prefixes: ['/r/', '/r/pods/', '/r/'],
    containing: '/shop/',
    names: ['/r/namespaces/shop', '/x'],
    targetPrefix: '/look',
  });
  const has = (side: 'inSource' | 'inCluster', key: string) =>
    selector[side](Buffer.from(`..${key}..`), 2, key.length + 2);

  it('narrows down only the prefixes, and covers the cluster only under the target prefix', () => {
    const keys = ['/r/pods/shop/a', '/r/namespaces/shop', '/x', '/r/pods/other/a', '/x/y', '/s/shop/', ''];
    assert.deepEqual(
      keys.filter((key) => has('inSource', key)),
      keys.slice(0, 3),
    );
    assert.deepEqual(
      keys.filter((key) => has('inCluster', `/look${key}`)),
      keys.slice(0, 3),
    );
    assert.deepEqual(
      keys.filter((key) => has('inCluster', key)),
      [],
    );
  });

  it('lists no key of the cluster twice', () => {
    assert.deepEqual(
      selector.ranges.map(({ start, end }) => `${start} ${end}`),
      ['/look/r/ /look/r0', '/look/x /look/x\0'],
    );
  });
});

it('the report fits into a termination message, whatever the keys', () => {
  const tally = new Tally();
  for (const outcome of KEY_OUTCOMES)
    for (const byte of [0x22, 0x5c, 0xff, 0x1b]) tally.add(outcome, Buffer.alloc(1_000, byte), 0);
  assert.ok(JSON.stringify(tally.result).length < 2_500);
  for (const { key } of tally.result.sample ?? []) assert.match(key, /^[!-~]{1,100}$/);
});

const location = { kind: 'pvc', claimName: 'backups', subPath: 'a.db' } as const;
const source = { is: 'known', location, uri: 'pvc://backups/a.db' } as const;
const quorum = { spec: { replicas: 3, version: '3.6.16' }, status: { clusterID: 'c1' } };

it('the planner of a release without spec.keys refuses such a request', () => {
  const spec = { clusterRef: { name: 'demo' }, source: {}, keys: { prefixes: ['/'] } };
  assert.equal(replacesAllData({ spec }), false);
  assert.equal(findRestoreBlocker({ uid: 'u', ...spec, source } as never, quorum as never, 'agent')?.permanent, true);
});

it("reads the cluster's own archive only where the Pod has access to it", () => {
  const historyWith = (claimName: string) => {
    const ownArchive = { ...location, claimName, subPath: 'demo_archive' };
    const options = {
      restore: { name: 'r' },
      source: location,
      ownArchive,
      keys: {},
      access: {},
      storageClasses: [],
      installation: {},
    };
    return JSON.parse(keysJob(options as never).spec?.template.spec?.containers[0]?.env?.[0]?.value ?? '').history
      ?.subPath;
  };
  assert.deepEqual([historyWith('backups'), historyWith('other')], ['demo_archive', undefined]);
});

it('Kubernetes expands no variable in a key', () => {
  const keys = { names: ['$(AWS_SECRET_ACCESS_KEY)$$'] };
  const options = { restore: { name: 'r' }, source: location, keys, access: {}, storageClasses: [], installation: {} };
  const { value = '' } =
    keysJob(options as never).spec?.template.spec?.containers[0]?.env?.find(({ name }) => name === KEYS_REQUEST_ENV) ??
    {};
  assert.deepEqual([value.includes('$'), JSON.parse(value).keys], [false, keys]);
});

describe('an EtcdRestore of keys', () => {
  const confirm = { clusterID: 'c1', revision: '9' };
  const keys = { ...new Tally().result, clusterID: 'c1', revision: '9', sourceRevision: '4', created: 2 };
  const job = { uid: 'j', state: 'running', deleting: false };
  const preview = { keys: { prefixes: ['/'] } };

  it('is obsolete if it was applied with a cluster that was rebuilt from a backup', () => {
    const rebuilt = { ...quorum, status: { clusterID: 'c2', restored: { at: new Date(10).toISOString() } } };
    const base = { now: 20, keys: { prefixes: ['/'], confirm }, status: {}, source, quorum: rebuilt };
    const obsolete = (createdAt: number) =>
      planKeyRestore({ ...base, createdAt } as unknown as KeysObserved).status?.obsolete;
    assert.deepEqual([obsolete(5), obsolete(15)], [true, undefined]);
  });

  for (const [name, change, expected] of [
    ['starts its Job', {}, 'Verifying RestoreVerifying CreateJob'],
    ['is for one cluster ID', { quorum: { ...quorum, status: { clusterID: 'c2' } } }, 'Failed RestoreRefused Wait'],
    ['waits for a suspension', { quorum: { ...quorum, spec: { suspend: true } } }, 'Pending ClusterSuspended Wait'],
    ['waits for a serving member', { servingMembers: 0 }, 'Pending RestoreWaiting Wait'],
    ['does not run as a copy', { original: { isComplete: true } }, 'Complete Recreated Nothing'],
    ['reports a Pod that cannot start', { job: { ...job, waiting: 'quota' } }, 'Pending SnapshotJobWaiting CreateJob'],
    [
      'deletes a Job that has not started',
      { servingMembers: 0, job: { ...job, waiting: 'quota' } },
      'Pending RestoreWaiting DeleteJob',
    ],
    ['reports progress', { job, progress: { bytes: 1n, expected: 2n } }, 'Writing Restoring Wait'],
    ['completes', { job, report: { done: true, keys } }, 'Complete KeysRestored Wait'],
    ['completes a preview', { ...preview, job, report: { done: true, keys } }, 'Complete KeysPreviewed Wait'],
    [
      'runs again if its report is lost',
      { job: { ...job, state: 'complete' } },
      'Verifying RestoreVerifying DeleteJob',
    ],
    [
      'fails with a crash',
      { job: { ...job, state: 'failed' }, report: parseKeysReport({ exitCode: 1, message: 'x' }) },
      'Failed RestoreFailed Wait',
    ],
    ["deletes its Job's copy of the data", { job, status: { phase: 'Complete' } }, '  DeleteJob'],
  ] as const) {
    it(name, () => {
      const base = { now: 0, keys: { prefixes: ['/'], confirm }, status: {}, servingMembers: 3, agentImage: 'agent' };
      const { status, step } = planKeyRestore({ ...base, source, quorum, ...change } as unknown as KeysObserved);
      assert.equal([status?.phase, status?.conditions?.[0]?.reason, step.do].join(' '), expected);
    });
  }
});
