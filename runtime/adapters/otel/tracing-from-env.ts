/**
 * Enables tracing if the OpenTelemetry environment variables configure it. The SDK is loaded only then, because it
 * costs 100 ms and several megabytes, and most installations never export a span.
 */
import type { Tracing } from '../../ports/tracing.ts';
import type { OtlpSettings } from './otlp-tracing.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const ENDPOINTS = ['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', 'OTEL_EXPORTER_OTLP_ENDPOINT'] as const;
const PROTOCOLS = ['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', 'OTEL_EXPORTER_OTLP_PROTOCOL'] as const;

const firstSet = (env: Environment, names: readonly string[]): string | undefined =>
  names.map((name) => env[name]?.trim()).find((value) => value !== undefined && value !== '');

export const isTracingEnabled = (env: Environment): boolean =>
  firstSet(env, ENDPOINTS) !== undefined &&
  firstSet(env, ['OTEL_SDK_DISABLED'])?.toLowerCase() !== 'true' &&
  firstSet(env, ['OTEL_TRACES_EXPORTER'])?.toLowerCase() !== 'none';

/** Returns undefined if tracing is not configured. */
export const tracingFromEnv = async (env: Environment, settings: OtlpSettings): Promise<Tracing | undefined> => {
  if (!isTracingEnabled(env)) return undefined;
  const protocol = firstSet(env, PROTOCOLS) ?? 'http/protobuf';
  if (protocol !== 'http/protobuf') {
    settings.onError(
      `the operator exports traces only as http/protobuf, not as ${protocol}: use the receiver's HTTP endpoint (port 4318)`,
    );
  }
  const { otlpTracing } = await import('./otlp-tracing.ts');
  return otlpTracing(settings);
};
