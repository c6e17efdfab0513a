/** `agent archive`: runs the archiver, and serves its report to the controller. */
import { createServer } from 'node:http';
import { createWatchClient } from '../../adapters/etcd/watch-client.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { ARCHIVER_REQUEST_ENV, type ArchiverRequest } from '../../core/store/archive.ts';
import { readMemberCredentials } from '../member-credentials.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';
import { loadKeysFor } from '../snapshot-keys.ts';
import { startArchiver } from './archiver.ts';
import type { Log } from './context.ts';

/** Store credentials are environment variables, so only a restart of the container picks up rotated ones. */
const MAX_DENIED_MS = 120_000;

const log: Log = (msg, fields) => {
  process.stdout.write(`${JSON.stringify({ time: new Date().toISOString(), msg, ...fields })}\n`);
};

export const archiveCommand = async (options: {
  readonly volume: string;
  readonly keys: string;
  readonly port: number;
}): Promise<void> => {
  const request = readRequest<ArchiverRequest>(ARCHIVER_REQUEST_ENV, "this command runs only in the archiver's Pod");
  const stopping = new AbortController();
  process.once('SIGTERM', () => stopping.abort());
  const store = await openStore(request.location, options.volume);
  const archiver = startArchiver(request, {
    store,
    connect: createWatchClient,
    readCredentials: readMemberCredentials,
    readKeys: () => loadKeysFor(request.location, options.keys),
    clock: systemClock,
    log,
    signal: stopping.signal,
  });
  const server = createServer((_, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(archiver.report()));
  }).listen(options.port);
  const denied = Promise.withResolvers<never>();
  const timer = setInterval(() => {
    const { problems } = archiver.report();
    // While the cluster is unreachable, the buffer may hold the only copy of its last writes.
    if (problems.some(({ task, reason }) => task === 'watch' && reason !== 'BufferFull')) return;
    const problem = problems.find(({ task }) => task === 'upload');
    if (problem?.reason === 'AccessDenied' && problem.forMs >= MAX_DENIED_MS) denied.reject(new Error(problem.message));
  }, MAX_DENIED_MS / 4);
  try {
    await Promise.race([archiver.stopped, denied.promise]);
  } finally {
    clearInterval(timer);
    server.close().closeAllConnections();
    store.close();
  }
};
