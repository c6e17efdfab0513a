/**
 * The standard variables for sampling, batching and limits. OpenTelemetry reads them only in `sdk-node`, which would
 * also bundle every exporter, metrics and logs.
 */
import { diag } from '@opentelemetry/api';
import { getNumberFromEnv, getStringFromEnv } from '@opentelemetry/core';
import {
  type BatchSpanProcessorOptions,
  ParentBasedSampler,
  type Sampler,
  type SpanLimits,
  TraceIdRatioBasedSampler,
} from '@opentelemetry/sdk-trace';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';

export function samplerFromEnv(): Sampler {
  const name = getStringFromEnv('OTEL_TRACES_SAMPLER') ?? 'parentbased_always_on';
  const rootName = name.replace(/^parentbased_/, '');
  const ratio = new Map([
    ['always_on', 1],
    ['always_off', 0],
    ['traceidratio', getNumberFromEnv('OTEL_TRACES_SAMPLER_ARG') ?? 1],
  ]).get(rootName);
  if (ratio === undefined)
    diag.error(`OTEL_TRACES_SAMPLER is "${name}", which is unknown: using parentbased_always_on`);
  const root = new TraceIdRatioBasedSampler(ratio ?? 1);
  return ratio !== undefined && rootName === name ? root : new ParentBasedSampler({ root });
}

export const batchingFromEnv = (): Omit<BatchSpanProcessorOptions, 'exporter'> =>
  omitUndefined({
    scheduledDelayMillis: getNumberFromEnv('OTEL_BSP_SCHEDULE_DELAY'),
    exportTimeoutMillis: getNumberFromEnv('OTEL_BSP_EXPORT_TIMEOUT'),
    maxQueueSize: getNumberFromEnv('OTEL_BSP_MAX_QUEUE_SIZE'),
    maxExportBatchSize: getNumberFromEnv('OTEL_BSP_MAX_EXPORT_BATCH_SIZE'),
  });

/** The operator's spans have no events or links, so only the limits on attributes apply. */
export function limitsFromEnv(): SpanLimits {
  const limit = (name: string): number | undefined =>
    getNumberFromEnv(`OTEL_SPAN_ATTRIBUTE_${name}_LIMIT`) ?? getNumberFromEnv(`OTEL_ATTRIBUTE_${name}_LIMIT`);
  return omitUndefined({ attributeCountLimit: limit('COUNT'), attributeValueLengthLimit: limit('VALUE_LENGTH') });
}
