/**
 * Invalid specs. The API server rejects mistakes that are evident from the spec alone. For the others, a condition
 * reports the cause and the remedy, and the cluster starts as soon as the spec is corrected.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { variant } from '../../tools/variants.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  inMemory,
  ready,
  uidsOf,
  VERSION,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { allKinds, expectRejection, inNamespace, type TestNamespace } from '../support/namespace.ts';

/** EtcdClusters that the API server must reject, each with the part of the message that explains the fix. */
const INVALID: readonly (readonly [string, EtcdCluster, RegExp])[] = [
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
    inNamespace('refused', async (ns) => {
      for (const [what, wrong, pattern] of INVALID) {
        assert.match(await expectRejection(ns.apply(wrong)), pattern, what);
      }
      assert.deepEqual(await ns.list(allKinds.etcdclusters), [], 'no EtcdCluster was created');
    }),
  );

  test(
    'a change that would destroy data, and the cluster keeps running unchanged',
    inNamespace('immutable', async (ns) => {
      const right = etcdCluster('demo', { replicas: 1, storage: { size: '2Gi' } });
      await ns.apply(right);
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 1);
      const volumes = uidsOf(await volumesOf(ns, 'demo'));
      const changed = (storage: EtcdCluster['spec']['storage']): Promise<string> =>
        expectRejection(ns.apply(etcdCluster('demo', { replicas: 1, ...omitUndefined({ storage }) })));
      assert.match(await changed({ size: '1Gi' }), /spec\.storage\.size/);
      assert.match(await changed({ size: '2Gi', medium: 'Memory' }), /medium/);
      assert.match(await changed({ size: '2Gi', storageClassName: 'other' }), /storageClassName/);
      await ready(ns, 'demo');
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 1), before);
      assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);
    }),
  );
});

/**
 * Applies a spec that cannot start, waits for the reason to be reported, then applies the corrected spec and waits for
 * the cluster.
 */
const assertRecovers = async (
  ns: TestNamespace,
  wrong: EtcdCluster,
  right: EtcdCluster,
  expected: { readonly reason: Reason | readonly Reason[]; readonly pattern: RegExp; readonly remedy?: RegExp },
  log: (line: string) => void,
): Promise<void> => {
  await ns.apply(wrong);
  const { type, reason, message } = await condition(() => getCluster(ns, 'demo'), 'Available', {
    status: 'False',
    reason: expected.reason,
    pattern: expected.pattern,
  });
  log(`${type}=False ${reason}: ${message}`);
  if (expected.remedy !== undefined) assert.match(message ?? '', expected.remedy);
  await ns.apply(right);
  const { metadata } = await ready(ns, 'demo', { deadlineMs: 120_000 });
  assert.equal(metadata.deletionTimestamp, undefined);
  await assertSingleCluster(ns, 'demo', right.spec.replicas ?? 3);
};

describe('a condition reports the cause, and the cluster starts after the cause is removed, when', () => {
  test(
    'no image exists for the version',
    inNamespace('image', (ns, t) =>
      assertRecovers(
        ns,
        etcdCluster('demo', { replicas: 1, version: '3.6.99' }),
        etcdCluster('demo', { replicas: 1 }),
        { reason: 'ImagePullFailed', pattern: /3\.6\.99/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    'no node matches the members',
    inNamespace('unsched', (ns, t) =>
      assertRecovers(
        ns,
        etcdCluster('demo', { replicas: 1, nodeSelector: { 'example.com/disk': 'none-such' } }),
        etcdCluster('demo', { replicas: 1 }),
        { reason: 'Unschedulable', pattern: /node/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    "etcd rejects the options, quoting etcd's last log line",
    inNamespace('options', (ns, t) =>
      assertRecovers(
        ns,
        // The schema accepts this duration, but it is too large for etcd to parse.
        etcdCluster('demo', {
          replicas: 1,
          options: { autoCompactionMode: 'periodic', autoCompactionRetention: '9999999999999h' },
        }),
        etcdCluster('demo', {
          replicas: 1,
          options: { autoCompactionMode: 'periodic', autoCompactionRetention: '1h' },
        }),
        { reason: 'OptionsRefused', pattern: /CompactionRetention.*9999999999999h/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    'the operator does not support the version',
    inNamespace('version', (ns, t) =>
      assertRecovers(
        ns,
        etcdCluster('demo', { replicas: 1, version: '2.3.8' }),
        etcdCluster('demo', { replicas: 1, version: VERSION }),
        { reason: 'VersionUnsupported', pattern: /2\.3\.8/ },
        (line) => t.diagnostic(line),
      ),
    ),
  );

  variant(
    'a ResourceQuota rejects the Pods',
    inNamespace('quota', async (ns, t) => {
      await ns.kubectl(['create', 'quota', 'narrow', '--hard=pods=1']);
      await ns.apply(etcdCluster('demo'));
      const { reason, message } = await condition(() => getCluster(ns, 'demo'), 'Available', {
        status: 'False',
        reason: 'PodRefused',
        pattern: /quota/,
      });
      t.diagnostic(`Available=False ${reason}: ${message}`);
      await condition(() => getCluster(ns, 'demo'), 'Degraded', { status: 'True', reason: 'PodRefused' });
      await ns.kubectl(['delete', 'quota', 'narrow']);
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      await assertSingleCluster(ns, 'demo', 3);
    }),
  );
});
