import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdMemberClient, EtcdMemberStatus } from '../../ports/etcd.ts';

const POLL_INTERVAL_MS = 300;
/**
 * etcd takes minutes to replay a large write-ahead log or to index a large database. If it exits in the meantime, the
 * controller detects that.
 */
const STARTUP_TIMEOUT_MS = 900_000;

/** Waits until the Pod's private etcd, which is the only member of its cluster, has elected itself. */
export const waitForLeader = async (client: EtcdMemberClient): Promise<EtcdMemberStatus> => {
  const end = performance.now() + STARTUP_TIMEOUT_MS;
  for (;;) {
    try {
      const status = await client.status();
      if (status.leaderId === status.memberId) return status;
    } catch (error) {
      if (performance.now() > end) throw error;
    }
    if (performance.now() > end) throw new Error('etcd is running on its copy of the data but has no leader');
    await pause(POLL_INTERVAL_MS);
  }
};
