/** Checks whether new members and old ones could connect to each other. Otherwise the first new member would never get the data. */
import type { EtcdMember } from '../../ports/etcd.ts';
import type { ObservedOldPeer } from '../cluster/observed.ts';
import type { Recorded } from '../cluster/state.ts';

const IF_AUTO_TLS =
  'If the old members run with --peer-auto-tls, any CA will do: set spec.takeover.peerAutoTLS to true';

/** Whether the new members cannot reach the old ones at this URL, or only without the encryption that the claim asks for. */
const urlProblem = (name: string, url: string, encrypted: boolean): string | undefined => {
  const { protocol, hostname } = URL.parse(url) ?? {};
  if (hostname === undefined) return `old member ${name} tells the others that it is at "${url}", which is no URL`;
  if (['localhost', '127.0.0.1', '[::1]'].includes(hostname)) {
    return `old member ${name} tells the others that it is at ${url}, where a new member would find only itself; give it an address with "etcdctl member update"`;
  }
  if ((protocol === 'https:') === encrypted) return undefined;
  return encrypted
    ? `the old members reach each other without TLS (${url}), and the claim asks for spec.tls.peer; remove it until the takeover is over`
    : `the old members reach each other with TLS (${url}); set spec.tls.peer to certificates of the same CA. ${IF_AUTO_TLS}`;
};

const nameProblem = ({ name, url, nameIsMissing }: ObservedOldPeer): string | undefined => {
  if (nameIsMissing.known && !nameIsMissing.value) return undefined;
  const why = nameIsMissing.known ? '' : ` (${nameIsMissing.why})`;
  return `old member ${name} is at ${url}, and this name does not resolve for new members${why}; add it to DNS, or give the member another one with "etcdctl member update"`;
};

const trustProblem = ({ name, url, greeting }: ObservedOldPeer, autoTls: boolean): string | undefined => {
  if (greeting === undefined) return undefined;
  if (!greeting.known) {
    return `the runtime cannot try the certificate of new members at ${url}: ${greeting.why}; allow it to connect to this port of old member ${name}`;
  }
  const { refuses, distrusted } = greeting.value;
  if (refuses) {
    return `old member ${name} refuses the certificate of spec.tls.peer; use one of the CA in its --peer-trusted-ca-file`;
  }
  if (autoTls) {
    return distrusted === undefined
      ? `the certificate of old member ${name} can be checked, so it does not run with --peer-auto-tls; remove spec.takeover.peerAutoTLS`
      : undefined;
  }
  return distrusted === undefined
    ? undefined
    : `new members would refuse the certificate of old member ${name} at ${url} (${distrusted}); add its CA to ca.crt of spec.tls.peer. ${IF_AUTO_TLS}`;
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
  ].find((one) => one !== undefined);
