/** The CAs that kubectl trusts if the kubeconfig names none. By default, Node.js trusts only its own bundle. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';

/** Where Linux distributions keep their CAs. Go reads the first of the bundles that exists, and all directories. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const DIRECTORIES = ['/etc/ssl/certs', '/etc/pki/tls/certs'];

const readIfPossible = (path: string): Promise<string | undefined> => readFile(path, 'utf8').catch(() => undefined);

const readDirectory = async (directory: string): Promise<(string | undefined)[]> => {
  const names = await readdir(directory).catch(() => []);
  return await Promise.all(names.map((name) => readIfPossible(join(directory, name))));
};

/** SSL_CERT_FILE replaces only the bundle, and SSL_CERT_DIR only the directories. NODE_EXTRA_CA_CERTS adds to both. */
export const readSystemCAs = async ({ SSL_CERT_FILE, SSL_CERT_DIR }: NodeJS.ProcessEnv): Promise<string[]> => {
  // There, Go asks the operating system. Its store lacks the public CAs, which the bundle of Node.js stands in for.
  if (process.platform === 'darwin' || process.platform === 'win32')
    return [...getCACertificates('system'), ...getCACertificates('default')];
  const bundles = await Promise.all((SSL_CERT_FILE ? [SSL_CERT_FILE] : BUNDLES).map(readIfPossible));
  const files = await Promise.all((SSL_CERT_DIR ? SSL_CERT_DIR.split(':') : DIRECTORIES).map(readDirectory));
  const texts = [bundles.find((text) => text !== undefined), ...files.flat()];
  const found = new Set(
    texts.flatMap((text) => text?.match(/-{5}BEGIN CERTIFICATE-{5}[^-]+-{5}END CERTIFICATE-{5}/g) ?? []),
  );
  const hasNoStore = found.size === 0 && !SSL_CERT_FILE && !SSL_CERT_DIR;
  return [...found, ...getCACertificates(hasNoStore ? 'default' : 'extra')];
};
