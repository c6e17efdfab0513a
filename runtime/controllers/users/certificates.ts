/** Obtains the client certificates of EtcdUsers from cert-manager, and returns those that every member accepts. */
import type { Secret } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorum, EtcdQuorumTlsClient } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, inUseSecretName } from '../../../api/names.ts';
import { readTlsSecret } from '../../adapters/tls-secret.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { certificateProblem, inUseOf, type ObservedCA, trustAnchor } from '../../core/cluster/trust.ts';
import {
  chooseCertificate,
  nextValidityChange,
  readyCertificate,
  type UserCertificate,
} from '../../core/users/certificates.ts';
import type { Stored } from '../../ports/kube.ts';
import { observedCertificates } from '../certificates/observed-certificates.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { controllerUID } from '../observe/metadata.ts';
import { observeUserSecrets, type RotationMemory, type SecretHolder } from './ca-rotation.ts';
import { type Issuance, type IssuanceOptions, startIssuance, userCertificateName } from './issuance.ts';
import { keyPairReader } from './key-pairs.ts';

export type WantedCertificate = {
  readonly username: string;
  readonly login: 'Password' | 'Certificate';
  /** The user's own Secret. */
  readonly delivered: Secret | undefined;
};

type SyncContext = Pick<ControllerContext, 'kube' | 'secrets' | 'clock'> & {
  readonly caches: Pick<ControllerContext['caches'], 'quorums' | 'pods'>;
};

type Synced = {
  /** By user name. */
  readonly certificates: ReadonlyMap<string, UserCertificate>;
  readonly requeueAfterMs: number | undefined;
};

export type UserCertificates = {
  /**
   * Must be given all users in force, because it deletes the Certificates of all others. API errors are returned as the
   * cause of a pending certificate.
   */
  sync(
    ctx: SyncContext,
    cluster: ClusterName,
    wanted: readonly WantedCertificate[],
    signal: AbortSignal,
  ): Promise<Synced>;
  /** For {@link ControllerContext.observeUserSecrets}. It judges the Secrets that the last `sync` was given. */
  observe(ctx: Pick<ControllerContext, 'recordEvent'>, observed: Observed): Observed['userSecrets'];
  /** Registers a listener that is called with the key of each cluster that must be synced again. */
  onChange(listener: (cluster: string) => void): void;
  stop(): Promise<void>;
};

/** How often to check the Pods while members restart to trust another CA. */
const TRUST_RECHECK_MS = 5_000;
/** Timers cannot span the lifetime of a certificate. */
const MAX_REQUEUE_MS = 24 * 3_600_000;

type ClientTrust = {
  /** The CAs that every member trusts, and will still trust if it restarts. */
  readonly accepted: readonly ObservedCA[];
  /** The CA of the operator's latest certificate, which the same issuer signs. */
  readonly latest: ObservedCA;
};

/** The client CAs of each Pod that requires client certificates. */
const podTrust = ({ caches }: SyncContext, cluster: ClusterName): readonly string[] =>
  caches.pods
    .byIndex(clusterKey(cluster))
    .filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed')
    .flatMap(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clientCA] ?? []);

/** Undefined until the cluster's reconcile has put the operator's client certificate into use. */
const clientTrust = (ctx: SyncContext, cluster: ClusterName, { spec }: Stored<EtcdQuorum>): ClientTrust | undefined => {
  const { namespace, name } = cluster;
  const { operatorClientSecretName, clientCASecretName } = spec.tls?.client ?? {};
  const names = [operatorClientSecretName, clientCASecretName, inUseSecretName(name, 'operator-client')];
  const views = new Map(
    names.flatMap((secret) => (secret === undefined ? [] : [[secret, ctx.secrets.get(namespace, secret)]])),
  );
  const client = observedCertificates(name, spec.tls, views, readTlsSecret).find(({ role }) => role === 'client');
  const inUse = client && inUseOf(client);
  if (client === undefined || inUse === undefined || !client.secret.known) return undefined;
  const isValid = certificateProblem(client, name, namespace, ctx.clock.now()) === undefined;
  const latest = trustAnchor((isValid ? client.secret.value : undefined) ?? inUse);
  const pods = podTrust(ctx, cluster);
  const accepted = inUse.authorities.filter(({ pem }) => pods.every((trusted) => trusted.includes(pem)));
  return latest && { accepted, latest };
};

const hasIssuer = (client: EtcdQuorumTlsClient | undefined): boolean =>
  client?.source === 'CertManager' && client.mutual;

const commonNameOf = ({ username, login }: WantedCertificate): string | undefined =>
  login === 'Certificate' ? username : undefined;

const forAll = (
  wanted: readonly WantedCertificate[],
  choose: (user: WantedCertificate) => UserCertificate,
  requeueAfterMs?: number,
): Synced => ({ certificates: new Map(wanted.map((user) => [user.username, choose(user)])), requeueAfterMs });

const pending = (message: string): UserCertificate => ({ is: 'pending', reason: 'CertificateNotIssued', message });

const earliest = (delays: readonly (number | undefined)[]): number | undefined => {
  const all = delays.filter((ms) => ms !== undefined);
  return all.length === 0 ? undefined : Math.min(MAX_REQUEUE_MS, ...all);
};

/**
 * Members ignore client certificates until mutual TLS takes effect. A password therefore works without one, and a
 * certificate login does not work at all. An issued certificate is still delivered, so that clients have it in time.
 */
const whileMutualTlsPending = (
  wanted: readonly WantedCertificate[],
  { certificates, requeueAfterMs }: Synced,
): Synced =>
  forAll(
    wanted,
    ({ username, login }) => {
      if (login === 'Certificate') {
        const message = "spec.login is Certificate, but the cluster's members do not use mutual TLS yet";
        return { is: 'pending', reason: 'LoginUnsupported', message };
      }
      const certificate = certificates.get(username);
      return certificate?.is === 'ready' ? certificate : { is: 'notNeeded' };
    },
    requeueAfterMs,
  );

/** For a cluster without an issuer. A certificate from its previous configuration stays while members need it. */
const withoutIssuer = (
  ctx: SyncContext,
  cluster: ClusterName,
  quorum: Stored<EtcdQuorum>,
  wanted: readonly WantedCertificate[],
): Synced => {
  const now = ctx.clock.now();
  if (quorum.spec.tls?.client?.mutual !== true) {
    const isRequired = podTrust(ctx, cluster).length > 0;
    return isRequired
      ? forAll(wanted, () => pending('some members require a client certificate until they restart'), TRUST_RECHECK_MS)
      : forAll(wanted, () => ({ is: 'notNeeded' }));
  }
  // Parsing certificates is slow, and most clusters have no EtcdUsers.
  const trust = wanted.length === 0 ? undefined : clientTrust(ctx, cluster, quorum);
  const read = keyPairReader(trust?.accepted ?? []);
  return forAll(wanted, (user) => {
    if (user.delivered?.data?.['tls.crt'] === undefined) return { is: 'ownNeeded' };
    if (trust === undefined) return pending("waiting for the cluster's client CA");
    const found = readyCertificate(read(user.delivered), commonNameOf(user), now);
    if (found === undefined) return { is: 'ownNeeded' };
    const message = 'the cluster no longer uses cert-manager, so this certificate will not be renewed';
    return {
      is: 'ready',
      data: found.data,
      notAfter: found.notAfter,
      problem: { reason: 'CertificateExpiring', message },
    };
  });
};

export const createUserCertificates = (options: IssuanceOptions): UserCertificates => {
  /** By cluster key. `unused` records that a cluster has no Certificates, so that it needs no watches. */
  const issuances = new Map<string, Issuance | 'unused'>();
  const synced = new Map<string, readonly WantedCertificate[]>();
  const rotations = new Map<string, RotationMemory>();
  const listeners = new Set<(cluster: string) => void>();

  const running = (key: string): Issuance | undefined => {
    const issuance = issuances.get(key);
    return issuance === 'unused' ? undefined : issuance;
  };
  const ensureRunning = (cluster: ClusterName): Issuance => {
    const key = clusterKey(cluster);
    const notify = (): void => {
      for (const listener of listeners) listener(key);
    };
    const issuance = running(key) ?? startIssuance(options, cluster, notify);
    issuances.set(key, issuance);
    return issuance;
  };

  const syncCertificates: UserCertificates['sync'] = async (ctx, cluster, wanted, signal) => {
    const key = clusterKey(cluster);
    const quorum = ctx.caches.quorums.get(cluster.namespace, cluster.name);
    if (quorum === undefined || quorum.metadata.deletionTimestamp !== undefined) {
      const issuance = running(key);
      for (const state of [issuances, synced, rotations]) state.delete(key);
      await issuance?.stop();
      return forAll(wanted, () => pending('the cluster does not exist or is being deleted'));
    }
    synced.set(key, wanted);
    const owner = { uid: quorum.metadata.uid, controllerUID: controllerUID(quorum) };
    const { client } = quorum.spec.tls ?? {};

    if (!hasIssuer(client) || wanted.length === 0) {
      // The last user may have been deleted while the controller was down, so look once for its Certificate.
      const issuance = client?.source === 'CertManager' && !issuances.has(key) ? ensureRunning(cluster) : running(key);
      const retryMs = await issuance?.apply(ctx.kube, owner, [], signal);
      if (issuance?.isEmpty() === true) {
        issuances.set(key, 'unused');
        await issuance.stop();
      }
      const { certificates, requeueAfterMs } = withoutIssuer(ctx, cluster, quorum, wanted);
      return { certificates, requeueAfterMs: earliest([retryMs, wanted.length === 0 ? undefined : requeueAfterMs]) };
    }

    const issuance = ensureRunning(cluster);
    const trust = clientTrust(ctx, cluster, quorum);
    const userCertificates = client?.userCertificates;
    if (trust === undefined || userCertificates === undefined) {
      return forAll(wanted, () => pending("waiting for the cluster's client CA and issuer"), TRUST_RECHECK_MS);
    }
    const nameOf = new Map(
      wanted.map(commonNameOf).map((commonName) => [commonName, userCertificateName(cluster.name, commonName)]),
    );
    const shared = { namespace: cluster.namespace, cluster: cluster.name, quorum: owner, options: userCertificates };
    const requests = [...nameOf].map(([commonName, name]) => ({
      ...shared,
      name,
      commonName,
      ca: trust.latest.fingerprint,
    }));
    const retryMs = await issuance.apply(ctx.kube, owner, requests, signal);

    const now = ctx.clock.now();
    const read = keyPairReader(trust.accepted);
    const isCaChanging = !trust.accepted.some(({ fingerprint }) => fingerprint === trust.latest.fingerprint);
    const changes: (number | undefined)[] = [];
    const { certificates } = forAll(wanted, (user) => {
      const commonName = commonNameOf(user);
      const name = nameOf.get(commonName) ?? '';
      const issued = read(issuance.issued(name));
      const chosen = chooseCertificate({
        commonName,
        now,
        issued,
        delivered: () => read(user.delivered),
        certificate: `${cluster.namespace}/${name}`,
        failure: issuance.failure(name),
        isCaChanging,
      });
      changes.push(nextValidityChange(issued?.secret.leaf, now), chosen.is === 'ready' ? chosen.notAfter : undefined);
      return chosen;
    });
    const delays = changes.map((at) => at && at - now);
    return {
      certificates,
      requeueAfterMs: earliest([retryMs, isCaChanging ? TRUST_RECHECK_MS : undefined, ...delays]),
    };
  };

  const sync: UserCertificates['sync'] = async (ctx, cluster, wanted, signal) => {
    const result = await syncCertificates(ctx, cluster, wanted, signal);
    const quorum = ctx.caches.quorums.get(cluster.namespace, cluster.name);
    return quorum?.status?.pendingTLS?.includes('Mutual') ? whileMutualTlsPending(wanted, result) : result;
  };

  const holders = (key: string, { cluster, quorum }: Observed): readonly SecretHolder[] | undefined =>
    synced.get(key)?.map((user) => {
      const { username, delivered } = user;
      const commonName = commonNameOf(user);
      const name = userCertificateName(cluster, commonName);
      const issued = hasIssuer(quorum?.spec.tls?.client) ? () => running(key)?.issued(name) : undefined;
      return { username, commonName, delivered, issued };
    });

  return {
    sync,
    observe: ({ recordEvent }, observed) => {
      if (observed.certificates === undefined) return undefined;
      const key = clusterKey({ namespace: observed.namespace, name: observed.cluster });
      const memory: RotationMemory = rotations.get(key) ?? new Map();
      rotations.set(key, memory);
      return observeUserSecrets(observed, () => holders(key, observed), memory, recordEvent);
    },
    onChange: (listener) => listeners.add(listener),
    stop: async () => void (await Promise.all([...issuances.keys()].map((key) => running(key)?.stop()))),
  };
};
