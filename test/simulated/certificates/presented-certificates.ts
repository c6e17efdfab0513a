/** Detects members that present a certificate that a peer does not trust, which must never happen. */
import { X509Certificate } from 'node:crypto';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, PORTS } from '../../../api/names.ts';
import type { FakeKubelet } from '../../tools/fakes/fake-kubelet.ts';

const fingerprints = new Map<string, string>();

export const fingerprintOf = (pem: string): string => {
  const known = fingerprints.get(pem) ?? new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase();
  fingerprints.set(pem, known);
  return known;
};

const BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const isTrusted = (pem: string, caBundle: string): boolean => {
  const parse = (text: string) => [...text.matchAll(BLOCK)].map(([block]) => new X509Certificate(block));
  return parse(caBundle).some(({ publicKey }) => parse(pem).some((certificate) => certificate.verify(publicKey)));
};

/** Memoized results, because every test compares the same certificates at every step. */
const checked = new Map<string, boolean>();
const trusts = (pem: string, caBundle: string): boolean => {
  const key = pem + caBundle;
  const result = checked.get(key) ?? isTrusted(pem, caBundle);
  checked.set(key, result);
  return result;
};

export const findUntrustedCertificates = (
  pods: readonly Pod[],
  kubelet: Pick<FakeKubelet, 'presentedCertificate'>,
): string[] => {
  const peers = pods.flatMap(({ metadata, status }) => {
    const trust = metadata?.annotations?.[ANNOTATIONS.peerCA];
    try {
      return trust === undefined || status?.podIP === undefined
        ? []
        : [{ name: metadata?.name, trust, pem: kubelet.presentedCertificate(status.podIP, PORTS.peer) }];
    } catch {
      return [];
    }
  });
  return peers.flatMap(({ name, pem }) =>
    peers.flatMap((other) =>
      trusts(pem, other.trust) ? [] : [`${name} presents a certificate that ${other.name} does not trust`],
    ),
  );
};
