/** Runs the command while the real controller recovers a cluster of fakes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { type Kube, resources } from '../../../runtime/ports/kube.ts';
import { createHarness, type Harness } from '../../../test/simulated/support/harness.ts';
import type { CommandContext } from '../../cli/command.ts';
import { recover } from './command.ts';

const lose = (harness: Harness, ordinal: number): void => {
  const { name } = harness.podOf(ordinal).metadata;
  harness.remove(resources.persistentvolumeclaims, name);
  harness.remove(resources.pods, name);
};

const withoutQuorum = async (): Promise<Harness> => {
  const harness = createHarness();
  harness.apply({});
  await harness.settled();
  await harness.put('canary', 'alive');
  lose(harness, 0);
  lose(harness, 1);
  await harness.advance(90_000);
  // Fakes complete instantly, so hold them back: the first poll sees the data being copied, and the second an
  // unscheduled member.
  harness.kubelet.holdSeedPods(/./);
  harness.kubelet.makeUnschedulable(/demo-1/);
  return harness;
};

type User = {
  /** The reply to the prompt. Undefined simulates a non-interactive session. */
  readonly answer?: (harness: Harness) => string | Promise<string>;
  readonly options?: Readonly<Record<string, unknown>>;
  /** Presses Ctrl-C when this is printed. */
  readonly leavesAt?: RegExp;
  /** Modifies the EtcdQuorum that the command reads until the second pause is over. */
  readonly atFirst?: (quorum: EtcdQuorum) => EtcdQuorum;
};

const withQuorumOverride = (kube: Kube, change: () => User['atFirst']): Kube => ({
  ...kube,
  get: async (ref, options) => {
    const found = await kube.get(ref, options);
    const changed = ref.resource.plural === 'etcdquorums' ? change() : undefined;
    return changed === undefined ? found : (changed(found as unknown as EtcdQuorum) as unknown as typeof found);
  },
});

const run = async (harness: Harness, { answer, options = {}, leavesAt, atFirst }: User = {}) => {
  const ended = new AbortController();
  let printed = '';
  let pauses = 0;
  const ctx: Partial<CommandContext> = {
    page: { width: 200, colours: false },
    output: 'text',
    canPrompt: answer !== undefined,
    signal: ended.signal,
    now: harness.clock.now,
    pause: async (ms) => {
      await harness.advance(ms);
      pauses += 1;
      harness.kubelet.holdSeedPods(undefined);
      if (pauses === 2) harness.kubelet.makeUnschedulable(undefined);
    },
    print: (text) => {
      printed += `${text}\n`;
      if (leavesAt?.test(text)) ended.abort();
    },
    printError: (text) => {
      printed += `${text}\n`;
    },
    ask: async () => await answer?.(harness),
    readFiles: () => assert.fail('no file is needed'),
    connect: async () => ({
      kube: withQuorumOverride(harness.server.kube, () => (pauses < 2 ? atFirst : undefined)),
      namespace: 'team-a',
      deadlineMs: undefined,
      kubectl: (rest) => `kubectl ${rest}`,
      metrics: () => assert.fail('no metrics are needed'),
      run: () => assert.fail('kubectl is not needed'),
      read: () => assert.fail('kubectl is not needed'),
      stream: () => assert.fail('kubectl is not needed'),
      exec: () => assert.fail('kubectl is not needed'),
      ask: () => assert.fail('kubectl is not needed'),
    }),
  };
  const code = await recover.run(ctx as CommandContext, { name: 'demo', rest: [], options });
  return { code, printed };
};

const clusterID = ({ quorum }: Harness): string => quorum?.status?.clusterID ?? '';
const specRecovery = ({ etcdCluster }: Harness) => etcdCluster?.spec.recovery;

describe('kubectl etcd recover', () => {
  it('recovers the cluster after the user types the cluster ID', async () => {
    const harness = await withoutQuorum();
    const lost = clusterID(harness);
    const { code, printed } = await run(harness, { answer: clusterID });
    assert.equal(code, 0);
    const order = [
      /1\. Bring the other members back/,
      /demo-1: VolumeLost/,
      /2\. Review the surviving data.*\n.*\n +demo-2 +member +\d+ +- +only writes after revision/,
      /3\. Only if their data is permanently lost/,
      /Updated the EtcdCluster's spec: recovery: \{survivor: demo-2/,
      /The operator is copying the survivor's data/,
      /The operator is adding the other members: 2\/3 serving/,
      /demo has quorum\. .* recovered from member demo-2/,
    ];
    const positions = order.map((pattern) => printed.search(pattern));
    assert.ok(!positions.includes(-1), printed);
    assert.deepEqual(
      positions.toSorted((a, b) => a - b),
      positions,
    );
    assert.notEqual(clusterID(harness), lost);
    assert.equal(await harness.read('canary'), 'alive');
    harness.close();
  });

  it('can be interrupted and resumed', async () => {
    const harness = await withoutQuorum();
    const first = await run(harness, { answer: clusterID, leavesAt: /The operator is copying/ });
    assert.equal(first.code, 3);
    assert.match(first.printed, /You can exit with Ctrl-C/);
    const second = await run(harness, { answer: () => assert.fail('the user has already confirmed') });
    assert.equal(second.code, 0, second.printed);
    assert.doesNotMatch(second.printed, /3\. Only if/);
    harness.close();
  });

  it('writes nothing without a terminal, after a wrong reply, or if Argo CD manages the EtcdCluster', async () => {
    const harness = await withoutQuorum();
    const silent = await run(harness);
    assert.deepEqual([silent.code, specRecovery(harness)], [3, undefined]);
    assert.match(silent.printed, /recovery: \{survivor: demo-2/);
    for (const answer of ['', 'yes']) {
      const { printed } = await run(harness, { answer: () => answer });
      assert.match(printed, /Nothing was changed/);
    }
    harness.change(resources.etcdclusters, 'demo', ({ metadata }) => {
      metadata.annotations = { 'argocd.argoproj.io/tracking-id': 'prod:x' };
    });
    const kept = await run(harness, { options: { yes: true } });
    assert.match(
      kept.printed,
      /Argo CD \(prod\) manages this EtcdCluster, so add this line to the spec that it applies/,
    );
    assert.deepEqual([kept.code, specRecovery(harness)], [3, undefined]);
    harness.close();
  });

  it('writes nothing if the members come back during the prompt', async () => {
    const harness = createHarness();
    harness.apply({});
    await harness.settled();
    for (const node of ['node-1', 'node-2']) harness.kubelet.loseNode(node);
    await harness.advance(90_000);
    const { code, printed } = await run(harness, {
      answer: async () => {
        const id = clusterID(harness);
        for (const node of ['node-1', 'node-2']) harness.kubelet.restoreNode(node);
        await harness.settled();
        return id;
      },
    });
    assert.match(printed, /The cluster state changed during the prompt, so nothing was written/);
    assert.deepEqual([code, specRecovery(harness)], [0, undefined]);
    harness.close();
  });

  it('offers no recovery in the first minute, while members may still come back', async () => {
    const harness = createHarness();
    harness.apply({});
    await harness.settled();
    for (const node of ['node-1', 'node-2']) harness.kubelet.loseNode(node);
    await harness.advance(30_000);
    const { printed } = await run(harness);
    assert.match(printed, /Wait: they may still come back on their own/);
    assert.doesNotMatch(printed, /acceptDataLoss/);
    const { printed: later } = await run(harness, { answer: () => '' });
    assert.match(later, /they may still come back on their own.*3\. Only if/s);
    harness.close();
  });

  it('waits for the offer after "etcdctl member add", and recovers', async () => {
    const harness = createHarness();
    harness.apply({ replicas: 1 });
    await harness.settled();
    await harness.put('canary', 'alive');
    harness.etcd.addVoter(harness.kubelet.clientURL(harness.podOf(0).metadata.name), 'http://extra:2380');
    await harness.advance(20_000);
    const { code, printed } = await run(harness, { options: { yes: true, from: 'demo-0' }, leavesAt: /Stopped/ });
    assert.equal(code, 0, printed);
    assert.equal(await harness.read('canary'), 'alive');
    harness.close();
  });

  it('stops waiting if no recovery is offered', async () => {
    const harness = createHarness();
    harness.apply({});
    await harness.settled();
    for (const node of ['node-1', 'node-2']) harness.kubelet.loseNode(node);
    await harness.advance(30_000);
    harness.crashFor(3_600_000);
    const { code, printed } = await run(harness, { options: { yes: true } });
    assert.match(printed, /Stopped waiting: there is no recovery to confirm yet/);
    assert.notEqual(code, 0);
    harness.close();
  });

  it('accepts only a source that the operator offers', async () => {
    const harness = await withoutQuorum();
    await assert.rejects(
      run(harness, { options: { yes: true, from: 'demo-1' } }),
      /Cannot recover from demo-1\. The available options are: recovery: \{survivor: demo-2/,
    );
    assert.equal(specRecovery(harness), undefined);
    harness.close();
  });

  it('waits for a slow member even if the operator offers a snapshot', async () => {
    const harness = await withoutQuorum();
    const line = `recovery: {snapshot: "nightly", clusterID: "${clusterID(harness)}", acceptDataLoss: true}`;
    const withoutMember = (quorum: EtcdQuorum): EtcdQuorum => {
      const { survivors: _, ...status } = quorum.status ?? {};
      const recoveryOptions = [{ description: 'go back:', spec: line, snapshot: 'nightly' }];
      return { ...quorum, status: { ...status, conditionDetails: [{ type: 'Available', recoveryOptions }] } };
    };
    const { code, printed } = await run(harness, { options: { yes: true }, atFirst: withoutMember });
    assert.match(printed, /3\. Wait for demo-2 to respond/);
    assert.deepEqual(
      [code, specRecovery(harness)?.survivor, specRecovery(harness)?.snapshot],
      [0, 'demo-2', undefined],
    );
    harness.close();
  });

  it('explains how to renew a confirmation that predates the quorum loss', async () => {
    const harness = createHarness();
    harness.apply({});
    await harness.settled();
    harness.edit({ recovery: { survivor: 'demo-2', clusterID: clusterID(harness), acceptDataLoss: true } });
    await harness.settled();
    lose(harness, 0);
    lose(harness, 1);
    await harness.advance(90_000);
    const { printed, code } = await run(harness, { options: { yes: true } });
    assert.match(printed, /kubectl patch etcdcluster demo --type=merge -p '\{"spec":\{"recovery":null\}\}'/);
    assert.equal(code, 3);
    harness.close();
  });
});
