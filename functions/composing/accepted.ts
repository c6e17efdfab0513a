/** Decides which changes to an EtcdCluster's spec are applied and which are rejected. */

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
  /** What was rejected, why, and what to do instead. */
  readonly message: string;
};

export type Accepted = {
  readonly etcdCluster: Cluster;
  /**
   * The etcd version to render members with. Before a minor version downgrade, etcd has to migrate its data. Members
   * keep their version until then, because a recreated member could not start with the lower one.
   */
  readonly memberVersion: string;
  /** Undefined if the entire spec is accepted. */
  readonly refusal: Refusal | undefined;
};

/** The accepted form of a spec. Names that a ClusterIssuer must not sign are dropped even for a new cluster. */
export const accepted = (request: RunFunctionRequest, asked: Cluster): Accepted => {
  const stored = keptStorage(request, asked);
  const cluster = stored === undefined ? asked : { ...asked, spec: { ...asked.spec, storage: stored.storage } };
  const change = acceptedChange(request, cluster);
  const { etcdCluster: own, refusal } = withoutForeignNames(change.etcdCluster);
  const names: Refusal | undefined = refusal === undefined ? undefined : { reason: 'NamesRefused', message: refusal };
  // A policy rejection takes precedence: the spec here is then the last accepted one, so only the policy's message
  // describes what the user has to change.
  const storage: Refusal | undefined =
    stored?.refusal === undefined ? undefined : { reason: 'StorageKept', message: stored.refusal };
  return { ...change, etcdCluster: own, refusal: policyVerdict(request).refusal ?? change.refusal ?? storage ?? names };
};

/**
 * Rejects changes that cannot be applied to a running cluster. Members are then rendered from the last accepted values,
 * so that a recreated member comes back unchanged.
 */
const acceptedChange = (request: RunFunctionRequest, cluster: Cluster): Accepted => {
  // Members that are about to serve already require peer TLS, and a cluster that has lost its status may be
  // bootstrapped.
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

/**
 * In these phases, members start from existing data and must reach each other at the peer URLs in etcd's member list.
 */
const STARTING = new Set(['Paused', 'Resuming', 'QuorumLost']);

/**
 * Whether enabling peer TLS must be postponed. It changes the peer URLs, and updating etcd's member list requires
 * quorum. If all members started with TLS at once, they could never reach each other again.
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
