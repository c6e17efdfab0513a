/** Records traces in memory instead of exporting them, using the caller's IDs. */
import type { FinishedSpan, SpanAttributes, TraceContext, Tracing } from '../../../runtime/ports/tracing.ts';

export type MemoryTrace = {
  readonly traceId: string;
  readonly spanId: string;
  readonly name: string;
  readonly startMs: number;
  readonly parent: TraceContext | undefined;
  attributes: SpanAttributes;
  readonly steps: { readonly span: FinishedSpan; readonly calls: readonly FinishedSpan[] }[];
  /** How many times the root span was ended. */
  ends: number;
  endMs: number | undefined;
  error: string | undefined;
};

/** Reopening a root span with the same IDs continues the same trace, as it would for a receiver. */
export const memoryTracing = (): Tracing & { readonly traces: readonly MemoryTrace[] } => {
  const traces: MemoryTrace[] = [];
  return {
    traces,
    open: (root) => {
      const traceId = root.parent?.traceId ?? root.traceId;
      let trace = traces.find((trace) => trace.traceId === traceId && trace.spanId === root.spanId);
      if (trace === undefined) {
        const { spanId, name, startMs, parent, attributes } = root;
        trace = {
          traceId,
          spanId,
          name,
          startMs,
          parent,
          attributes,
          steps: [],
          ends: 0,
          endMs: undefined,
          error: undefined,
        };
        traces.push(trace);
      }
      const own = trace;
      return {
        traceId,
        add: (span, calls) => void own.steps.push({ span, calls }),
        end: (endMs, attributes, error) => {
          own.ends += 1;
          own.endMs = endMs;
          own.error = error;
          own.attributes = { ...own.attributes, ...attributes };
        },
      };
    },
    close: async () => {},
  };
};
