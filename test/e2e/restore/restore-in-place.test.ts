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
import { incarnationName } from '../../../api/names.ts';
import { revisionRange } from '../../../api/util/revision-range.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { ensureBucket } from '../support/bucket.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  getQuorum,
  OLDER_VERSION,
  podOf,
  podsOf,
  ready,
  VERSION,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { reachable } from '../support/identity.ts';
import { connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import {
  authSpec,
  certificatesOf,
  keySecret,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../support/secured-cluster.ts';
import { restoreOf, takeSnapshot, waitForRestore } from '../support/snapshots.ts';

const { cluster } = await connected();
const EXAMPLE = join(import.meta.dirname, '../../../examples/restore-in-place.yaml');
const SLOW_WAIT = { deadlineMs: 300_000 };
const [OLD_PASSWORD, NEW_PASSWORD] = ['the old password', 'the new password'];

/** Adds a finalizer that blocks the Pod's deletion, and returns a function that removes it. */
const hold = async (ns: TestNamespace, pod: string): Promise<() => Promise<unknown>> => {
  const held = (finalizers: string[] | null): Promise<string> =>
    ns.kubectl(['patch', 'pod', pod, '--type=merge', '-p', JSON.stringify({ metadata: { finalizers } })]);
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
    inNamespace('in-place', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-restore-in-place');
      const encryption = { keySecretRef: { name: 'keys' } };
      const destination = { s3: bucket.location, encryption };
      const secretOfKeys = keySecret('keys');
      await ns.apply(bucket.secret('s3'), secretOfKeys, rootSecret(OLD_PASSWORD), ...certificatesOf(ns, 'demo'));
      await ns.apply(etcdCluster('demo', { version: OLDER_VERSION, tls: mutualTlsSpec('demo'), auth: authSpec }));
      const demo = securedCluster(ns, 'demo', SLOW_WAIT);
      await demo.waitForAuth();
      const keys = Array.from({ length: 20 }, (_, n) => `key-${n}`);
      await demo.asRoot(OLD_PASSWORD, async (root) => {
        for (const key of keys) await root.put(key, `value of ${key}`);
      });
      const oldSnapshot = await takeSnapshot(ns, 'before-the-upgrade', destination);

      const upgrade = JSON.stringify({ spec: { version: VERSION } });
      await ns.kubectl(['patch', 'etcdcluster', 'demo', '--type=merge', '-p', upgrade]);
      await ns.apply(rootSecret(NEW_PASSWORD));
      await eventually(
        'the cluster is upgraded',
        async () => {
          const images = (await podsOf(ns, 'demo')).map(({ spec }) => spec?.containers[0]?.image ?? '');
          if (images.length !== 3 || !images.every((image) => image.endsWith(`v${VERSION}`))) notYet(images.join());
        },
        SLOW_WAIT,
      );
      await ready(ns, 'demo', SLOW_WAIT);
      await demo.waitForPassword(NEW_PASSWORD, OLD_PASSWORD);
      const after = await takeSnapshot(ns, 'after-the-upgrade', destination);
      await demo.asRoot(NEW_PASSWORD, async (root) => {
        for (const key of [...keys, 'later']) await root.put(key, 'a mistake');
      });
      const before = await demo.assertSingleCluster(NEW_PASSWORD, 3);
      const { clusterID } = before;

      // With one flipped bit in the snapshot, the cluster keeps serving. The file name must not change, because the
      // encryption authenticates it too.
      const objects = bucket.open();
      const key = bucket.keyOf(oldSnapshot.artifact?.uri);
      const bytes = Buffer.concat(await Array.fromAsync(objects.read(key)));
      const manifest = Buffer.concat(await Array.fromAsync(objects.read(`${key}.manifest.json`)));
      async function* one(content: Uint8Array): AsyncGenerator<Uint8Array> {
        yield content;
      }
      bytes[9_000] = (bytes[9_000] ?? 0) ^ 1;
      const altered = `altered-${ns.namespace}/${basename(key)}`;
      await objects.put(altered, one(bytes), { owner: 'e2e' });
      await objects.put(`${altered}.manifest.json`, one(manifest), { owner: 'e2e' });
      objects.close();
      await ns.apply(restoreOf('altered', clusterID, { s3: { ...bucket.location, key: altered }, encryption }));
      const refused = await waitForRestore(ns, 'altered', 'Failed');
      const [failure] = refused.conditions ?? [];
      t.diagnostic(`altered: ${failure?.reason}: ${failure?.message}`);
      assert.equal(failure?.reason, 'SnapshotDamaged');

      // The encryption key is missing. The controller reports this and continues once the key is back.
      await ns.kubectl(['delete', 'secret', 'keys']);
      await ns.apply(restoreOf('undone', clusterID, { snapshotRef: { name: 'after-the-upgrade' } }));
      const waiting = await waitForRestore(ns, 'undone', 'Verifying', 'SnapshotKeyUnusable');
      t.diagnostic(`undone: ${waiting.conditions?.[0]?.message}`);
      assert.deepEqual(
        (await demo.assertSingleCluster(NEW_PASSWORD, 3)).members,
        before.members,
        'no member was changed',
      );
      const release = await hold(ns, (await podOf(ns, 'demo-2')).metadata.name);
      await ns.apply(secretOfKeys);
      // Deleting the seed Pod skips the controller's retry delay of half a minute.
      const { target = '', incarnation = '' } = (await getQuorum(ns, 'demo')).status?.restoring ?? {};
      const restored = incarnationName(target, incarnation);
      await ns.kubectl(['delete', 'pod', `${restored}-seed`, '--wait=false', '--ignore-not-found']);
      // The restored volume is lost while clients are cut off and the members are stopping, so the cluster rolls back
      // to its old data.
      const switching = await waitForRestore(ns, 'undone', 'Switching');
      assert.equal(switching.verified?.revision, after.revision);
      assert.ok(switching.verified?.hash !== undefined, "etcd's own hash was compared with the manifest's");
      await ns.kubectl(['delete', 'pvc', restored, '--wait=false']);
      await release();
      const undone = await waitForRestore(ns, 'undone', 'Failed', 'VolumeLost');
      t.diagnostic(`undone: ${undone.conditions?.[0]?.message}`);
      await ready(ns, 'demo', SLOW_WAIT);
      const own = await demo.assertSingleCluster(NEW_PASSWORD, 3);
      assert.deepEqual(
        [own.clusterID, own.members],
        [clusterID, before.members],
        'the same members with their old data',
      );
      assert.equal(await demo.asRoot(NEW_PASSWORD, (root) => readValue(root, 'later')), 'a mistake');

      const { revision } = own;
      const old = (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.name).toSorted();
      assert.equal(old.length, 3, "the restore's volume is deleted");
      const started = performance.now();
      // The example as users copy it, with the cluster ID filled in.
      const example = parse(await readFile(EXAMPLE, 'utf8')) as EtcdRestore;
      const request: EtcdRestore = { ...example, spec: { ...example.spec, clusterID } };
      await ns.apply(request);
      const complete = await waitForRestore(ns, 'back', 'Complete');
      t.diagnostic(`complete ${Math.round(performance.now() - started)} ms after it was applied`);
      const outage = Date.parse(complete.servedAt ?? '') - Date.parse(complete.stoppedAt ?? '');
      t.diagnostic(
        `outage from the last member stopping to the restored one responding: ${outage} ms; lost: ${complete.lost}`,
      );
      await ready(ns, 'demo', SLOW_WAIT);

      // The restored data has the old root password, which the controller changes to the one in the Secret.
      await demo.waitForPassword(NEW_PASSWORD, OLD_PASSWORD);
      const now = await demo.assertSingleCluster(NEW_PASSWORD, 3);
      assert.notEqual(now.clusterID, clusterID);
      assert.deepEqual(complete.after?.clusterID, now.clusterID);
      const pods = reachable(await podsOf(ns, 'demo'));
      for (const pod of pods) {
        await demo.asRoot(
          NEW_PASSWORD,
          async (root) => {
            for (const name of keys) {
              assert.equal(await readValue(root, name), `value of ${name}`, `${name} on ${pod.name}`);
            }
            assert.equal(await root.get('later'), undefined);
          },
          pod,
        );
      }
      assert.equal(complete.verified?.revision, oldSnapshot.revision);
      assert.equal(complete.verified?.keys, String(keys.length));
      assert.equal(complete.verified?.etcdVersion, OLDER_VERSION);
      assert.equal(complete.before?.revision, String(revision));
      assert.equal(
        complete.lost,
        `${revisionRange(BigInt(oldSnapshot.revision ?? '0') + 1n, revision)} of cluster ${clusterID}`,
      );
      assert.ok(now.revision > revision + 999_999_999n, 'no revision is reused');
      await assert.rejects(
        demo.asRoot(NEW_PASSWORD, (root) => root.countKeys(revision)),
        (error) => error instanceof EtcdError && error.reason === 'Compacted',
        'reading an old revision fails as compacted',
      );
      await condition(() => getCluster(ns, 'demo'), 'Accepted', { status: 'True' });

      // The replaced volumes are kept until the EtcdRestore is deleted.
      assert.deepEqual(complete.before?.volumes, old);
      await ns.kubectl(['delete', 'etcdrestores.etcd-operator.cozystack.io', 'back']);
      await eventually(
        'the replaced volumes are deleted',
        async () => {
          const names = (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.name).toSorted();
          assert.deepEqual(names, pods.map(({ name }) => name).toSorted());
        },
        SLOW_WAIT,
      );
      // A GitOps tool would reapply the EtcdRestore. It confirms the previous cluster ID, so the controller refuses it.
      await ns.apply(restoreOf('back', clusterID, { snapshotRef: { name: 'before-the-upgrade' } }));
      const again = await waitForRestore(ns, 'back', 'Failed');
      assert.equal(again.conditions?.[0]?.reason, 'RestoreRefused');
      assert.equal((await getQuorum(ns, 'demo')).status?.clusterID, now.clusterID);
    }),
  );
});
