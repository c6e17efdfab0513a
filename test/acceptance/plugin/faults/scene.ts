/** What the faults share: a cluster `demo` in a namespace of its own, and a person who asks `kubectl etcd explain` about it. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { EtcdClusterSpec } from '../../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot } from '../../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../../api/names.ts';
import type { Reason } from '../../../../api/reasons.ts';
import type { KubeObject } from '../../../../runtime/ports/kube.ts';
import { type Bucket, bucketIn } from '../../../e2e/bucket.ts';
import { condition, etcdCluster, memberIn, podOf, ready } from '../../../e2e/etcd-cluster.ts';
import type { Patience } from '../../../e2e/eventually.ts';
import { leaderAndFollower, reachable } from '../../../e2e/identity.ts';
import { allKinds, type Place } from '../../../e2e/place.ts';
import type { Terminal } from '../terminal.ts';

export type FaultContext = {
  readonly place: Place;
  readonly t: TestContext;
  readonly terminal: Terminal;
  /** Runs `explain` until it prints this. */
  explains(says: RegExp, patience?: Patience): Promise<void>;
};

export type Fault = (context: FaultContext) => Promise<void>;

/** Faults, keyed by their headings in docs/runbooks. */
export type Faults = Readonly<Record<string, Fault>>;

export const NOTHING = /There is nothing that you have to do/;
export const PASSES = /this should pass by itself/;
export const RECOVER = /kubectl etcd recover demo/;

export const PATIENCE = { deadlineMs: 240_000 };
/** For a state that is over after a few seconds. */
export const AT_ONCE = { deadlineMs: 30_000, everyMs: 20 };

export const form = async (place: Place, spec: Partial<EtcdClusterSpec> = {}, name = 'demo'): Promise<void> => {
  await place.apply(etcdCluster(name, spec));
  await ready(place, name, PATIENCE);
};

/** Forms the cluster. Returns the names of a follower and of its Pod. */
export const withFollower = async (
  place: Place,
  spec: Partial<EtcdClusterSpec> = {},
): Promise<{ readonly member: string; readonly pod: { readonly name: string } }> => {
  await form(place, spec);
  const { follower } = await leaderAndFollower(place, 'demo');
  return { member: follower, pod: (await podOf(place, follower)).metadata };
};

export const addressOf = async (place: Place, member: string): Promise<{ name: string; ip: string }> =>
  reachable([await podOf(place, member)])[0] ?? assert.fail(`the Pod of ${member} has no address`);

export const reports = (place: Place, member: string, reason: Reason): Promise<unknown> =>
  condition(() => memberIn(place, member), 'Ready', { reason }, PATIENCE);

/** Lets the kubelet end a Pod for good, as it does in an eviction. The Pod stays, with the phase `Failed`. */
export const endPod = (place: Place, { name }: { readonly name: string }): Promise<unknown> =>
  place.kubectl(['patch', 'pod', name, '--type=merge', '-p', '{"spec":{"activeDeadlineSeconds":1}}']);

export type Source = { readonly s3: Bucket['location'] & { readonly key: string } };

/** Stores the snapshot `nightly` of a cluster. Returns its place as the source of a restore. */
export const storeSnapshot = async (place: Place, cluster = 'demo'): Promise<Source> => {
  const bucket = await bucketIn(place.cluster, place.namespace);
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name: 'nightly' },
    spec: { clusterRef: { name: cluster }, destination: { s3: bucket.location } },
  };
  await place.apply(bucket.secret('s3') as KubeObject, snapshot);
  const complete = ['wait', 'etcdsnapshot/nightly', '--for=jsonpath={.status.phase}=Complete', '--timeout=200s'];
  await place.kubectl(complete, { timeoutMs: PATIENCE.deadlineMs });
  const uri = (await place.get(allKinds.etcdsnapshots, 'nightly'))?.status?.artifact?.uri;
  return { s3: { ...bucket.location, key: bucket.keyOf(uri) } };
};
