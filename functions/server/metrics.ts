import type { Registry as RegistryType } from 'prom-client';
import Counter from 'prom-client/lib/counter.js';
import Gauge from 'prom-client/lib/gauge.js';
import Histogram from 'prom-client/lib/histogram.js';
import registerMemory from 'prom-client/lib/metrics/osMemoryHeap.js';
import registerCpu from 'prom-client/lib/metrics/processCpuTotal.js';
import registerStartTime from 'prom-client/lib/metrics/processStartTime.js';
import Registry from 'prom-client/lib/registry.js';
import type { Severity } from '../composing/protocol.ts';
import type { StepName } from '../steps.ts';
import type { RejectionReason } from './client-certificates.ts';

/** The outcome of a call: success (`ok`), a fatal result from the step (`fatal`), or a bug (`defect`). */
export type Outcome = 'ok' | 'fatal' | 'defect';

export type Metrics = {
  readonly registry: RegistryType;
  recordCall(step: StepName | 'none', outcome: Outcome, seconds: number): void;
  recordResult(step: StepName | 'none', severity: Severity): void;
  recordRejection(reason: RejectionReason | 'Handshake'): void;
  recordReload(outcome: 'ok' | 'failed'): void;
  /** `at` is in milliseconds since the epoch. */
  setCertificateExpiry(at: number): void;
};

export const createMetrics = (): Metrics => {
  const registry = new Registry();
  const registers = [registry];
  for (const register of [registerCpu, registerMemory, registerStartTime]) register(registry);
  const run = new Histogram({
    name: 'function_run_seconds',
    help: 'Duration of a RunFunction call, excluding request decoding.',
    labelNames: ['step', 'outcome'],
    buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 1],
    registers,
  });
  const results = new Counter({
    name: 'function_results_total',
    help: 'Results returned to Crossplane by severity.',
    labelNames: ['step', 'severity'],
    registers,
  });
  const refusals = new Counter({
    name: 'function_connections_refused_total',
    help: 'Connections rejected because of the client certificate, by reason.',
    labelNames: ['reason'],
    registers,
  });
  const reloads = new Counter({
    name: 'function_certificate_reloads_total',
    help: 'Certificate reloads after the files changed, by outcome.',
    labelNames: ['outcome'],
    registers,
  });
  const expiry = new Gauge({
    name: 'function_certificate_expiry_timestamp_seconds',
    help: 'Expiry time of the server certificate, in seconds since the epoch.',
    registers,
  });
  return {
    registry,
    recordCall: (step, outcome, seconds) => run.observe({ step, outcome }, seconds),
    recordResult: (step, severity) => results.inc({ step, severity }),
    recordRejection: (reason) => refusals.inc({ reason }),
    recordReload: (outcome) => reloads.inc({ outcome }),
    setCertificateExpiry: (at) => expiry.set(at / 1000),
  };
};
