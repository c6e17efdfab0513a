/**
 * Creates TLS or plaintext etcd clients from the current contents of each cluster's Secrets. Certificates and passwords
 * are held only here, in those clients and in the Secret cache.
 */

import { addressURL, PORTS, peerHost, type Scheme } from '../../../api/names.ts';
import { rootData } from '../../core/certificates/in-use-secret.ts';
import { unknown } from '../../core/cluster/fact.ts';
import {
  inUseOf,
  type ObservedCertificate,
  partitionBySubject,
  trustBundle,
  trustedCAs,
} from '../../core/cluster/trust.ts';
import {
  type EtcdAuthEndpoint,
  type EtcdClients,
  type EtcdEndpoint,
  EtcdError,
  type EtcdTls,
} from '../../ports/etcd.ts';
import type { NamedSecrets, SecretView } from '../../ports/secrets.ts';
import { type ClusterName, clusterKey, type EtcdClientFactory, type MemberEndpoint } from '../context.ts';
import { type Access, buildAccess, observeStoredPassword, secretNames } from './access.ts';
import { observedCertificates, type ReadSecret } from './observed-certificates.ts';
import { createTlsProbe, type TlsProbe } from './tls-probe.ts';

/** The factory's state for one cluster. */
type ClusterConnection = {
  readonly cluster: ClusterName;
  /** Undefined until the cluster's Secrets have been read. */
  access: Access | undefined;
  /** What `access`, `bundles` and `certificates` were derived from. Cached objects are replaced, never modified. */
  inputs: readonly unknown[];
  /** The index of the credentials in use. An index past the end means that etcd has rejected all of them. */
  loginIndex: number;
  /** The members that serve clients. */
  voters: readonly MemberEndpoint[];
  /** The URLs that have clients with the current certificates. */
  dialledURLs: Set<string>;
  /** The trusted CA bundles. There can be several because two CAs with the same subject cannot share a bundle. */
  bundles: readonly Uint8Array[];
  certificates: readonly ObservedCertificate[];
  readonly probe: TlsProbe;
};

const url = (scheme: Scheme, ip: string): string => addressURL(scheme, ip, PORTS.client);

/** This never changes during a Pod's lifetime, because changing the scheme recreates the Pod. */
const servesTls = ({ config, tlsName }: MemberEndpoint): boolean =>
  tlsName !== undefined || /^advertise-client-urls: "https:/m.test(config ?? '');

const digest = ({ tls }: Access): string =>
  [tls?.ca, tls?.certificate].map((part) => (part === undefined ? '' : Buffer.from(part).toString('base64'))).join();

const areIdentical = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  a.length === b.length && a.every((item, index) => item === b[index]);

/**
 * The maximum number of CA bundles to try with a member. Each costs a connection, and all of them may fail. There are
 * more than two only if a CA was rotated several times with the same subject.
 */
const MAX_CA_BUNDLES = 5;
const NEW_CONNECTION_MS = 2_000;
const NOT_READ = "the operator has not read the cluster's Secrets yet";
const NOT_NAMED = 'the member serves TLS, but the spec does not name a Secret with its certificates';

export type EtcdClientFactoryOptions = {
  readonly secrets: NamedSecrets;
  readonly etcd: EtcdClients;
  readonly read: ReadSecret;
};

export const createEtcdClientFactory = ({ secrets, etcd, read }: EtcdClientFactoryOptions): EtcdClientFactory => {
  const connections = new Map<string, ClusterConnection>();
  /** The index of the CA bundle that verifies each member's certificate, by URL. */
  const bundleIndexByURL = new Map<string, number>();

  const find = (cluster: ClusterName): ClusterConnection | undefined => connections.get(clusterKey(cluster));
  const findOrAdd = (cluster: ClusterName): ClusterConnection => {
    const present = find(cluster);
    if (present !== undefined) return present;
    const fresh: ClusterConnection = {
      cluster,
      access: undefined,
      inputs: [],
      loginIndex: 0,
      voters: [],
      dialledURLs: new Set(),
      bundles: [],
      certificates: [],
      probe: createTlsProbe(),
    };
    connections.set(clusterKey(cluster), fresh);
    return fresh;
  };

  /**
   * The controller dials the Pod IP because DNS records lag behind, but still verifies the certificate against the
   * Pod's DNS name.
   */
  const tlsConfigFor = (
    { cluster, bundles }: ClusterConnection,
    tls: NonNullable<Access['tls']>,
    { ip, name, tlsName }: MemberEndpoint,
    bundlesSkipped = 0,
  ): EtcdTls => {
    const ca = bundles[((bundleIndexByURL.get(url('https', ip)) ?? 0) + bundlesSkipped) % bundles.length];
    return {
      ...tls,
      ...(ca === undefined ? {} : { ca }),
      serverName: tlsName ?? peerHost(cluster.name, cluster.namespace, name),
    };
  };

  const skipBundles = ({ bundles }: ClusterConnection, { ip }: MemberEndpoint, count: number): void => {
    const address = url('https', ip);
    if (count > 0) bundleIndexByURL.set(address, ((bundleIndexByURL.get(address) ?? 0) + count) % bundles.length);
  };

  /**
   * The endpoints at which a client of `pod` can authenticate if that member is a learner, which cannot verify
   * passwords.
   */
  const authEndpointsFor = (cluster: ClusterName, pod: MemberEndpoint): EtcdAuthEndpoint[] => {
    const connection = find(cluster);
    if (connection?.access === undefined) return [];
    const { tls, allowsPlaintext } = connection.access;
    return connection.voters
      .filter(({ ip }) => ip !== pod.ip)
      .flatMap((voter): EtcdAuthEndpoint[] => {
        if (allowsPlaintext && !servesTls(voter)) return [{ url: url('http', voter.ip) }];
        return tls === undefined ? [] : [{ url: url('https', voter.ip), tls: tlsConfigFor(connection, tls, voter) }];
      });
  };

  const loginFor = (cluster: ClusterName, pod: MemberEndpoint): Pick<EtcdEndpoint, 'auth'> => {
    const { access, loginIndex = 0 } = find(cluster) ?? {};
    const password = access?.logins[loginIndex]?.password;
    // Evaluated lazily, because the Secrets may change before the client next authenticates.
    const loginAt = (): EtcdAuthEndpoint[] => authEndpointsFor(cluster, pod);
    return password === undefined ? {} : { auth: { username: 'root', password, loginAt } };
  };

  const factory: EtcdClientFactory = {
    prepare: async (cluster, quorum, alsoWatch = []) => {
      const key = clusterKey(cluster);
      const names = quorum === undefined ? [] : [...new Set([...secretNames(cluster, quorum), ...alsoWatch])];
      const views =
        names.length === 0 ? new Map<string, SecretView>() : await secrets.follow(key, cluster.namespace, names);
      if (names.length === 0) secrets.forget(key);
      // Look this up after the await, because the cluster may have been forgotten in the meantime.
      const connection = findOrAdd(cluster);
      connection.loginIndex = 0;
      const inputs = [quorum?.spec, ...[...views].flatMap(([name, view]) => [name, ...Object.values(view)])];
      if (areIdentical(inputs, connection.inputs)) return connection.certificates;
      const before = connection.access;
      connection.certificates = observedCertificates(cluster.name, quorum?.spec.tls, views, read);
      connection.access = buildAccess(cluster.name, quorum?.spec, views, connection.certificates, read);
      if (before !== undefined && digest(before) !== digest(connection.access)) {
        // Close the clients with the old certificate, whose connections would otherwise stay open until the idle
        // timeout.
        for (const url of connection.dialledURLs) etcd.forget(url);
        connection.dialledURLs.clear();
      }
      const server = connection.certificates.find(({ role }) => role === 'server');
      const lists = server === undefined ? [] : partitionBySubject(trustedCAs(server));
      connection.bundles = lists.slice(0, MAX_CA_BUNDLES).map((list) => Buffer.from(trustBundle(list)));
      connection.inputs = inputs;
      return connection.certificates;
    },
    client: (cluster, pod) => {
      const connection = find(cluster);
      if (!servesTls(pod)) {
        const login = connection?.access?.allowsPlaintext === true ? loginFor(cluster, pod) : {};
        return etcd.at({ url: url('http', pod.ip), ...login });
      }
      const address = url('https', pod.ip);
      if (connection?.access?.tls === undefined) {
        throw new EtcdError({
          reason: 'TlsRefused',
          operation: 'dial',
          url: address,
          detail: connection?.access === undefined ? NOT_READ : (connection.access.tlsError ?? NOT_NAMED),
          mayHaveHappened: false,
        });
      }
      connection.dialledURLs.add(address);
      return etcd.at({
        url: address,
        ...loginFor(cluster, pod),
        tls: tlsConfigFor(connection, connection.access.tls, pod),
      });
    },
    probeTls: async (cluster, pod, check, call) => {
      const connection = find(cluster);
      const tls = connection?.access?.tls;
      if (connection === undefined || tls === undefined || !servesTls(pod)) return undefined;
      const inUse = connection.certificates.find(({ role }) => role === 'server')?.inUse;
      return connection.probe.run(check, inUse?.known === true ? inUse.value?.version : undefined, async () => {
        // In a large fleet, most polls open a new connection anyway.
        if (check.error === undefined && factory.client(cluster, pod).hasConnectedWithin?.(NEW_CONNECTION_MS)) return;
        for (let skipped = 0; ; skipped += 1) {
          // Skip authentication, which is slow by design. An error response from etcd also shows that the handshake
          // succeeded.
          const client = etcd.dial({ url: url('https', pod.ip), tls: tlsConfigFor(connection, tls, pod, skipped) });
          // The open connection would never find this bundle, but a learner logs in at this member on a new one.
          const keepBundle = (): void => skipBundles(connection, pod, skipped);
          try {
            await client.status(call);
            return keepBundle();
          } catch (error) {
            // Since the open connection was made, the member may have got a certificate of a renewed CA.
            const isRefused = error instanceof EtcdError && error.reason === 'TlsRefused';
            if (!isRefused) keepBundle();
            if (!isRefused || skipped + 1 >= connection.bundles.length) throw error;
          } finally {
            client.close();
          }
        }
      });
    },
    isTlsProbeDue: (cluster, container, now) => find(cluster)?.probe.isDue(container, now) === true,
    setVoters: (cluster, pods) => {
      findOrAdd(cluster).voters = pods;
    },
    tryNextCABundle: (cluster, pod, tried) => {
      const connection = find(cluster);
      if (connection === undefined || tried >= connection.bundles.length - 1) return false;
      skipBundles(connection, pod, 1);
      return true;
    },
    loginNumber: (cluster) => find(cluster)?.loginIndex ?? 0,
    tryNextLogin: (cluster, loginNumber) => {
      const connection = findOrAdd(cluster);
      // If the indexes differ, a concurrent call has already moved on to the next credentials.
      if (connection.loginIndex === loginNumber) connection.loginIndex += 1;
      return connection.loginIndex < (connection.access?.logins.length ?? 1);
    },
    login: (cluster) => {
      const { access, loginIndex: turn = 0 } = find(cluster) ?? {};
      return {
        password: access?.password.observed ?? { known: false, reason: 'SecretUnread', why: NOT_READ },
        kept: access === undefined ? unknown(NOT_READ) : observeStoredPassword(access.password.value, access.kept),
        isCopyTaken: access?.kept.isTaken,
        accepted: access?.logins[turn]?.by ?? 'none',
      };
    },
    password: (cluster) => find(cluster)?.access?.password.value,
    inUseSecretData: (cluster, as) => {
      const { access, loginIndex: turn = 0 } = find(cluster) ?? {};
      const wanted = access?.password.value;
      if (access === undefined || wanted === undefined) return {};
      const login = access.logins[turn];
      const before = login?.by === 'earlier' ? login.password : access.kept.password;
      const stay = as === 'inForce' ? { password: wanted } : { password: before, next: wanted };
      return Object.fromEntries(
        Object.entries(rootData(access.kept, stay)).map(([name, value]) => [
          name,
          Buffer.from(value).toString('base64'),
        ]),
      );
    },
    forget: (cluster) => {
      const key = clusterKey(cluster);
      secrets.forget(key);
      for (const url of connections.get(key)?.dialledURLs ?? []) {
        etcd.forget(url);
        bundleIndexByURL.delete(url);
      }
      connections.delete(key);
    },
    expiries: () =>
      [...connections.values()].flatMap(({ cluster, certificates }) =>
        certificates.flatMap((certificate) => {
          const { secretName, secret } = certificate;
          const leaf = inUseOf(certificate)?.leaf ?? (secret.known ? secret.value?.leaf : undefined);
          return leaf === undefined ? [] : [{ cluster, secret: secretName, notAfter: leaf.notAfter }];
        }),
      ),
  };
  return factory;
};
