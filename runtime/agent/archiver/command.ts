/** `agent archive`: runs the archiver, and serves its report to the controller. */
import { createServer } from 'node:http';
import { createWatchClient } from '../../adapters/etcd/watch-client.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { ARCHIVER_REQUEST_ENV, type ArchiverRequest } from '../../core/store/archive.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { readMemberCredentials } from '../member-credentials.ts';
import { openStore } from '../open-store.ts';
import { printJson } from '../output.ts';
import { readRequest } from '../read-request.ts';
import { startArchiver } from './archiver.ts';
import type { Log } from './context.ts';

const log: Log = (msg, fields) => printJson({ time: new Date().toISOString(), msg, ...fields });

export const archiveCommand = async (options: {
  readonly volume: string;
  readonly keys: string;
  readonly credentials: string;
  readonly port: number;
}): Promise<void> => {
  const request = readRequest<ArchiverRequest>(ARCHIVER_REQUEST_ENV, "this command runs only in the archiver's Pod");
  const stopping = new AbortController();
  process.once('SIGTERM', () => stopping.abort());
  const store = await openStore(request.location, options.volume, options.credentials);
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
  try {
    await archiver.stopped;
  } finally {
    server.close().closeAllConnections();
    store.close();
  }
};
