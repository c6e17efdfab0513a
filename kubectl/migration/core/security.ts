/** Carries TLS and authentication over to the new spec. Neither is weakened without the user's consent. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Provided, peerFromNewCA, planClientTls, successorOf, supplied } from './certificates.ts';
import { type EtcdProcess, isOn, secretOf, secretOfVariable } from './etcd-process.ts';
import type { Planning } from './migration.ts';
import { find, type Json, type Live } from './objects.ts';

type Security = { readonly spec: Json; readonly secrets: readonly Provided[] };

const PASSWORD = 'ETCD_ROOT_PASSWORD';

/** Bitnami's Secret has the password under another key than the operator reads, so it is copied. */
const rootPassword = (p: Planning, etcd: EtcdProcess): Provided | undefined => {
  if (p.settings.authSecret !== undefined) return supplied(p, p.settings.authSecret);
  const isFile = 'root-password-file' in etcd.flags;
  const variable = isFile ? `${PASSWORD}_FILE` : PASSWORD;
  const isSet = isFile || 'root-password' in etcd.flags || etcd.container.env?.some(({ name }) => name === PASSWORD);
  if (!isSet || p.settings.rootWithoutPassword) return undefined;
  const from = isFile ? secretOf(p.objects, etcd, 'root-password-file') : secretOfVariable(p.objects, etcd, PASSWORD);
  const password = find(p.objects, 'secret', from?.name)?.data?.[from?.key ?? ''];
  if (password === undefined)
    p.refuse(
      `${variable} does not lead to a Secret. Create one with the root password in the key password, and pass --auth-secret NAME.`,
    );
  const name = `${p.target}-root`;
  return { name, manifests: [{ kind: 'secret', name, body: { data: { password } } }] };
};

export const usesPeerAutoTLS = (etcd: EtcdProcess): boolean =>
  isOn(etcd, 'peer-auto-tls') && etcd.flags['peer-cert-file'] === undefined;

const ref = (secret: Provided | undefined): Json | undefined => secret && { name: secret.name };

export const planSecurity = (p: Planning, etcd: EtcdProcess, aenix: Live<'aenixCluster'> | undefined): Security => {
  const { flags } = etcd;
  const { serverSecret, peerSecret, rootWithoutPassword } = p.settings;
  const { enableAuth = false, tls } = aenix?.spec.security ?? {};
  const client = flags['cert-file'] || serverSecret ? planClientTls(p, etcd, tls?.clientSecret) : undefined;
  if (isOn(etcd, 'auto-tls') && !flags['cert-file'])
    p.refuse(
      'The old members use --auto-tls, so the operator cannot verify them. Give them a server certificate from a CA first.',
    );
  const peer = usesPeerAutoTLS(etcd)
    ? peerFromNewCA(p)
    : flags['peer-cert-file'] || peerSecret
      ? successorOf(p, 'peer', secretOf(p.objects, etcd, 'peer-cert-file'))
      : undefined;
  for (const flag of Object.keys(flags).filter((one) => /crl-file$|-allowed-/.test(one)))
    p.refuseUnlessNamed(`New members accept certificates that --${flag} rejects today.`);
  const password = rootPassword(p, etcd);
  const hasAuth = password !== undefined || enableAuth || rootWithoutPassword;
  if (hasAuth && client === undefined)
    p.refuse(
      "Authentication is on without client TLS, and the operator sends no password in plaintext. Enable client TLS first (in Bitnami's chart, auth.client.secureTransport=true).",
    );
  // The operator cannot see the token type if it logs in with a certificate.
  if (hasAuth && flags['auth-token']?.startsWith('jwt'))
    p.refuse(
      "The old members issue JWTs, which new members would reject. Switch them to --auth-token=simple first (in Bitnami's chart, auth.token.type=simple).",
    );
  return {
    spec: {
      ...((client || peer) && { tls: omitUndefined({ client: client?.spec, peer: peer && { secretRef: ref(peer) } }) }),
      ...(hasAuth && {
        auth: {
          enabled: true,
          ...(password ? { rootCredentialsSecretRef: ref(password) } : { rootWithoutPassword: true }),
        },
      }),
      ...(usesPeerAutoTLS(etcd) && { takeover: { peerAutoTLS: true } }),
    },
    secrets: [...(client?.secrets ?? []), password, peer].filter((one) => one !== undefined),
  };
};
