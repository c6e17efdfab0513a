/**
 * Reads the trace context from the EtcdCluster's annotations, so that the controller's spans continue the trace in
 * which it was applied.
 */
import { GROUP } from '../../../api/names.ts';
import type { TraceContext } from '../../ports/tracing.ts';

/** The operator's annotation takes precedence, because a tool may set the plain one on everything that it applies. */
const TRACEPARENT_ANNOTATIONS = [`${GROUP}/traceparent`, 'traceparent'] as const;

const FORMAT = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;

/** Parses W3C Trace Context Level 1. Additional fields of later versions are ignored. */
export const parseTraceparent = (text: string): TraceContext | undefined => {
  const [, version, traceId = '', spanId = '', flags = '', more] = FORMAT.exec(text.trim()) ?? [];
  if (version === undefined || version === 'ff' || (version === '00' && more !== undefined)) return undefined;
  if (/^0+$/.test(traceId) || /^0+$/.test(spanId)) return undefined;
  return { traceId, spanId, sampled: (Number.parseInt(flags, 16) & 1) === 1 };
};

export type Parent =
  | { readonly context: TraceContext }
  /** The annotation exists, but its value is not a traceparent. */
  | { readonly invalid: { readonly annotation: string; readonly value: string } };

export const readTraceParent = (annotations: Readonly<Record<string, string>>): Parent | undefined => {
  for (const annotation of TRACEPARENT_ANNOTATIONS) {
    const value = annotations[annotation];
    if (value === undefined) continue;
    const context = parseTraceparent(value);
    // Do not fall back to the plain annotation, because a user who set the specific one meant to override it.
    return context === undefined ? { invalid: { annotation, value } } : { context };
  }
  return undefined;
};
