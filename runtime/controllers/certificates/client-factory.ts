/**
 * Creates TLS or plaintext etcd clients from the current contents of each cluster's Secrets. Certificates and passwords
 * are held only here, in those clients and in the Secret cache.
 */

import { addressURL, PORTS, peerHost, type Scheme } from '../../../api/names.ts';
import { rootData } from '../../core/certificates/in-use-secret.ts';
import { unknown } from '../../core/cluster/fact.ts';
import {
  authoritiesOf,
  inUseOf,
  type ObservedCertificate,
  trustBundle,
  withoutNamesakes,
} from '../../core/cluster/trust.ts';
import { type EtcdClients, EtcdError, type EtcdLoginPlace, type EtcdTls } from '../../ports/etcd.ts';
import type { NamedSecrets, SecretView } from '../../ports/secrets.ts';
import { type ClusterName, clusterKey, type Dialled, type EtcdClientFactory } from '../context.ts';
import { type Access, accessOf, keptSeen, secretNames } from './access.ts';
import { observedCertificates, type ReadSecret } from './observed-certificates.ts';
import { createTlsProbe, type TlsProbe } from './tls-probe.ts';

/** The factory's state for one cluster. */
type Contact = {
  readonly cluster: ClusterName;
  /** Undefined until the cluster's Secrets have been read. */
  access: Access | undefined;
  /** The index of the credentials in use. An index past the end means that etcd has rejected all of them. */
  turn: number;
  /** The members that serve clients. */
  voters: readonly Dialled[];
  /** The URLs that have clients with the current certificates. */
  dialled: Set<string>;
  /** The trusted CA bundles. There can be several because two CAs with the same subject cannot share a bundle. */
  bundles: readonly Uint8Array[];
  certificates: readonly ObservedCertificate[];
  readonly probe: TlsProbe;
};

const url = (scheme: Scheme, ip: string): string => addressURL(scheme, ip, PORTS.client);

/** This never changes during a Pod's lifetime, because changing the scheme recreates the Pod. */
const servesTls = ({ config, tlsName }: Dialled): boolean =>
  tlsName !== undefined || /^advertise-client-urls: "https:/m.test(config ?? '');

const digest = ({ tls }: Access): string =>
  [tls?.ca, tls?.certificate].map((part) => (part === undefined ? '' : Buffer.from(part).toString('base64'))).join();

/**
 * The maximum number of CA bundles to try with a member. Each costs a connection, and all of them may fail. There are
 * more than two only if a CA was rotated several times with the same subject.
 */
const MAX_LISTS = 5;

export type EtcdClientFactoryOptions = {
  readonly secrets: NamedSecrets;
  readonly etcd: EtcdClients;
  readonly read: ReadSecret;
};

export const createEtcdClientFactory = ({ secrets, etcd, read }: EtcdClientFactoryOptions): EtcdClientFactory => {
  const contacts = new Map<string, Contact>();
  /** The index of the CA bundle that verifies each member's certificate, by URL. */
  const knownBy = new Map<string, number>();

  const find = (cluster: ClusterName): Contact | undefined => contacts.get(clusterKey(cluster));
  const findOrAdd = (cluster: ClusterName): Contact => {
    const present = find(cluster);
    if (present !== undefined) return present;
    const fresh: Contact = {
      cluster,
      access: undefined,
      turn: 0,
      voters: [],
      dialled: new Set(),
      bundles: [],
      certificates: [],
      probe: createTlsProbe(),
    };
    contacts.set(clusterKey(cluster), fresh);
    return fresh;
  };

  /**
   * The controller dials the Pod IP because DNS records lag behind, but still verifies the certificate against the
   * Pod's DNS name.
   */
  const tlsTo = (
    { cluster, bundles }: Contact,
    tls: NonNullable<Access['tls']>,
    { ip, name, tlsName }: Dialled,
  ): EtcdTls => {
    const ca = bundles.length > 0 ? bundles[(knownBy.get(url('https', ip)) ?? 0) % bundles.length] : undefined;
    return {
      ...tls,
      ...(ca === undefined ? {} : { ca }),
      serverName: tlsName ?? peerHost(cluster.name, cluster.namespace, name),
    };
  };

  /**
   * The endpoints at which a client of `pod` can authenticate if that member is a learner, which cannot verify
   * passwords.
   */
  const otherLogins = (cluster: ClusterName, pod: Dialled): EtcdLoginPlace[] => {
    const contact = find(cluster);
    const tls = contact?.access?.tls;
    if (contact === undefined || tls === undefined) return [];
    return contact.voters
      .filter(({ ip }) => ip !== pod.ip)
      .map((voter) => ({ url: url('https', voter.ip), tls: tlsTo(contact, tls, voter) }));
  };

  return {
    prepare: async (cluster, quorum) => {
      const key = clusterKey(cluster);
      const names = quorum === undefined ? [] : secretNames(cluster, quorum);
      const views =
        names.length === 0 ? new Map<string, SecretView>() : await secrets.follow(key, cluster.namespace, names);
      if (names.length === 0) secrets.forget(key);
      // Look this up after the await, because the cluster may have been forgotten in the meantime.
      const contact = findOrAdd(cluster);
      const before = contact.access;
      contact.certificates = observedCertificates(cluster.name, quorum?.spec.tls, views, read);
      contact.access = accessOf(cluster.name, quorum?.spec, views, contact.certificates, read);
      contact.turn = 0;
      if (before !== undefined && digest(before) !== digest(contact.access)) {
        // Close the clients with the old certificate, whose connections would otherwise stay open until the idle
        // timeout.
        for (const one of contact.dialled) etcd.forget(one);
        contact.dialled.clear();
      }
      const server = contact.certificates.find(({ role }) => role === 'server');
      const lists = server === undefined ? [] : withoutNamesakes(authoritiesOf(server));
      contact.bundles = lists.slice(0, MAX_LISTS).map((list) => Buffer.from(trustBundle(list)));
      return contact.certificates;
    },
    client: (cluster, pod) => {
      // Never send a password in plaintext, regardless of the spec.
      if (!servesTls(pod)) return etcd.at({ url: url('http', pod.ip) });
      const contact = find(cluster);
      const address = url('https', pod.ip);
      if (contact?.access?.tls === undefined) {
        throw new EtcdError({
          reason: 'TlsRefused',
          operation: 'dial',
          url: address,
          detail:
            contact?.access?.lacking ??
            'the member serves TLS, but the spec does not name a Secret with its certificates',
          mayHaveHappened: false,
        });
      }
      const { access, turn, dialled } = contact;
      dialled.add(address);
      const password = access.logins[turn]?.password;
      // Evaluated lazily, because the Secrets may change before the client next authenticates.
      const loginAt = (): EtcdLoginPlace[] => otherLogins(cluster, pod);
      return etcd.at({
        url: address,
        ...(password === undefined ? {} : { auth: { username: 'root', password, loginAt } }),
        tls: tlsTo(contact, contact.access.tls, pod),
      });
    },
    probeTls: async (cluster, pod, check, call) => {
      const contact = find(cluster);
      const tls = contact?.access?.tls;
      if (contact === undefined || tls === undefined || !servesTls(pod)) return undefined;
      const inUse = contact.certificates.find(({ role }) => role === 'server')?.inUse;
      return contact.probe(check, inUse?.known === true ? inUse.value?.version : undefined, async () => {
        // Skip authentication, which is slow by design. An error response from etcd also shows that the handshake
        // succeeded.
        const client = etcd.dial({ url: url('https', pod.ip), tls: tlsTo(contact, tls, pod) });
        await client.status(call).finally(() => client.close());
      });
    },
    setVoters: (cluster, pods) => {
      findOrAdd(cluster).voters = pods;
    },
    tryNextAuthorities: (cluster, pod, tried) => {
      const lists = find(cluster)?.bundles.length ?? 0;
      if (tried >= lists - 1) return false;
      const address = url('https', pod.ip);
      knownBy.set(address, ((knownBy.get(address) ?? 0) + 1) % lists);
      return true;
    },
    loginNumber: (cluster) => find(cluster)?.turn ?? 0,
    tryNextLogin: (cluster, loginNumber) => {
      const contact = findOrAdd(cluster);
      // If the indexes differ, a concurrent call has already moved on to the next credentials.
      if (contact.turn === loginNumber) contact.turn += 1;
      return contact.turn < (contact.access?.logins.length ?? 1);
    },
    login: (cluster) => {
      const { access, turn = 0 } = find(cluster) ?? {};
      const why = "the operator has not read the cluster's Secrets yet";
      return {
        password: access?.password.observed ?? { known: false, reason: 'SecretMissing', why },
        kept: access === undefined ? unknown(why) : keptSeen(access.password.value, access.kept),
        accepted: access?.logins[turn]?.by ?? 'none',
      };
    },
    password: (cluster) => find(cluster)?.access?.password.value,
    toKeep: (cluster, as) => {
      const { access, turn = 0 } = find(cluster) ?? {};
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
      for (const one of contacts.get(key)?.dialled ?? []) {
        etcd.forget(one);
        knownBy.delete(one);
      }
      contacts.delete(key);
    },
    expiries: () =>
      [...contacts.values()].flatMap(({ cluster, certificates }) =>
        certificates.flatMap((certificate) => {
          const { secretName, secret } = certificate;
          const leaf = inUseOf(certificate)?.leaf ?? (secret.known ? secret.value?.leaf : undefined);
          return leaf === undefined ? [] : [{ cluster, secret: secretName, notAfter: leaf.notAfter }];
        }),
      ),
  };
};
