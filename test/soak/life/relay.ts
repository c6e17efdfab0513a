/** A TCP relay in front of the shared S3 server, so that a store can be down for one cluster alone. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { hostAddress } from '../../tools/cluster/layout.ts';

export type Relay = Disposable & { readonly endpoint: string; setDown(isDown: boolean): void };

export const startRelay = async (target: string): Promise<Relay> => {
  const { hostname, port } = new URL(target);
  const sockets = new Set<Socket>();
  let isDown = false;
  const server = createServer((socket) => {
    if (isDown) return void socket.resetAndDestroy();
    sockets.add(socket);
    pipeline(socket, connect(Number(port), hostname), socket, () => sockets.delete(socket));
  });
  await once(server.listen(0, hostAddress), 'listening');
  const setDown = (down: boolean): void => {
    isDown = down;
    if (down) for (const socket of sockets) socket.destroy();
  };
  return {
    endpoint: `http://${hostAddress}:${(server.address() as AddressInfo).port}`,
    setDown,
    [Symbol.dispose]: () => {
      setDown(true);
      server.close();
    },
  };
};
