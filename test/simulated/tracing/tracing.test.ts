import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { otlpTracing } from '../../../runtime/adapters/otel/otlp-tracing.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type MemoryTrace, memoryTracing } from '../../tools/otlp/memory.ts';
import { formatTrace, startOtlpReceiver } from '../../tools/otlp/receiver.ts';
import { bootstrappedWithTls } from '../certificates/tls-secrets.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';
import { authOn, setRootPassword } from '../users/auth.crashes.ts';

const parent = { traceId: '4bf92f3577b34da6a3ce929d0e0e4736', spanId: '00f067aa0ba902b7' };

const traced = (spec: Record<string, unknown> = {}) => {
  const tracing = memoryTracing();
  const harness = createHarness({ tracing });
  harness.apply(spec);
  return { harness, tracing };
};
const names = ({ steps }: MemoryTrace): string[] => steps.map(({ span }) => span.name);
const actions = (trace: MemoryTrace): string[] => names(trace).filter((name) => name !== 'Wait');
const calls = ({ steps }: MemoryTrace): string[] => steps.flatMap(({ calls: made }) => made.map(({ name }) => name));
const annotate = (harness: Harness, annotations: Record<string, string>): void =>
  harness.change(resources.etcdclusters, CLUSTER, (etcdCluster) => {
    etcdCluster.metadata.annotations = annotations;
  });

describe('the trace of a change', () => {
  it('covers the bootstrap from the recorded attempt until the last member is serving', async () => {
    const { harness, tracing } = traced();
    await harness.settled();
    assert.equal(tracing.traces.length, 1);
    const [trace] = tracing.traces;
    assert.ok(trace);
    assert.equal(trace.name, 'Bootstrap');
    assert.equal(trace.ends, 1);
    assert.equal(trace.attributes['etcd_operator.change.outcome'], 'formed');
    assert.equal(trace.startMs, Date.parse(harness.quorum?.status?.bootstrap?.startedAt ?? ''));
    const steps = actions(trace);
    assert.equal(steps[0], 'RecordAttempt');
    assert.ok(
      steps.indexOf('BringUp') < steps.indexOf('RecordClusterID') &&
        steps.indexOf('RecordClusterID') < steps.lastIndexOf('OpenToClients'),
    );
    harness.close();
  });

  it('covers the defragmentation of one member, from the etcd call until it is serving again', async () => {
    const { harness, tracing } = traced({ replicas: 1 });
    await harness.settled();
    requestDefrag(harness, 'now', { rule: { all: true } });
    await harness.until((now) => now.get(defragKind, 'now')?.status?.phase === 'Complete', 'the run is complete');
    await harness.settled();
    const trace = tracing.traces.at(-1);
    assert.ok(trace);
    assert.deepEqual([trace.name, trace.ends, actions(trace)], ['Defragment', 1, ['DefragmentAsked']]);
    assert.ok(
      calls(trace).some((name) => name.endsWith('/Defragment')),
      calls(trace).join(),
    );
    assert.equal(trace.attributes['etcd_operator.change.outcome'], 'serving');
    harness.close();
  });

  it('exports a scale-up over OTLP with its steps in order, under the parent span that the EtcdCluster names', async () => {
    const receiver = await startOtlpReceiver();
    process.env.OTEL_EXPORTER_OTLP_ENDPOINT = receiver.url;
    const tracing = otlpTracing({ version: '0', resource: {}, onError: assert.fail });
    const harness = createHarness({ tracing });
    try {
      harness.apply({ replicas: 1 });
      await harness.settled();
      annotate(harness, { 'etcd-operator.cozystack.io/traceparent': `00-${parent.traceId}-${parent.spanId}-01` });
      harness.edit({ replicas: 2 });
      await harness.settled();
      await tracing.close();
      const spans = receiver.spans.filter(({ traceId }) => traceId === parent.traceId);
      const [root, ...others] = spans.filter(({ parentSpanId }) => parentSpanId === parent.spanId);
      assert.equal(others.length, 0, 'one change');
      assert.ok(root);
      assert.equal(root.name, 'AddMember');
      assert.equal(root.attributes['etcd_operator.change.outcome'], 'joined');
      assert.equal(root.attributes['k8s.namespace.name'], 'team-a');
      const steps = spans
        .filter((span) => span.parentSpanId === root.spanId)
        .toSorted((a, b) => Number(a.startNs - b.startNs))
        .map(({ name }) => name)
        .filter((name) => name !== 'Wait');
      const milestones = [
        'BeginOperation',
        'AddLearner',
        'BringUp',
        'Configure',
        'Promote',
        'OpenToClients',
        'EndOperation',
      ];
      assert.deepEqual(
        steps.filter((name) => milestones.includes(name)).filter((name, i, all) => name !== all[i - 1]),
        milestones,
        formatTrace(spans),
      );
      const add = spans.find(({ name }) => name === 'etcdserverpb.Cluster/MemberAdd');
      assert.equal(add?.kind, 'client');
      assert.equal(add?.attributes['rpc.system.name'], 'grpc');
      assert.equal(add?.attributes['server.port'], 2379);
      assert.equal(spans.find(({ spanId }) => spanId === add?.parentSpanId)?.name, 'AddLearner');
      for (const span of spans) {
        assert.ok(
          span.startNs >= root.startNs && span.endNs <= root.endNs,
          `${span.name} is within the span of its change`,
        );
      }
    } finally {
      harness.close();
      delete process.env.OTEL_EXPORTER_OTLP_ENDPOINT;
      await receiver.close();
    }
  });

  it('continues in the next process when the controller crashes before some of its writes', async () => {
    const { harness, tracing } = traced({ replicas: 1 });
    await harness.settled();
    harness.edit({ replicas: 2 });
    let writes = 0;
    harness.intercept(async (call, proceed) => {
      if (call.writes && tracing.traces.length > 1) {
        writes += 1;
        if (writes % 3 === 2) harness.crash();
      }
      return proceed();
    });
    await harness.settled();
    assert.ok(harness.starts > 2, 'the controller crashed more than once');
    const adds = tracing.traces.filter(({ name }) => name === 'AddMember');
    assert.equal(adds.length, 1, 'one trace');
    assert.deepEqual(
      harness.quorum?.status?.pastChanges?.map(({ kind, traceID }) => [kind, traceID]),
      [['AddMember', adds[0]?.traceId]],
    );
    assert.equal(adds[0]?.attributes['etcd_operator.change.outcome'], 'joined');
    assert.deepEqual(harness.violations, []);
    harness.close();
  });

  it('has a single step, with the number of attempts, for a promotion that etcd rejects several times', async () => {
    const { harness, tracing } = traced({ replicas: 1 });
    await harness.settled();
    let refusals = 0;
    harness.intercept(async (call, proceed) => {
      if (call.what !== 'memberPromote' || refusals >= 5) return proceed();
      refusals += 1;
      throw new EtcdError({
        reason: 'LearnerNotReady',
        operation: 'memberPromote',
        url: 'http://10.0.0.1:2379',
        detail: 'not in sync',
        mayHaveHappened: false,
      });
    });
    harness.edit({ replicas: 2 });
    await harness.settled();
    const trace = tracing.traces.find(({ name }) => name === 'AddMember');
    const promotions = trace?.steps.filter(({ span }) => span.name === 'Promote') ?? [];
    assert.equal(promotions.length, 1);
    assert.equal(promotions[0]?.span.attributes['etcd_operator.attempts'], 6);
    const made = promotions[0]?.calls.filter(({ name }) => name.endsWith('MemberPromote')).map(({ error }) => error);
    assert.deepEqual(made, ['LearnerNotReady', undefined], 'identical errors are recorded once');
    harness.close();
  });

  it('exists for each removal, replacement, restart, rollout, pause and resume', async () => {
    const { harness, tracing } = traced();
    await harness.settled();
    const since = (): MemoryTrace[] => tracing.traces.slice(before);
    let before = tracing.traces.length;
    const finishedChanges = async (): Promise<string[]> => {
      await harness.settled();
      const found = since().map(
        ({ name, ends, attributes }) => `${name} ${ends === 1 ? attributes['etcd_operator.change.outcome'] : ends}`,
      );
      before = tracing.traces.length;
      return found;
    };
    harness.remove(resources.pods, harness.podOf(1).metadata.name);
    assert.deepEqual(await finishedChanges(), ['Restart serving']);
    harness.kubelet.kill(harness.podOf(2).metadata.name);
    assert.deepEqual(await finishedChanges(), ['Restart serving']);
    harness.edit({ options: { autoCompactionRetention: '2h' } });
    assert.deepEqual(await finishedChanges(), ['Rollout serving', 'Rollout serving', 'Rollout serving']);
    harness.edit({ version: '3.6.17' });
    const upgrades = await finishedChanges();
    assert.ok(upgrades.length === 3 && upgrades.every((change) => change === 'Upgrade serving'), upgrades.join());
    const first = harness.member(0).metadata.uid;
    harness.remove(resources.etcdmembers, `${CLUSTER}-0`);
    await harness.until(
      () => harness.get(resources.etcdmembers, `${CLUSTER}-0`)?.metadata.uid !== first,
      'the EtcdMember is recreated',
    );
    assert.deepEqual(await finishedChanges(), [
      'AddMember joined',
      'ReplaceMember emptied',
      'AddMember joined',
      'RemoveMember removed',
    ]);
    harness.edit({ replicas: 2 });
    assert.deepEqual(await finishedChanges(), ['RemoveMember removed']);
    harness.edit({ replicas: 0 });
    await harness.until(
      ({ pods, quorum }) => pods.length === 0 && quorum?.status?.phase === 'Paused',
      'the cluster is paused',
    );
    harness.edit({ replicas: 2 });
    assert.deepEqual(await finishedChanges(), ['Pause stopped', 'Resume serving']);
    assert.deepEqual(harness.changes.length, tracing.traces.length, 'the metrics count the same changes');
    harness.close();
  });

  it('ends for a deletion when no object is left', async () => {
    const { harness, tracing } = traced({ replicas: 1 });
    await harness.settled();
    harness.remove(resources.etcdclusters, CLUSTER);
    await harness.until(({ members, quorum }) => members.length === 0 && quorum === undefined, 'the cluster is gone');
    await harness.advance(5_000);
    const trace = tracing.traces.at(-1);
    assert.equal(trace?.name, 'Deletion');
    assert.equal(trace?.attributes['etcd_operator.change.outcome'], 'deleted');
    assert.equal(harness.changes.at(-1), 'Deletion deleted');
    harness.close();
  });

  it('has no parent if the annotation is not a valid traceparent, and the change still proceeds', async () => {
    const { harness, tracing } = traced({ replicas: 1 });
    annotate(harness, { traceparent: 'nonsense' });
    await harness.settled();
    assert.equal(tracing.traces[0]?.parent, undefined);
    assert.equal(tracing.traces[0]?.attributes['etcd_operator.change.outcome'], 'formed');
    harness.close();
  });

  it('records the address of each call but never its payload', async () => {
    const { harness, tracing } = traced({ replicas: 1 });
    await harness.settled();
    const [trace] = tracing.traces;
    assert.ok(trace);
    const made = trace.steps.flatMap((step) => step.calls);
    const pod = made.find(({ name }) => name === 'POST /api/v1/namespaces/{namespace}/pods');
    assert.equal(pod?.attributes['k8s.pod.name'], harness.podOf(0).metadata.name);
    assert.equal(pod?.attributes['server.address'], '10.96.0.1');
    assert.ok(
      calls(trace).includes(
        'PATCH /apis/etcd-operator.cozystack.io/v1alpha2/namespaces/{namespace}/etcdquorums/{name}/status',
      ),
    );
    const config = harness.podOf(0).metadata.annotations?.['etcd-operator.cozystack.io/config'] ?? '';
    assert.ok(config.length > 100);
    for (const { attributes } of [...made, ...trace.steps.map(({ span }) => span)]) {
      for (const value of Object.values(attributes)) assert.ok(!String(value).includes('initial-cluster:'));
    }
    harness.close();
  });

  it('costs no calls if tracing is disabled', async () => {
    const run = async (tracing?: ReturnType<typeof memoryTracing>): Promise<Harness> => {
      const harness = createHarness(tracing === undefined ? {} : { tracing });
      harness.apply({});
      await harness.settled();
      harness.edit({ replicas: 4 });
      await harness.settled();
      harness.close();
      return harness;
    };
    const untraced = await run();
    const withTracing = await run(memoryTracing());
    assert.deepEqual(withTracing.writes, untraced.writes, 'tracing causes no writes');
    // The EtcdCluster is read once for each of the two changes.
    assert.equal(withTracing.calls - untraced.calls, 2);
    assert.deepEqual(
      untraced.changes,
      ['Bootstrap formed', 'AddMember joined'],
      'changes are counted without tracing, too',
    );
  });

  it('contains no password, even though some of its calls use one', async () => {
    const tracing = memoryTracing();
    const harness = createHarness({ tracing });
    setRootPassword(harness, 'sesame-one');
    await bootstrappedWithTls(harness);
    harness.edit(authOn);
    await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
    setRootPassword(harness, 'sesame-two');
    harness.edit({ replicas: 4 });
    await harness.settled();
    const text = JSON.stringify(tracing.traces, (_, value: unknown) =>
      typeof value === 'bigint' ? String(value) : value,
    );
    assert.ok(text.includes('MemberAdd'));
    for (const word of ['sesame-one', 'sesame-two']) {
      assert.ok(!text.includes(word) && !text.includes(Buffer.from(word).toString('base64')), word);
    }
    harness.close();
  });
});
