/** The controller and the plugin, authenticated by a real API server with the files of a Pod's service account. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../kubectl/access/access.ts';
import { createKube } from '../../../runtime/adapters/kube/kube-client.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { fakeClock } from '../../tools/fakes/fake-clock.ts';
import { accessInPod } from '../../tools/fakes/service-account.ts';
import { withEnv } from '../../tools/with-env.ts';
import { startApiServer } from './apiserver.ts';

test("a service account's token is accepted, and its successor as soon as the server rejects it", async (t) => {
  await using server = await startApiServer();
  const [{ cluster }] = JSON.parse(await readFile(server.kubeconfig, 'utf8')).clusters;
  const { hostname: host, port } = new URL(cluster.server);
  const ca = await readFile(cluster['certificate-authority'], 'utf8');
  const accounts = '/api/v1/namespaces/default/serviceaccounts';
  await server.request('POST', accounts, { metadata: { name: 'rotated' } });
  const issue = async (spec: object = {}): Promise<string> =>
    (await server.request('POST', `${accounts}/rotated/token`, { spec })).body.status.token;
  // The server caches a successful authentication, so it would go on accepting a token that was revoked.
  const rejected = await issue({ audiences: ['another-server'] });

  const clock = fakeClock();
  const { access, directory, root } = await accessInPod(t, { host, port, ca, token: await issue() }, clock);
  const env = { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port };
  const rotate = (token: string): Promise<void> => writeFile(join(directory, 'token'), token);
  const namespace = { resource: resources.namespaces, name: 'default' };
  const controller = createKube({ access });
  assert.equal((await controller.get(namespace))?.metadata.name, 'default');

  await rotate(rejected);
  await clock.advance(61_000);
  await assert.rejects(controller.get(namespace), { reason: 'Unauthorized' });
  const inPod = await withEnv({ ...env, HOME: directory }, () => connect({}, env, false, root));
  t.after(() => inPod.access.close());
  assert.equal(inPod.namespace, 'etcd-system');
  const plugin = createKube(inPod);
  await assert.rejects(plugin.get(namespace), { reason: 'Unauthorized' });

  await rotate(await issue());
  for (const kube of [controller, plugin]) assert.equal((await kube.get(namespace))?.metadata.name, 'default');
});
