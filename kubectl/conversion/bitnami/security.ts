/** Converts the chart's TLS, authentication and NetworkPolicy values. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isBoolean, isString } from '../../util/fields.ts';
import type { Flag } from '../flags.ts';
import { DROPPED } from '../manifest.ts';
import { type OldCluster, requestCertificate } from '../members.ts';
import { isBlank, type Json, nonEmpty } from '../reader.ts';

const hasAuthentication = ({ take, warn }: OldCluster): boolean => {
  const [create, enabled] = [take('auth.rbac.create', isBoolean), take('auth.rbac.enabled', isBoolean)];
  if (create === undefined && enabled === false)
    warn(
      'auth.rbac.enabled',
      'is false, so the new cluster has no authentication. Chart versions that have auth.rbac.create enable it regardless; if yours does, set that to true and convert again',
    );
  return enabled === true || (create ?? enabled ?? true);
};

const convertAuth = ({ take, warn, from, to }: OldCluster): Json => {
  const existing = take('auth.rbac.existingSecret', isString);
  const key = (existing && take('auth.rbac.existingSecretPasswordKey', isString)) ?? 'etcd-root-password';
  const name = existing !== undefined && key === 'password' ? existing : `${to}-root`;
  if (name !== existing)
    warn(
      'auth.rbac',
      `needs a Secret ${name} with the key password. Copy it from the key ${key} of Secret ${existing ?? from}`,
    );
  return { enabled: true, rootCredentialsSecretRef: { name } };
};

const SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600 };

const convertToken = ({ take, warn, takesOver }: OldCluster): Flag[] => {
  const [enabled = true, type = 'jwt'] = [take('auth.token.enabled', isBoolean), take('auth.token.type', isString)];
  const path = 'auth.token.ttl';
  const ttl = take(path, isString) ?? '10m';
  if (!enabled || type !== 'jwt') return [];
  const first = `. ${takesOver ? 'For the takeover' : 'To keep JWTs'}, set spec.auth.jwt to the release's key`;
  warn(
    'auth.token.type',
    `is jwt, but members issue simple tokens, which expire only when unused and are lost when a member restarts${first}`,
  );
  const seconds = [...ttl.matchAll(/(\d+)([smh])/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (SECONDS[unit] ?? 0),
    0,
  );
  return [{ name: 'auth-token-ttl', text: /^(\d+[smh])+$/.test(ttl) ? String(seconds) : ttl, path }];
};

type Transport = 'plaintext' | 'auto' | 'tls' | 'mutual';

const readTransport = ({ take, ignore, warn }: OldCluster, at: string): Transport => {
  const [secure, auto, verifies] = ['secureTransport', 'useAutoTLS', 'enableAuthentication'].map((key) =>
    take(`${at}.${key}`, isBoolean),
  );
  // etcd requires client certificates as soon as it has a trusted CA, even without --client-cert-auth.
  const hasCA = take(`${at}.caFilename`, isString) !== undefined;
  ignore(`${at}.certFilename`, `${at}.certKeyFilename`);
  if (secure) ignore(`${at}.existingSecret`);
  if (secure && !auto) return verifies || hasCA ? 'mutual' : 'tls';
  if (verifies)
    warn(
      `${at}.enableAuthentication`,
      `had no effect ${secure ? 'with useAutoTLS' : 'without secureTransport'} and was dropped`,
    );
  return secure ? 'auto' : 'plaintext';
};

const NEW_NAMES = 'cannot be reused, because members have new DNS names';

const convertClientTls = (old: OldCluster, transport: Transport): Json => {
  const first = old.takesOver ? '. Before the takeover, switch the release to TLS with auth.client.existingSecret' : '';
  const ownSecret = { path: 'auth.client.existingSecret', reason: NEW_NAMES };
  const need = {
    plaintext: {
      path: 'auth.client.secureTransport',
      reason: `is off, but authentication (auth.rbac) requires TLS unless you set spec.auth.allowPlaintext, so clients must switch to https${first}`,
    },
    auto: { path: 'auth.client.useAutoTLS', reason: `has no equivalent${first}` },
    tls: ownSecret,
    mutual: ownSecret,
  }[transport];
  return omitUndefined({
    serverSecretRef: requestCertificate(old, 'server', {
      ...need,
      oldNames: [old.from, `${old.from}-headless`, `*.${old.from}-headless`],
    }),
    operatorClientSecretRef:
      transport === 'mutual'
        ? requestCertificate(old, 'operator', {
            path: 'auth.client',
            reason: 'requires client certificates, so the operator needs one',
          })
        : undefined,
  });
};

const convertPeerTls = (old: OldCluster, transport: Transport): Json => ({
  secretRef: requestCertificate(
    old,
    'peer',
    transport === 'auto'
      ? { path: 'auth.peer.useAutoTLS', reason: 'has no equivalent', anyCA: true }
      : { path: 'auth.peer.existingSecret', reason: NEW_NAMES },
  ),
});

type Security = {
  readonly tls: Json | undefined;
  readonly auth: Json | undefined;
  readonly flags: readonly Flag[];
  readonly peerAutoTLS: boolean;
};

/** Authentication without TLS, the chart's default, is not possible here. It gets TLS instead of being dropped. */
export const convertSecurity = (old: OldCluster): Security => {
  const auth = hasAuthentication(old) ? convertAuth(old) : undefined;
  old.ignore('auth.rbac.rootPassword', 'auth.rbac.existingSecret', 'auth.rbac.existingSecretPasswordKey');
  if (auth === undefined) old.ignore('auth.token');
  const [client, peer] = [readTransport(old, 'auth.client'), readTransport(old, 'auth.peer')];
  const tls = nonEmpty({
    client: client === 'plaintext' && auth === undefined ? undefined : convertClientTls(old, client),
    peer: peer === 'plaintext' ? undefined : convertPeerTls(old, peer),
  });
  return { tls, auth, flags: auth === undefined ? [] : convertToken(old), peerAutoTLS: peer === 'auto' };
};

/** Undefined if the chart's policy admits every client, as it does by default. */
export const convertNetworkPolicy = ({
  take,
  takeStrings,
  peek,
  ignore,
  warn,
  from,
  takesOver,
}: OldCluster): Json | undefined => {
  const at = 'networkPolicy';
  if (take(`${at}.enabled`, isBoolean) === false) {
    ignore(at);
    return undefined;
  }
  const isOpen = take(`${at}.allowExternal`, isBoolean) ?? true;
  const [namespaces, pods] = [takeStrings(`${at}.ingressNSMatchLabels`), takeStrings(`${at}.ingressNSPodMatchLabels`)];
  if (takesOver && (!isOpen || peek(`${at}.allowExternalEgress`) === false))
    warn(
      at,
      'isolates the old members. For the takeover, allow ports 2379 and 2380 between them and the new members, and from the operator',
    );
  if (isOpen) return undefined;
  if (!isBlank(peek(`${at}.extraIngress`)))
    warn(`${at}.extraIngress`, `${DROPPED}; add its sources to spec.networkPolicy.clients or metrics`);
  ignore(`${at}.extraIngress`);
  const remote = omitUndefined({
    namespaceSelector: { matchLabels: namespaces },
    podSelector: pods && { matchLabels: pods },
  });
  return {
    clients: [{ podSelector: { matchLabels: { [`${from}-client`]: 'true' } } }, ...(namespaces ? [remote] : [])],
  };
};
