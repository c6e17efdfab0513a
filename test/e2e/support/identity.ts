/** Queries each member for its cluster ID and member list. The members form one cluster only if all responses agree. */

import assert from 'node:assert/strict';
import { request } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { urlHost } from '../../../api/hosts.ts';
import { PORTS } from '../../../api/names.ts';
import { kubeconfigAccess } from '../../../runtime/adapters/kube/kube-access.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { getCluster, getQuorum, podsOf } from './etcd-cluster.ts';
import { eventually, notYet, type WaitOptions } from './eventually.ts';
import type { TestNamespace } from './namespace.ts';

const DEADLINE_MS = 3_000;

/** Calls etcd's JSON gateway: directly on the local cluster, and through the API server's proxy on any other. */
export const callGateway = async <T>(
  ns: TestNamespace,
  pod: { readonly name: string; readonly ip: string },
  path: string,
  body: unknown,
  deadlineMs = DEADLINE_MS,
): Promise<T> => {
  if (!ns.cluster.local) return callThroughApiServer<T>(ns, pod.name, path, body, deadlineMs);
  const response = await fetch(`http://${urlHost(pod.ip)}:${PORTS.client}${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(deadlineMs),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${pod.name} ${path}: ${response.status} ${text.slice(0, 300)}`);
  return JSON.parse(text) as T;
};

const callThroughApiServer = async <T>(
  { cluster, namespace }: TestNamespace,
  pod: string,
  path: string,
  body: unknown,
  deadlineMs: number,
): Promise<T> => {
  const access = await kubeconfigAccess({ file: cluster.kubeconfigPath });
  const { headers, agent } = await access.credentials();
  const url = new URL(`/api/v1/namespaces/${namespace}/pods/${pod}:${PORTS.client}/proxy${path}`, access.server);
  try {
    return await new Promise<T>((resolve, reject) => {
      const call = request(
        url,
        { method: 'POST', headers: { ...headers }, agent, signal: AbortSignal.timeout(deadlineMs) },
        (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.on('error', reject);
          response.on('end', () => {
            const text = Buffer.concat(chunks).toString();
            if (response.statusCode === 200) resolve(JSON.parse(text) as T);
            else reject(new Error(`${pod} ${path}: ${response.statusCode} ${text.slice(0, 300)}`));
          });
        },
      );
      call.on('error', reject);
      call.end(JSON.stringify(body));
    });
  } finally {
    access.close();
  }
};

/** The gateway returns IDs in decimal, whereas etcdctl and our API use hexadecimal. */
const hex = (decimal: string | undefined): string => BigInt(decimal ?? '0').toString(16);

export type MemberStatus = {
  readonly pod: string;
  readonly clusterID: string;
  readonly memberID: string;
  /** `0` while the member has no leader. */
  readonly leaderID: string;
  readonly revision: bigint;
  readonly version: string;
};

export type ListedMember = { readonly id: string; readonly name: string; readonly isLearner: boolean };

export const fetchMemberStatus = async (
  ns: TestNamespace,
  pod: { name: string; ip: string },
  deadlineMs = DEADLINE_MS,
): Promise<MemberStatus> => {
  const { header, leader, version } = await callGateway<{
    header: { cluster_id: string; member_id: string; revision?: string };
    leader?: string;
    version: string;
  }>(ns, pod, '/v3/maintenance/status', {}, deadlineMs);
  return {
    pod: pod.name,
    clusterID: hex(header.cluster_id),
    memberID: hex(header.member_id),
    leaderID: hex(leader),
    revision: BigInt(header.revision ?? '0'),
    version,
  };
};

/** The linearizable member list from this member. */
export const fetchMemberList = async (
  ns: TestNamespace,
  pod: { name: string; ip: string },
  deadlineMs = DEADLINE_MS,
): Promise<readonly ListedMember[]> => {
  const { members } = await callGateway<{ members: { ID: string; name?: string; isLearner?: boolean }[] }>(
    ns,
    pod,
    '/v3/cluster/member/list',
    { linearizable: true },
    deadlineMs,
  );
  return members
    .map(({ ID, name, isLearner }) => ({ id: hex(ID), name: name ?? '', isLearner: isLearner ?? false }))
    .toSorted((a, b) => (a.id < b.id ? -1 : 1));
};

export const reachable = (pods: readonly Stored<Pod>[]): { name: string; ip: string }[] =>
  pods.flatMap(({ metadata, status }) =>
    status?.podIP === undefined || status.podIP === '' ? [] : [{ name: metadata.name, ip: status.podIP }],
  );

export type Identity = { readonly clusterID: string; readonly members: ReadonlyMap<string, string> };

/**
 * Asserts that all Pods form one cluster of `size` voters with the same cluster ID and member list, and that the
 * EtcdCluster and EtcdQuorum report that ID.
 * @returns the cluster ID, and the member IDs by Pod name
 */
export const assertSingleCluster = (
  ns: TestNamespace,
  name: string,
  size: number,
  options: WaitOptions = {},
): Promise<Identity> =>
  // Retries, because a member that has just become ready may briefly have a stale list. Two clusters never pass this
  // check.
  eventually(
    `${name} is one cluster of ${size}`,
    async () => {
      const pods = reachable(await podsOf(ns, name));
      assert.equal(pods.length, size, 'Pods with an address');
      const statuses = await Promise.all(pods.map((pod) => fetchMemberStatus(ns, pod)));
      const lists = await Promise.all(pods.map((pod) => fetchMemberList(ns, pod)));
      const clusterIDs = [...new Set(statuses.map(({ clusterID }) => clusterID))];
      assert.equal(clusterIDs.length, 1, `one cluster ID, found ${clusterIDs.join(', ')}`);
      const [clusterID = ''] = clusterIDs;
      for (const list of lists) assert.deepEqual(list, lists[0], 'every member has the same list');
      assert.deepEqual(
        lists[0]?.map(({ id }) => id),
        statuses.map(({ memberID }) => memberID).toSorted(),
        'etcd lists exactly the running members',
      );
      assert.equal(lists[0]?.filter(({ isLearner }) => isLearner).length, 0, 'learners');
      assert.ok(
        statuses.every(({ leaderID }) => leaderID !== '0' && leaderID === statuses[0]?.leaderID),
        'all members have the same leader',
      );
      assert.equal((await getCluster(ns, name)).status?.clusterID, clusterID, 'cluster ID in the EtcdCluster');
      assert.equal((await getQuorum(ns, name)).status?.clusterID, clusterID, 'cluster ID in the EtcdQuorum');
      return { clusterID, members: new Map(statuses.map(({ pod, memberID }) => [pod, memberID])) };
    },
    { deadlineMs: 20_000, everyMs: 300, ...options },
  );

export type MembershipWatch = AsyncDisposable & {
  /** The number of successful samples, so that a test can show that it observed something. */
  samples(): number;
  maxLearners(): number;
  minVoters(): number;
  /** All cluster IDs that members have reported. */
  clusterIDs(): readonly string[];
};

/** Polls all Pods of the cluster for their cluster ID and member list. */
export const watchMembership = (ns: TestNamespace, name: string): MembershipWatch => {
  const clusterIDs = new Set<string>();
  let samples = 0;
  let maxLearners = 0;
  let minVoters = Number.POSITIVE_INFINITY;
  let stopped = false;
  const sample = async (pod: { name: string; ip: string }): Promise<void> => {
    clusterIDs.add((await fetchMemberStatus(ns, pod, 500)).clusterID);
    const members = await fetchMemberList(ns, pod, 500);
    const learners = members.filter(({ isLearner }) => isLearner).length;
    minVoters = Math.min(minVoters, members.length - learners);
    maxLearners = Math.max(maxLearners, learners);
    samples += 1;
  };
  const run = async (): Promise<void> => {
    while (!stopped) {
      const pods = reachable(await podsOf(ns, name).catch(() => []));
      // Ignore errors, because learners and members that are starting or stopping do not respond.
      await Promise.all(pods.map((pod) => sample(pod).catch(() => undefined)));
      await pause(150);
    }
  };
  const running = run();
  return {
    samples: () => samples,
    maxLearners: () => maxLearners,
    minVoters: () => minVoters,
    clusterIDs: () => [...clusterIDs],
    [Symbol.asyncDispose]: async () => {
      stopped = true;
      await running;
    },
  };
};

/** The EtcdMember names of the leader and of one follower. */
export const leaderAndFollower = async (
  ns: TestNamespace,
  name: string,
): Promise<{ leader: string; follower: string }> => {
  const pods = await podsOf(ns, name);
  const statuses = await Promise.all(reachable(pods).map((pod) => fetchMemberStatus(ns, pod)));
  const slot = (pod: string | undefined): string | undefined => pod?.slice(0, pod.lastIndexOf('-'));
  const leader = slot(statuses.find(({ memberID, leaderID }) => memberID === leaderID)?.pod);
  const follower = slot(statuses.find(({ memberID, leaderID }) => memberID !== leaderID)?.pod);
  return {
    leader: leader ?? notYet('no member is the leader'),
    follower: follower ?? notYet('no member is a follower'),
  };
};
