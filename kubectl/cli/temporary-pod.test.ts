import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { resources } from '../../runtime/ports/kube.ts';
import { StatusError } from '../../test/tools/fakes/fake-kube-store.ts';
import { createFakeApi, type FakeApi, NAMESPACE, NOW, runAs } from '../commands/user.fixture.ts';
import type { Command } from './command.ts';
import { runInTemporaryPod } from './temporary-pod.ts';

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'tool', namespace: NAMESPACE },
  spec: { containers: [{ name: 'send' }] },
};
const command: Command = {
  name: 'try',
  summary: '',
  run: (ctx) => runInTemporaryPod(ctx, pod, 'It needs a Pod.', async () => 7),
};

/** Runs the command with a kubelet that reports these container states. Each poll takes ten seconds. */
const run = async (api: FakeApi, phase: string, states: Record<string, object>): Promise<number> => {
  let now = NOW;
  const containerStatuses = Object.entries(states).map(([name, state]) => ({ name, state }));
  const whileWaiting = async (): Promise<void> => {
    now += 10_000;
    for (const pod of api.store.list(resources.pods)) {
      api.store.put(resources.pods, { ...pod, status: { phase, containerStatuses } } as never);
    }
  };
  try {
    return (await runAs(api, command, {}, { whileWaiting, now: () => now })).code;
  } finally {
    assert.deepEqual(api.store.list(resources.pods), []);
  }
};

describe('a temporary Pod', () => {
  const cannotPull = { waiting: { reason: 'ErrImagePull', message: 'unauthorized' } };

  it('is used once its own container runs, whatever a sidecar does', async () => {
    assert.equal(await run(createFakeApi(), 'Pending', { 'istio-proxy': cannotPull, send: { running: {} } }), 7);
  });

  it("is reported with its own container's reason, although a sidecar runs", async () => {
    const sidecar = { 'istio-proxy': { running: {} } };
    await assert.rejects(
      run(createFakeApi(), 'Pending', { ...sidecar, send: cannotPull }),
      /ErrImagePull: unauthorized/,
    );
    const killed = { terminated: { reason: 'OOMKilled' } };
    await assert.rejects(run(createFakeApi(), 'Running', { ...sidecar, send: killed }), /did not start: OOMKilled/);
  });

  it('is reported with the Event that says why its volume is not mounted', async () => {
    const api = createFakeApi();
    api.store.put(resources.events, {
      metadata: { name: 'tool.1', namespace: NAMESPACE },
      involvedObject: { kind: 'Pod', name: 'tool' },
      type: 'Warning',
      message: 'Multi-Attach error for volume "backups"',
    });
    await assert.rejects(run(api, 'Pending', { send: { waiting: { reason: 'ContainerCreating' } } }), /Multi-Attach/);
  });

  for (const [status, reason, message] of [
    [403, 'Forbidden', 'failed quota: team: must specify limits.cpu'],
    [400, 'BadRequest', 'admission webhook "rules" denied the request'],
    [500, 'InternalError', 'failed calling webhook "mesh"'],
  ] as const) {
    it(`that is rejected with ${status} is reported with the API server's reason`, async () => {
      const api = createFakeApi();
      api.store.setAdmission(() => {
        throw new StatusError(status, reason, message);
      });
      await assert.rejects(run(api, '', {}), new RegExp(`It needs a Pod\\. .*${message}`));
    });
  }
});
