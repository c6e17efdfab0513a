import { hash } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import type { EtcdTls } from '../ports/etcd.ts';

/**
 * TLS options for connecting to etcd. Like etcd and its Go clients, they trust every certificate in the CA bundle. By
 * default OpenSSL also requires a self-signed root, which a bundle with only an intermediate CA lacks.
 */
export const contextOptions = ({ ca, certificate, key }: EtcdTls): SecureContextOptions => ({
  ca: Buffer.from(ca),
  cert: certificate && Buffer.from(certificate),
  key: key && Buffer.from(key),
  allowPartialTrustChain: true,
});

/** The controller keeps a cluster's buffers until its Secrets change, and never modifies them. */
const digests = new WeakMap<Uint8Array, string>();

const digestOfPart = (part: Uint8Array | undefined): string => {
  if (part === undefined) return '';
  const digest = digests.get(part) ?? hash('sha256', part, 'base64');
  digests.set(part, digest);
  return digest;
};

/** Identifies the CAs, the certificate and the key. */
export const digestOf = ({ ca, certificate, key }: EtcdTls): string => [ca, certificate, key].map(digestOfPart).join();

const contexts = new Map<string, WeakRef<SecureContext>>();
const collected = new FinalizationRegistry<string>((id) => {
  if (contexts.get(id)?.deref() === undefined) contexts.delete(id);
});

/** The connections to a cluster's members share one context, which takes milliseconds and tens of KiB to create. */
export const sharedContext = (tls: EtcdTls): SecureContext => {
  const id = digestOf(tls);
  const present = contexts.get(id)?.deref();
  if (present !== undefined) return present;
  const context = createSecureContext(contextOptions(tls));
  contexts.set(id, new WeakRef(context));
  collected.register(context, id);
  return context;
};
