/** Runs the command while the real controller recovers a cluster of fakes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { type Kube, resources } from '../../../runtime/ports/kube.ts';
import { openStage, type Stage } from '../../../test/controllers/stage.ts';
import type { CommandContext } from '../../cli/command.ts';
import { recover } from './command.ts';

const lose = (stage: Stage, ordinal: number): void => {
  const { name } = stage.podOf(ordinal).metadata;
  stage.remove(resources.persistentvolumeclaims, name);
  stage.remove(resources.pods, name);
};

const withoutQuorum = async (): Promise<Stage> => {
  const stage = openStage();
  stage.apply({});
  await stage.settled();
  await stage.put('canary', 'alive');
  lose(stage, 0);
  lose(stage, 1);
  await stage.pass(90_000);
  // Fakes complete instantly, so hold them back: the first poll sees the data being copied, and the second an
  // unscheduled member.
  stage.kubelet.hold(/./);
  stage.kubelet.refuse(/demo-1/);
  return stage;
};

type Person = {
  /** The reply to the prompt. Undefined simulates a non-interactive session. */
  readonly answer?: (stage: Stage) => string | Promise<string>;
  readonly options?: Readonly<Record<string, unknown>>;
  /** Presses Ctrl-C when this is printed. */
  readonly leavesAt?: RegExp;
  /** Modifies the EtcdQuorum that the command reads until the second pause is over. */
  readonly atFirst?: (quorum: EtcdQuorum) => EtcdQuorum;
};

const asAtFirst = (kube: Kube, change: () => Person['atFirst']): Kube => ({
  ...kube,
  get: async (ref, options) => {
    const found = await kube.get(ref, options);
    const changed = ref.resource.plural === 'etcdquorums' ? change() : undefined;
    return changed === undefined ? found : (changed(found as unknown as EtcdQuorum) as unknown as typeof found);
  },
});

const run = async (stage: Stage, { answer, options = {}, leavesAt, atFirst }: Person = {}) => {
  const ended = new AbortController();
  let printed = '';
  let pauses = 0;
  const ctx: Partial<CommandContext> = {
    page: { width: 200, colours: false },
    output: 'text',
    canAsk: answer !== undefined,
    signal: ended.signal,
    now: stage.clock.now,
    pause: async (ms) => {
      await stage.pass(ms);
      pauses += 1;
      stage.kubelet.hold(undefined);
      if (pauses === 2) stage.kubelet.refuse(undefined);
    },
    print: (text) => {
      printed += `${text}\n`;
      if (leavesAt?.test(text)) ended.abort();
    },
    ask: async () => await answer?.(stage),
    readText: () => assert.fail('no file is needed'),
    connect: async () => ({
      kube: asAtFirst(stage.server.kube, () => (pauses < 2 ? atFirst : undefined)),
      namespace: 'team-a',
      deadlineMs: undefined,
      kubectl: (rest) => `kubectl ${rest}`,
      metrics: () => assert.fail('no metrics are needed'),
      run: () => assert.fail('kubectl is not needed'),
      read: () => assert.fail('kubectl is not needed'),
      stream: () => assert.fail('kubectl is not needed'),
      ask: () => assert.fail('kubectl is not needed'),
    }),
  };
  const code = await recover.run(ctx as CommandContext, { name: 'demo', rest: [], options });
  return { code, printed };
};

const clusterID = ({ quorum }: Stage): string => quorum?.status?.clusterID ?? '';
const consent = ({ etcdCluster }: Stage) => etcdCluster?.spec.recovery;

describe('kubectl etcd recover', () => {
  it('recovers the cluster after the user types the cluster ID', async () => {
    const stage = await withoutQuorum();
    const lost = clusterID(stage);
    const { code, printed } = await run(stage, { answer: clusterID });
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
    const places = order.map((words) => printed.search(words));
    assert.ok(!places.includes(-1), printed);
    assert.deepEqual(
      places.toSorted((a, b) => a - b),
      places,
    );
    assert.notEqual(clusterID(stage), lost);
    assert.equal(await stage.read('canary'), 'alive');
    stage.close();
  });

  it('can be interrupted and resumed', async () => {
    const stage = await withoutQuorum();
    const first = await run(stage, { answer: clusterID, leavesAt: /The operator is copying/ });
    assert.equal(first.code, 3);
    assert.match(first.printed, /You can exit with Ctrl-C/);
    const second = await run(stage, { answer: () => assert.fail('the user has already confirmed') });
    assert.equal(second.code, 0, second.printed);
    assert.doesNotMatch(second.printed, /3\. Only if/);
    stage.close();
  });

  it('writes nothing without a terminal, after a wrong reply, or if Argo CD manages the EtcdCluster', async () => {
    const stage = await withoutQuorum();
    const silent = await run(stage);
    assert.deepEqual([silent.code, consent(stage)], [3, undefined]);
    assert.match(silent.printed, /recovery: \{survivor: demo-2/);
    for (const answer of ['', 'yes']) {
      const { printed } = await run(stage, { answer: () => answer });
      assert.match(printed, /Nothing was changed/);
    }
    stage.change(resources.etcdclusters, 'demo', ({ metadata }) => {
      metadata.annotations = { 'argocd.argoproj.io/tracking-id': 'prod:x' };
    });
    const kept = await run(stage, { options: { yes: true } });
    assert.match(kept.printed, /Argo CD \(prod\) manages this EtcdCluster, so add this line to its spec in Git/);
    assert.deepEqual([kept.code, consent(stage)], [3, undefined]);
    stage.close();
  });

  it('writes nothing if the members come back during the prompt', async () => {
    const stage = openStage();
    stage.apply({});
    await stage.settled();
    for (const node of ['node-1', 'node-2']) stage.kubelet.loseNode(node);
    await stage.pass(90_000);
    const { code, printed } = await run(stage, {
      answer: async () => {
        const id = clusterID(stage);
        for (const node of ['node-1', 'node-2']) stage.kubelet.restoreNode(node);
        await stage.settled();
        return id;
      },
    });
    assert.match(printed, /The cluster state changed during the prompt, so nothing was written/);
    assert.deepEqual([code, consent(stage)], [0, undefined]);
    stage.close();
  });

  it('offers no recovery in the first minute, while members may still come back', async () => {
    const stage = openStage();
    stage.apply({});
    await stage.settled();
    for (const node of ['node-1', 'node-2']) stage.kubelet.loseNode(node);
    await stage.pass(30_000);
    const { printed } = await run(stage);
    assert.match(printed, /Wait: they may still come back on their own/);
    assert.doesNotMatch(printed, /acceptDataLoss/);
    const { printed: later } = await run(stage, { answer: () => '' });
    assert.match(later, /they may still come back on their own.*3\. Only if/s);
    stage.close();
  });

  it('accepts only a source that the operator offers', async () => {
    const stage = await withoutQuorum();
    await assert.rejects(
      run(stage, { options: { yes: true, from: 'demo-1' } }),
      /Cannot recover from demo-1\. The available options are: recovery: \{survivor: demo-2/,
    );
    assert.equal(consent(stage), undefined);
    stage.close();
  });

  it('waits for a slow member even if the operator offers a snapshot', async () => {
    const stage = await withoutQuorum();
    const line = `recovery: {snapshot: "nightly", clusterID: "${clusterID(stage)}", acceptDataLoss: true}`;
    const withoutMember = (quorum: EtcdQuorum): EtcdQuorum => {
      const { survivors: _, ...status } = quorum.status ?? {};
      const recoveryOptions = [{ description: 'go back:', spec: line, snapshot: 'nightly' }];
      return { ...quorum, status: { ...status, conditionDetails: [{ type: 'Available', recoveryOptions }] } };
    };
    const { code, printed } = await run(stage, { options: { yes: true }, atFirst: withoutMember });
    assert.match(printed, /3\. Wait for demo-2 to respond/);
    assert.deepEqual([code, consent(stage)?.survivor, consent(stage)?.snapshot], [0, 'demo-2', undefined]);
    stage.close();
  });

  it('explains how to renew a confirmation that predates the quorum loss', async () => {
    const stage = openStage();
    stage.apply({});
    await stage.settled();
    stage.edit({ recovery: { survivor: 'demo-2', clusterID: clusterID(stage), acceptDataLoss: true } });
    await stage.settled();
    lose(stage, 0);
    lose(stage, 1);
    await stage.pass(90_000);
    const { printed, code } = await run(stage, { options: { yes: true } });
    assert.match(printed, /kubectl patch etcdcluster demo --type merge -p '\{"spec":\{"recovery":null\}\}'/);
    assert.equal(code, 3);
    stage.close();
  });
});
