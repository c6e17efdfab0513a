/**
 * Shared setup for the faults: a cluster named `demo` in its own namespace, and a terminal for running `kubectl etcd
 * explain`.
 */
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
  /** Runs `explain` until its output matches. */
  explains(says: RegExp, patience?: Patience): Promise<void>;
};

export type Fault = (context: FaultContext) => Promise<void>;

/** Faults, keyed by their headings in docs/runbooks. */
export type Faults = Readonly<Record<string, Fault>>;

/** Anchored because the descriptions of several reasons contain the same sentence. */
export const NOTHING = /^No action is needed\.$/m;
export const PASSES = /this should resolve automatically/;
export const RECOVER = /kubectl etcd recover demo/;

export const PATIENCE = { deadlineMs: 240_000 };
/** Polls fast enough to catch a state that lasts only a few seconds. */
export const AT_ONCE = { deadlineMs: 30_000, everyMs: 20 };

export const form = async (place: Place, spec: Partial<EtcdClusterSpec> = {}, name = 'demo'): Promise<void> => {
  await place.apply(etcdCluster(name, spec));
  await ready(place, name, PATIENCE);
};

/** Bootstraps the cluster and returns the names of a follower and its Pod. */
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

/**
 * Causes the kubelet to terminate a Pod permanently, as in a node-pressure eviction. The Pod remains in phase `Failed`.
 */
export const endPod = (place: Place, { name }: { readonly name: string }): Promise<unknown> =>
  place.kubectl(['patch', 'pod', name, '--type=merge', '-p', '{"spec":{"activeDeadlineSeconds":1}}']);

export type Source = { readonly s3: Bucket['location'] & { readonly key: string } };

/** Takes a snapshot named `nightly` and returns its location as a restore source. */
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
