import { hostname } from 'node:os';
import { pino } from 'pino';
import type { Shard } from '../api/shards.ts';
import { escapeControls } from '../api/util/plain-text.ts';
import { fenced } from './adapters/kube/fenced.ts';
import { kubeAccess } from './adapters/kube/kube-access.ts';
import { createKube } from './adapters/kube/kube-client.ts';
import { contendForShard, type ShardLease } from './adapters/kube/shard-lease.ts';
import { type Controller, startController } from './controller.ts';
import type { CheckResult, Endpoints } from './controllers/manager/endpoints.ts';
import { serveHealth, serveMetrics } from './controllers/manager/endpoints.ts';
import { readFlags } from './controllers/manager/flags.ts';
import { createMetrics } from './controllers/manager/metrics.ts';

// Small buffers are otherwise slices of a 64 KiB block, all of which one long-lived certificate keeps in memory.
Buffer.poolSize = 0;

const options = readFlags();

const log = pino({
  level: options.logLevel,
  base: { app: 'etcd-operator-runtime' },
  timestamp: pino.stdTimeFunctions.isoTime,
  hooks: { streamWrite: (line) => escapeControls(line, 'json') },
});

// An unhandled rejection is a bug that may have dropped some work. Exit, so that the next process resumes from the
// state recorded in the statuses.
process.on('unhandledRejection', (error) => {
  log.fatal({ err: error }, 'unhandled rejection');
  process.exit(1);
});

const metrics = createMetrics();
metrics.shards.set(options.shards);
const access = await kubeAccess();
const kube = createKube({
  access,
  userAgent: 'etcd-operator-runtime',
  onRequest: ({ verb, resource, status, ms }) => {
    metrics.requests.inc({ verb, resource, code: status });
    if (verb !== 'watch') metrics.requestSeconds.observe({ verb }, ms / 1_000);
  },
  onWarning: (warning) => log.warn({ warning }, 'API server warning'),
});
const identity = process.env.POD_NAME ?? `${hostname()}-${process.pid}`;

let lease: ShardLease | undefined;
let controller: Controller | undefined;
/** A replica that could never lead must not replace one that does. */
let hasReadLease = false;
let leading = false;
let stopping = false;

const check = (problem: string | undefined, ok: string): CheckResult => ({
  ok: problem === undefined,
  why: problem ?? ok,
});

const endpoints: Endpoints = {
  livez: () => check(controller?.stuck(), 'ok'),
  readyz: () => {
    const problem = controller?.unready() ?? (hasReadLease ? undefined : 'the Lease has not been read yet');
    return check(stopping ? 'stopping' : problem, leading ? 'ok, leading' : 'ok, standing by');
  },
  metrics: async () => {
    metrics.leads.set(leading ? 1 : 0);
    controller?.updateMetrics();
    return { type: metrics.registry.contentType, text: await metrics.registry.metrics() };
  },
};
await serveHealth(endpoints, options.healthAddress);
await serveMetrics(endpoints, options.metricsAddress);

const stop = async (why: string): Promise<void> => {
  if (stopping) return;
  stopping = true;
  log.info({ why }, 'stopping');
  await controller?.stop();
  await lease?.release();
  process.exit(why === 'lease lost' ? 1 : 0);
};
process.on('SIGTERM', () => void stop('SIGTERM'));
process.on('SIGINT', () => void stop('SIGINT'));

const fillCaches = async (shard: Shard): Promise<Controller> => {
  const leads = (): boolean => lease?.leads() === true;
  controller ??= await startController(
    { options, log, metrics, access, identity, leads, kube: fenced(kube, leads) },
    shard,
  );
  await controller.synced;
  return controller;
};

// With several shards, a standby does not know which objects it will need.
if (options.shards === 1) await fillCaches({ index: 0, count: 1 });

lease = contendForShard({
  kube,
  namespace: options.leaseNamespace ?? access.namespace ?? 'default',
  name: options.leaseName,
  count: options.shards,
  identity,
  onIncident: (incident) => {
    hasReadLease ||= incident.what !== 'failed';
    log.info(incident, 'lease');
  },
});
lease.signal.addEventListener('abort', () => void stop('lease lost'));

const shard = await lease.acquired;
if (shard !== undefined) {
  const { lead } = await fillCaches(shard);
  leading = !stopping;
  if (leading) lead();
}
