/** Direct access to the serving members, for preparing a measurement. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { PORTS } from '../../../api/names.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { processOf } from '../../e2e/support/volume.ts';
import { type Clients, dial } from './clients.ts';
import type { Members } from './subjects.ts';

const VALUE_BYTES = 15_000;
const FILL_CONCURRENCY = 48;

export const withMembers = async <T>(
  { endpoints, tls }: Pick<Clients, 'endpoints' | 'tls'>,
  replicas: number,
  work: (members: Members) => Promise<T>,
): Promise<T> => {
  await eventually('all members serve', async () => endpoints.members().length === replicas || notYet('not all'));
  const members = endpoints.members().map(({ name, ip }) => ({ pod: name, client: dial(ip, tls) }));
  try {
    const statuses = await Promise.all(members.map(({ client }) => client.status({ deadlineMs: 30_000 })));
    const leader = members[statuses.findIndex(({ memberId, leaderId }) => memberId === leaderId)];
    return await work(members.toSorted((a, b) => Number(a === leader) - Number(b === leader)));
  } finally {
    for (const { client } of members) client.close();
  }
};

const countTransactions = async (host: string, { ca, serverName }: Clients['tls']): Promise<number> => {
  const request = get({ host, port: PORTS.client, path: '/metrics', ca: Buffer.from(ca), servername: serverName });
  const [response] = await once(request, 'response');
  return Number(/^grpc_server_started_total\{grpc_method="Txn".* (\S+)$/m.exec(await text(response))?.[1]);
};

/** Makes the member that gets the kube-apiserver's writes the leader, which it would otherwise be only by chance. */
export const leadFromApiServer = async (clients: Clients, replicas: number): Promise<void> => {
  const all = clients.endpoints.members();
  const count = (): Promise<number[]> => Promise.all(all.map(({ ip }) => countTransactions(ip, clients.tls)));
  const before = await count();
  for (let n = 0; n < 100; n += 1) await clients.writeThroughApiServer();
  const growth = (await count()).map((after, at) => after - (before[at] ?? 0));
  const { name } = all[growth.indexOf(Math.max(...growth))] ?? notYet('no member counts the writes');
  await withMembers(clients, replicas, async (members) => {
    const { memberId } = await (members.find(({ pod }) => pod === name) ?? notYet(`${name} is gone`)).client.status();
    await members.at(-1)?.client.moveLeader(memberId);
  });
};

export const fill = async (members: Members, megabytes: number): Promise<void> => {
  const { client } = members.at(-1) ?? notYet('no member is serving');
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next * VALUE_BYTES < megabytes * 1e6) {
      const key = `data/${next++}`;
      await eventually(`${key} is written`, () => client.put(key, randomBytes(VALUE_BYTES), { deadlineMs: 30_000 }));
    }
  };
  await Promise.all(Array.from({ length: FILL_CONCURRENCY }, worker));
};

/** Evicts the database through the container's control group, because `drop_caches` leaves mapped pages alone. */
export const evictPageCache = async ({ pod }: Members[number]): Promise<void> => {
  const groups = await readFile(`/proc/${await processOf({ name: pod })}/cgroup`, 'utf8');
  const v1 = `/sys/fs/cgroup/memory${/^\d+:memory:(.*)$/m.exec(groups)?.[1]}/memory.force_empty`;
  if (existsSync(v1)) return writeFile(v1, '0');
  // The kernel reports an error if it could reclaim less than that.
  await writeFile(`/sys/fs/cgroup${/^0::(.*)$/m.exec(groups)?.[1]}/memory.reclaim`, '64G').catch((error) => {
    if (error.code !== 'EAGAIN') throw error;
  });
};
