/**
 * Existing clusters with TLS and authentication, configured as by the etcd.aenix.io operator and the Bitnami chart. All
 * use the upstream etcd image.
 */
import type { Secret } from 'kubernetes-types/core/v1.js';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdTls } from '../../../runtime/ports/etcd.ts';
import { OLDER_VERSION } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';
import { type OldClusterOptions, oldCluster } from '../../e2e/support/old-cluster.ts';
import {
  clientIdentity,
  createCa,
  peerIdentity,
  serverIdentity,
  serverNames,
  tlsSecret,
} from '../../e2e/support/own-secrets.ts';

export const HEADLESS = 'mydb-headless';
/** A short log forces new members to catch up from a Raft snapshot, for which the old leader has to connect to them. */
export const SHORT_LOG = ['--snapshot-count=200', '--experimental-snapshot-catchup-entries=200'];
export const ca = createCa('old');
const root = clientIdentity(ca, { commonName: 'root' });

/** How the application connects, before and after the takeover. */
export const AS_ROOT: EtcdTls = {
  ca: Buffer.from(ca.certificate),
  certificate: Buffer.from(root.certificate),
  key: Buffer.from(root.key),
  serverName: 'mydb-client',
};

export const passwordSecret = (password: string): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'password' },
  stringData: { password },
});

/** The certificate of the old members covers none of the new members' names. */
export const applySecrets = ({ apply, namespace }: TestNamespace): Promise<void> => {
  const of = { cluster: 'prod', namespace };
  const old = `*.${HEADLESS}.${namespace}.svc`;
  const identities = {
    old: serverIdentity(ca, of, { dnsNames: [old, `${old}.cluster.local`, old.slice(2), 'mydb-client', 'localhost'] }),
    server: serverIdentity(ca, of, { dnsNames: [...serverNames(of), 'mydb-client', `${old}.cluster.local`] }),
    peer: peerIdentity(ca, of),
    operator: clientIdentity(ca, { commonName: 'operator' }),
    'as-root': root,
  };
  return apply(
    ...Object.entries(identities).map(([name, identity]) => tlsSecret(name, identity, ca.certificate)),
    passwordSecret('secret'),
  );
};

const tlsFlags = (prefix: string): string[] =>
  ['cert-file=/old/tls.crt', 'key-file=/old/tls.key', 'trusted-ca-file=/old/ca.crt', 'client-cert-auth'].map(
    (flag) => `--${prefix}${flag}`,
  );

const createSecuredCluster = async (
  ns: TestNamespace,
  { flags = [], ...shape }: OldClusterOptions,
  user: readonly string[],
): Promise<void> => {
  await applySecrets(ns);
  await oldCluster(ns, 'mydb', OLDER_VERSION, {
    ...shape,
    headless: HEADLESS,
    clients: 'https',
    peers: 'https',
    secrets: ['old', 'as-root'],
    flags: [...flags, ...tlsFlags(''), ...SHORT_LOG],
  });
  const access = [
    '--endpoints=https://localhost:2379',
    '--cacert=/old/ca.crt',
    '--cert=/as-root/tls.crt',
    '--key=/as-root/tls.key',
  ];
  for (const command of [
    ['user', 'add', ...user],
    ['auth', 'enable'],
  ]) {
    await eventually(command.join(' '), () =>
      ns.kubectl(['exec', 'mydb-0', '--', 'etcdctl', '--command-timeout=30s', ...access, ...command]),
    );
  }
};

const tlsWith = (client: string) => ({
  client: { serverSecretRef: { name: 'server' }, operatorClientSecretRef: { name: client } },
  peer: { secretRef: { name: 'peer' } },
});

/** Creates a cluster with peer auto-TLS and a passwordless root user. Returns the spec for taking it over. */
export const aenixCluster = async (ns: TestNamespace, replicas = 3): Promise<Partial<EtcdClusterSpec>> => {
  const labels = { 'app.kubernetes.io/managed-by': 'etcd-operator' };
  const domain = `${HEADLESS}.${ns.namespace}.svc`;
  await createSecuredCluster(ns, { replicas, domain, labels, flags: ['--peer-auto-tls'] }, ['root', '--no-password']);
  return {
    tls: tlsWith('as-root'),
    auth: { enabled: true, rootWithoutPassword: true },
    takeover: { service: HEADLESS, peerAutoTLS: true },
  };
};

/** Creates a cluster with fully qualified names, a peer CA and a root password. Returns the spec for taking it over. */
export const bitnamiCluster = async (
  ns: TestNamespace,
  replicas = 3,
  tokens = 'simple',
): Promise<Partial<EtcdClusterSpec>> => {
  const domain = `${HEADLESS}.${ns.namespace}.svc.cluster.local`;
  const flags = [...tlsFlags('peer-'), `--auth-token=${tokens}`];
  await createSecuredCluster(ns, { replicas, domain, flags }, ['root:secret']);
  return {
    tls: tlsWith('operator'),
    auth: { enabled: true, rootCredentialsSecretRef: { name: 'password' } },
    takeover: { service: HEADLESS },
  };
};
