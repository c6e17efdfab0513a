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
import { type Bucket, ensureBucket } from '../../../e2e/support/bucket.ts';
import { condition, etcdCluster, getMember, podOf, ready } from '../../../e2e/support/etcd-cluster.ts';
import type { WaitOptions } from '../../../e2e/support/eventually.ts';
import { leaderAndFollower, reachable } from '../../../e2e/support/identity.ts';
import { allKinds, type TestNamespace } from '../../../e2e/support/namespace.ts';
import type { Terminal } from '../terminal.ts';

export type FaultContext = {
  readonly ns: TestNamespace;
  readonly t: TestContext;
  readonly terminal: Terminal;
  /** Runs `explain` until its output matches. */
  expectExplanation(expected: RegExp, timeout?: WaitOptions): Promise<void>;
};

export type Fault = (context: FaultContext) => Promise<void>;

/** Faults, keyed by their headings in docs/runbooks. */
export type Faults = Readonly<Record<string, Fault>>;

/**
 * Anchored because the descriptions of several reasons contain the same sentence. The scheduler may put two members on
 * one node, for which `explain` suggests a move, but only if the cluster is otherwise healthy.
 */
export const NO_ACTION_NEEDED =
  /^No action is needed( to keep it running, but read the notes above)?\.$|then move a member:$/m;
export const RESOLVES_AUTOMATICALLY = /this should resolve automatically/;
export const RECOVER = /kubectl etcd recover demo/;

export const TIMEOUT = { deadlineMs: 240_000 };
/** Polls fast enough to catch a state that lasts only a few seconds. */
export const FAST_POLL = { deadlineMs: 30_000, everyMs: 20 };

export const createCluster = async (
  ns: TestNamespace,
  spec: Partial<EtcdClusterSpec> = {},
  name = 'demo',
): Promise<void> => {
  await ns.apply(etcdCluster(name, spec));
  await ready(ns, name, TIMEOUT);
};

/** Bootstraps the cluster and returns the names of a follower and its Pod. */
export const createClusterAndPickFollower = async (
  ns: TestNamespace,
  spec: Partial<EtcdClusterSpec> = {},
): Promise<{ readonly member: string; readonly pod: { readonly name: string } }> => {
  await createCluster(ns, spec);
  const { follower } = await leaderAndFollower(ns, 'demo');
  return { member: follower, pod: (await podOf(ns, follower)).metadata };
};

export const addressOf = async (ns: TestNamespace, member: string): Promise<{ name: string; ip: string }> =>
  reachable([await podOf(ns, member)])[0] ?? assert.fail(`the Pod of ${member} has no address`);

export const waitForMemberReason = (ns: TestNamespace, member: string, reason: Reason): Promise<unknown> =>
  condition(() => getMember(ns, member), 'Ready', { reason }, TIMEOUT);

/**
 * Causes the kubelet to terminate a Pod permanently, as in a node-pressure eviction. The Pod remains in phase `Failed`.
 */
export const terminatePod = (ns: TestNamespace, { name }: { readonly name: string }): Promise<unknown> =>
  ns.kubectl(['patch', 'pod', name, '--type=merge', '-p', '{"spec":{"activeDeadlineSeconds":1}}']);

export type Source = { readonly s3: Bucket['location'] & { readonly key: string } };

/** Takes a snapshot named `nightly` and returns its location as a restore source. */
export const storeSnapshot = async (ns: TestNamespace, cluster = 'demo'): Promise<Source> => {
  const bucket = await ensureBucket(ns.cluster, ns.namespace);
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name: 'nightly' },
    spec: { clusterRef: { name: cluster }, destination: { s3: bucket.location } },
  };
  await ns.apply(bucket.secret('s3') as KubeObject, snapshot);
  const complete = ['wait', 'etcdsnapshot/nightly', '--for=jsonpath={.status.phase}=Complete', '--timeout=200s'];
  await ns.kubectl(complete, { timeoutMs: TIMEOUT.deadlineMs });
  const uri = (await ns.get(allKinds.etcdsnapshots, 'nightly'))?.status?.artifact?.uri;
  return { s3: { ...bucket.location, key: bucket.keyOf(uri) } };
};
