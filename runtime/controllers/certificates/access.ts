/**
 * Derives from a cluster's Secrets the certificates and passwords with which the controller connects to its members.
 */
import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { IN_USE_TYPE, inUseSecretName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { PURPOSES } from '../../core/certificates/ca-change.ts';
import {
  formerPasswords,
  MAX_NEW_PASSWORD_BYTES,
  MAX_PASSWORD_LENGTH,
  type RootPasswords,
} from '../../core/certificates/in-use-secret.ts';
import { known, unknown } from '../../core/cluster/fact.ts';
import type { ObservedAuth } from '../../core/cluster/observed.ts';
import { type CertificateRole, inUseOf, type ObservedCertificate } from '../../core/cluster/trust.ts';
import type { EtcdTls } from '../../ports/etcd.ts';
import { type SecretView, secretBytes } from '../../ports/secrets.ts';
import type { ClusterName, QuorumConfig } from '../context.ts';
import { issuedSecretNames } from './issued-secrets.ts';
import type { ReadSecret } from './observed-certificates.ts';
import { describePasswordWarning } from './password-warning.ts';

type StoredPasswords = RootPasswords & { readonly unread?: string; readonly isTaken?: true };

/** One set of credentials for etcd. */
type Login = { readonly by: 'password' | 'earlier' | 'certificate'; readonly password?: string };

export type Access = {
  /** In the order in which the controller tries them. */
  readonly logins: readonly Login[];
  readonly password: { readonly value: string | undefined; readonly observed: ObservedAuth['password'] };
  readonly kept: StoredPasswords;
  /** Whether passwords may be sent to members that serve without TLS. */
  readonly allowsPlaintext: boolean;
  readonly tls: Omit<EtcdTls, 'serverName'> | undefined;
  /** Why `tls` is undefined although the cluster uses TLS. */
  readonly tlsError: string | undefined;
};

/** Stays true after `auth` is removed from the spec, for as long as etcd still requires a password. */
const needsPassword = ({ spec, status }: QuorumConfig): boolean =>
  spec.auth?.rootCredentialsSecretName !== undefined || status.authEnabled === true;

/** Lists the names of all Secrets that hold the cluster's certificates or passwords. */
export const secretNames = (cluster: ClusterName, quorum: QuorumConfig): readonly string[] => {
  const { tls, auth } = quorum.spec;
  const { client, peer } = tls ?? {};
  const names = [
    ...issuedSecretNames(cluster.name, tls),
    client?.serverSecretName,
    client?.operatorClientSecretName,
    client?.clientCASecretName,
    peer?.secretName,
    auth?.rootCredentialsSecretName,
    needsPassword(quorum) ? inUseSecretName(cluster.name, 'root') : undefined,
    auth?.jwt === true ? inUseSecretName(cluster.name, 'jwt') : undefined,
    // Include the client certificate even without mutual TLS: see {@link formerClientCertificate}.
    ...(client === undefined
      ? []
      : [inUseSecretName(cluster.name, 'server'), inUseSecretName(cluster.name, 'operator-client')]),
    ...(peer === undefined ? [] : [inUseSecretName(cluster.name, 'peer')]),
    ...(client?.consumerSecretName === undefined
      ? []
      : [client.consumerSecretName, inUseSecretName(cluster.name, 'consumer')]),
    ...(client?.gatewayClientSecretName === undefined
      ? []
      : [client.gatewayClientSecretName, inUseSecretName(cluster.name, 'json-gateway')]),
  ];
  return [...new Set(names.flatMap((name) => name ?? []))];
};

/** `Opaque` is accepted because many operators that create Secrets support no other type. */
const PASSWORD_TYPES = ['kubernetes.io/basic-auth', 'Opaque'];

const bytes = (view: SecretView | undefined, key: string): Buffer | undefined =>
  view?.is === 'there' ? secretBytes(view.secret, key) : undefined;

const text = (view: SecretView | undefined, key: string): string | undefined => bytes(view, key)?.toString('utf8');

const readPassword = (
  name: string | undefined,
  view: SecretView | undefined,
  types: readonly string[],
): Access['password'] => {
  const unavailable = (
    reason: Extract<ObservedAuth['password'], { known: false }>['reason'],
    why: string,
  ): Access['password'] => ({ value: undefined, observed: { known: false, reason, why } });
  if (name === undefined) return unavailable('SecretMissing', 'the spec does not name a Secret with the root password');
  if (view === undefined || view.is === 'unread') {
    return unavailable(
      'SecretUnread',
      `the operator cannot read root password Secret ${name}: ${view?.why ?? 'the API server has not responded yet'}`,
    );
  }
  if (view.is === 'absent') return unavailable('SecretMissing', `root password Secret ${name} does not exist`);
  const { type = 'Opaque' } = view.secret;
  if (!types.includes(type)) {
    return unavailable('SecretWrongType', `Secret ${name} has type ${type}, expected ${types.join(' or ')}`);
  }
  const value = text(view, 'password');
  if (value === undefined) {
    return unavailable(
      'SecretIncomplete',
      `Secret ${name} has no root password: the key "password" is missing or empty`,
    );
  }
  const length = Buffer.byteLength(value);
  const tooLong = `the root password in Secret ${name} is ${length} bytes long, but etcd accepts at most ${MAX_NEW_PASSWORD_BYTES}`;
  if (length > MAX_PASSWORD_LENGTH) return unavailable('SecretTooLarge', tooLong);
  return {
    value,
    observed: {
      known: true,
      ...(length > MAX_NEW_PASSWORD_BYTES ? { tooLong } : {}),
      ...omitUndefined({ warning: describePasswordWarning(value, `the root password in Secret ${name}`) }),
    },
  };
};

const readStoredPasswords = (view: SecretView | undefined): StoredPasswords => {
  if (view === undefined || view.is === 'absent') return {};
  if (view.is === 'unread') return { unread: view.why };
  if (view.secret.type !== IN_USE_TYPE)
    return {
      unread: `Secret ${view.secret.metadata.name} was not created by the operator, which needs that name for its copy of the root password: delete it if nothing uses it`,
      isTaken: true,
    };
  const [password, next] = [text(view, 'password'), text(view, 'next')];
  return {
    ...omitUndefined({ password, next }),
    former: formerPasswords(text(view, 'former')),
  };
};

export const observeStoredPassword = (
  wanted: string | undefined,
  { password, next, unread }: StoredPasswords,
): ObservedAuth['kept'] => {
  if (unread !== undefined) return unknown(unread);
  if (wanted === undefined || (password !== wanted && next !== wanted)) return known('missing');
  return known(password === wanted && next === undefined ? 'alone' : 'among');
};

/**
 * Orders the credentials to try: the password in the user's Secret, then its earlier passwords, one of which etcd may
 * still have, and finally no password, in which case etcd takes the user from the client certificate.
 */
const listLogins = (wanted: string | undefined, { password, next, former = [] }: StoredPasswords): readonly Login[] => [
  ...(wanted === undefined ? [] : [{ by: 'password' as const, password: wanted }]),
  ...[...new Set([next, password, ...former])].flatMap((earlier) =>
    earlier === undefined || earlier === wanted ? [] : [{ by: 'earlier' as const, password: earlier }],
  ),
  { by: 'certificate' },
];

/**
 * Returns the Secret that holds the certificate in use. Until the in-use copy exists, that is the Secret named in the
 * spec.
 */
const inUseView = (
  cluster: string,
  role: CertificateRole,
  secretName: string,
  views: ReadonlyMap<string, SecretView>,
): SecretView | undefined => {
  const view = views.get(inUseSecretName(cluster, PURPOSES[role]));
  return view?.is === 'there' && view.secret.type === IN_USE_TYPE ? view : views.get(secretName);
};

/**
 * Returns why a Secret needed for connections is rejected. It must not reach OpenSSL, which would parse all of it and
 * verify signatures with its keys on every connection, however expensive that is.
 */
const findRejectedSecret = (certificates: readonly ObservedCertificate[], of: CertificateRole): string | undefined => {
  for (const certificate of certificates) {
    const { role, secretName, secret } = certificate;
    if (role !== of) continue;
    const used = inUseOf(certificate) ?? (secret.known ? secret.value : undefined);
    const why = used?.tooLarge ?? used?.unreadable;
    if (why !== undefined) return `Secret ${secretName}: ${why}`;
  }
  return undefined;
};

/**
 * After mutual TLS is disabled, members still require a client certificate until they restart, and the controller
 * restarts only members that respond. It therefore keeps presenting its last certificate, which the restarted members
 * never request.
 */
const formerClientCertificate = (
  view: SecretView | undefined,
  read: ReadSecret,
): Pick<EtcdTls, 'certificate' | 'key'> =>
  view?.is === 'there' && view.secret.type === IN_USE_TYPE && read(view.secret, view.secret).leaf?.keyMatches === true
    ? omitUndefined({ certificate: bytes(view, 'tls.crt'), key: bytes(view, 'tls.key') })
    : {};

const buildTlsConfig = (
  cluster: string,
  client: NonNullable<EtcdQuorumSpec['tls']>['client'],
  views: ReadonlyMap<string, SecretView>,
  certificates: readonly ObservedCertificate[],
  read: ReadSecret,
): Pick<Access, 'tls' | 'tlsError'> => {
  if (client === undefined) return { tls: undefined, tlsError: undefined };
  const refused = findRejectedSecret(certificates, 'server');
  if (refused !== undefined) return { tls: undefined, tlsError: refused };
  const ca = bytes(inUseView(cluster, 'server', client.serverSecretName, views), 'ca.crt');
  if (ca === undefined) return { tls: undefined, tlsError: `Secret ${client.serverSecretName} has no ca.crt` };
  const own = client.operatorClientSecretName;
  if (own === undefined) {
    const former = formerClientCertificate(views.get(inUseSecretName(cluster, 'operator-client')), read);
    return { tls: { ca, ...former }, tlsError: undefined };
  }
  const clientSecret = inUseView(cluster, 'client', own, views);
  const certificate = bytes(clientSecret, 'tls.crt');
  const key = bytes(clientSecret, 'tls.key');
  const isUsable =
    certificate !== undefined &&
    key !== undefined &&
    findRejectedSecret(certificates, 'client') === undefined &&
    clientSecret?.is === 'there' &&
    read(clientSecret.secret, clientSecret.secret).leaf?.keyMatches === true;
  // Members that do not require a certificate yet must stay reachable while the new one is missing or wrong.
  return !isUsable ? { tls: { ca }, tlsError: undefined } : { tls: { ca, certificate, key }, tlsError: undefined };
};

export const buildAccess = (
  cluster: string,
  spec: EtcdQuorumSpec | undefined,
  views: ReadonlyMap<string, SecretView>,
  certificates: readonly ObservedCertificate[],
  read: ReadSecret,
): Access => {
  const secret = spec?.auth?.rootCredentialsSecretName;
  // An unrelated Secret with the name of the generated one must not be sent to the members.
  const types = spec?.auth?.generatePassword === true ? [IN_USE_TYPE] : PASSWORD_TYPES;
  const password = readPassword(secret, secret === undefined ? undefined : views.get(secret), types);
  const kept = readStoredPasswords(views.get(inUseSecretName(cluster, 'root')));
  return {
    ...buildTlsConfig(cluster, spec?.tls?.client, views, certificates, read),
    password,
    kept,
    allowsPlaintext: spec?.auth?.allowPlaintext === true,
    logins: listLogins(password.value, kept),
  };
};
