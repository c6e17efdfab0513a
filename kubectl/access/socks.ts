/** Connects through a SOCKS5 proxy (RFC 1928 and 1929), such as `ssh -D`. Node.js supports only HTTP proxies. */
import { once } from 'node:events';
import type { Agent, ClientRequestArgs } from 'node:http';
import { connect, isIPv4, type Socket } from 'node:net';
import { hostOf } from './proxy.ts';

const VERSION = 5;
const LOGIN_VERSION = 1;
const METHOD = { none: 0, password: 2 } as const;
const CONNECT = 1;
const ADDRESS = { ipv4: 1, name: 3, ipv6: 4 } as const;
const DEFAULT_PORT = 1080;
const HANDSHAKE_TIMEOUT_MS = 10_000;

const withLength = (text: string): number[] => [Buffer.byteLength(text), ...Buffer.from(text)];

const handshake = async (socket: Socket, proxy: URL, host: string, port: number): Promise<void> => {
  // Node.js uses this code if an HTTP proxy fails.
  const failure = (problem: string): Error =>
    Object.assign(new Error(`the SOCKS proxy ${proxy.host} ${problem}`), { code: 'ERR_PROXY_TUNNEL' });
  socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () => socket.destroy(failure('did not respond')));
  const receive = async (length: number): Promise<Buffer> => {
    const bytes: number[] = [];
    while (bytes.length < length) {
      const byte: Buffer | null = socket.read(1);
      if (byte !== null) bytes.push(...byte);
      else await once(socket, 'readable');
    }
    return Buffer.from(bytes);
  };
  const closed = (): void => void socket.destroy(failure('closed the connection'));
  socket.once('end', closed);
  /** Every response starts with a version and a code. */
  const exchange = async (...bytes: number[]): Promise<number | undefined> => {
    socket.write(Buffer.from(bytes));
    return (await receive(2))[1];
  };

  const methods: number[] = proxy.username === '' ? [METHOD.none] : [METHOD.none, METHOD.password];
  const method = await exchange(VERSION, methods.length, ...methods);
  if (method === undefined || !methods.includes(method)) throw failure('requires a login. Add it to the proxy URL');
  if (method === METHOD.password) {
    const login = [proxy.username, proxy.password].map(decodeURIComponent).flatMap(withLength);
    if ((await exchange(LOGIN_VERSION, ...login)) !== 0) throw failure('rejected the login');
  }
  // The proxy resolves names, because it may be the only one that can. An IPv6 literal is valid as a name.
  const address = isIPv4(host) ? [ADDRESS.ipv4, ...host.split('.').map(Number)] : [ADDRESS.name, ...withLength(host)];
  const reply = await exchange(VERSION, CONNECT, 0, ...address, port >> 8, port & 0xff);
  if (reply !== 0) throw failure(`could not connect to the API server (reply ${reply})`);
  // The response ends with the address and port of the proxy's own end of the connection.
  const type = (await receive(2))[1];
  await receive((type === ADDRESS.name ? (await receive(1)).readUInt8() : type === ADDRESS.ipv6 ? 16 : 4) + 2);
  socket.setTimeout(0).off('end', closed);
};

/** Makes an HTTP or HTTPS agent open its connections through the proxy. */
export const routeThroughSocks = (agent: Agent, proxy: URL, isTls: boolean): void => {
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const socket = connect(Number(proxy.port || DEFAULT_PORT), hostOf(proxy));
    const open = async () => {
      await handshake(socket, proxy, options.host ?? '', Number(options.port));
      return (isTls && createConnection({ ...options, socket } as ClientRequestArgs)) || socket;
    };
    open().then(
      (stream) => done?.(null, stream),
      (error: Error) => done?.(error, socket.destroy()),
    );
    return undefined;
  };
};
