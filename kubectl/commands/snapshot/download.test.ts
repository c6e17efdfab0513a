/** The real agent streams a stored snapshot to the command. Only the store and the connection are fakes. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { streamVerifiedSnapshot } from '../../../runtime/agent/snapshot/send-snapshot.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { putArchiver } from '../archive.fixture.ts';
import { createFakeApi, NAMESPACE, runAs } from '../user.fixture.ts';
import { snapshotDownload } from './download.ts';

const digest = (data: Buffer): Buffer => createHash('sha256').update(data).digest();
const databaseOf = (letter: string): Buffer[] => [Buffer.alloc(4096, letter), digest(Buffer.alloc(4096, letter))];
const TAKEN = Buffer.concat(databaseOf('a'));

const apiWithSnapshot = (destination: Record<string, Record<string, string>>, uri: string, status = {}) => {
  const api = createFakeApi();
  const artifact = { uri, checksum: `sha256:${digest(TAKEN).toString('hex')}` };
  api.store.put(resources.etcdsnapshots, {
    metadata: { name: 'last', namespace: NAMESPACE },
    spec: { clusterRef: { name: 'demo' }, destination },
    status: { phase: 'Complete', revision: '7', agentImage: 'runtime:1', artifact, ...status },
  });
  return api;
};

/** `arriving` is the number of chunks that the connection delivers before it closes without an error. */
const download = async (
  stored: readonly Buffer[],
  arriving = Number.POSITIVE_INFINITY,
): Promise<Uint8Array | undefined> => {
  const api = apiWithSnapshot({ pvc: { claimName: 'backups' } }, 'pvc://backups/last.db');
  const pods = () => api.store.list(resources.pods);
  const start = async (): Promise<void> => {
    for (const pod of pods())
      api.store.put(resources.pods, {
        ...pod,
        status: { phase: 'Running', containerStatuses: [{ name: 'send', state: { running: {} } }] },
      });
  };
  const sent = (): Readable => {
    const order = JSON.parse((pods()[0] as Pod).spec?.containers[0]?.env?.[0]?.value ?? '');
    return Readable.from(streamVerifiedSnapshot(order, { read: () => Readable.from(stored), uri: String })).take(
      arriving,
    );
  };
  const files = new Map<string, Uint8Array>();
  try {
    await runAs(
      api,
      snapshotDownload,
      { name: 'last' },
      { whileWaiting: start, sent, saved: (name, content) => files.set(name, content) },
    );
    return files.get('last.db');
  } finally {
    assert.deepEqual(pods(), [], 'the Pod is deleted in any case');
  }
};

describe('kubectl etcd snapshot download', () => {
  it('writes the stored bytes', async () => assert.deepEqual(await download(databaseOf('a')), TAKEN));

  it('rejects a snapshot that was replaced in the store', () =>
    assert.rejects(download(databaseOf('b')), /No file was written.*it was modified/));

  it("uses the node's identity only with --node-identity", async () => {
    for (const nodeIdentity of [undefined, true]) {
      const api = apiWithSnapshot(
        { s3: { endpoint: 'https://s3.example.org', bucket: 'backups' } },
        's3://backups/last.db',
      );
      let createdPods = '';
      const meanwhile = (): Promise<void> => {
        createdPods = JSON.stringify(api.store.list(resources.pods));
        return Promise.reject(new Error('the Pod was created'));
      };
      await assert.rejects(
        runAs(api, snapshotDownload, { name: 'last', options: { nodeIdentity } }, { whileWaiting: meanwhile }),
        /the Pod was created/,
      );
      assert.equal(createdPods.includes('AWS_EC2_METADATA_DISABLED'), nodeIdentity === undefined);
    }
  });

  it('uses the recorded proxy, unless --store-proxy replaces or removes it', async () => {
    const proxyOfPod = async (storeProxy: string | undefined): Promise<string | undefined> => {
      const api = apiWithSnapshot({ s3: { endpoint: 'https://s3.example.org', bucket: 'b' } }, 's3://b/last.db', {
        storeProxy: { url: 'http://recorded:3128' },
      });
      let pod: Pod | undefined;
      const whileWaiting = (): Promise<void> => {
        [pod] = api.store.list(resources.pods) as Pod[];
        return Promise.reject(new Error('the Pod was created'));
      };
      await assert.rejects(
        runAs(api, snapshotDownload, { name: 'last', options: { storeProxy } }, { whileWaiting }),
        /the Pod was created/,
      );
      return pod?.spec?.containers[0]?.env?.find(({ name }) => name === 'HTTPS_PROXY')?.value;
    };
    assert.equal(await proxyOfPod(undefined), 'http://recorded:3128');
    assert.equal(await proxyOfPod('http://new:3128'), 'http://new:3128');
    assert.equal(await proxyOfPod(''), undefined);
    await assert.rejects(proxyOfPod('http://me:secret@new'), /must not contain credentials/);
  });

  it('runs on the node where the archiver has mounted the volume', async () => {
    const api = apiWithSnapshot({ pvc: { claimName: 'backups' } }, 'pvc://backups/last.db');
    putArchiver(api);
    const nodes = () => (api.store.list(resources.pods) as Pod[]).map(({ spec }) => spec?.nodeName);
    const whileWaiting = (): Promise<void> => Promise.reject(new Error(nodes().join()));
    await assert.rejects(runAs(api, snapshotDownload, { name: 'last' }, { whileWaiting }), /node-7,node-7/);
  });

  it('detects a stream that is truncated without an error', () =>
    assert.rejects(download(databaseOf('a'), 1), /No file was written.*download was incomplete/));
});
