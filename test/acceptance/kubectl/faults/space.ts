/** Injects the faults described in docs/runbooks/database-full.md. */
import assert from 'node:assert/strict';
import { join, relative } from 'node:path';
import { run } from '../../../../scripts/lib/command.ts';
import { conditionOf, getCluster, podOf } from '../../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import { databaseSizes, MIB } from '../../../e2e/support/free-space.ts';
import { callGateway } from '../../../e2e/support/identity.ts';
import type { TestNamespace } from '../../../e2e/support/namespace.ts';
import { killAfter, volumeOf } from '../../../e2e/support/volume.ts';
import { diskInNode, isNodeName, nodeDisk } from '../../../tools/cluster/layout.ts';
import { inNode, requireInit } from '../../../tools/cluster/node.ts';
import { addressOf, createCluster, createClusterAndPickFollower, type Faults } from './context.ts';

const QUOTA_MIB = 80;
const small = { options: { quotaBackendBytes: QUOTA_MIB * MIB } };

const write = async (ns: TestNamespace, mebibytes: number, keyOf: (n: number) => string): Promise<void> => {
  const pod = await addressOf(ns, 'demo-0');
  const value = Buffer.alloc(MIB).toString('base64');
  for (let n = 0; n < mebibytes; n += 1)
    await callGateway(ns, pod, '/v3/kv/put', { key: btoa(keyOf(n)), value }, 20_000);
};

/** Volumes of the local cluster are directories without a size limit, so this moves one onto a tmpfs and fills that. */
const FILL_VOLUME = `cp -a "$1" "$1.copy" && mount -t tmpfs -o size=200m,mode=777 tmpfs "$1" && cp -a "$1.copy/." "$1" &&
  rm -r "$1.copy" "$1"/*/member/wal/*.tmp && ! cat /dev/zero >"$1/filler"`;

export const spaceFaults: Faults = {
  'The volume is full': async ({ ns, expectExplanation: explains }) => {
    const { member, pod } = await createClusterAndPickFollower(ns);
    const node = (await podOf(ns, member)).spec?.nodeName ?? '';
    assert.ok(isNodeName(node));
    const directory = join(diskInNode, relative(nodeDisk(node), (await volumeOf(ns, member)).path));
    const onNode = async (...command: string[]) => run(inNode(await requireInit(node), command));
    await killAfter(pod, () => onNode('sh', '-c', FILL_VOLUME, 'sh', directory));
    try {
      await explains(/raise storage.size.* in the EtcdCluster:/);
    } finally {
      await onNode('umount', '--lazy', directory);
    }
  },
  'The database is near its quota': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns, small);
    // The quota applies to the file, whose share of free pages depends on how etcd happens to batch the writes.
    const largestFile = async () => Math.max(...(await databaseSizes(ns)).values());
    for (let n = 0; (await largestFile()) < QUOTA_MIB * MIB * 0.8; n += 1) await write(ns, 1, () => `big/${n}`);
    await explains(/SpaceLow.*kubectl etcd space demo/s);
  },
  'The database is at its quota': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns, small);
    // The operator defragments a file with enough free pages and re-enables writes, until that no longer helps.
    let keys = 0;
    const isStalled = async (): Promise<void> => {
      await assert.rejects(
        write(ns, QUOTA_MIB * 2, () => `big/${keys++}`),
        /database space exceeded/,
      );
      assert.equal(conditionOf(await getCluster(ns, 'demo'), 'Stalled')?.reason, 'SpaceExhausted');
    };
    await eventually('the keys fill the quota', isStalled, { deadlineMs: 180_000, everyMs: 1_000 });
    await explains(/SpaceExhausted.*kubectl etcd space demo.*compact --physical/s);
  },
};
