/** A cluster with mutual TLS, password authentication and encrypted snapshots. */
import { randomBytes } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { etcdCluster, ready } from '../../e2e/support/etcd-cluster.ts';
import { issuedBy, issuers } from '../../e2e/support/issuers.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';

const secret = (name: string, type: string, stringData: Record<string, string>): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  type,
  stringData,
});

/** Creates the cluster `demo` and returns its secrets, which no command may print. */
export const createSecuredCluster = async (ns: TestNamespace): Promise<readonly string[]> => {
  const bucket = await ensureBucket(ns.cluster, 'backups');
  const password = randomBytes(8).toString('hex');
  const key = randomBytes(32).toString('base64');
  await ns.apply(
    ...issuers('clients'),
    ...issuers('peers'),
    bucket.secret('s3'),
    secret('root', 'kubernetes.io/basic-auth', { username: 'root', password }),
    secret('backup-keys', 'Opaque', { key }),
    etcdCluster('demo', {
      tls: issuedBy('clients', 'peers'),
      auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } },
      backup: {
        schedule: '0 0 1 1 *',
        destination: { s3: bucket.location, encryption: { keySecretRef: { name: 'backup-keys' } } },
      },
    }),
  );
  await ready(ns, 'demo', { deadlineMs: 480_000 });
  return [password, key, 'PRIVATE KEY-----'];
};
