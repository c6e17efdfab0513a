/** Injects the faults described in docs/runbooks/database-full.md. */
import assert from 'node:assert/strict';
import { join, relative } from 'node:path';
import { run } from '../../../../scripts/lib/command.ts';
import { inNode, requireInit } from '../../../cluster/node.ts';
import { diskInNode, isNodeName, nodeDisk } from '../../../cluster/places.ts';
import { podOf } from '../../../e2e/etcd-cluster.ts';
import { MIB } from '../../../e2e/free-space.ts';
import { askMember } from '../../../e2e/identity.ts';
import type { Place } from '../../../e2e/place.ts';
import { killAfter, volumeOf } from '../../../e2e/volume.ts';
import { addressOf, type Faults, form, withFollower } from './scene.ts';

const QUOTA_MIB = 80;
const small = { options: { quotaBackendBytes: QUOTA_MIB * MIB } };

const write = async (place: Place, mebibytes: number): Promise<void> => {
  const pod = await addressOf(place, 'demo-0');
  const value = Buffer.alloc(MIB).toString('base64');
  for (let n = 0; n < mebibytes; n += 1)
    await askMember(place, pod, '/v3/kv/put', { key: btoa(`big/${n}`), value }, 20_000);
};

/** Volumes of the local cluster are directories without a size limit, so this moves one onto a tmpfs and fills that. */
const FILL_VOLUME = `cp -a "$1" "$1.copy" && mount -t tmpfs -o size=200m,mode=777 tmpfs "$1" && cp -a "$1.copy/." "$1" &&
  rm -r "$1.copy" "$1"/*/member/wal/*.tmp && ! cat /dev/zero >"$1/filler"`;

export const ofSpace: Faults = {
  'The volume is full': async ({ place, explains }) => {
    const { member, pod } = await withFollower(place);
    const node = (await podOf(place, member)).spec?.nodeName ?? '';
    assert.ok(isNodeName(node));
    const folder = join(diskInNode, relative(nodeDisk(node), (await volumeOf(place, member)).path));
    const onNode = async (...command: string[]) => run(inNode(await requireInit(node), command));
    await killAfter(pod, () => onNode('sh', '-c', FILL_VOLUME, 'sh', folder));
    try {
      await explains(/raise storage.size.* in the EtcdCluster:/);
    } finally {
      await onNode('umount', '--lazy', folder);
    }
  },
  'The database is near its quota': async ({ place, explains }) => {
    await form(place, small);
    await write(place, QUOTA_MIB * 0.8);
    await explains(/SpaceLow.*kubectl etcd space demo/s);
  },
  'The database is at its quota': async ({ place, explains }) => {
    await form(place, small);
    await assert.rejects(write(place, QUOTA_MIB * 2), /database space exceeded/);
    await explains(/SpaceExhausted.*kubectl etcd space demo.*compact --physical/s);
  },
};
