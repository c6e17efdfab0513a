import { X509Certificate } from 'node:crypto';
import { type FSWatcher, watch } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import { parseCACertificates } from './client-certificates.ts';

/** The contents of a certificate directory, loaded together so that the key matches the certificate. */
export type Certificates = {
  readonly certificate: string;
  readonly key: string;
  /** The CAs that may sign client certificates. */
  readonly trustedCAs: readonly X509Certificate[];
  /** When the server's certificate expires, in milliseconds since the epoch. */
  readonly notAfter: number;
  readonly context: SecureContext;
};

/** Reads all files. The error names every file that cannot be read, in the order of `paths`. */
const readAll = async (paths: readonly string[]): Promise<readonly string[]> => {
  const read = await Promise.allSettled(paths.map((path) => readFile(path, 'utf8')));
  const failures = read.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []));
  if (failures.length > 0) throw new Error(failures.join('; '));
  return read.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
};

/** Throws an error that names the file if it is missing or invalid, or if the key does not match the certificate. */
export const loadCertificates = async (directory: string): Promise<Certificates> => {
  const [ca = '', certificate = '', key = ''] = await readAll(
    ['ca.crt', 'tls.crt', 'tls.key'].map((name) => join(directory, name)),
  );
  const trustedCAs = withPathInError(join(directory, 'ca.crt'), () => parseCACertificates(ca));
  const leaf = withPathInError(join(directory, 'tls.crt'), () => new X509Certificate(certificate));
  const context = withPathInError(`${join(directory, 'tls.key')} with tls.crt`, () =>
    createSecureContext({ cert: certificate, key, minVersion: 'TLSv1.2' }),
  );
  return { certificate, key, trustedCAs, notAfter: Date.parse(leaf.validTo), context };
};

const withPathInError = <T>(path: string, read: () => T): T => {
  try {
    return read();
  } catch (error) {
    throw new Error(`${path}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
};

/**
 * Calls `changed` whenever the files in the directory may have changed, until the signal is aborted. The kubelet
 * updates a Secret volume by replacing one symlink, which is only visible to a watch on the directory, not on the
 * files. Polling covers file systems without change notifications.
 */
export const watchCertificates = (
  directory: string,
  changed: () => void,
  { signal, pollMs = 60_000 }: { signal: AbortSignal; pollMs?: number },
): void => {
  let pending: NodeJS.Timeout | undefined;
  const debounce = (): void => {
    // Debounce, because a tool may write the files one at a time and we could pair the new certificate with the old
    // key.
    clearTimeout(pending);
    pending = setTimeout(changed, 100);
    pending.unref();
  };
  let watcher: FSWatcher | undefined;
  try {
    watcher = watch(directory, { persistent: false }, debounce);
    watcher.on('error', () => watcher?.close());
  } catch {
    // The node is out of inotify watches, so rely on polling.
  }
  const timer = setInterval(changed, pollMs);
  timer.unref();
  signal.addEventListener(
    'abort',
    () => {
      clearTimeout(pending);
      clearInterval(timer);
      watcher?.close();
    },
    { once: true },
  );
};
