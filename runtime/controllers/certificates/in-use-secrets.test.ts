import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { IN_USE_TYPE } from '../../../api/names.ts';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../../test/tools/fakes/fake-kube-store.ts';
import { createNamedSecrets } from '../../adapters/kube/named-secrets.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { isKubeError, resources } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { rootSecretName, writeInUseSecret } from './in-use-secrets.ts';

const NAME = 'demo-root-in-use';
const text = (value: string): string => Buffer.from(value).toString('base64');

const setup = (t: TestContext) => {
  const store = fakeKubeStore({ now: () => 0 });
  store.put(resources.namespaces, { metadata: { name: 'ns' } });
  const { kube } = kubeInProcess(store);
  const secrets = createNamedSecrets({ kube });
  const follow = () => secrets.follow('ns/demo', 'ns', [NAME]);
  const stepCtx = {
    ctx: { kube, secrets } as unknown as ControllerContext,
    observed: { namespace: 'ns', cluster: 'demo', quorum: { uid: 'q1', controllerUID: 'c1' } } as Observed,
    signal: new AbortController().signal,
  };
  const write = (data: Record<string, string>) => writeInUseSecret(stepCtx, { purpose: 'root', data });
  const stored = () => kube.get({ resource: resources.secrets, namespace: 'ns', name: NAME });
  t.after(() => secrets.stop());
  return { secrets, store, follow, write, stored };
};

test('creates the in-use Secret and replaces all of its data on later writes', async (t) => {
  const { follow, write, stored } = setup(t);
  await follow();
  await write({ password: text('a'), other: text('b') });
  await write({ password: text('c') });
  const secret = await stored();
  assert.deepEqual(secret?.data, { password: text('c') });
  assert.equal(secret?.type, IN_USE_TYPE);
  assert.deepEqual(
    secret?.metadata.ownerReferences?.map(({ kind, uid }) => [kind, uid]),
    [
      ['EtcdQuorum', 'q1'],
      ['EtcdCluster', 'c1'],
    ],
    'the Secret is kept while either owner exists',
  );
});

test('a write conflicts if the Secret has changed since the decision', async (t) => {
  const { store, follow, write } = setup(t);
  await follow();
  await write({ password: text('a') });
  store.put(resources.secrets, {
    metadata: { name: NAME, namespace: 'ns' },
    type: IN_USE_TYPE,
    data: { password: text('b') },
  });
  await assert.rejects(write({ password: text('c') }), (error) => isKubeError(error, 'Conflict'));
});

test('does not overwrite a Secret with the same name that the controller did not create', async (t) => {
  const { store, follow, write, stored } = setup(t);
  store.put(resources.secrets, {
    metadata: { name: NAME, namespace: 'ns' },
    type: 'Opaque',
    data: { password: text('theirs') },
  });
  await follow();
  await assert.rejects(write({ password: text('c') }), (error) => isKubeError(error, 'Forbidden'));
  assert.deepEqual((await stored())?.data, { password: text('theirs') });
});

test('writes nothing while the Secret cannot be read', async (t) => {
  const { write, stored } = setup(t);
  await assert.rejects(write({ password: text('c') }), (error) => isKubeError(error, 'Unavailable'));
  assert.equal(await stored(), undefined);
});

test("Pods read the root password from the in-use Secret, or from the user's Secret until that exists", async (t) => {
  const { secrets, follow, write } = setup(t);
  await follow();
  const of = (authEnabled: boolean, rootCredentialsSecretName?: string) =>
    rootSecretName(
      secrets,
      { namespace: 'ns', name: 'demo' },
      {
        spec: {
          replicas: 3,
          medium: '',
          version: '3.6.16',
          ...(rootCredentialsSecretName === undefined ? {} : { auth: { enabled: true, rootCredentialsSecretName } }),
        },
        status: { authEnabled },
      },
    );
  assert.equal(of(false, 'theirs'), undefined, 'the cluster has no password');
  assert.equal(of(true, 'theirs'), 'theirs');
  await write({ next: text('b') });
  assert.equal(of(true, 'theirs'), 'theirs', 'etcd may not use the new password yet');
  await write({ password: text('b') });
  assert.equal(of(true, 'theirs'), NAME);
  assert.equal(of(true), NAME, 'even if the spec no longer names a Secret');
});
