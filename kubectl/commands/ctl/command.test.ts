import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { type FakeKube, startFakeKube } from '../../../test/tools/fakes/fake-kube.ts';
import type { CommandContext } from '../../cli/command.ts';
import { ctl } from './command.ts';

let fake: FakeKube;
const namespace = 'team-a';

const member = (cluster: string) => ({
  metadata: { name: `${cluster}-0-a`, namespace, labels: { 'etcd-operator.cozystack.io/cluster': cluster } },
  spec: { containers: [{ name: 'etcd', image: 'example.org/etcd:v3.6.16' }] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [{ name: 'etcd', state: { running: {} } }],
  },
});

const put = (name: string, status: object, spec: object = {}): void => {
  fake.state.put(resources.etcdclusters, { metadata: { name, namespace }, spec: { version: '3.6.16' } });
  fake.state.put(resources.etcdquorums, { metadata: { name, namespace }, spec, status });
  fake.state.put(resources.pods, member(name));
};

before(async () => {
  fake = await startFakeKube();
  fake.state.namespace(namespace);
  put('plain', {});
  put('locked', { authEnabled: true }, { auth: { enabled: true } });
  put('foreign', { authEnabled: true });
});
after(() => fake.close());

const pods = async (): Promise<string[]> =>
  (await fake.kube.list(resources.pods, { namespace })).items.map(({ metadata }) => metadata.name);

/** `run` replaces kubectl. */
const call = (line: string, run: (args: readonly string[]) => Promise<number>, options = {}): Promise<number> => {
  const [name, ...rest] = line.split(' ');
  const ctx: Partial<CommandContext> = {
    canPrompt: false,
    signal: new AbortController().signal,
    now: Date.now,
    pause: startPods,
    readFiles: () => assert.fail('no file is needed'),
    connect: async () => ({
      kube: fake.kube,
      namespace,
      deadlineMs: undefined,
      kubectl: (words) => `kubectl ${words}`,
      metrics: () => assert.fail('no metrics are needed'),
      run,
      read: () => assert.fail('nothing is read by kubectl'),
      stream: () => assert.fail('nothing is read by kubectl'),
      exec: () => assert.fail('nothing is read by kubectl'),
      ask: () => assert.fail('nothing is read by kubectl'),
    }),
  };
  return ctl.run(ctx as CommandContext, { name, rest, options });
};

/** Acts as the kubelet: marks the temporary etcdctl Pod as running. */
const startPods = async (): Promise<void> => {
  const name = (await pods()).find((podName) => podName.includes('etcdctl')) ?? '';
  const running = { status: { phase: 'Running', containerStatuses: [{ name: 'etcdctl', state: { running: {} } }] } };
  await fake.kube.mergePatch({ resource: resources.pods, namespace, name }, running, { subresource: 'status' });
};

describe('kubectl etcd ctl', () => {
  it('runs etcdctl in the Pod of a member, and returns its exit code', async () => {
    let ran: readonly string[] = [];
    const code = await call('plain get a', async (args) => {
      ran = args;
      return 7;
    });
    assert.equal(code, 7);
    assert.deepEqual(ran.slice(0, 4), ['exec', '--container=etcd', 'plain-0-a', '--']);
    assert.deepEqual(ran.slice(-2), ['get', 'a']);
  });

  it('uses a temporary Pod for authentication and long-running commands, and deletes it even after a failure', async () => {
    for (const line of ['locked get a', 'plain watch a']) {
      const running = call(line, async (args) => {
        assert.ok(args.some((arg) => arg.includes('-etcdctl-')));
        assert.ok(!args.some((arg) => arg.includes('password')));
        throw new Error('the connection broke');
      });
      await assert.rejects(running, /the connection broke/);
      assert.deepEqual(await pods(), ['foreign-0-a', 'locked-0-a', 'plain-0-a'], line);
    }
  });

  it('names the missing permission', async () => {
    const never = () => assert.fail('nothing is run');
    const noPods = fake.inject.fault({ plural: 'pods', status: 403, reason: 'Forbidden', times: 1 });
    await assert.rejects(call('plain get a', never), /you lack permission to list pods in namespace team-a/);
    noPods.remove();
    await assert.rejects(call('foreign get a', never), /authentication enabled but no spec\.auth/);
  });

  it('removes an unknown member, but not while old members of a takeover vote', async () => {
    const conditions = [{ type: 'Stalled', status: 'True', reason: 'MemberListUnknownMember' }];
    const conditionDetails = [{ type: 'Stalled', unknownMemberID: 'f1' }];
    const remove = (oldMembers: readonly object[]): Promise<number> => {
      put('plain', { conditions, conditionDetails, takingOver: { oldMembers } });
      return call('plain member remove f1', async () => 0, { write: true });
    };
    assert.equal(await remove([]), 0);
    await assert.rejects(remove([{ id: 'b1', name: 'old-0' }]), /kubectl etcd replace/);
  });

  it('sends no request if it refuses the command', async () => {
    const requestCount = fake.requests.length;
    await assert.rejects(
      call('plain defrag', () => assert.fail()),
      /automatically/,
    );
    assert.equal(fake.requests.length, requestCount);
  });
});
