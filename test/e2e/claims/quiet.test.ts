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
import { bucketIn } from '../bucket.ts';
import { fillLog, put } from '../client.ts';
import { clusterIn, etcdCluster, OLDER_VERSION, podOf, podsOf, ready, VERSION } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { certificatesOf, guarded, guards, heldBy, passwords, rootSecret } from '../guarded.ts';
import { leaderAndFollower, oneCluster, reachable } from '../identity.ts';
import { authority, peerIdentity, tlsSecret } from '../own-secrets.ts';
import { allKinds, connected, inNamespace, type Place } from '../place.ts';
import { variant } from '../variants.ts';

const { cluster } = await connected();
const PATIENCE = { deadlineMs: 240_000 };
const PASSWORD = 'nobody writes';

const edit = (place: Place, spec: object): Promise<string> =>
  place.kubectl(['patch', 'etcdcluster', 'demo', '--type=merge', '-p', JSON.stringify({ spec })]);

const completed = async (
  place: Place,
  kind: 'etcdsnapshots' | 'etcdrestores',
  object: EtcdSnapshot | EtcdRestore,
): Promise<void> => {
  await place.apply(object);
  const name = object.metadata?.name ?? '';
  await eventually(
    `${name} is complete`,
    async () => {
      const { status } =
        (await place.get(allKinds[kind] as Resource<EtcdSnapshot | EtcdRestore>, name)) ?? notYet('not found');
      if (status?.phase !== 'Complete') notYet(JSON.stringify(status?.conditions));
    },
    PATIENCE,
  );
};

describe('an idle cluster', () => {
  test(
    'scales up and replaces a member whose volume is lost',
    inNamespace('quiet', async (place, t) => {
      const timed = async (what: string, change: () => Promise<unknown>, size: number): Promise<void> => {
        const began = performance.now();
        await change();
        await ready(place, 'demo', PATIENCE);
        await oneCluster(place, 'demo', size);
        t.diagnostic(`${what}: ${((performance.now() - began) / 1_000).toFixed(1)} s`);
      };
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo');
      const [only] = reachable(await podsOf(place, 'demo'));
      assert.ok(only);
      await fillLog((key) => put(place, only, key, 'x'));
      await timed('1 → 3', () => edit(place, { replicas: 3 }), 3);
      const { follower } = await leaderAndFollower(place, 'demo');
      const lost = (await podOf(place, follower)).metadata.name;
      const destroy = async (): Promise<void> => {
        await place.kubectl(['delete', 'pvc', lost, '--wait=false']);
        await place.kubectl(['delete', 'pod', lost]);
        await eventually('the member is replaced', async () => {
          if ((await podOf(place, follower)).metadata.name === lost) notYet('still the old member');
        });
      };
      await timed('volume destroyed, member replaced', destroy, 3);
      await timed('3 → 1', () => edit(place, { replicas: 1 }), 1);
    }),
  );

  variant(
    'with TLS and authentication can be upgraded, rotate its CA, and be restored, paused and resumed',
    { skip: cluster.local && cluster.s3 !== undefined ? false : 'needs an S3 server and direct access to the Pods' },
    inNamespace('quiet-guarded', async (place, t) => {
      const demo = guarded(place, 'demo', PATIENCE);
      const timed = async (what: string, change: () => Promise<unknown>): Promise<void> => {
        const began = performance.now();
        await change();
        await ready(place, 'demo', PATIENCE);
        await demo.one(PASSWORD, 3);
        t.diagnostic(`${what}: ${((performance.now() - began) / 1_000).toFixed(1)} s`);
      };
      const bucket = await bucketIn(cluster, 'e2e-quiet');
      await place.apply(bucket.secret('s3'), rootSecret(PASSWORD), ...certificatesOf(place, 'demo'));
      await place.apply(
        etcdCluster('demo', {
          replicas: 1,
          version: OLDER_VERSION,
          options: { snapshotCount: 1_000 },
          tls: guards('demo'),
          auth: passwords,
        }),
      );
      await demo.asks();
      await demo.asRoot(PASSWORD, (root) => fillLog((key) => root.put(key, 'x')));
      await timed('1 → 3', () => edit(place, { replicas: 3 }));
      await timed('3.5 → 3.6', async () => {
        await edit(place, { version: VERSION });
        await eventually(
          'all members run the new version',
          async () => {
            const { version } = (await clusterIn(place, 'demo')).status ?? {};
            if (version !== VERSION) notYet(`${version} runs`);
          },
          PATIENCE,
        );
      });
      await timed('peer CA rotated', async () => {
        const ca = authority(`peers-${Math.random().toString(36).slice(2, 8)}`);
        const identity = peerIdentity(ca, { cluster: 'demo', namespace: place.namespace });
        await place.apply(tlsSecret('demo-peer', identity, ca.certificate));
        const phase = async (): Promise<string | undefined> => (await clusterIn(place, 'demo')).status?.caChange;
        await eventually(
          'the CA rotation has started',
          async () => (await phase()) ?? notYet('no phase is reported'),
          PATIENCE,
        );
        await eventually(
          'the CA rotation has finished',
          async () => ((await phase()) === undefined ? true : notYet('')),
          PATIENCE,
        );
      });

      const clusterRef = { name: 'demo' };
      const destination = { s3: bucket.location };
      await completed(place, 'etcdsnapshots', {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name: 'good' },
        spec: { clusterRef, destination },
      });
      const { clusterID } = await demo.one(PASSWORD, 3);
      await timed('restored in place', () =>
        completed(place, 'etcdrestores', {
          apiVersion: API_VERSION,
          kind: 'EtcdRestore',
          metadata: { name: 'back' },
          spec: { clusterRef, source: { snapshotRef: { name: 'good' } }, clusterID, acceptDataLoss: true },
        }),
      );
      await timed('paused and resumed', async () => {
        await edit(place, { replicas: 0 });
        await eventually('the cluster is paused', async () => {
          if ((await podsOf(place, 'demo')).length > 0) notYet('Pods still exist');
        });
        await edit(place, { replicas: 3 });
      });
      assert.equal(await demo.asRoot(PASSWORD, (root) => heldBy(root, 'filled/0')), 'x');
    }),
  );
});
