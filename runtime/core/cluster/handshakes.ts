import type { ObservedPod } from './observed.ts';
import type { ClusterState } from './state.ts';

export const handshakeMessage = ({ name, tlsFailure }: ObservedPod): string =>
  `a new TLS connection to Pod ${name} fails: ${tlsFailure}`;

/** The first member to which a new TLS connection fails, and why. */
export const handshakeFailure = ({
  occupied,
}: ClusterState): { readonly reason: 'TLSHandshakeFailed'; readonly message: string } | undefined => {
  const pod = occupied.find((slot) => slot.pod?.tlsFailure !== undefined)?.pod;
  return pod === undefined ? undefined : { reason: 'TLSHandshakeFailed', message: handshakeMessage(pod) };
};
