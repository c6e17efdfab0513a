import type { ObservedPod } from './observed.ts';
import type { ClusterState } from './state.ts';

export const handshakeMessage = ({ name, tlsFailure }: ObservedPod): string =>
  `new TLS connections to Pod ${name} fail: ${tlsFailure}`;

/** The TLS handshake failure of the first member that has one. */
export const handshakeFailure = ({
  occupied,
}: ClusterState): { readonly reason: 'TLSHandshakeFailed'; readonly message: string } | undefined => {
  const pod = occupied.find((slot) => slot.pod?.tlsFailure !== undefined)?.pod;
  return pod === undefined ? undefined : { reason: 'TLSHandshakeFailed', message: handshakeMessage(pod) };
};
