/** Decides which changes to an EtcdCluster's spec are applied and which are rejected. */

import type { Reason } from '../../api/reasons.ts';
import { minorOf, needsDowngrade, validateVersionChange } from '../../api/upgrade-path.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord, type Cluster, getPolicyResult } from './cluster.ts';
import { hasBootstrapped, hasFinishedBootstrap, isNonEmptyString, observedQuorum } from './cluster-state.ts';
import { acceptExternalService } from './external-access.ts';
import { withGrownStorage } from './grown-storage.ts';
import { acceptPeerTls } from './peer-tls.ts';
import { acceptPlaintextClients } from './plaintext-clients.ts';
import { preserveStorage } from './preserve-storage.ts';
import { findCertificate, preserveTls } from './preserve-tls.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { withoutForeignNames } from './shared-issuer.ts';

export type Refusal = {
  readonly reason: Reason;
  /** What was rejected, why, and what to do instead. */
  readonly message: string;
};

export type AcceptedSpec = {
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
export const acceptSpec = (request: RunFunctionRequest, written: Cluster): AcceptedSpec => {
  const desired = withGrownStorage(request, written);
  const stored = preserveStorage(request, desired);
  const cluster = stored === undefined ? desired : { ...desired, spec: { ...desired.spec, storage: stored.storage } };
  const change = acceptChange(request, cluster);
  const consumer = findCertificate(request, cluster, 'consumer')?.spec;
  const { etcdCluster: sanitized, refusal } = withoutForeignNames(change.etcdCluster, consumer);
  const names: Refusal | undefined = refusal === undefined ? undefined : { reason: 'NamesRefused', message: refusal };
  const external = acceptExternalService(sanitized);
  // A policy rejection takes precedence: the spec here is then the last accepted one, so only the policy's message
  // describes what the user has to change.
  const storage: Refusal | undefined =
    stored?.refusal === undefined ? undefined : { reason: 'StorageKept', message: stored.refusal };
  return {
    ...change,
    etcdCluster: external.etcdCluster,
    refusal: getPolicyResult(request).refusal ?? change.refusal ?? storage ?? names ?? external.refusal,
  };
};

/**
 * Rejects changes that cannot be applied to a running cluster. Members are then rendered from the last accepted values,
 * so that a recreated member comes back unchanged.
 */
const acceptChange = (request: RunFunctionRequest, cluster: Cluster): AcceptedSpec => {
  // A cluster that has lost its status may be bootstrapped.
  const bootstrapped = hasBootstrapped(request, cluster);
  const kept = bootstrapped === 'no' ? undefined : preserveTls(request, cluster);
  const withPeers = acceptPeerTls(request, cluster, kept?.tls ?? cluster.spec.tls);
  const { tls, refusal } = acceptPlaintextClients(request, cluster, withPeers);
  const withTls = { ...cluster, spec: { ...cluster.spec, ...omitUndefined({ tls }) } };
  const version = hasFinishedBootstrap(observedQuorum(request), cluster)
    ? acceptVersion(request, withTls)
    : { etcdCluster: withTls, memberVersion: cluster.version, refusal: undefined };
  const message = kept?.refusal ?? refusal;
  return version.refusal !== undefined || message === undefined || bootstrapped === 'unknown'
    ? version
    : { ...version, refusal: { reason: 'TlsRemovalRefused', message } };
};

const acceptVersion = (request: RunFunctionRequest, cluster: Cluster): AcceptedSpec => {
  const quorum = observedQuorum(request);
  const running = asRecord(quorum?.status).version ?? cluster.status.version;
  if (!isNonEmptyString(running)) return { etcdCluster: cluster, memberVersion: cluster.version, refusal: undefined };
  const highest = running.split('-').at(-1) ?? running;
  const message = validateVersionChange(running, cluster.version);
  if (message === undefined) {
    const prepared = asRecord(quorum?.status).downgradableTo === minorOf(cluster.version);
    const mustWait = needsDowngrade(running, cluster.version) && !prepared;
    return { etcdCluster: cluster, memberVersion: mustWait ? highest : cluster.version, refusal: undefined };
  }
  const before = asRecord(quorum?.spec).version;
  const version =
    isNonEmptyString(before) && validateVersionChange(running, before) === undefined && !needsDowngrade(running, before)
      ? before
      : highest;
  return {
    etcdCluster: { ...cluster, version },
    memberVersion: version,
    refusal: { reason: 'UpgradeRefused', message },
  };
};
