import type { SecureContextOptions } from 'node:tls';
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
