/** Creates and measures free pages in the database files of the cluster `demo`. */
import assert from 'node:assert/strict';
import type { EtcdDefragMember } from '../../../api/generated/etcddefrag.gen.ts';
import { put } from './client.ts';
import { podsOf } from './etcd-cluster.ts';
import { callGateway, fetchMemberStatus, reachable } from './identity.ts';
import type { TestNamespace } from './namespace.ts';

export const MIB = 1 << 20;
const KEYS = 40;

export const databaseSizes = async (ns: TestNamespace): Promise<Map<string, number>> => {
  const pods = reachable(await podsOf(ns, 'demo'));
  return new Map(
    await Promise.all(
      pods.map(async (pod): Promise<[string, number]> => {
        const { dbSize } = await callGateway<{ dbSize: string }>(ns, pod, '/v3/maintenance/status', {});
        return [pod.name.slice(0, pod.name.lastIndexOf('-')), Number(dbSize)];
      }),
    ),
  );
};

export const isInProgress = ({ outcome, reason }: EtcdDefragMember): boolean =>
  outcome === 'Pending' && reason === 'InProgress';

/** Writes 40 MiB and deletes them. */
export const fragmentDatabase = async (ns: TestNamespace): Promise<void> => {
  const [pod] = reachable(await podsOf(ns, 'demo'));
  assert.ok(pod);
  for (let n = 0; n < KEYS; n++) await put(ns, pod, `big/${n}`, String(n).padEnd(MIB, '.'));
  const [from, to] = ['big/', 'big0'].map((key) => Buffer.from(key).toString('base64'));
  await callGateway(ns, pod, '/v3/kv/deleterange', { key: from, range_end: to });
  const { revision } = await fetchMemberStatus(ns, pod);
  await callGateway(ns, pod, '/v3/kv/compaction', { revision: String(revision), physical: true }, 15_000);
  const full = await databaseSizes(ns);
  for (const [member, size] of full) assert.ok(size > KEYS * MIB, `${member} has a file of ${size} bytes`);
};
