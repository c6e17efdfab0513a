/**
 * Tests a typical production setup: an intermediate CA, authentication, backups and clients with open watches. It runs
 * on whichever Kubernetes version the test cluster has.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { bucketIn } from '../e2e/bucket.ts';
import { clusterIn, condition, edit, etcdCluster, podsOf, ready, uidsOf } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { passwords, rootSecret } from '../e2e/guarded.ts';
import { intermediateIssuer, issuedBy } from '../e2e/issuers.ts';
import { allKinds, inNamespace } from '../e2e/place.ts';
import { etcdctlPod, secureEtcdctl } from '../e2e/secure-client.ts';

const PATIENCE = { deadlineMs: 300_000 };
const WATCHES = Array.from({ length: 8 }, (_, n) => `watch-${n}`);
const ANONYMOUS = { ca: 'demo-server-tls', certificate: 'demo-consumer-in-use' };
const ROOT = { ...ANONYMOUS, rootSecret: 'root' };

test(
  'a production cluster becomes Ready, accepts writes, keeps eight watches across rollouts, and restores a snapshot',
  inNamespace('production', async (place, t) => {
    t.diagnostic(`Kubernetes ${JSON.parse(await place.kubectl(['get', '--raw', '/version'])).gitVersion}`);
    const etcdctl = async (...args: string[]): Promise<string> => {
      const { ok, text } = await secureEtcdctl(place, 'demo', ROOT, ...args);
      assert.ok(ok, text);
      return text.trim();
    };
    const bucket = await bucketIn(place.cluster, 'production');
    await place.apply(
      ...intermediateIssuer('company'),
      rootSecret('correct horse'),
      bucket.secret('s3'),
      etcdCluster('demo', {
        tls: issuedBy('company', 'company'),
        auth: passwords,
        backup: { schedule: '* * * * *', destination: { s3: bucket.location } },
      }),
    );
    await ready(place, 'demo', PATIENCE);
    assert.equal((await secureEtcdctl(place, 'demo', ANONYMOUS, 'put', 'key', 'open')).ok, false);
    await etcdctl('put', 'key', 'kept');

    await place.apply(...WATCHES.map((name) => etcdctlPod(place, 'demo', name, ROOT, ['watch', 'signal'])));
    const everyWatchSees = (value: string) =>
      eventually(
        `every watch reports ${value}`,
        async () => {
          await etcdctl('put', 'signal', value);
          for (const name of WATCHES) assert.match(await place.kubectl(['logs', name]), new RegExp(`^${value}$`, 'm'));
        },
        { deadlineMs: 90_000 },
      );
    await everyWatchSees('before');
    for (const snapshotCount of [20_000, 30_000]) {
      const before = uidsOf(await podsOf(place, 'demo'));
      await edit(place, 'demo', { options: { snapshotCount } });
      await ready(place, 'demo', PATIENCE);
      assert.ok(uidsOf(await podsOf(place, 'demo')).every((uid) => !before.includes(uid)));
      await everyWatchSees(`after-${snapshotCount}`);
    }
    await place.kubectl(['delete', 'pod', ...WATCHES, '--wait=false']);

    const { revision } = JSON.parse(await etcdctl('get', 'key', '-w', 'json')).header;
    const snapshot = await eventually(
      'the schedule has stored a snapshot with these writes',
      async () =>
        (await place.list(allKinds.etcdsnapshots)).find(
          ({ status }) => status?.phase === 'Complete' && Number(status.revision) >= revision,
        ) ?? notYet('there is none'),
      PATIENCE,
    );
    await condition(() => clusterIn(place, 'demo'), 'BackupHealthy', { status: 'True' }, PATIENCE);
    await etcdctl('put', 'key', 'mistake');
    const restore: EtcdRestore = {
      apiVersion: API_VERSION,
      kind: 'EtcdRestore',
      metadata: { name: 'back' },
      spec: {
        clusterRef: { name: 'demo' },
        source: { snapshotRef: { name: snapshot.metadata.name } },
        clusterID: snapshot.status?.clusterID ?? '',
        acceptDataLoss: true,
      },
    };
    await place.apply(restore);
    await place.kubectl(['wait', 'etcdrestore/back', '--for=condition=Ready', '--timeout=300s'], {
      timeoutMs: 310_000,
    });
    await ready(place, 'demo', PATIENCE);
    assert.equal(await etcdctl('get', 'key', '--print-value-only'), 'kept');
  }),
);
