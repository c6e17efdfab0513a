/** Checks before a takeover whether new members would be able to connect to the old ones. */
import { TLS_FILES } from '../../../api/names.ts';
import { decodePastedPem } from '../../adapters/pasted-credential.ts';
import { type Fact, known, knownOr, unknownFromError } from '../../core/cluster/fact.ts';
import type { Observed, ObservedOldPeer } from '../../core/cluster/observed.ts';
import { firstCertificateProblem } from '../../core/cluster/trust.ts';
import { isBeforeTakeover } from '../../core/takeover/state/old-members.ts';
import { withTimeout } from '../../ports/clock.ts';
import type { EtcdMember, EtcdTls } from '../../ports/etcd.ts';
import { secretBytes } from '../../ports/secrets.ts';
import type { ControllerContext } from '../context.ts';

const DEADLINE_MS = 3_000;

/**
 * Returns the peer certificate that new members would present. A Secret that failed validation is never passed to
 * OpenSSL, because it may be huge.
 */
const peerTls = (
  { secrets }: ControllerContext,
  { quorum, certificates, cluster, namespace, now }: Observed,
): EtcdTls | undefined => {
  const name = quorum?.spec.tls?.peer?.secretName;
  if (name === undefined || firstCertificateProblem(certificates, cluster, namespace, now) !== undefined)
    return undefined;
  const view = secrets.get(namespace, name);
  if (view?.is !== 'there') return undefined;
  const [ca, certificate, key] = [TLS_FILES.ca, TLS_FILES.cert, TLS_FILES.key].map((file) => {
    const bytes = secretBytes(view.secret, file);
    return bytes && Buffer.from(decodePastedPem(bytes));
  });
  return ca === undefined ? undefined : { ca, certificate, key };
};

const probePeer = async (
  ctx: ControllerContext,
  observed: Observed,
  { name, peerURLs: [url = ''], ip }: EtcdMember & { readonly ip: string },
  signal: AbortSignal,
): Promise<ObservedOldPeer> => {
  const check = <T>(request: (limited: AbortSignal) => Promise<T>): Promise<Fact<T>> =>
    withTimeout(ctx.clock, DEADLINE_MS, signal, request).then(known, unknownFromError);
  const { protocol, hostname = '', port } = URL.parse(url) ?? {};
  const serverName = hostname.replace(/^\[|\]$/g, '');
  const tls = protocol === 'https:' ? peerTls(ctx, observed) : undefined;
  const [nameIsMissing, greeting] = await Promise.all([
    check((limited) => ctx.peers.isNameMissing(serverName, observed.namespace, limited)),
    // Dial the Service's endpoint address. Using the URL's host would let a member direct the controller to any other
    // tenant.
    tls &&
      check((limited) => ctx.peers.greet({ host: ip, port: Number(port || 443) }, { ...tls, serverName }, limited)),
  ]);
  return { name, url, nameIsMissing, greeting };
};

export const withOldPeers = async (
  ctx: ControllerContext,
  observed: Observed,
  signal: AbortSignal,
): Promise<Observed> => {
  const { quorum, membership, oldMembers } = observed;
  if (!isBeforeTakeover(quorum) || !membership.known) return observed;
  const probes = knownOr(oldMembers, []).flatMap(({ ip, etcd }) => {
    const entry = membership.value.members.find(({ id }) => etcd.known && etcd.value.memberId === id);
    return entry === undefined ? [] : [probePeer(ctx, observed, { ...entry, ip }, signal)];
  });
  return { ...observed, oldPeers: await Promise.all(probes) };
};
