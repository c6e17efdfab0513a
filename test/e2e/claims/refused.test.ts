/**
 * Invalid specs. The API server rejects mistakes that are evident from the spec alone. For the others, a condition
 * reports the cause and the remedy, and the cluster starts as soon as the spec is corrected.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import { clusterIn, condition, etcdCluster, inMemory, ready, uidsOf, VERSION, volumesOf } from '../etcd-cluster.ts';
import { oneCluster } from '../identity.ts';
import { allKinds, inNamespace, type Place, refusal } from '../place.ts';
import { variant } from '../variants.ts';

/** EtcdClusters that the API server must reject, each with the part of the message that explains the fix. */
const REFUSED: readonly (readonly [string, EtcdCluster, RegExp])[] = [
  ['a name of 56 characters', etcdCluster('a'.repeat(56)), /metadata\.name.*55/s],
  ['a name that starts with a digit', etcdCluster('3etcd'), /must start with a letter/],
  ['negative replicas', etcdCluster('demo', { replicas: -1 }), /spec\.replicas/],
  ['a hundred replicas', etcdCluster('demo', { replicas: 100 }), /spec\.replicas/],
  [
    'in-memory storage with zero replicas',
    etcdCluster('demo', { replicas: 0, storage: inMemory }),
    /spec\.replicas.*Memory/s,
  ],
  ['a version with a leading v', etcdCluster('demo', { version: 'v3.6.16' }), /spec\.version/],
  ['a version without a patch number', etcdCluster('demo', { version: '3.6' }), /spec\.version/],
  ['an unknown medium', etcdCluster('demo', { storage: { medium: 'Disk' as 'Memory' } }), /medium/],
  ['a size of zero', etcdCluster('demo', { storage: { size: '0' } }), /spec\.storage\.size.*> 0/s],
];

describe('the API server rejects', () => {
  test(
    'an invalid EtcdCluster with a message that explains how to correct it',
    inNamespace('refused', async (place) => {
      for (const [what, wrong, words] of REFUSED) {
        assert.match(await refusal(place.apply(wrong)), words, what);
      }
      assert.deepEqual(await place.list(allKinds.etcdclusters), [], 'no EtcdCluster was created');
    }),
  );

  test(
    'a change that would destroy data, and the cluster keeps running unchanged',
    inNamespace('immutable', async (place) => {
      const right = etcdCluster('demo', { replicas: 1, storage: { size: '2Gi' } });
      await place.apply(right);
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const volumes = uidsOf(await volumesOf(place, 'demo'));
      const changed = (storage: EtcdCluster['spec']['storage']): Promise<string> =>
        refusal(place.apply(etcdCluster('demo', { replicas: 1, ...present({ storage }) })));
      assert.match(await changed({ size: '1Gi' }), /spec\.storage\.size/);
      assert.match(await changed({ size: '2Gi', medium: 'Memory' }), /medium/);
      assert.match(await changed({ size: '2Gi', storageClassName: 'other' }), /storageClassName/);
      await ready(place, 'demo');
      assert.deepEqual(await oneCluster(place, 'demo', 1), before);
      assert.deepEqual(uidsOf(await volumesOf(place, 'demo')), volumes);
    }),
  );
});

/**
 * Applies a spec that cannot start, waits for the reason to be reported, then applies the corrected spec and waits for
 * the cluster.
 */
const recovers = async (
  place: Place,
  wrong: EtcdCluster,
  right: EtcdCluster,
  wanted: { readonly reason: Reason | readonly Reason[]; readonly words: RegExp; readonly remedy?: RegExp },
  tell: (line: string) => void,
): Promise<void> => {
  await place.apply(wrong);
  const { type, reason, message } = await condition(() => clusterIn(place, 'demo'), 'Available', {
    status: 'False',
    reason: wanted.reason,
    words: wanted.words,
  });
  tell(`${type}=False ${reason}: ${message}`);
  if (wanted.remedy !== undefined) assert.match(message ?? '', wanted.remedy);
  await place.apply(right);
  const { metadata } = await ready(place, 'demo', { deadlineMs: 120_000 });
  assert.equal(metadata.deletionTimestamp, undefined);
  await oneCluster(place, 'demo', right.spec.replicas ?? 3);
};

describe('a condition reports the cause, and the cluster starts after the cause is removed, when', () => {
  test(
    'no image exists for the version',
    inNamespace('image', (place, t) =>
      recovers(
        place,
        etcdCluster('demo', { replicas: 1, version: '3.6.99' }),
        etcdCluster('demo', { replicas: 1 }),
        { reason: 'ImagePullFailed', words: /3\.6\.99/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    'no node matches the members',
    inNamespace('unsched', (place, t) =>
      recovers(
        place,
        etcdCluster('demo', { replicas: 1, nodeSelector: { 'example.com/disk': 'none-such' } }),
        etcdCluster('demo', { replicas: 1 }),
        { reason: 'Unschedulable', words: /node/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    "etcd rejects the options, quoting etcd's last log line",
    inNamespace('options', (place, t) =>
      recovers(
        place,
        // The schema accepts this duration, but it is too large for etcd to parse.
        etcdCluster('demo', {
          replicas: 1,
          options: { autoCompactionMode: 'periodic', autoCompactionRetention: '9999999999999h' },
        }),
        etcdCluster('demo', {
          replicas: 1,
          options: { autoCompactionMode: 'periodic', autoCompactionRetention: '1h' },
        }),
        { reason: 'OptionsRefused', words: /CompactionRetention.*9999999999999h/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    'the operator does not support the version',
    inNamespace('version', (place, t) =>
      recovers(
        place,
        etcdCluster('demo', { replicas: 1, version: '2.3.8' }),
        etcdCluster('demo', { replicas: 1, version: VERSION }),
        { reason: 'VersionUnsupported', words: /2\.3\.8/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    'a ResourceQuota rejects the Pods',
    inNamespace('quota', async (place, t) => {
      await place.kubectl(['create', 'quota', 'narrow', '--hard=pods=1']);
      await place.apply(etcdCluster('demo'));
      const { reason, message } = await condition(() => clusterIn(place, 'demo'), 'Available', {
        status: 'False',
        reason: 'PodRefused',
        words: /quota/,
      });
      t.diagnostic(`Available=False ${reason}: ${message}`);
      await condition(() => clusterIn(place, 'demo'), 'Degraded', { status: 'True', reason: 'PodRefused' });
      await place.kubectl(['delete', 'quota', 'narrow']);
      await ready(place, 'demo', { deadlineMs: 120_000 });
      await oneCluster(place, 'demo', 3);
    }),
  );
});
