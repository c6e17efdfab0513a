/** Connects through a SOCKS5 proxy, such as `ssh -D`. Node.js supports only HTTP proxies. */
import type { Agent, ClientRequestArgs } from 'node:http';
import type { Socket } from 'node:net';
import { hostOf } from '../../runtime/adapters/no-proxy.ts';

const DEFAULT_PORT = 1080;
const HANDSHAKE_TIMEOUT_MS = 10_000;

/** The proxy resolves the host name, because it may be the only one that can. */
const openTunnel = async (proxy: URL, host: string, port: number): Promise<Socket> => {
  const { SocksClient } = await import('socks');
  const { socket } = await SocksClient.createConnection({
    command: 'connect',
    destination: { host, port },
    timeout: HANDSHAKE_TIMEOUT_MS,
    proxy: {
      type: 5,
      host: hostOf(proxy),
      port: Number(proxy.port || DEFAULT_PORT),
      userId: decodeURIComponent(proxy.username),
      password: decodeURIComponent(proxy.password),
    },
  });
  return socket;
};

/** Makes an HTTP or HTTPS agent open its connections through the proxy. */
export const routeThroughSocks = (agent: Agent, proxy: URL, isTls: boolean): void => {
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    openTunnel(proxy, options.host ?? '', Number(options.port))
      .then((socket) => (isTls && createConnection({ ...options, socket } as ClientRequestArgs)) || socket)
      .then(
        (stream) => done?.(null, stream),
        // The library's error holds the password. Node.js uses this code if an HTTP proxy fails.
        ({ message }: Error) => {
          const error = Object.assign(new Error(`SOCKS proxy ${proxy.host}: ${message}`), { code: 'ERR_PROXY_TUNNEL' });
          done?.(error, undefined as never);
        },
      );
    return undefined;
  };
};
