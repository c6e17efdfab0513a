/** Decides which changes of the claim are carried out, and which are refused. */

import { present } from '../../api/present.ts';
import type { Reason } from '../../api/reasons.ts';
import { minorOf, needsDowngrade, upgradeRefusal } from '../../api/upgrade-path.ts';
import { type Cluster, policyVerdict, record } from './cluster.ts';
import type { RunFunctionRequest } from './exchange.ts';
import { keptStorage } from './kept-storage.ts';
import { keptTls } from './kept-tls.ts';
import { hasBootstrapped, hasExisted, isText, quorumOf } from './settling.ts';
import { withoutForeignNames } from './shared-issuer.ts';

export type Refusal = {
  readonly reason: Reason;
  /** What is refused, why, and what to do instead. */
  readonly message: string;
};

export type Accepted = {
  readonly etcdCluster: Cluster;
  /**
   * The version with which members are rendered. For a lower minor version, etcd first has to rewrite its data. Until then the
   * members keep their version: a member that is made again meanwhile could not start with the lower one.
   */
  readonly memberVersion: string;
  /** Undefined if the whole claim is carried out. */
  readonly refusal: Refusal | undefined;
};

/** What is carried out of a claim. Names that a ClusterIssuer must not sign are left out, also in a new cluster. */
export const accepted = (request: RunFunctionRequest, asked: Cluster): Accepted => {
  const stored = keptStorage(request, asked);
  const cluster = stored === undefined ? asked : { ...asked, spec: { ...asked.spec, storage: stored.storage } };
  const change = acceptedChange(request, cluster);
  const { etcdCluster: own, refusal } = withoutForeignNames(change.etcdCluster);
  const names: Refusal | undefined = refusal === undefined ? undefined : { reason: 'NamesRefused', message: refusal };
  // After a refusal by a policy, the claim is the one that was accepted before. So the policy says what a person has to change.
  const storage: Refusal | undefined =
    stored?.refusal === undefined ? undefined : { reason: 'StorageKept', message: stored.refusal };
  return { ...change, etcdCluster: own, refusal: policyVerdict(request).refusal ?? change.refusal ?? storage ?? names };
};

/**
 * Refuses what a running cluster cannot change to, before it is rendered. Members are then rendered as they were last accepted.
 * So a member that has to be made again comes back unchanged.
 */
const acceptedChange = (request: RunFunctionRequest, cluster: Cluster): Accepted => {
  // Members that are about to serve already require TLS from each other. A cluster whose records are lost may have formed too.
  const bootstrapped = hasBootstrapped(request, cluster);
  const kept = bootstrapped === 'no' ? undefined : keptTls(request, cluster);
  const encrypted =
    kept !== undefined
      ? { ...cluster, spec: { ...cluster.spec, tls: kept.tls } }
      : bootstrapped !== 'no' && startsWithoutPeerTls(request, cluster)
        ? { ...cluster, spec: { ...cluster.spec, tls: present({ client: cluster.spec.tls?.client }) } }
        : cluster;
  const version = hasExisted(quorumOf(request), cluster)
    ? acceptedVersion(request, encrypted)
    : { etcdCluster: encrypted, memberVersion: cluster.version, refusal: undefined };
  return version.refusal !== undefined || kept === undefined || bootstrapped === 'unknown'
    ? version
    : { ...version, refusal: { reason: 'TlsRemovalRefused', message: kept.refusal } };
};

/** In these phases, members start on their data and have to find each other by the addresses in etcd's list. */
const STARTING = new Set(['Paused', 'Resuming', 'QuorumLost']);

/**
 * Whether TLS between members has to wait. It changes their addresses, and etcd's list can only be corrected by a quorum. If all
 * members started with it at once, they would never find each other again.
 */
const startsWithoutPeerTls = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = quorumOf(request);
  const isNew = cluster.spec.tls?.peer !== undefined && record(record(quorum?.spec).tls).peer === undefined;
  return isNew && quorum !== undefined && (cluster.replicas === 0 || STARTING.has(String(record(quorum.status).phase)));
};

const acceptedVersion = (request: RunFunctionRequest, cluster: Cluster): Accepted => {
  const quorum = quorumOf(request);
  const running = record(quorum?.status).version ?? cluster.status.version;
  if (!isText(running)) return { etcdCluster: cluster, memberVersion: cluster.version, refusal: undefined };
  const highest = running.split('-').at(-1) ?? running;
  const message = upgradeRefusal(running, cluster.version);
  if (message === undefined) {
    const prepared = record(quorum?.status).downgradableTo === minorOf(cluster.version);
    const waits = needsDowngrade(running, cluster.version) && !prepared;
    return { etcdCluster: cluster, memberVersion: waits ? highest : cluster.version, refusal: undefined };
  }
  const before = record(quorum?.spec).version;
  const version =
    isText(before) && upgradeRefusal(running, before) === undefined && !needsDowngrade(running, before)
      ? before
      : highest;
  return {
    etcdCluster: { ...cluster, version },
    memberVersion: version,
    refusal: { reason: 'UpgradeRefused', message },
  };
};
