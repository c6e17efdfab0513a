import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Kube, resources } from '../../ports/kube.ts';
import { withPlatformIDs } from './platform-ids.ts';

const echo = async (_resource: unknown, object: unknown) => object;
const kube = withPlatformIDs({ create: echo, dryRunCreate: echo } as unknown as Kube);

const restrictions = { runAsNonRoot: true, fsGroupChangePolicy: 'OnRootMismatch' };
const spec = (ids: object) => ({ containers: [{ name: 'etcd' }], securityContext: { ...restrictions, ...ids } });
const defaults = { runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532 };

for (const method of ['create', 'dryRunCreate'] as const) {
  test(`${method} removes the default IDs from Pods and Jobs`, async () => {
    assert.deepEqual(await kube[method](resources.pods, { metadata: {}, spec: spec(defaults) }), {
      metadata: {},
      spec: spec({}),
    });
    const job = (ids: object) => ({
      metadata: {},
      spec: { backoffLimit: 3, template: { metadata: {}, spec: spec(ids) } },
    });
    assert.deepEqual(await kube[method](resources.jobs, job(defaults)), job({}));
  });
}

test('IDs from a policy patch are kept', async () => {
  const created = await kube.create(resources.pods, { metadata: {}, spec: spec({ ...defaults, fsGroup: 1000680001 }) });
  assert.deepEqual(created.spec, spec({ fsGroup: 1000680001 }));
});

test('other kinds are unchanged', async () => {
  const volume = { metadata: {}, spec: { volumeName: 'data' } };
  assert.equal(await kube.create(resources.persistentvolumeclaims, volume), volume);
});
