/** A proxy of the cluster's registry that fails every other pull of a node, and is slow for the rest. */
import { createServer, request } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { registryAddress } from '../layout.ts';
import { PULL_MS, slowRegistry } from './settings.ts';

/** containerd repeats a failed request at once, and the kubelet repeats a failed pull after ten seconds. */
const OUTAGE_MS = 5_000;

export function serveSlowRegistry(): void {
  const failedAt = new Map<string, number>();
  createServer(async (incoming, outgoing) => {
    const { method, url = '', headers, socket } = incoming;
    // Each pull starts by resolving the tag.
    if (method === 'HEAD' && /\/manifests\/v/.test(url)) {
      const pull = `${socket.remoteAddress} ${url}`;
      const since = failedAt.get(pull) ?? performance.now();
      if (performance.now() - since < OUTAGE_MS) {
        failedAt.set(pull, since);
        outgoing.writeHead(503).end();
        return;
      }
      failedAt.delete(pull);
      await pause(PULL_MS);
    }
    request(`http://${registryAddress}${url}`, { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
    )
      .on('error', () => outgoing.destroy())
      .end();
  }).listen(slowRegistry);
}
