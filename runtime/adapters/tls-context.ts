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

const contexts = new Map<string, WeakRef<SecureContext>>();
const collected = new FinalizationRegistry<string>((id) => {
  if (contexts.get(id)?.deref() === undefined) contexts.delete(id);
});

/** The connections to a cluster's members share one context, which takes milliseconds and tens of KiB to create. */
export const sharedContext = (tls: EtcdTls): SecureContext => {
  const id = [tls.ca, tls.certificate, tls.key].map((part) => hash('sha256', part ?? '')).join();
  const present = contexts.get(id)?.deref();
  if (present !== undefined) return present;
  const context = createSecureContext(contextOptions(tls));
  contexts.set(id, new WeakRef(context));
  collected.register(context, id);
  return context;
};
