/** Entry point of the function server: parses the flags, listens on the three ports and shuts down on SIGTERM. */
import { readFile } from 'node:fs/promises';
import { pino } from 'pino';
import { clusterDomainOf } from '../../api/util/cluster-domain.ts';
import { escapeControls } from '../../api/util/plain-text.ts';
import { compose } from '../steps.ts';
import { portOf, serveHealth, serveMetrics } from './health.ts';
import { listen, listenInsecurely } from './listener.ts';
import { createMetrics } from './metrics.ts';
import { formatAddress, type Options, parseOptions, USAGE, UsageError } from './options.ts';
import { createRunner } from './runner.ts';
import { selfCheck } from './self-check.ts';

const serve = async (options: Options): Promise<void> => {
  const log = pino({
    level: options.debug ? 'debug' : 'info',
    base: null,
    timestamp: pino.stdTimeFunctions.isoTime,
    hooks: { streamWrite: (line) => escapeControls(line, 'json') },
  });
  const metrics = createMetrics();
  const clusterDomain = await readFile('/etc/resolv.conf', 'utf8').then(clusterDomainOf, () => undefined);
  const listenerOptions = {
    address: options.address,
    run: createRunner((request) => compose({ ...request, clusterDomain }), log, metrics),
    maxReceiveBytes: options.maxReceiveBytes,
    log,
    metrics,
  };

  const bind = async <T>(what: string, start: () => Promise<T>): Promise<T> => {
    try {
      return await start();
    } catch (error) {
      // Otherwise the process would keep running without the port, and Kubernetes would not restart it.
      log.fatal({ err: error }, `cannot serve ${what}: ${error instanceof Error ? error.message : String(error)}`);
      process.exit(1);
    }
  };

  try {
    selfCheck(compose);
  } catch (error) {
    log.fatal({ err: error }, 'startup self-check failed');
    process.exit(1);
  }

  const { certificates } = options;
  const listener = await bind(`functions on ${formatAddress(options.address)}`, () =>
    certificates === undefined
      ? listenInsecurely(listenerOptions)
      : listen({ ...listenerOptions, directory: certificates }),
  );
  const health = await bind(`health on ${formatAddress(options.healthAddress)}`, () =>
    serveHealth(options.healthAddress, listener.notReadyReason),
  );
  const metricsServer = await bind(`metrics on ${formatAddress(options.metricsAddress)}`, () =>
    serveMetrics(options.metricsAddress, metrics.registry),
  );
  let endLinger: (() => void) | undefined;
  const stop = async (signal: NodeJS.Signals): Promise<void> => {
    if (endLinger !== undefined) {
      endLinger();
      return;
    }
    const { promise: lingered, resolve } = Promise.withResolvers<void>();
    endLinger = resolve;
    log.info({ signal, lingerMs: options.lingerMs, drainMs: options.drainMs }, 'stopping');
    listener.markNotReady();
    // Crossplane terminates the old revision's Pods before the new ones are serving and keeps using its connections to
    // them until then, so keep handling calls for a while.
    setTimeout(resolve, options.lingerMs).unref();
    await lingered;
    const outcome = await listener.drain(options.drainMs);
    log.info({ outcome }, 'stopped');
    process.exit(0);
  };
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  process.on('uncaughtException', (error) => {
    log.fatal({ err: error }, 'uncaught exception; this is a bug in function-etcd');
    process.exit(1);
  });
  // Logged after the signal handlers are installed, because a test may send a signal as soon as it reads this line.
  log.info(
    {
      port: listener.port,
      healthPort: portOf(health),
      metricsPort: portOf(metricsServer),
      clientCertificates: certificates === undefined ? 'not checked' : 'required',
    },
    certificates === undefined ? 'serving functions to EVERY client, without TLS (--insecure)' : 'serving functions',
  );
};

try {
  const options = parseOptions(process.argv.slice(2), process.env);
  if (options === 'help') process.stdout.write(USAGE);
  else await serve(options);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`function-etcd: ${error.message}\n\n${USAGE}`);
  process.exit(2);
}
