/**
 * Restores encrypted snapshots into a running cluster with mutual TLS and authentication. The controller rejects a
 * damaged snapshot and waits for a missing key, while the cluster keeps serving. If the restored volume is lost after
 * clients were cut off, the cluster rolls back to its old data. A good snapshot replaces the data, even if it predates
 * an upgrade and a root password change.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION, incarnationName } from '../../../api/names.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { bucketIn } from '../bucket.ts';
import {
  clusterIn,
  condition,
  etcdCluster,
  OLDER_VERSION,
  podOf,
  podsOf,
  quorumIn,
  ready,
  VERSION,
  volumesOf,
} from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { certificatesOf, guarded, guards, heldBy, keySecret, passwords, rootSecret } from '../guarded.ts';
import { reachable } from '../identity.ts';
import { allKinds, connected, inNamespace, type Place } from '../place.ts';

const { cluster } = await connected();
const EXAMPLE = join(import.meta.dirname, '../../../examples/restore-in-place.yaml');
const PATIENCE = { deadlineMs: 300_000 };
const [THEN, NOW] = ['the old password', 'the new password'];

const restoreOf = (name: string, clusterID: string, source: EtcdRestore['spec']['source']): EtcdRestore => ({
  apiVersion: API_VERSION,
  kind: 'EtcdRestore',
  metadata: { name },
  spec: { clusterRef: { name: 'demo' }, source, clusterID, acceptDataLoss: true },
});

const statusOf = async (place: Place, name: string): Promise<NonNullable<EtcdRestore['status']>> =>
  ((await place.get(allKinds.etcdrestores, name)) ?? notYet(`EtcdRestore ${name} not found`)).status ?? {};

const inPhase = (
  place: Place,
  name: string,
  phase: string,
  reason?: string,
): Promise<NonNullable<EtcdRestore['status']>> =>
  eventually(
    `EtcdRestore ${name} is ${phase} ${reason ?? ''}`,
    async () => {
      const status = await statusOf(place, name);
      const right = status.phase === phase && (reason === undefined || status.conditions?.[0]?.reason === reason);
      return right ? status : notYet(`${status.phase}: ${JSON.stringify(status.conditions)}`);
    },
    PATIENCE,
  );

const taken = async (place: Place, name: string, destination: EtcdSnapshot['spec']['destination']) => {
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name },
    spec: { clusterRef: { name: 'demo' }, destination },
  };
  await place.apply(snapshot);
  return eventually<EtcdSnapshotStatus>(
    `snapshot ${name} is complete`,
    async () => {
      const { status } = (await place.get(allKinds.etcdsnapshots, name)) ?? notYet('not found');
      return status?.phase === 'Complete' ? status : notYet(JSON.stringify(status?.conditions));
    },
    PATIENCE,
  );
};

/** Adds a finalizer that blocks the Pod's deletion, and returns a function that removes it. */
const hold = async (place: Place, pod: string): Promise<() => Promise<unknown>> => {
  const held = (finalizers: string[] | null): Promise<string> =>
    place.kubectl(['patch', 'pod', pod, '--type=merge', '-p', JSON.stringify({ metadata: { finalizers } })]);
  await held(['e2e.example.org/held']);
  return () => held(null);
};

const skip = !cluster.local
  ? 'needs direct access to the Pods'
  : cluster.s3 === undefined
    ? 'needs an S3 server'
    : false;

describe('an EtcdRestore', { skip }, () => {
  test(
    'replaces the data of a cluster with TLS and authentication, but never with a damaged or unreadable snapshot',
    inNamespace('in-place', async (place, t) => {
      const bucket = await bucketIn(cluster, 'e2e-restore-in-place');
      const encryption = { keySecretRef: { name: 'keys' } };
      const destination = { s3: bucket.location, encryption };
      const secretOfKeys = keySecret('keys');
      await place.apply(bucket.secret('s3'), secretOfKeys, rootSecret(THEN), ...certificatesOf(place, 'demo'));
      await place.apply(etcdCluster('demo', { version: OLDER_VERSION, tls: guards('demo'), auth: passwords }));
      const demo = guarded(place, 'demo', PATIENCE);
      await demo.asks();
      const keys = Array.from({ length: 20 }, (_, n) => `key-${n}`);
      await demo.asRoot(THEN, async (root) => {
        for (const key of keys) await root.put(key, `value of ${key}`);
      });
      const then = await taken(place, 'before-the-upgrade', destination);

      const upgrade = JSON.stringify({ spec: { version: VERSION } });
      await place.kubectl(['patch', 'etcdcluster', 'demo', '--type=merge', '-p', upgrade]);
      await place.apply(rootSecret(NOW));
      await eventually(
        'the cluster is upgraded',
        async () => {
          const images = (await podsOf(place, 'demo')).map(({ spec }) => spec?.containers[0]?.image ?? '');
          if (images.length !== 3 || !images.every((image) => image.endsWith(`v${VERSION}`))) notYet(images.join());
        },
        PATIENCE,
      );
      await ready(place, 'demo', PATIENCE);
      await demo.takes(NOW, THEN);
      const after = await taken(place, 'after-the-upgrade', destination);
      await demo.asRoot(NOW, async (root) => {
        for (const key of [...keys, 'later']) await root.put(key, 'a mistake');
      });
      const before = await demo.one(NOW, 3);
      const { clusterID } = before;

      // With one flipped bit in the snapshot, the cluster keeps serving. The file name must not change, because the
      // encryption authenticates it too.
      const objects = bucket.open();
      const key = bucket.keyOf(then.artifact?.uri);
      const bytes = Buffer.concat(await Array.fromAsync(objects.read(key)));
      const manifest = Buffer.concat(await Array.fromAsync(objects.read(`${key}.manifest.json`)));
      async function* one(content: Uint8Array): AsyncGenerator<Uint8Array> {
        yield content;
      }
      bytes[9_000] = (bytes[9_000] ?? 0) ^ 1;
      const altered = `altered-${place.namespace}/${basename(key)}`;
      await objects.put(altered, one(bytes), { owner: 'e2e' });
      await objects.put(`${altered}.manifest.json`, one(manifest), { owner: 'e2e' });
      objects.close();
      await place.apply(restoreOf('altered', clusterID, { s3: { ...bucket.location, key: altered }, encryption }));
      const refused = await inPhase(place, 'altered', 'Failed');
      const [said] = refused.conditions ?? [];
      t.diagnostic(`altered: ${said?.reason}: ${said?.message}`);
      assert.equal(said?.reason, 'SnapshotDamaged');

      // The encryption key is missing. The controller reports this and continues once the key is back.
      await place.kubectl(['delete', 'secret', 'keys']);
      await place.apply(restoreOf('undone', clusterID, { snapshotRef: { name: 'after-the-upgrade' } }));
      const waiting = await inPhase(place, 'undone', 'Verifying', 'SnapshotKeyUnusable');
      t.diagnostic(`undone: ${waiting.conditions?.[0]?.message}`);
      assert.deepEqual((await demo.one(NOW, 3)).members, before.members, 'no member was changed');
      const letGo = await hold(place, (await podOf(place, 'demo-2')).metadata.name);
      await place.apply(secretOfKeys);
      // Deleting the seed Pod skips the controller's retry delay of half a minute.
      const { target = '', incarnation = '' } = (await quorumIn(place, 'demo')).status?.restoring ?? {};
      const restored = incarnationName(target, incarnation);
      await place.kubectl(['delete', 'pod', `${restored}-seed`, '--wait=false', '--ignore-not-found']);
      // The restored volume is lost while clients are cut off and the members are stopping, so the cluster rolls back
      // to its old data.
      const switching = await inPhase(place, 'undone', 'Switching');
      assert.equal(switching.verified?.revision, after.revision);
      assert.ok(switching.verified?.hash !== undefined, "etcd's own hash was compared with the manifest's");
      await place.kubectl(['delete', 'pvc', restored, '--wait=false']);
      await letGo();
      const undone = await inPhase(place, 'undone', 'Failed', 'VolumeLost');
      t.diagnostic(`undone: ${undone.conditions?.[0]?.message}`);
      await ready(place, 'demo', PATIENCE);
      const own = await demo.one(NOW, 3);
      assert.deepEqual(
        [own.clusterID, own.members],
        [clusterID, before.members],
        'the same members with their old data',
      );
      assert.equal(await demo.asRoot(NOW, (root) => heldBy(root, 'later')), 'a mistake');

      const { revision } = own;
      const old = (await volumesOf(place, 'demo')).map(({ metadata }) => metadata.name).toSorted();
      assert.equal(old.length, 3, "the restore's volume is deleted");
      const started = performance.now();
      // The example as users copy it, with the cluster ID filled in.
      const example = parse(await readFile(EXAMPLE, 'utf8')) as EtcdRestore;
      const asked: EtcdRestore = { ...example, spec: { ...example.spec, clusterID } };
      await place.apply(asked);
      const complete = await inPhase(place, 'back', 'Complete');
      t.diagnostic(`complete ${Math.round(performance.now() - started)} ms after it was applied`);
      const outage = Date.parse(complete.servedAt ?? '') - Date.parse(complete.stoppedAt ?? '');
      t.diagnostic(
        `outage from the last member stopping to the restored one responding: ${outage} ms; lost: ${complete.lost}`,
      );
      await ready(place, 'demo', PATIENCE);

      // The restored data has the old root password, which the controller changes to the one in the Secret.
      await demo.takes(NOW, THEN);
      const now = await demo.one(NOW, 3);
      assert.notEqual(now.clusterID, clusterID);
      assert.deepEqual(complete.after?.clusterID, now.clusterID);
      const pods = reachable(await podsOf(place, 'demo'));
      for (const pod of pods) {
        await demo.asRoot(
          NOW,
          async (root) => {
            for (const name of keys) {
              assert.equal(await heldBy(root, name), `value of ${name}`, `${name} on ${pod.name}`);
            }
            assert.equal(await root.get('later'), undefined);
          },
          pod,
        );
      }
      assert.equal(complete.verified?.revision, then.revision);
      assert.equal(complete.verified?.keys, String(keys.length));
      assert.equal(complete.verified?.etcdVersion, OLDER_VERSION);
      assert.equal(complete.before?.revision, String(revision));
      assert.equal(
        complete.lost,
        `revisions ${BigInt(then.revision ?? '0') + 1n} to ${revision} of cluster ${clusterID}`,
      );
      assert.ok(now.revision > revision + 999_999_999n, 'no revision is reused');
      await assert.rejects(
        demo.asRoot(NOW, (root) => root.countKeys(revision)),
        (error) => error instanceof EtcdError && error.reason === 'Compacted',
        'reading an old revision fails as compacted',
      );
      await condition(() => clusterIn(place, 'demo'), 'Accepted', { status: 'True' });

      // The replaced volumes are kept until the EtcdRestore is deleted.
      assert.deepEqual(complete.before?.volumes, old);
      await place.kubectl(['delete', 'etcdrestores.etcd-operator.cozystack.io', 'back']);
      await eventually(
        'the replaced volumes are deleted',
        async () => {
          const names = (await volumesOf(place, 'demo')).map(({ metadata }) => metadata.name).toSorted();
          assert.deepEqual(names, pods.map(({ name }) => name).toSorted());
        },
        PATIENCE,
      );
      // A GitOps tool would reapply the EtcdRestore. It confirms the previous cluster ID, so the controller refuses it.
      await place.apply(restoreOf('back', clusterID, { snapshotRef: { name: 'before-the-upgrade' } }));
      const again = await inPhase(place, 'back', 'Failed');
      assert.equal(again.conditions?.[0]?.reason, 'RestoreRefused');
      assert.equal((await quorumIn(place, 'demo')).status?.clusterID, now.clusterID);
    }),
  );
});
