/**
 * Runs the store contract and the agent against MinIO, the second S3 implementation: on plain, versioned and locked
 * buckets, and through a real forward proxy.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { promisify } from 'node:util';
import {
  CreateBucketCommand,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  PutObjectLockConfigurationCommand,
} from '@aws-sdk/client-s3';
import { issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { createS3Store, type S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import { scheduledName } from '../../../runtime/core/snapshots/schedule-plan.ts';
import { manifestKey } from '../../../runtime/core/store/manifest.ts';
import { proxyEnv } from '../../../runtime/core/store/proxy.ts';
import { ensureEtcd } from '../../../scripts/lib/builds.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { realEtcd } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';
import { tinyproxy } from '../support/forward-proxy.ts';
import { type S3Server, s3Server } from '../support/s3-process.ts';
import { fetchAgent, snapshotAgent } from '../support/snapshot-agent.ts';
import { storeContract } from '../support/snapshot-store.contract.ts';

const MIB = 1024 * 1024;
const run = promisify(execFile);

const resources = new AsyncDisposableStack();
after(() => resources.disposeAsync());
const work = await mkdtemp(join(tmpdir(), 'minio-test-'));
resources.defer(() => rm(work, { recursive: true, force: true }));

const ca = issue({ subject: 'store authority', isCA: true });
const caFile = join(work, 'ca.crt');
await writeFile(caFile, ca.certificate);
const { certificate, key } = issue({ subject: 'store', issuer: ca, usages: [SERVER_AUTH], dnsNames: ['localhost'] });
const minio = resources.use(await s3Server({ program: 'minio' }));
const minioWithTls = resources.use(await s3Server({ program: 'minio', tls: { certificate, key, ca: ca.certificate } }));
const login = { username: 'operator', password: 'only-for-the-proxy' };
const proxy = resources.use(await tinyproxy(login));

const lab = resources.use(await realEtcd(versions.etcd).open());
const place = await lab.allocateAddress('m0');
await lab.run(place, { initialCluster: [place], state: 'new', token: 't' });
const etcd = lab.clients.at({ url: place.clientURL });
const { clusterId } = await eventually(async () => {
  const status = await etcd.status();
  assert.notEqual(status.leaderId, undefined);
  return status;
});
// Enough data for a multipart upload.
for (let at = 0; at < 9; at += 1) await etcd.put(`key-${at}`, randomBytes(MIB / 2).toString('hex'));
const etcdutl = join(dirname(await ensureEtcd(versions.etcd)), 'etcdutl');

const BUCKET_KINDS = ['plain', 'versioned', 'locked'] as const;

const createBucket = async (
  { admin, url, credentials }: S3Server,
  kind: (typeof BUCKET_KINDS)[number],
): Promise<S3Destination> => {
  const Bucket = `${kind}-${randomBytes(4).toString('hex')}`;
  await admin.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: kind === 'locked' }));
  if (kind === 'versioned') {
    await admin.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
  }
  if (kind === 'locked') {
    const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
    const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const;
    await admin.send(new PutObjectLockConfigurationCommand({ Bucket, ObjectLockConfiguration }));
  }
  return { endpoint: url, bucket: Bucket, credentials };
};

/** The variables of a Pod with this proxy, with the Secret's values filled in as by the kubelet. */
const throughProxy = (secret: Readonly<Record<string, string>> = login): Record<string, string> =>
  Object.fromEntries(
    proxyEnv({ url: proxy.url, secretName: 'login' }).flatMap(({ name, value, valueFrom }) => {
      const resolved = value ?? secret[valueFrom?.secretKeyRef?.key ?? ''];
      return resolved === undefined ? [] : [[name, resolved]];
    }),
  );

/** Runs the Job of a schedule that keeps one snapshot. */
const takeScheduled = async (destination: S3Destination, minute: number) => {
  const order = {
    snapshot: { name: scheduledName('often', minute * 60_000), uid: `0000000${minute}-uid` },
    cluster: { namespace: 'shop', name: 'orders', uid: 'c1', clusterID: clusterId },
    members: [{ member: 'orders-0', url: place.clientURL }],
    schedule: { name: 'often', retention: { keepLast: 1 } },
  };
  return (await snapshotAgent(order, destination)).ended;
};

/** Takes two snapshots, of which retention deletes the first, and restores the second. Returns both reports. */
const backUpAndRestore = async (server: S3Server, destination: S3Destination) => {
  const take = async (minute: number) => {
    const revision = await etcd.put('minute', String(minute));
    const { report, output } = await takeScheduled(destination, minute);
    assert.ok(report?.done === true, output);
    return { ...report, revision };
  };
  const [first, second] = [await take(1), await take(2)];
  assert.ok(Number(second.manifest.sizeBytes) > 8 * MIB);
  const { removed, count, error } = second.retention ?? {};
  assert.deepEqual([removed, count, error], [[first.manifest.snapshot], 1, undefined]);
  assert.deepEqual(await server.contents(destination.bucket), {
    keys: [second.key, manifestKey(second.key)],
    uploads: [],
  });

  const directory = await mkdtemp(join(work, 'restore-'));
  const file = await fetchAgent(destination, second.key, versions.etcd, directory);
  const { stdout } = await run(etcdutl, ['snapshot', 'status', file, '-w', 'json']);
  assert.equal((JSON.parse(stdout) as { revision: number }).revision, Number(second.revision));
  await run(etcdutl, ['snapshot', 'restore', file, '--data-dir', join(directory, 'restored')]);
  return { first, second };
};

for (const kind of BUCKET_KINDS) {
  storeContract(`MinIO, ${kind}`, async () => createS3Store(await createBucket(minio, kind)));
}
// Without retries, which would hide connections that the proxy has closed.
storeContract('MinIO, through a proxy', async () =>
  createS3Store({ ...(await createBucket(minio, 'plain')), env: throughProxy() }, { maxAttempts: 1 }),
);

describe('the agent takes, prunes and restores snapshots', () => {
  for (const kind of BUCKET_KINDS) {
    test(`in a ${kind} bucket, and reports the space that pruning did not free`, async () => {
      const destination = await createBucket(minio, kind);
      const { first, second } = await backUpAndRestore(minio, destination);
      const { Versions = [] } = await minio.admin.send(
        new ListObjectVersionsCommand({ Bucket: destination.bucket, Prefix: first.key }),
      );
      const held = Versions.find(({ Key }) => Key === first.key)?.Size;
      assert.equal(held, kind === 'plain' ? undefined : Number(first.manifest.sizeBytes));
      assert.equal(second.retention?.noncurrentBytes, held);
    });
  }

  /** Backs up and restores through the proxy, and returns the requests that it logged. */
  const proxiedRequests = async (server: S3Server): Promise<readonly string[]> => {
    const before = (await proxy.requests()).length;
    // grpc-js would read the lower-case variable.
    const env = { ...throughProxy(), https_proxy: proxy.url, NODE_EXTRA_CA_CERTS: caFile };
    await backUpAndRestore(server, { ...(await createBucket(server, 'versioned')), env });
    return (await proxy.requests()).slice(before);
  };

  test('through a proxy, which gets the requests for the store and none for etcd', async () => {
    const requests = await proxiedRequests(minio);
    for (const expected of [/^PUT .*partNumber=2/, /^DELETE .*\.db\b/, /^GET .*\.db\?/]) {
      assert.ok(
        requests.some((line) => expected.test(line)),
        `${expected} in ${requests}`,
      );
    }
    assert.deepEqual(
      requests.filter((line) => !line.includes(` ${minio.url}/`)),
      [],
    );
  });

  test("through a proxy's tunnel to a store with TLS", async () => {
    const requests = await proxiedRequests(minioWithTls);
    assert.deepEqual(new Set(requests), new Set([`CONNECT ${new URL(minioWithTls.url).host}`]));
  });
});

test("without a valid login the agent reports the proxy's status, and neither bypasses it nor shows the password", async () => {
  for (const server of [minio, minioWithTls]) {
    const destination = await createBucket(server, 'plain');
    for (const secret of [{}, { ...login, password: 'a-wrong-password' }]) {
      const env = { ...throughProxy(secret), NODE_EXTRA_CA_CERTS: caFile };
      const { report, output } = await takeScheduled({ ...destination, env }, 1);
      assert.ok(report?.done === false, output);
      assert.match(report.message, /^Refused: .*HTTP 40[17] .*proxy.*--store-proxy-secret/);
      assert.doesNotMatch(output, /a-wrong-password/);
    }
    assert.deepEqual(await server.contents(destination.bucket), { keys: [], uploads: [] });
  }
});
