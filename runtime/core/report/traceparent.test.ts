import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseTraceparent, readTraceParent } from './traceparent.ts';

const traceId = '4bf92f3577b34da6a3ce929d0e0e4736';
const spanId = '00f067aa0ba902b7';

describe('a traceparent', () => {
  it('yields the trace ID, span ID and sampled flag', () => {
    assert.deepEqual(parseTraceparent(`00-${traceId}-${spanId}-01`), { traceId, spanId, sampled: true });
    assert.deepEqual(parseTraceparent(`00-${traceId}-${spanId}-00`), { traceId, spanId, sampled: false });
  });

  it('with a later version is parsed up to the known fields, as the specification requires', () => {
    assert.deepEqual(parseTraceparent(`01-${traceId}-${spanId}-03-more`), { traceId, spanId, sampled: true });
  });

  for (const [why, text] of [
    ['is empty', ''],
    ['has the forbidden version ff', `ff-${traceId}-${spanId}-01`],
    ['has more fields than version 00 allows', `00-${traceId}-${spanId}-01-more`],
    ['has an all-zero trace ID', `00-${'0'.repeat(32)}-${spanId}-01`],
    ['has an all-zero span ID', `00-${traceId}-${'0'.repeat(16)}-01`],
    ['has upper-case digits', `00-${traceId.toUpperCase()}-${spanId}-01`],
    ['is truncated', `00-${traceId}-${spanId}`],
    ['is followed by another line', `00-${traceId}-${spanId}-01\nx`],
  ] as const) {
    it(`is ignored when it ${why}`, () => assert.equal(parseTraceparent(text), undefined));
  }
});

describe('the parent of a change', () => {
  const plain = `00-${traceId}-${spanId}-01`;
  const own = `00-${traceId}-1111111111111111-01`;

  it("comes from the operator's annotation first, because a tool may set the plain one on every object", () => {
    const parent = readTraceParent({ traceparent: plain, 'etcd-operator.cozystack.io/traceparent': own });
    assert.deepEqual(parent, { context: { traceId, spanId: '1111111111111111', sampled: true } });
  });

  it('falls back to the plain annotation', () => {
    assert.deepEqual(readTraceParent({ traceparent: plain }), { context: { traceId, spanId, sampled: true } });
  });

  it('is reported as invalid rather than absent, so that the user can correct it', () => {
    const parent = readTraceParent({ traceparent: plain, 'etcd-operator.cozystack.io/traceparent': 'yes' });
    assert.deepEqual(parent, { invalid: { annotation: 'etcd-operator.cozystack.io/traceparent', value: 'yes' } });
  });

  it('is undefined without annotations', () => assert.equal(readTraceParent({}), undefined));
});
