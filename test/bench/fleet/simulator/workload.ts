/** Writes to every cluster and compacts it, as a Kubernetes API server would, so that there are hashes to compare. */
import { setImmediate } from 'node:timers/promises';
import { EtcdError } from '../../../../runtime/ports/etcd.ts';
import type { Member } from './members.ts';

const WRITE_INTERVAL_MS = 30_000;
const WRITES_PER_COMPACTION = 10n;
const FIRST_WRITTEN_REVISION = 2n;

const write = async ({ etcd, process, clientTls }: Member): Promise<void> => {
  const tls = clientTls && { ca: clientTls.ca, certificate: clientTls.cert };
  const client = etcd.clients.dial({ url: process.clientURL, tls });
  try {
    const revision = await client.put('key', 'value');
    if (revision % WRITES_PER_COMPACTION === FIRST_WRITTEN_REVISION) await client.compact(revision);
  } catch (error) {
    // A cluster without quorum misses this write.
    if (!(error instanceof EtcdError)) throw error;
  }
};

export const simulateClients = (members: ReadonlyMap<string, Member>): void => {
  setInterval(async () => {
    for (const [member] of Map.groupBy(members.values(), ({ cluster }) => cluster).values()) {
      if (member !== undefined) await write(member);
      // Keep answering the runtime in between.
      await setImmediate();
    }
  }, WRITE_INTERVAL_MS);
};
