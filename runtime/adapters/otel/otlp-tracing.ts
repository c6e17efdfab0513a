/**
 * Exports traces over OTLP/HTTP with the OpenTelemetry SDK, whose standard environment variables configure the
 * endpoint, headers, certificates, resource, sampler, batching and limits.
 */
import { readFileSync } from 'node:fs';
import type { AgentOptions } from 'node:https';
import {
  type Attributes,
  DiagLogLevel,
  diag,
  type HrTime,
  ROOT_CONTEXT,
  type Span,
  type SpanContext,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  trace as traceApi,
} from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { defaultResource, detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { BatchSpanProcessor, RandomIdGenerator, TracerProvider } from '@opentelemetry/sdk-trace';
import type { FinishedSpan, TraceContext, Tracing } from '../../ports/tracing.ts';
import { batchingFromEnv, limitsFromEnv, samplerFromEnv } from './sdk-settings.ts';

export type OtlpSettings = {
  /** Resource attributes, which the environment can override. */
  readonly resource: Readonly<Record<string, string>>;
  readonly version: string;
  /** Called with a one-line message when traces cannot be exported. Consecutive duplicates are suppressed. */
  readonly onError: (message: string) => void;
};

const CLOSE_MS = 3_000;

/**
 * Converts to seconds and nanoseconds. The SDK would interpret a plain number that predates the process as an offset
 * from its start.
 */
const time = (ms: number): HrTime => [Math.floor(ms / 1_000), Math.round((ms % 1_000) * 1e6)];

const spanContext = ({ traceId, spanId, sampled }: TraceContext): SpanContext => ({
  traceId,
  spanId,
  traceFlags: sampled ? TraceFlags.SAMPLED : TraceFlags.NONE,
  isRemote: true,
});

const markFailed = (span: Span, error: string | undefined): void => {
  if (error === undefined) return;
  span.setAttribute('error.type', error);
  span.setStatus({ code: SpanStatusCode.ERROR });
};

/**
 * The SDK has no setting for trusting an intermediate CA without its root, and once it is given agent options it
 * ignores the certificate environment variables.
 */
const agentOptions = (reportError: (message: string) => void): AgentOptions => {
  const file = (name: string): Buffer | undefined => {
    const path = process.env[`OTEL_EXPORTER_OTLP_TRACES_${name}`] || process.env[`OTEL_EXPORTER_OTLP_${name}`];
    try {
      return path ? readFileSync(path) : undefined;
    } catch (error) {
      reportError(`cannot read the file for OTEL_EXPORTER_OTLP_${name}: ${String(error)}`);
      return undefined;
    }
  };
  return {
    keepAlive: true,
    allowPartialTrustChain: true,
    ca: file('CERTIFICATE'),
    cert: file('CLIENT_CERTIFICATE'),
    key: file('CLIENT_KEY'),
  };
};

export const otlpTracing = ({ resource, version, onError }: OtlpSettings): Tracing => {
  let lastError = '';
  const reportError = (message: string): void => {
    // Keep only the first line: exporter errors include the full response and sometimes headers with secrets.
    const firstLine = message.split('\n')[0]?.slice(0, 300) ?? '';
    if (firstLine === lastError) return;
    lastError = firstLine;
    onError(firstLine);
  };
  const readable = (text: unknown): string => {
    if (typeof text !== 'string' || !text.startsWith('{')) return String(text);
    try {
      const { message, code } = JSON.parse(text) as { message?: string; code?: string };
      return [message, code].filter(Boolean).join(' ') || text;
    } catch {
      return text;
    }
  };
  const logDiagnostic = (text: unknown): void => reportError(readable(text));
  const ignore = (): void => {};
  diag.setLogger(
    { error: logDiagnostic, warn: logDiagnostic, info: ignore, debug: ignore, verbose: ignore },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );

  const random = new RandomIdGenerator();
  /** The IDs to assign to the next span. */
  let nextIds: { readonly traceId: string; readonly spanId: string } | undefined;
  const exporter = new OTLPTraceExporter({ httpAgentOptions: agentOptions(reportError) });
  const provider = new TracerProvider({
    sampler: samplerFromEnv(),
    spanLimits: limitsFromEnv(),
    resource: defaultResource()
      .merge(resourceFromAttributes({ 'service.version': version, ...resource }))
      .merge(detectResources({ detectors: [envDetector] })),
    idGenerator: {
      generateTraceId: () => nextIds?.traceId ?? random.generateTraceId(),
      generateSpanId: () => nextIds?.spanId ?? random.generateSpanId(),
    },
    spanProcessors: [new BatchSpanProcessor({ exporter, ...batchingFromEnv() })],
  });
  const tracer = provider.getTracer('etcd-operator-runtime', version);

  const add = (under: Span, { name, kind, startMs, endMs, attributes, error }: FinishedSpan): Span => {
    const span = tracer.startSpan(
      name,
      {
        kind: kind === 'client' ? SpanKind.CLIENT : SpanKind.INTERNAL,
        startTime: time(startMs),
        attributes: attributes as Attributes,
      },
      traceApi.setSpan(ROOT_CONTEXT, under),
    );
    markFailed(span, error);
    span.end(time(Math.max(startMs, endMs)));
    return span;
  };

  return {
    open: ({ traceId, spanId, name, startMs, attributes, parent }) => {
      nextIds = { traceId, spanId };
      let root: Span;
      try {
        root = tracer.startSpan(
          name,
          { startTime: time(startMs), attributes: attributes as Attributes },
          parent === undefined ? ROOT_CONTEXT : traceApi.setSpanContext(ROOT_CONTEXT, spanContext(parent)),
        );
      } finally {
        nextIds = undefined;
      }
      return {
        traceId: root.spanContext().traceId,
        add: (span, children) => {
          const own = add(root, span);
          for (const child of children) add(own, child);
        },
        end: (endMs, more, error) => {
          root.setAttributes(more as Attributes);
          markFailed(root, error);
          root.end(time(Math.max(startMs, endMs)));
        },
      };
    },
    close: async () => {
      const late = Promise.withResolvers<void>();
      const timer = setTimeout(late.resolve, CLOSE_MS);
      try {
        await Promise.race([provider.shutdown(), late.promise]);
      } catch (error) {
        reportError(error instanceof Error ? error.message : String(error));
      } finally {
        clearTimeout(timer);
        diag.disable();
      }
    },
  };
};
