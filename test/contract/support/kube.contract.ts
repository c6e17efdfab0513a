/**
 * Contract tests for the API server behavior that the controller relies on, run against the fake and a real server. If
 * only one passes, either the fake or our understanding of Kubernetes is wrong.
 *
 * The tests create two namespaces, containing only ConfigMaps, Leases and Pods that never run.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isKubeError, type Kube, type KubeErrorReason, resources, type Stored } from '../../../runtime/ports/kube.ts';

const { configmaps, leases, namespaces, pods } = resources;
const MANAGER = 'contract';

const failureReason = async (call: Promise<unknown>): Promise<KubeErrorReason> => {
  try {
    await call;
  } catch (error) {
    assert.ok(isKubeError(error), String(error));
    assert.doesNotMatch(error.message, /\n/, 'error messages are a single line');
    return error.reason;
  }
  return assert.fail('expected the call to fail');
};

export type KubeUnderTest = { kube: Kube; done(): Promise<void> };

/**
 * `forgets`: whether resource version 1 has been compacted when the tests start. This cannot be forced on a real
 * server, where it depends on the server's age and cache sizes.
 */
export const kubeContract = (
  name: string,
  begin: () => Promise<KubeUnderTest>,
  { forgets }: { readonly forgets: boolean },
): void => {
  describe(`Kubernetes port on ${name}`, () => {
    let subject: KubeUnderTest;
    let kube: Kube;
    const namespace = `contract-${randomBytes(4).toString('hex')}`;

    before(async () => {
      subject = await begin();
      kube = subject.kube;
      await kube.create(namespaces, { metadata: { name: namespace } });
    });

    after(async () => {
      await kube.delete({ resource: namespaces, name: namespace });
      await subject.done();
    });

    const configMap = (
      objectName: string,
      data: Record<string, string>,
      labels?: Record<string, string>,
    ): ConfigMap => ({
      metadata: { name: objectName, namespace, ...omitUndefined({ labels }) },
      data,
    });
    const at = (objectName: string) => ({ resource: configmaps, namespace, name: objectName });

    test('get returns undefined for a missing object', async () => {
      assert.equal(await kube.get(at('nothing')), undefined);
    });

    test('create fails with AlreadyExists the second time', async () => {
      const created = await kube.create(configmaps, configMap('once', { a: '1' }));
      assert.equal(created.data?.a, '1');
      assert.equal(await failureReason(kube.create(configmaps, configMap('once', {}))), 'AlreadyExists');
      assert.equal((await kube.get(at('once')))?.metadata.uid, created.metadata.uid);
    });

    test('a dry run of create stores nothing, and fails as the real call would', async () => {
      assert.equal((await kube.dryRunCreate(configmaps, configMap('dry', { a: '1' }))).data?.a, '1');
      assert.equal(await kube.get(at('dry')), undefined);
      await kube.create(configmaps, configMap('dry', {}));
      assert.equal(await failureReason(kube.dryRunCreate(configmaps, configMap('dry', {}))), 'AlreadyExists');
    });

    test('create fails with NotFound in a missing namespace', async () => {
      const lost = { metadata: { name: 'lost', namespace: `${namespace}-not` } };
      assert.equal(await failureReason(kube.create(configmaps, lost)), 'NotFound');
    });

    test('list returns all pages, filters by label and field, and sets the kind', async () => {
      for (const n of [1, 2, 3, 4, 5]) {
        await kube.create(configmaps, configMap(`page-${n}`, {}, { pages: n === 3 ? 'odd' : 'yes' }));
      }
      const all = await kube.list(configmaps, { namespace, labelSelector: 'pages', limit: 2 });
      assert.deepEqual(
        all.items.map((item) => item.metadata.name),
        ['page-1', 'page-2', 'page-3', 'page-4', 'page-5'],
      );
      assert.equal(all.items[0]?.kind, 'ConfigMap');
      assert.equal(all.items[0]?.apiVersion, 'v1');
      const some = await kube.list(configmaps, { namespace, labelSelector: 'pages=yes' });
      assert.equal(some.items.length, 4);
      const one = await kube.list(configmaps, { namespace, fieldSelector: 'metadata.name=page-2' });
      assert.deepEqual(
        one.items.map((item) => item.metadata.name),
        ['page-2'],
      );
    });

    test('resource versions of one kind are increasing numbers', async () => {
      const first = await kube.create(configmaps, configMap('order', { n: '0' }));
      const second = await kube.mergePatch(at('order'), { data: { n: '1' } });
      const other = await kube.create(configmaps, configMap('order-2', {}));
      assert.ok(BigInt(first.metadata.resourceVersion) < BigInt(second.metadata.resourceVersion));
      assert.ok(BigInt(second.metadata.resourceVersion) < BigInt(other.metadata.resourceVersion));
      const { resourceVersion } = await kube.list(configmaps, { namespace });
      assert.ok(BigInt(other.metadata.resourceVersion) <= BigInt(resourceVersion));
    });

    describe('apply', () => {
      test('creates a missing object', async () => {
        const created = await kube.apply(configmaps, configMap('applied', { a: '1' }), { fieldManager: MANAGER });
        assert.equal(created.data?.a, '1');
      });

      test('with a uid, does not recreate a deleted object', async () => {
        const created = await kube.create(configmaps, configMap('ghost', {}));
        await kube.delete(at('ghost'));
        const { uid } = created.metadata;
        const again = { ...configMap('ghost', { a: '1' }), metadata: { name: 'ghost', namespace, uid } };
        assert.equal(await failureReason(kube.apply(configmaps, again, { fieldManager: MANAGER })), 'Conflict');
        assert.equal(await kube.get(at('ghost')), undefined);
      });

      test('with a uid, does not modify a new object with the same name', async () => {
        const old = await kube.create(configmaps, configMap('namesake', { who: 'old' }));
        await kube.delete(at('namesake'));
        await kube.create(configmaps, configMap('namesake', { who: 'new' }));
        const mine = {
          ...configMap('namesake', { who: 'mine' }),
          metadata: { name: 'namesake', namespace, uid: old.metadata.uid },
        };
        const reason = await failureReason(kube.apply(configmaps, mine, { fieldManager: MANAGER, force: true }));
        assert.equal(reason, 'Conflict');
        assert.equal((await kube.get(at('namesake')))?.data?.who, 'new');
      });

      test('removes a field that its only owner no longer applies, and keeps fields of other owners', async () => {
        await kube.apply(configmaps, configMap('owned', { mine: '1', ours: '1' }), { fieldManager: 'one' });
        await kube.apply(configmaps, configMap('owned', { ours: '1', theirs: '1' }), { fieldManager: 'two' });
        const left = await kube.apply(configmaps, configMap('owned', {}), { fieldManager: 'one' });
        assert.deepEqual(left.data, { ours: '1', theirs: '1' });
      });

      test('removes a map together with its last entry', async () => {
        await kube.apply(configmaps, configMap('emptied', { a: '1', b: '2' }), { fieldManager: 'one' });
        const left = await kube.apply(
          configmaps,
          { metadata: { name: 'emptied', namespace } },
          { fieldManager: 'one' },
        );
        assert.equal('data' in left, false);
      });

      test('changes a field of another manager only with force', async () => {
        await kube.apply(configmaps, configMap('contested', { a: '1' }), { fieldManager: 'one' });
        const other = configMap('contested', { a: '2' });
        assert.equal(await failureReason(kube.apply(configmaps, other, { fieldManager: 'two' })), 'FieldConflict');
        const taken = await kube.apply(configmaps, other, { fieldManager: 'two', force: true });
        assert.equal(taken.data?.a, '2');
        // Manager "two" now owns the field, so it stays although manager "one" no longer applies it.
        const after = await kube.apply(configmaps, configMap('contested', {}), { fieldManager: 'one' });
        assert.equal(after.data?.a, '2');
      });

      test('keeps the finalizers of other managers, because each finalizer has an owner', async () => {
        const withFinalizer = (...finalizers: string[]) => ({
          metadata: { name: 'final', namespace, finalizers },
        });
        await kube.apply(configmaps, withFinalizer('a.example/one'), { fieldManager: 'one' });
        const both = await kube.apply(configmaps, withFinalizer('a.example/two'), { fieldManager: 'two' });
        assert.deepEqual(both.metadata.finalizers?.toSorted(), ['a.example/one', 'a.example/two']);
        const one = await kube.apply(configmaps, withFinalizer(), { fieldManager: 'one' });
        assert.deepEqual(one.metadata.finalizers, ['a.example/two']);
        const none = await kube.apply(configmaps, withFinalizer(), { fieldManager: 'two' });
        assert.equal(none.metadata.finalizers, undefined);
      });

      test('keeps the resource version if nothing changes, so watches get no event', async () => {
        const first = await kube.apply(configmaps, configMap('same', { a: '1' }), { fieldManager: MANAGER });
        const second = await kube.apply(configmaps, configMap('same', { a: '1' }), { fieldManager: MANAGER });
        assert.equal(second.metadata.resourceVersion, first.metadata.resourceVersion);
      });
    });

    test('merge patch removes a field with null, and fails with Conflict on a stale resource version', async () => {
      const created = await kube.create(configmaps, configMap('merged', { a: '1', b: '1' }));
      const patched = await kube.mergePatch(at('merged'), { data: { a: null, c: '1' } });
      assert.deepEqual(patched.data, { b: '1', c: '1' });
      const stale = { metadata: { resourceVersion: created.metadata.resourceVersion }, data: { d: '1' } };
      assert.equal(await failureReason(kube.mergePatch(at('merged'), stale)), 'Conflict');
      assert.equal(await failureReason(kube.mergePatch(at('absent'), { data: {} })), 'NotFound');
    });

    test('JSON patch changes nothing and fails with Invalid if a test fails or a path is missing', async () => {
      await kube.create(configmaps, configMap('json', { a: '1' }));
      const patched = await kube.jsonPatch(at('json'), [
        { op: 'test', path: '/data/a', value: '1' },
        { op: 'add', path: '/data/b', value: '2' },
        { op: 'remove', path: '/data/a' },
      ]);
      assert.deepEqual(patched.data, { b: '2' });
      const failing = kube.jsonPatch(at('json'), [
        { op: 'add', path: '/data/c', value: '3' },
        { op: 'test', path: '/data/b', value: 'other' },
      ]);
      assert.equal(await failureReason(failing), 'Invalid');
      assert.equal(
        await failureReason(kube.jsonPatch(at('json'), [{ op: 'remove', path: '/data/absent' }])),
        'Invalid',
      );
      const nowhere = kube.jsonPatch(at('json'), [{ op: 'add', path: '/metadata/annotations/a', value: '1' }]);
      assert.equal(await failureReason(nowhere), 'Invalid');
      assert.deepEqual((await kube.get(at('json')))?.data, { b: '2' });
    });

    test('delete does nothing if the uid or the resource version differs', async () => {
      const created = await kube.create(configmaps, configMap('meant', {}));
      const uid = '00000000-0000-0000-0000-000000000000';
      assert.equal(await kube.delete(at('meant'), { uid }), 'conflict');
      await kube.mergePatch(at('meant'), { data: { a: '1' } });
      const { resourceVersion } = created.metadata;
      assert.equal(await kube.delete(at('meant'), { resourceVersion }), 'conflict');
      assert.equal(await kube.delete(at('meant'), { uid: created.metadata.uid }), 'deleted');
      assert.equal(await kube.delete(at('meant')), 'absent');
    });

    test('a deleted object stays until its last finalizer is removed, and accepts no new finalizer', async () => {
      const held = configMap('held', {});
      held.metadata = { ...held.metadata, finalizers: ['a.example/hold'] };
      const created = await kube.create(configmaps, held);
      assert.equal(await kube.delete(at('held')), 'deleted');
      const marked = await kube.get(at('held'));
      assert.equal(marked?.metadata.uid, created.metadata.uid);
      assert.notEqual(marked?.metadata.deletionTimestamp, undefined);
      const more = { metadata: { finalizers: ['a.example/hold', 'a.example/more'] } };
      assert.equal(await failureReason(kube.mergePatch(at('held'), more)), 'Invalid');
      await kube.mergePatch(at('held'), { metadata: { finalizers: null } });
      assert.equal(await kube.get(at('held')), undefined);
    });

    test('a patch changes the status only through the status subresource, and other fields only without it', async () => {
      const pod = await kube.create(pods, {
        metadata: { name: 'parts', namespace },
        // No scheduler has this name, so the Pod never runs and nothing else writes to it.
        spec: { schedulerName: 'nobody', containers: [{ name: 'c', image: 'example.invalid/c' }] },
      });
      const ref = { resource: pods, namespace, name: 'parts' };
      await kube.mergePatch(ref, { metadata: { labels: { a: '1' } }, status: { message: 'not here' } });
      const message = 'by the status endpoint';
      const patched = await kube.mergePatch(ref, { status: { message } }, { subresource: 'status' });
      assert.equal(patched.status?.message, message);
      assert.equal(patched.metadata.labels?.a, '1');
      assert.equal(patched.spec?.containers[0]?.image, pod.spec?.containers[0]?.image);
      assert.equal(await kube.delete(ref, { gracePeriodSeconds: 0 }), 'deleted');
    });

    test('a patch of the status fails with Conflict if the uid or the resource version differs', async () => {
      const created = await kube.create(pods, {
        metadata: { name: 'guarded', namespace },
        spec: { schedulerName: 'nobody', containers: [{ name: 'c', image: 'example.invalid/c' }] },
      });
      const ref = { resource: pods, namespace, name: 'guarded' };
      const uid = '00000000-0000-0000-0000-000000000000';
      const through = { subresource: 'status' };
      const wrongUid = kube.mergePatch(ref, { metadata: { uid }, status: { message: 'outsider' } }, through);
      assert.equal(await failureReason(wrongUid), 'Conflict');
      const renewed = await kube.mergePatch(ref, { metadata: { labels: { a: '1' } } });
      assert.notEqual(renewed.metadata.resourceVersion, created.metadata.resourceVersion);
      const { resourceVersion } = created.metadata;
      const stale = kube.mergePatch(ref, { metadata: { resourceVersion }, status: { message: 'stale' } }, through);
      assert.equal(await failureReason(stale), 'Conflict');
      assert.equal((await kube.get(ref))?.status?.message, undefined);
      await kube.delete(ref, { gracePeriodSeconds: 0 });
    });

    test('a Lease update fails with Conflict on a stale resource version', async () => {
      const spec = { holderIdentity: 'one', leaseDurationSeconds: 15, renewTime: '2030-01-01T00:00:00.000000Z' };
      const created = await kube.create(leases, { metadata: { name: 'lease', namespace }, spec });
      const ref = { resource: leases, namespace, name: 'lease' };
      const { resourceVersion } = created.metadata;
      const taken = await kube.mergePatch(ref, { metadata: { resourceVersion }, spec: { holderIdentity: 'two' } });
      assert.equal(taken.spec?.holderIdentity, 'two');
      const late = kube.mergePatch(ref, { metadata: { resourceVersion }, spec: { holderIdentity: 'three' } });
      assert.equal(await failureReason(late), 'Conflict');
    });

    describe('watch', () => {
      const startWatch = async (labelSelector?: string, sharesConnection?: boolean) => {
        const { resourceVersion } = await kube.list(configmaps, {
          namespace,
          ...(labelSelector ? { labelSelector } : {}),
        });
        const stop = new AbortController();
        const events = kube
          .watch(configmaps, {
            namespace,
            labelSelector,
            sharesConnection,
            resourceVersion,
            timeoutSeconds: 30,
            idleTimeoutMs: 20_000,
            signal: stop.signal,
          })
          [Symbol.asyncIterator]();
        const next = async (): Promise<{ type: string; object: Stored<ConfigMap> }> => {
          for (;;) {
            const { value, done } = await events.next();
            assert.notEqual(done, true, 'the watch ended');
            if (value.type !== 'BOOKMARK') return value;
          }
        };
        const end = async (): Promise<void> => {
          const pending = events.next();
          stop.abort();
          assert.equal(await failureReason(pending), 'Cancelled');
        };
        return { next, end };
      };

      for (const sharesConnection of [false, true]) {
        const how = sharesConnection ? ', also over a shared connection' : '';
        test(`reports creation, update and deletion in order, with increasing versions${how}`, async () => {
          const name = sharesConnection ? 'seen-shared' : 'seen';
          const { next, end } = await startWatch(undefined, sharesConnection);
          const created = await kube.create(configmaps, configMap(name, { a: '1' }));
          await kube.mergePatch(at(name), { data: { a: '2' } });
          await kube.delete(at(name));
          const [added, modified, deleted] = [await next(), await next(), await next()];
          assert.deepEqual([added.type, modified.type, deleted.type], ['ADDED', 'MODIFIED', 'DELETED']);
          assert.equal(deleted.object.metadata.uid, created.metadata.uid);
          assert.equal(modified.object.data?.a, '2');
          const versions = [added, modified, deleted].map(({ object }) => BigInt(object.metadata.resourceVersion));
          assert.deepEqual(
            versions,
            versions.toSorted((a, b) => (a < b ? -1 : 1)),
          );
          assert.notEqual(versions[1], versions[2], 'a deletion has its own resource version');
          await end();
        });
      }

      test('reports an object as deleted when its labels no longer match', async () => {
        const { next, end } = await startWatch('leaves=no');
        await kube.create(configmaps, configMap('leaver', {}, { leaves: 'no' }));
        const changed = await kube.mergePatch(at('leaver'), { metadata: { labels: { leaves: 'yes' } } });
        await kube.mergePatch(at('leaver'), { metadata: { labels: { leaves: 'no' } } });
        const [added, left, back] = [await next(), await next(), await next()];
        assert.deepEqual([added.type, left.type, back.type], ['ADDED', 'DELETED', 'ADDED']);
        assert.equal(left.object.metadata.resourceVersion, changed.metadata.resourceVersion);
        await end();
      });

      if (forgets) {
        test('fails with Gone if the resource version has been compacted', async () => {
          const watch = kube.watch(configmaps, {
            namespace,
            resourceVersion: '1',
            timeoutSeconds: 10,
            idleTimeoutMs: 10_000,
            signal: AbortSignal.timeout(15_000),
          });
          assert.equal(await failureReason(watch[Symbol.asyncIterator]().next()), 'Gone');
        });
      }

      test('ends without an error after timeoutSeconds', async () => {
        const { resourceVersion } = await kube.list(configmaps, { namespace });
        const signal = AbortSignal.timeout(15_000);
        const watch = kube.watch(configmaps, {
          namespace,
          resourceVersion,
          timeoutSeconds: 1,
          idleTimeoutMs: 10_000,
          signal,
        });
        for await (const event of watch) assert.equal(event.type, 'BOOKMARK');
      });
    });

    test('create and apply fail with NamespaceTerminating in a namespace that is being deleted', async () => {
      const home = `${namespace}-going`;
      await kube.create(namespaces, { metadata: { name: home } });
      const stay = { metadata: { name: 'stay', namespace: home, finalizers: ['a.example/hold'] } };
      await kube.create(configmaps, stay);
      assert.equal(await kube.delete({ resource: namespaces, name: home }), 'deleted');
      const late = { metadata: { name: 'late', namespace: home } };
      assert.equal(await failureReason(kube.create(configmaps, late)), 'NamespaceTerminating');
      assert.equal(
        await failureReason(kube.apply(configmaps, late, { fieldManager: MANAGER })),
        'NamespaceTerminating',
      );
      await kube.mergePatch(
        { resource: configmaps, namespace: home, name: 'stay' },
        { metadata: { finalizers: null } },
      );
    });

    test('a call fails with Cancelled if its signal is aborted', async () => {
      assert.equal(await failureReason(kube.get(at('any'), { signal: AbortSignal.abort() })), 'Cancelled');
    });
  });
};
