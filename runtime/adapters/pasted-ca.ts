/** Trusts a store's CA bundle even if Node.js has skipped it in NODE_EXTRA_CA_CERTS, as it does with quotes or UTF-16. */
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { decodePastedPem } from './pasted-credential.ts';
import { normalizeCertificates, parseCertificates } from './pem.ts';

export const trustPastedCAs = (bundle: Buffer): void => {
  try {
    const found = parseCertificates(decodePastedPem(bundle), Number.POSITIVE_INFINITY);
    const loaded = new Set(getCACertificates('extra').map((pem) => pem.trim()));
    const missing = found.map((one) => normalizeCertificates([one])).filter((pem) => !loaded.has(pem.trim()));
    if (missing.length > 0) setDefaultCACertificates([...getCACertificates(), ...missing]);
  } catch {
    // What Node.js has loaded may be enough, and otherwise the request reports the untrusted certificate.
  }
};
