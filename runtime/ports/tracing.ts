/**
 * The tracing port. Spans are submitted once they have finished, with explicit timestamps, because a change can outlast
 * many reconciles and several processes.
 */
export type SpanAttributes = Readonly<Record<string, string | number | boolean>>;

/** A W3C Trace Context, whose IDs have 32 and 16 lowercase hexadecimal digits. */
export type TraceContext = { readonly traceId: string; readonly spanId: string; readonly sampled: boolean };

export type FinishedSpan = {
  readonly name: string;
  /** `client` if the span is a call to a server. */
  readonly kind: 'internal' | 'client';
  /** Fractional milliseconds since the epoch. */
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: SpanAttributes;
  /** The `error.type` attribute: one word from a fixed set, never a message. */
  readonly error?: string | undefined;
};

export type Trace = {
  readonly traceId: string;
  /** Adds a span under the root span, along with its children. */
  add(span: FinishedSpan, children: readonly FinishedSpan[]): void;
  /**
   * Exports the root span, and must be called only once. If the process exits before that, the next one reopens the
   * trace.
   */
  end(endMs: number, attributes: SpanAttributes, error?: string): void;
};

export type Tracing = {
  /**
   * Starts or continues a trace. The same IDs yield the same trace, even from another process. With a `parent`, the
   * spans join the parent's trace and follow its sampling decision, and `traceId` is ignored.
   */
  open(root: {
    readonly traceId: string;
    readonly spanId: string;
    readonly name: string;
    readonly startMs: number;
    readonly attributes: SpanAttributes;
    readonly parent?: TraceContext | undefined;
  }): Trace;
  /** Flushes the remaining spans. Never throws, and returns within seconds even if the collector does not respond. */
  close(): Promise<void>;
};
