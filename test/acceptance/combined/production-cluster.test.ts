/**
 * Tests a typical production setup: an intermediate CA, authentication, backups and clients with open watches. It runs
 * on whichever Kubernetes version the test cluster has.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { condition, edit, etcdCluster, getCluster, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { intermediateIssuer, issuedBy } from '../../e2e/support/issuers.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { etcdctlPod, secureEtcdctl } from '../../e2e/support/secure-client.ts';
import { authSpec, rootSecret } from '../../e2e/support/secured-cluster.ts';

const TIMEOUT = { deadlineMs: 300_000 };
const WATCHES = Array.from({ length: 8 }, (_, n) => `watch-${n}`);
const ANONYMOUS = { ca: 'demo-server-tls', certificate: 'demo-consumer-in-use' };
const ROOT = { ...ANONYMOUS, rootSecret: 'root' };

test(
  'a production cluster becomes Ready, accepts writes, keeps eight watches across rollouts, and restores a snapshot',
  inNamespace('production', async (ns, t) => {
    t.diagnostic(`Kubernetes ${JSON.parse(await ns.kubectl(['get', '--raw', '/version'])).gitVersion}`);
    const etcdctl = async (...args: string[]): Promise<string> => {
      const { ok, text } = await secureEtcdctl(ns, 'demo', ROOT, ...args);
      assert.ok(ok, text);
      return text.trim();
    };
    const bucket = await ensureBucket(ns.cluster, 'production');
    await ns.apply(
      ...intermediateIssuer('company'),
      rootSecret('correct horse'),
      bucket.secret('s3'),
      etcdCluster('demo', {
        tls: issuedBy('company', 'company'),
        auth: authSpec,
        backup: { schedule: '* * * * *', destination: { s3: bucket.location } },
      }),
    );
    await ready(ns, 'demo', TIMEOUT);
    assert.equal((await secureEtcdctl(ns, 'demo', ANONYMOUS, 'put', 'key', 'open')).ok, false);
    await etcdctl('put', 'key', 'kept');

    await ns.apply(...WATCHES.map((name) => etcdctlPod(ns, 'demo', name, ROOT, ['watch', 'signal'])));
    const assertAllWatchesSee = (value: string) =>
      eventually(
        `every watch reports ${value}`,
        async () => {
          await etcdctl('put', 'signal', value);
          for (const name of WATCHES) assert.match(await ns.kubectl(['logs', name]), new RegExp(`^${value}$`, 'm'));
        },
        { deadlineMs: 90_000 },
      );
    await assertAllWatchesSee('before');
    for (const snapshotCount of [20_000, 30_000]) {
      const before = uidsOf(await podsOf(ns, 'demo'));
      await edit(ns, 'demo', { options: { snapshotCount } });
      await ready(ns, 'demo', TIMEOUT);
      assert.ok(uidsOf(await podsOf(ns, 'demo')).every((uid) => !before.includes(uid)));
      await assertAllWatchesSee(`after-${snapshotCount}`);
    }
    await ns.kubectl(['delete', 'pod', ...WATCHES, '--wait=false']);

    const { revision } = JSON.parse(await etcdctl('get', 'key', '-w', 'json')).header;
    const snapshot = await eventually(
      'the schedule has stored a snapshot with these writes',
      async () =>
        (await ns.list(allKinds.etcdsnapshots)).find(
          ({ status }) => status?.phase === 'Complete' && Number(status.revision) >= revision,
        ) ?? notYet('there is none'),
      TIMEOUT,
    );
    await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, TIMEOUT);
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
    await ns.apply(restore);
    await ns.kubectl(['wait', 'etcdrestore/back', '--for=condition=Ready', '--timeout=300s'], {
      timeoutMs: 310_000,
    });
    await ready(ns, 'demo', TIMEOUT);
    assert.equal(await etcdctl('get', 'key', '--print-value-only'), 'kept');
  }),
);
