import type { Logger } from 'pino';
import { asRecord } from '../composing/cluster.ts';
import type { Compose, RunFunctionRequest, RunFunctionResponse } from '../composing/protocol.ts';
import { respondFatal } from '../composing/response.ts';
import { stepOf } from '../steps.ts';
import type { Metrics } from './metrics.ts';
import { encodeResponse, MAX_REQUEST, type Oversized } from './run-function.ts';

/** Handles one call. It always returns a response and never throws. */
export type Run = (request: RunFunctionRequest | Oversized) => Buffer;

/** Below Crossplane's limit of 4 MiB, because Crossplane's own error would not explain the fix. */
export const MAX_RESPONSE = 3 * 1024 * 1024;

/** Fails only this composite resource. The response has no objects, since a fatal result makes Crossplane skip them. */
const tooLarge = (what: 'request' | 'response', bytes: number, limit: number): RunFunctionResponse => ({
  results: [
    {
      severity: 'Fatal',
      reason: 'TooLarge',
      message:
        `The ${what} for this resource is ${bytes} bytes, above function-etcd's limit of ${limit}, so Crossplane changed nothing. ` +
        'Shorten the spec: its annotations, affinity and tolerations are copied to every member.',
    },
  ],
});

type EncodedResponse = { readonly response: RunFunctionResponse; readonly bytes: Buffer };

const encoded = (response: RunFunctionResponse): EncodedResponse => ({ response, bytes: encodeResponse(response) });

const handleRequest = (received: RunFunctionRequest | Oversized, compose: Compose): EncodedResponse => {
  if ('requestBytes' in received) return encoded(tooLarge('request', received.requestBytes, MAX_REQUEST));
  const reply = encoded(compose({ ...received, calledAt: Date.now() }));
  const { length } = reply.bytes;
  return length > MAX_RESPONSE ? encoded(tooLarge('response', length, MAX_RESPONSE)) : reply;
};

export const createRunner = (compose: Compose, log: Logger, metrics: Metrics): Run => {
  return (received) => {
    const started = performance.now();
    const request = 'requestBytes' in received ? {} : received;
    const step = stepOf(request) ?? 'none';
    let reply: EncodedResponse;
    let isDefect = false;
    try {
      reply = handleRequest(received, compose);
    } catch (error) {
      // With a fatal result, Crossplane changes nothing and shows the message on the resource. A gRPC error would be
      // less informative.
      isDefect = true;
      const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
      log.error({ err: error, step, ...clusterLogFields(request) }, 'step failed because of a bug in function-etcd');
      reply = encoded(
        respondFatal(
          request,
          'FunctionDefect',
          `Step ${step} failed because of a bug in function-etcd, so Crossplane changed nothing. ` +
            `The function-etcd log has the stack trace. ${message.slice(0, 500)}`,
        ),
      );
    }
    const { response, bytes } = reply;
    const fatal = response.results?.some(({ severity }) => severity === 'Fatal') ?? false;
    const seconds = (performance.now() - started) / 1000;
    metrics.recordCall(step, isDefect ? 'defect' : fatal ? 'fatal' : 'ok', seconds);
    for (const { severity, message, reason } of response.results ?? []) {
      metrics.recordResult(step, severity);
      if (!isDefect) log.warn({ step, severity, reason, ...clusterLogFields(request) }, message);
    }
    log.debug(
      { step, tag: request.tag, ms: seconds * 1000, bytes: bytes.length, ...clusterLogFields(request) },
      'handled call',
    );
    return bytes;
  };
};

const clusterLogFields = (request: RunFunctionRequest): { namespace: unknown; name: unknown } => {
  const { namespace, name } = asRecord(asRecord(request.observed?.composite?.resource).metadata);
  return { namespace, name };
};
