/** Azure Blob Storage and Google Cloud Storage, as far as Azurite and fake-gcs-server emulate them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { createAzureStore } from '../../../runtime/adapters/azure/azure-store.ts';
import { azurite, type Emulator, fakeGcs } from '../../contract/support/cloud-emulators.ts';
import { type Fault, faultProxy } from '../../contract/support/s3-fault-proxy.ts';
import { s3Server } from '../../contract/support/s3-process.ts';
import { storeContract } from '../../contract/support/snapshot-store.contract.ts';
import { put, read, writer } from '../../e2e/support/client.ts';
import { anyMember, loseNamespace, SLOW } from '../../e2e/support/disaster.ts';
import { condition, etcdCluster, getCluster, ready } from '../../e2e/support/etcd-cluster.ts';
import { connected, inNamespace } from '../../e2e/support/namespace.ts';
import { keySecret } from '../../e2e/support/secured-cluster.ts';
import { runStoreLifecycle } from '../../e2e/support/store-lifecycle.ts';
import { hostAddress } from '../../tools/cluster/layout.ts';
import { openTerminal } from '../kubectl/terminal.ts';

// The emulators listen on the cluster's bridge.
await connected();
const resources = new AsyncDisposableStack();
after(() => resources.disposeAsync());
const emulators = { azure: resources.use(await azurite(hostAddress)), gcs: resources.use(await fakeGcs(hostAddress)) };

const MIB = 1024 * 1024;
const large = randomBytes(20 * MIB);
const readAll = async (bytes: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(bytes));

/** A store whose requests fail as listed, counting from the first. */
const withFaults = async (emulator: Emulator, faults: readonly (Fault | undefined)[]) => {
  const proxy = resources.use(await faultProxy(`http://${hostAddress}:${emulator.port}`, hostAddress));
  proxy.rule = () => faults[proxy.requests.length - 1];
  return resources.adopt(emulator.open({ port: proxy.port }, { silenceMs: 3_000 }), (store) => store.close());
};

for (const [name, emulator] of Object.entries(emulators)) {
  storeContract(name, async () => emulator.open());

  describe(name, () => {
    const store = resources.adopt(emulator.open(), (opened) => opened.close());

    test('a listing has every page', async () => {
      const keys = Array.from(
        { length: name === 'azure' ? 5_010 : 1_010 },
        (_, index) => `pages/${String(index).padStart(4, '0')}`,
      );
      const write = (key: string) => store.putBytes(key, Buffer.from('x'));
      await Readable.from(keys).forEach(write, { concurrency: 8 });
      assert.deepEqual(await Array.fromAsync(store.list('pages/'), ({ key }) => key), keys);
    });

    test('an object that another owner stores during the upload is kept', async () => {
      for (const bytes of [Buffer.from('small'), large]) {
        const key = `raced-${bytes.length}`;
        async function* overtaken(): AsyncGenerator<Uint8Array> {
          await store.put(key, Readable.from([Buffer.from('theirs')]), { owner: 'b' });
          yield bytes;
        }
        await assert.rejects(store.put(key, overtaken(), { owner: 'a' }), { reason: 'TakenByOther' });
        assert.equal(String(await readAll(store.read(key))), 'theirs');
      }
    });

    test('an upload survives throttling, a broken connection and a lost response', async () => {
      const throttled = { respondWith: 429, headers: { 'retry-after': '1' } };
      const cut = { cutRequestAfter: MIB };
      const faulty = await withFaults(emulator, [{ respondWith: 503 }, undefined, throttled, undefined, cut]);
      await faulty.put('interrupted', Readable.from([large]), { owner: 'a' });
      assert.ok(large.equals(await readAll(store.read('interrupted'))));
      const unanswered = await withFaults(emulator, [undefined, { cutResponseAfter: 0 }]);
      await unanswered.put('unanswered', Readable.from([Buffer.from('once')]), { owner: 'a' });
      assert.equal(String(await readAll(store.read('unanswered'))), 'once');
    });

    test('a download resumes, unless the object was replaced', async () => {
      await store.putBytes('resumed', large);
      const resuming = await withFaults(emulator, [{ cutResponseAfter: MIB }, { stallAfter: MIB }]);
      assert.ok(large.equals(await readAll(resuming.read('resumed'))));
      const replaced = await withFaults(emulator, [{ stallAfter: MIB }]);
      await assert.rejects(
        async () => {
          let isFirst = true;
          for await (const _ of replaced.read('resumed')) {
            if (isFirst) await store.putBytes('resumed', randomBytes(2 * MIB));
            isFirst = false;
          }
        },
        { reason: 'Refused' },
      );
    });

    test('a missing bucket is neither empty nor a missing object', async () => {
      const missing = resources.adopt(emulator.open({ name: 'missing' }), (opened) => opened.close());
      await assert.rejects(Array.fromAsync(missing.list('')), { reason: 'BucketMissing' });
      await assert.rejects(readAll(missing.read('a')), { reason: 'BucketMissing' });
      await assert.rejects(missing.putBytes('a', Buffer.from('x')), { reason: 'BucketMissing' });
    });
  });
}

const endpoint = emulators.azure.destination.azure?.endpoint ?? '';
storeContract('azure, with a shared access signature', async () =>
  createAzureStore({ endpoint, container: 'etcd', readSecret: async () => ({ sasURL: emulators.azure.sasURL }) }),
);

test('azure denies a wrong key', async (t) => {
  const store = createAzureStore({ endpoint, container: 'etcd', readSecret: async () => ({ accountKey: 'd3Jvbmc=' }) });
  t.after(store.close);
  await assert.rejects(store.find('a'), { reason: 'AccessDenied' });
});

describe('on the cluster', { concurrency: true }, () => {
  test(
    'gcs: a schedule, a restore test, a total loss and a restore to a time',
    inNamespace('store-gcs', (ns) => runStoreLifecycle(ns, emulators.gcs)),
  );

  test(
    'with Azure as the second store, the same manifest outlives the S3 bucket and the namespace',
    inNamespace('second-store', async (ns, t) => {
      await using server = await s3Server({ host: hostAddress });
      const bucket = await server.bucket('first');
      const { accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY } = server.credentials;
      const stringData = { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, ...emulators.azure.secret };
      const credentials = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, stringData };
      const s3 = { endpoint: bucket.endpoint, bucket: bucket.bucket, credentialsSecretRef: { name: 'store' } };
      const backup = {
        schedule: '0 0 1 1 *',
        continuous: {},
        ifExists: 'Restore',
        destination: { s3, encryption: { keySecretRef: { name: 'keys' } } },
        second: { destination: emulators.azure.destination },
      } as const;
      const files = [credentials, keySecret('keys'), etcdCluster('demo', { replicas: 1, backup })];
      await ns.apply(...files);
      await ready(ns, 'demo', SLOW);
      await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW);
      assert.ok((await getCluster(ns, 'demo')).status?.backups?.second?.archivedUntil);

      await using writes = await writer(ns, 'demo');
      await pause(5_000);
      await rename(join(server.directory, bucket.bucket), join(server.directory, 'destroyed'));
      await pause(10_000);
      await loseNamespace(ns);
      const { acknowledged } = writes.stats();
      await writes[Symbol.asyncDispose]();

      await ns.apply(...files);
      await ready(ns, 'demo', SLOW);
      const { lost } = await writes.stop(await anyMember(ns));
      const lostMs = (lost.at(-1)?.at ?? 0) - (lost[0]?.at ?? 0);
      t.diagnostic(`lost ${lost.length} of ${acknowledged} writes, from ${Math.round(lostMs)} ms`);
      assert.ok(lost.length < acknowledged && lostMs < 5_000, 'the writes after the loss of the bucket are restored');
      await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'False', reason: 'BackupFailed' }, SLOW);

      // The first store is still gone, and the running cluster is restored with a command from the listing.
      await put(ns, await anyMember(ns), 'key', 'archived');
      await pause(5_000);
      const terminal = await openTerminal(ns, t);
      const { output: listing } = await terminal.run('kubectl etcd restore demo --second');
      const [command] = /kubectl etcd restore demo \S*az:\S+ --at latest .*/.exec(listing) ?? assert.fail(listing);
      await terminal.type(`${command} --yes`, /is serving the restored data/);
      assert.equal(await read(ns, await anyMember(ns), 'key'), 'archived');
    }),
  );
});
