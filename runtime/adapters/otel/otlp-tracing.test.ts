import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { formatTrace, type OtlpReceiver, startOtlpReceiver } from '../../../test/tools/otlp/receiver.ts';
import type { OtlpSettings } from './otlp-tracing.ts';
import { isTracingEnabled, tracingFromEnv } from './tracing-from-env.ts';

const traceId = '4bf92f3577b34da6a3ce929d0e0e4736';
const spanId = '00f067aa0ba902b7';

describe('tracing', () => {
  const endpoint = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318' };
  it('is enabled by an endpoint for all signals or for traces', () => {
    assert.equal(isTracingEnabled({}), false);
    assert.equal(isTracingEnabled({ OTEL_EXPORTER_OTLP_ENDPOINT: ' ' }), false);
    assert.equal(isTracingEnabled(endpoint), true);
    assert.equal(isTracingEnabled({ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://collector:4318/v1/traces' }), true);
  });
  it('is disabled by either of the two OpenTelemetry switches', () => {
    assert.equal(isTracingEnabled({ ...endpoint, OTEL_SDK_DISABLED: 'true' }), false);
    assert.equal(isTracingEnabled({ ...endpoint, OTEL_TRACES_EXPORTER: 'none' }), false);
    assert.equal(isTracingEnabled({ ...endpoint, OTEL_TRACES_EXPORTER: 'otlp' }), true);
  });
});

describe('traces over OTLP', () => {
  let receiver: OtlpReceiver;
  const before = { ...process.env };
  const errors: string[] = [];
  const settings: OtlpSettings = {
    version: '1.2.3',
    resource: { 'service.name': 'etcd-operator-runtime', 'service.instance.id': 'pod-a' },
    onError: (message: string) => void errors.push(message),
  };
  const start = async (env: Record<string, string> = {}) => {
    Object.assign(process.env, { OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url, ...env });
    const tracing = await tracingFromEnv(process.env, settings);
    assert.ok(tracing);
    return tracing;
  };
  const root = (startMs: number) => ({
    traceId,
    spanId,
    name: 'AddMember',
    startMs,
    attributes: { 'k8s.namespace.name': 'team-a' },
  });
  const at = 1_900_000_000_000.25;

  beforeEach(async () => {
    errors.length = 0;
    receiver = await startOtlpReceiver();
  });
  afterEach(async () => {
    for (const key of Object.keys(process.env)) if (key.startsWith('OTEL_')) delete process.env[key];
    Object.assign(process.env, before);
    await receiver.close();
  });

  it('keep the given IDs and times, so that another process can continue them', async () => {
    const tracing = await start();
    const trace = tracing.open(root(at));
    assert.equal(trace.traceId, traceId);
    trace.add({ name: 'Promote', kind: 'internal', startMs: at + 10, endMs: at + 30.5, attributes: { attempts: 2 } }, [
      { name: 'rpc', kind: 'client', startMs: at + 11, endMs: at + 12, attributes: { ok: true }, error: 'Timeout' },
    ]);
    trace.end(at + 50, { outcome: 'joined' });
    await tracing.close();
    assert.equal(formatTrace(receiver.spans), 'AddMember\n  Promote\n    rpc');
    const [first, step, call] = ['AddMember', 'Promote', 'rpc'].map((name) =>
      receiver.spans.find((span) => span.name === name),
    );
    assert.deepEqual([first?.traceId, first?.spanId, first?.parentSpanId], [traceId, spanId, '']);
    assert.equal(first?.startNs, 1_900_000_000_000_250_000n);
    assert.equal(first?.endNs, 1_900_000_000_050_250_000n);
    assert.deepEqual(first?.attributes, { 'k8s.namespace.name': 'team-a', outcome: 'joined' });
    assert.equal(step?.endNs, 1_900_000_000_030_750_000n);
    assert.deepEqual(step?.attributes, { attempts: 2 });
    assert.equal(call?.kind, 'client');
    assert.equal(call?.failed, true);
    assert.deepEqual(call?.attributes, { ok: true, 'error.type': 'Timeout' });
    assert.equal(receiver.requests[0]?.path, '/v1/traces');
    assert.equal(receiver.requests[0]?.headers['content-type'], 'application/x-protobuf');
  });

  it('can start before this process did', async () => {
    const tracing = await start();
    const startMs = Date.now() - 3_600_000;
    tracing.open(root(startMs)).end(startMs + 5, {});
    await tracing.close();
    assert.equal(receiver.spans[0]?.startNs, BigInt(startMs) * 1_000_000n);
  });

  it('can be continued by another process that has only the IDs', async () => {
    const first = await start();
    first.open(root(at)).add({ name: 'BeginOperation', kind: 'internal', startMs: at, endMs: at, attributes: {} }, []);
    await first.close();
    const second = await start();
    const trace = second.open(root(at));
    trace.add({ name: 'Promote', kind: 'internal', startMs: at + 5, endMs: at + 6, attributes: {} }, []);
    trace.end(at + 10, {});
    await second.close();
    assert.equal(formatTrace(receiver.spans), 'AddMember\n  BeginOperation\n  Promote');
    assert.equal(new Set(receiver.spans.map((span) => span.traceId)).size, 1);
    assert.equal(receiver.spans.length, 3, 'the root span was exported once');
  });

  it("join a parent's trace, and are not exported if the parent is not sampled", async () => {
    const parent = { traceId: '1'.repeat(32), spanId: '2'.repeat(16) };
    const tracing = await start();
    tracing.open({ ...root(at), parent: { ...parent, sampled: true } }).end(at + 1, {});
    tracing.open({ ...root(at), spanId: '3'.repeat(16), parent: { ...parent, sampled: false } }).end(at + 1, {});
    await tracing.close();
    assert.equal(receiver.spans.length, 1);
    const [span] = receiver.spans;
    assert.deepEqual([span?.traceId, span?.spanId, span?.parentSpanId], [parent.traceId, spanId, parent.spanId]);
  });

  it('take the resource and headers from the standard variables', async () => {
    const named = await start({
      OTEL_SERVICE_NAME: 'my-runtime',
      OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=prod',
      OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Bearer%20sesame',
    });
    named.open(root(at)).end(at + 1, {});
    await named.close();
    const { resource } = receiver.spans[0] ?? {};
    assert.equal(resource?.['service.name'], 'my-runtime');
    assert.equal(resource?.['service.version'], '1.2.3');
    assert.equal(resource?.['service.instance.id'], 'pod-a');
    assert.equal(resource?.['deployment.environment.name'], 'prod');
    assert.equal(receiver.requests[0]?.headers.authorization, 'Bearer sesame');
  });

  for (const [sampler, ratio, parentSampled, exported] of [
    ['always_off', '', true, 0],
    ['always_on', '', false, 1],
    ['traceidratio', '0', true, 0],
    ['traceidratio', '', false, 1],
    ['parentbased_traceidratio', '0', true, 1],
    ['parentbased_always_off', '', undefined, 0],
    ['', '', false, 0],
    ['xray', '', false, 0],
    ['xray', '', undefined, 1],
  ] as const) {
    it(`export ${exported} with the sampler "${sampler}" at "${ratio}" if the parent's flag is ${parentSampled}`, async () => {
      const tracing = await start({ OTEL_TRACES_SAMPLER: sampler, OTEL_TRACES_SAMPLER_ARG: ratio });
      const parent = parentSampled === undefined ? {} : { parent: { traceId, spanId, sampled: parentSampled } };
      tracing.open({ ...root(at), ...parent }).end(at + 1, {});
      await tracing.close();
      assert.equal(receiver.spans.length, exported);
      assert.equal(errors.length, sampler === 'xray' ? 1 : 0, errors.join());
    });
  }

  it('take the batch size and the limits on attributes from the standard variables', async () => {
    const tracing = await start({ OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '1', OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT: '4' });
    for (let count = 0; count < 3; count++) tracing.open(root(at)).end(at + 1, {});
    await tracing.close();
    assert.equal(receiver.requests.length, 3);
    assert.equal(receiver.spans[0]?.attributes['k8s.namespace.name'], 'team');
  });

  it('log one line without headers if the receiver rejects them, and block no work', async () => {
    receiver.respondWith(401);
    const tracing = await start({ OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Bearer%20sesame' });
    tracing.open(root(at)).end(at + 1, {});
    await tracing.close();
    assert.equal(errors.length, 1, errors.join('\n'));
    assert.match(errors[0] ?? '', /401|Unauthorized/);
    assert.doesNotMatch(errors.join(), /sesame/);
  });

  it('are exported over HTTP even if gRPC is configured, with a message that names the right port', async () => {
    const tracing = await start({ OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' });
    await tracing.close();
    assert.match(errors.join(), /http\/protobuf, not as grpc/);
  });
});
