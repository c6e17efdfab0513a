/**
 * Changes to an idle cluster. Its Raft log is so long that new members receive a snapshot instead, and such a member
 * responds only after the next log entry. The constant writes in other tests hide this.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { Resource } from '../../../runtime/ports/kube.ts';
import { ensureBucket } from '../support/bucket.ts';
import { fillLog, put } from '../support/client.ts';
import { etcdCluster, getCluster, OLDER_VERSION, podOf, podsOf, ready, VERSION } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, leaderAndFollower, reachable } from '../support/identity.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { createCa, peerIdentity, tlsSecret } from '../support/own-secrets.ts';
import {
  authSpec,
  certificatesOf,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../support/secured-cluster.ts';

const { cluster } = await connected();
const SLOW_WAIT = { deadlineMs: 240_000 };
const PASSWORD = 'nobody writes';

const edit = (ns: TestNamespace, spec: object): Promise<string> =>
  ns.kubectl(['patch', 'etcdcluster', 'demo', '--type=merge', '-p', JSON.stringify({ spec })]);

const applyAndComplete = async (
  ns: TestNamespace,
  kind: 'etcdsnapshots' | 'etcdrestores',
  object: EtcdSnapshot | EtcdRestore,
): Promise<void> => {
  await ns.apply(object);
  const name = object.metadata?.name ?? '';
  await eventually(
    `${name} is complete`,
    async () => {
      const { status } =
        (await ns.get(allKinds[kind] as Resource<EtcdSnapshot | EtcdRestore>, name)) ?? notYet('not found');
      if (status?.phase !== 'Complete') notYet(JSON.stringify(status?.conditions));
    },
    SLOW_WAIT,
  );
};

describe('an idle cluster', () => {
  test(
    'scales up and replaces a member whose volume is lost',
    inNamespace('quiet', async (ns, t) => {
      const timed = async (what: string, change: () => Promise<unknown>, size: number): Promise<void> => {
        const began = performance.now();
        await change();
        await ready(ns, 'demo', SLOW_WAIT);
        await assertSingleCluster(ns, 'demo', size);
        t.diagnostic(`${what}: ${((performance.now() - began) / 1_000).toFixed(1)} s`);
      };
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo');
      const [only] = reachable(await podsOf(ns, 'demo'));
      assert.ok(only);
      await fillLog((key) => put(ns, only, key, 'x'));
      await timed('1 → 3', () => edit(ns, { replicas: 3 }), 3);
      const { follower } = await leaderAndFollower(ns, 'demo');
      const lost = (await podOf(ns, follower)).metadata.name;
      const destroy = async (): Promise<void> => {
        await ns.kubectl(['delete', 'pvc', lost, '--wait=false']);
        await ns.kubectl(['delete', 'pod', lost]);
        await eventually('the member is replaced', async () => {
          if ((await podOf(ns, follower)).metadata.name === lost) notYet('still the old member');
        });
      };
      await timed('volume destroyed, member replaced', destroy, 3);
      await timed('3 → 1', () => edit(ns, { replicas: 1 }), 1);
    }),
  );

  test(
    'with TLS and authentication can be upgraded, rotate its CA, and be restored, paused and resumed',
    { skip: cluster.local && cluster.s3 !== undefined ? false : 'needs an S3 server and direct access to the Pods' },
    inNamespace('quiet-guarded', async (ns, t) => {
      const demo = securedCluster(ns, 'demo', SLOW_WAIT);
      const timed = async (what: string, change: () => Promise<unknown>): Promise<void> => {
        const began = performance.now();
        await change();
        await ready(ns, 'demo', SLOW_WAIT);
        await demo.assertSingleCluster(PASSWORD, 3);
        t.diagnostic(`${what}: ${((performance.now() - began) / 1_000).toFixed(1)} s`);
      };
      const bucket = await ensureBucket(cluster, 'e2e-quiet');
      await ns.apply(bucket.secret('s3'), rootSecret(PASSWORD), ...certificatesOf(ns, 'demo'));
      await ns.apply(
        etcdCluster('demo', {
          replicas: 1,
          version: OLDER_VERSION,
          options: { snapshotCount: 1_000 },
          tls: mutualTlsSpec('demo'),
          auth: authSpec,
        }),
      );
      await demo.waitForAuth();
      await demo.asRoot(PASSWORD, (root) => fillLog((key) => root.put(key, 'x')));
      await timed('1 → 3', () => edit(ns, { replicas: 3 }));
      await timed('3.5 → 3.6', async () => {
        await edit(ns, { version: VERSION });
        await eventually(
          'all members run the new version',
          async () => {
            const { version } = (await getCluster(ns, 'demo')).status ?? {};
            if (version !== VERSION) notYet(`${version} runs`);
          },
          SLOW_WAIT,
        );
      });
      await timed('peer CA rotated', async () => {
        const ca = createCa(`peers-${Math.random().toString(36).slice(2, 8)}`);
        const identity = peerIdentity(ca, { cluster: 'demo', namespace: ns.namespace });
        await ns.apply(tlsSecret('demo-peer', identity, ca.certificate));
        const phase = async (): Promise<string | undefined> => (await getCluster(ns, 'demo')).status?.caChange;
        await eventually(
          'the CA rotation has started',
          async () => (await phase()) ?? notYet('no phase is reported'),
          SLOW_WAIT,
        );
        await eventually(
          'the CA rotation has finished',
          async () => ((await phase()) === undefined ? true : notYet('')),
          SLOW_WAIT,
        );
      });

      const clusterRef = { name: 'demo' };
      const destination = { s3: bucket.location };
      await applyAndComplete(ns, 'etcdsnapshots', {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name: 'good' },
        spec: { clusterRef, destination },
      });
      const { clusterID } = await demo.assertSingleCluster(PASSWORD, 3);
      await timed('restored in place', () =>
        applyAndComplete(ns, 'etcdrestores', {
          apiVersion: API_VERSION,
          kind: 'EtcdRestore',
          metadata: { name: 'back' },
          spec: { clusterRef, source: { snapshotRef: { name: 'good' } }, clusterID, acceptDataLoss: true },
        }),
      );
      await timed('paused and resumed', async () => {
        await edit(ns, { replicas: 0 });
        await eventually('the cluster is paused', async () => {
          if ((await podsOf(ns, 'demo')).length > 0) notYet('Pods still exist');
        });
        await edit(ns, { replicas: 3 });
      });
      assert.equal(await demo.asRoot(PASSWORD, (root) => readValue(root, 'filled/0')), 'x');
    }),
  );
});
