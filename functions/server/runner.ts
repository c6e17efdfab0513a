import type { Logger } from 'pino';
import { record } from '../composing/cluster.ts';
import type { Compose, RunFunctionRequest, RunFunctionResponse } from '../composing/exchange.ts';
import { refuse } from '../composing/response.ts';
import { stepOf } from '../steps.ts';
import type { Metrics } from './metrics.ts';
import { encodeResponse, MAX_REQUEST, type Oversized } from './run-function.ts';

/** Handles one call. It always returns a response and never throws. */
export type Run = (request: RunFunctionRequest | Oversized) => Buffer;

/** Below Crossplane's limit of 4 MiB, because Crossplane's own error would not explain the fix. */
export const MAX_RESPONSE = 3 * 1024 * 1024;

/** Fails only this composite resource. The response has no objects, since a fatal result makes Crossplane skip them. */
const tooLarge = (what: 'request' | 'response', bytes: number, most: number): RunFunctionResponse => ({
  results: [
    {
      severity: 'Fatal',
      reason: 'TooLarge',
      message:
        `The ${what} for this resource is ${bytes} bytes, above function-etcd's limit of ${most}, so Crossplane changed nothing. ` +
        'Shorten the spec: its annotations, affinity and tolerations are copied to every member.',
    },
  ],
});

type Answer = { readonly response: RunFunctionResponse; readonly bytes: Buffer };

const encoded = (response: RunFunctionResponse): Answer => ({ response, bytes: encodeResponse(response) });

const answerTo = (received: RunFunctionRequest | Oversized, compose: Compose): Answer => {
  if ('requestBytes' in received) return encoded(tooLarge('request', received.requestBytes, MAX_REQUEST));
  const answer = encoded(compose({ ...received, calledAt: Date.now() }));
  const { length } = answer.bytes;
  return length > MAX_RESPONSE ? encoded(tooLarge('response', length, MAX_RESPONSE)) : answer;
};

export const createRunner = (compose: Compose, log: Logger, metrics: Metrics): Run => {
  return (received) => {
    const started = performance.now();
    const request = 'requestBytes' in received ? {} : received;
    const step = stepOf(request) ?? 'none';
    let answer: Answer;
    let defect = false;
    try {
      answer = answerTo(received, compose);
    } catch (error) {
      // With a fatal result, Crossplane changes nothing and shows the message on the resource. A gRPC error would be
      // less informative.
      defect = true;
      const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
      log.error({ err: error, step, ...clusterIn(request) }, 'step failed because of a bug in function-etcd');
      answer = encoded(
        refuse(
          request,
          'FunctionDefect',
          `Step ${step} failed because of a bug in function-etcd, so Crossplane changed nothing. ` +
            `The function-etcd log has the stack trace. ${message.slice(0, 500)}`,
        ),
      );
    }
    const { response, bytes } = answer;
    const fatal = response.results?.some(({ severity }) => severity === 'Fatal') ?? false;
    const seconds = (performance.now() - started) / 1000;
    metrics.ran(step, defect ? 'defect' : fatal ? 'fatal' : 'ok', seconds);
    for (const { severity, message, reason } of response.results ?? []) {
      metrics.result(step, severity);
      if (!defect) log.warn({ step, severity, reason, ...clusterIn(request) }, message);
    }
    log.debug(
      { step, tag: request.tag, ms: seconds * 1000, bytes: bytes.length, ...clusterIn(request) },
      'handled call',
    );
    return bytes;
  };
};

const clusterIn = (request: RunFunctionRequest): { namespace: unknown; name: unknown } => {
  const { namespace, name } = record(record(request.observed?.composite?.resource).metadata);
  return { namespace, name };
};
