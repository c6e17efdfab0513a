/**
 * Deletes a cluster that is in use, and recovers it as described in docs/guides/deletion.md. `npm run gitops` tests the
 * same scenario with Argo CD.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { type Bucket, bucketIn } from '../e2e/bucket.ts';
import { countKeys, fill, writer } from '../e2e/client.ts';
import { etcdCluster, nothingLeft, podsOf, ready } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { oneCluster, reachable } from '../e2e/identity.ts';
import { allKinds, inNamespace, MARK, namespaceGone, onSameCluster, type Place } from '../e2e/place.ts';

const MEMBERS = 5;
const KEYS = 100_000;
const patience = { deadlineMs: 300_000 };

const aMember = async (place: Place) => reachable(await podsOf(place, 'demo'))[0] ?? notYet('no Pod has an address');

const assertAllKeys = async (place: Place): Promise<void> =>
  assert.equal(await countKeys(place, await aMember(place), 'fill/'), KEYS);

const claimDeleted = async (place: Place, t: TestContext, cascade: string): Promise<void> => {
  const before = await oneCluster(place, 'demo', MEMBERS);
  await using writes = await writer(place, 'demo');
  await eventually('the writer has started', () => assert.ok(writes.sofar().acknowledged > 10));
  await place.kubectl(['delete', 'etcdcluster', 'demo', `--cascade=${cascade}`, '--wait=false']);
  await nothingLeft(place, 'demo', patience);
  const started = performance.now();
  await place.apply(etcdCluster('demo', { replicas: MEMBERS }));
  await ready(place, 'demo', patience);
  t.diagnostic(`recovered after ${secondsSince(started)}`);
  assert.deepEqual(await oneCluster(place, 'demo', MEMBERS), before);
  await assertAllKeys(place);
  assert.deepEqual((await writes.stop()).lost, []);
};

/** Enables backups and returns the object key of the first snapshot. */
const backedUp = async (place: Place, bucket: Bucket): Promise<string> => {
  const backup = { schedule: '0 3 * * *', destination: { s3: bucket.location } };
  await place.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: MEMBERS, backup }));
  const stored = async (): Promise<string> => {
    const complete = (await place.list(allKinds.etcdsnapshots)).find(({ status }) => status?.phase === 'Complete');
    return complete?.status?.artifact?.uri ?? notYet('none is complete');
  };
  return bucket.keyOf(await eventually('a snapshot is stored', stored, patience));
};

const namespaceDeleted = async (place: Place, t: TestContext): Promise<void> => {
  const bucket = await bucketIn(place.cluster, 'deleted-by-mistake');
  const key = await backedUp(place, bucket);
  assert.ok(key.startsWith(`${place.namespace}/demo/`), `${key} starts with the namespace and cluster name`);
  await place.kube.delete({ resource: allKinds.namespaces, name: place.namespace });
  await namespaceGone(place, patience.deadlineMs);
  const started = performance.now();
  await place.kube.create(allKinds.namespaces, { metadata: { name: place.namespace, labels: { [MARK]: 'true' } } });
  const bootstrap = { restore: { source: { s3: { ...bucket.location, key } } } };
  await place.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: MEMBERS, bootstrap }));
  await ready(place, 'demo', patience);
  t.diagnostic(`recovered after ${secondsSince(started)}`);
  await oneCluster(place, 'demo', MEMBERS);
  await assertAllKeys(place);
};

test(
  `a deleted cluster of ${MEMBERS} members is recovered with all ${KEYS} keys`,
  inNamespace('mistake', async (place, t) => {
    await place.apply(etcdCluster('demo', { replicas: MEMBERS }));
    await ready(place, 'demo', patience);
    await fill(place, await aMember(place), KEYS);
    const here = { place, t };
    for (const cascade of ['foreground', 'background']) {
      await onSameCluster(here, `from its retained volumes, after a ${cascade} deletion`, (own) =>
        claimDeleted(place, own, cascade),
      );
    }
    await onSameCluster(here, 'from its bucket, after its namespace was deleted', (own) =>
      namespaceDeleted(place, own),
    );
  }),
);
