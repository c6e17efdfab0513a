/**
 * Allocates ports for the processes that tests start. A process exits if its port is taken, so a port stays reserved
 * for one test even before the process binds it and while the process restarts.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/**
 * Linux allocates ephemeral ports from 32768 and Kubernetes allocates NodePorts from 30000. Either could take the port
 * of a process that has not started yet.
 */
const FIRST = 20_000;
const END = 30_000;
const BLOCK = 50;

const reserved: number[] = [];

const listen = async (port: number, host?: string): Promise<Server | undefined> => {
  const server = createServer().listen(port, host);
  try {
    await once(server, 'listening');
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
    throw error;
  }
};

/** Reserves a block of ports until this process exits, by listening on the block's first port. */
const reserveBlock = async (): Promise<void> => {
  for (let first = FIRST; first < END; first += BLOCK) {
    const sign = await listen(first, '127.0.0.1');
    if (sign === undefined) continue;
    sign.unref();
    for (let port = first + 1; port < first + BLOCK; port += 1) reserved.push(port);
    return;
  }
  throw new Error(`other processes have reserved all ports from ${FIRST} to ${END - 1}`);
};

/** Returns unused ports that no other call returns, in this or any other process. */
export const freePorts = async (count: number): Promise<readonly number[]> => {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = reserved.shift();
    if (port === undefined) {
      await reserveBlock();
      continue;
    }
    // A process left behind by a killed test may still listen here.
    const server = await listen(port);
    if (server === undefined) continue;
    server.close();
    await once(server, 'close');
    ports.push(port);
  }
  return ports;
};
