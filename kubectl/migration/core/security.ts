/** Carries TLS and authentication over to the new spec. Neither is weakened without the user's consent. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Provided, peerFromNewCA, planClientTls, successorOf, supplied } from './certificates.ts';
import { type EtcdProcess, isOn, secretOf, secretOfVariable, tokenOptions } from './etcd-process.ts';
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

/** With the same key, old and new members accept each other's tokens. */
const planJwt = (p: Planning, etcd: EtcdProcess): Json | undefined => {
  const options = tokenOptions(etcd);
  if (options === undefined) return undefined;
  const secretRef = secretOf(p.objects, { ...etcd, flags: options }, 'priv-key');
  if (secretRef === undefined)
    p.refuse(
      'The old members issue JWTs with a private key that does not come from a Secret. Mount it from one, or switch them to --auth-token=simple first.',
    );
  return omitUndefined({ secretRef, signMethod: options['sign-method'], ttl: options.ttl });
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
  for (const flag of Object.keys(flags).filter((flagName) => /crl-file$|-allowed-/.test(flagName)))
    p.refuseUnlessNamed(`New members accept certificates that --${flag} rejects today.`);
  const password = rootPassword(p, etcd);
  const hasAuth = password !== undefined || enableAuth || rootWithoutPassword;
  const isPlaintext = hasAuth && client === undefined;
  if (isPlaintext && password === undefined)
    p.refuse(
      'Authentication is on without client TLS, so the operator needs the root password. Pass --auth-secret NAME.',
    );
  else if (isPlaintext)
    p.refuseUnlessNamed(
      'Clients log in without TLS, so the EtcdCluster gets auth.allowPlaintext and reports Exposed. To turn TLS on later, see docs/guides/passwords-without-tls.md.',
    );
  const jwt = hasAuth ? planJwt(p, etcd) : undefined;
  return {
    spec: {
      ...((client || peer) && { tls: omitUndefined({ client: client?.spec, peer: peer && { secretRef: ref(peer) } }) }),
      ...(hasAuth && {
        auth: {
          enabled: true,
          ...(password ? { rootCredentialsSecretRef: ref(password) } : { rootWithoutPassword: true }),
          ...omitUndefined({ allowPlaintext: isPlaintext || undefined, jwt }),
        },
      }),
      ...(usesPeerAutoTLS(etcd) && { takeover: { peerAutoTLS: true } }),
    },
    secrets: [...(client?.secrets ?? []), password, peer].filter((secret) => secret !== undefined),
  };
};
