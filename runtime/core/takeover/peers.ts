/**
 * Checks that new and old members can connect to each other, without which the first new member would never receive the
 * data.
 */
import type { EtcdMember } from '../../ports/etcd.ts';
import type { ObservedOldPeer } from '../cluster/observed.ts';
import type { Recorded } from '../cluster/state.ts';

const IF_AUTO_TLS = 'If the old members run with --peer-auto-tls, any CA works: set spec.takeover.peerAutoTLS to true';

/** Why new members cannot reach an old one at this URL with the peer TLS setting in the spec. */
const urlProblem = (name: string, url: string, encrypted: boolean): string | undefined => {
  const { protocol, hostname } = URL.parse(url) ?? {};
  if (hostname === undefined) return `old member ${name} advertises "${url}", which is not a valid URL`;
  if (['localhost', '127.0.0.1', '[::1]'].includes(hostname)) {
    return `old member ${name} advertises ${url}, where a new member would only reach itself; give it a routable address with "etcdctl member update"`;
  }
  if ((protocol === 'https:') === encrypted) return undefined;
  return encrypted
    ? `the old members connect to each other without TLS (${url}), but spec.tls.peer is set; remove it until the takeover is complete`
    : `the old members connect to each other with TLS (${url}); set spec.tls.peer to certificates from the same CA. ${IF_AUTO_TLS}`;
};

const nameProblem = ({ name, url, nameIsMissing }: ObservedOldPeer): string | undefined => {
  if (nameIsMissing.known && !nameIsMissing.value) return undefined;
  const why = nameIsMissing.known ? '' : ` (${nameIsMissing.why})`;
  return `old member ${name} advertises ${url}, and this name does not resolve for new members${why}; add it to DNS, or give the member another name with "etcdctl member update"`;
};

const trustProblem = ({ name, url, greeting }: ObservedOldPeer, autoTls: boolean): string | undefined => {
  if (greeting === undefined) return undefined;
  if (!greeting.known) {
    return `cannot test the new members' certificate against ${url}: ${greeting.why}; allow the operator to connect to this port of old member ${name}`;
  }
  const { refuses, distrusted } = greeting.value;
  if (refuses) {
    return `old member ${name} rejects the certificate of spec.tls.peer; use one issued by the CA in its --peer-trusted-ca-file`;
  }
  if (autoTls) {
    return distrusted === undefined
      ? `the certificate of old member ${name} can be verified, so it does not run with --peer-auto-tls; remove spec.takeover.peerAutoTLS`
      : undefined;
  }
  return distrusted === undefined
    ? undefined
    : `new members would reject the certificate of old member ${name} at ${url} (${distrusted}); add its CA to ca.crt of spec.tls.peer. ${IF_AUTO_TLS}`;
};

export const peerProblem = (
  { quorum: { spec }, observed: { oldPeers = [] } }: Recorded,
  members: readonly EtcdMember[],
): string | undefined =>
  [
    ...members.flatMap(({ name, peerURLs }) =>
      peerURLs.map((url) => urlProblem(name, url, spec.tls?.peer !== undefined)),
    ),
    ...oldPeers.map((peer) => nameProblem(peer) ?? trustProblem(peer, spec.takeover?.peerAutoTLS === true)),
  ].find((problem) => problem !== undefined);
