/**
 * Runs as `/usr/local/bin/etcd` in a hostile tenant's image. The first word of the cluster's name selects the response
 * that is meant to block the controller. Every request is logged on its own line.
 */
import { createServer, type ServerResponse } from 'node:http';
import type { ServerHttp2Stream } from 'node:http2';
import { PORTS } from '../../../api/names.ts';
import {
  field,
  frame,
  header,
  many,
  numberField,
  type Reply,
  Stub,
} from '../../../runtime/adapters/etcd/stub-member.fixture.ts';

const MIB = 1024 * 1024;
const TIB = 1024n ** 4n;
/** The member ID in `header`. */
const MEMBER = 0xdefn;
const name = process.env.HOSTNAME ?? '';

type Attack = {
  /**
   * Handles a gRPC call, returning undefined if the response has already started or is never sent. Without it, the
   * client port is closed.
   */
  readonly call?: (method: string, stream: ServerHttp2Stream) => Reply | undefined;
  /** Handles a metrics request. Without it, the request hangs. */
  readonly metrics?: (response: ServerResponse) => void;
};

const reply = (...fields: readonly Buffer[]): Reply => ({ grpcStatus: 0, body: Buffer.concat([header, ...fields]) });
const leads = numberField(4, MEMBER);

/** Sends one byte at a time, so that the response never ends and never goes idle. */
const drip = (stream: ServerHttp2Stream | ServerResponse): void => {
  const drops = setInterval(() => stream.write(Buffer.from([0])), 20);
  stream.on('close', () => clearInterval(drops));
};

/** Imitates etcd with a database that needs defragmentation, the call with the controller's longest deadline. */
const fullDatabase = (method: string): Reply | undefined => {
  if (method === 'Defragment') return undefined;
  if (method === 'MemberList') return reply(field(2, Buffer.concat([numberField(1, MEMBER), field(2, name)])));
  if (method !== 'Status') return reply();
  const [size, inUse, quota] = [numberField(3, 2n * TIB), numberField(9, TIB), numberField(12, 2n * TIB)];
  return reply(field(2, '3.6.16'), size, leads, field(8, `memberID:${MEMBER} alarm:NOSPACE `), inUse, quota);
};

const attacks: Readonly<Record<string, Attack>> = {
  // A regular expression that searches for the end of each of these labels would take quadratic time.
  metrics: { metrics: (response) => response.end('\netcd_server_version{'.repeat(MIB / 21)) },
  members: { call: (method) => (method === 'Status' ? reply(leads) : reply(many(MIB, field(2, '')))) },
  drip: {
    call: (_, stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
      stream.write(frame(Buffer.alloc(MIB)).subarray(0, 5));
      drip(stream);
      return undefined;
    },
    metrics: drip,
  },
  silent: { call: () => undefined },
  full: { call: fullDatabase },
};

const attack = attacks[name.split('-', 1)[0] ?? ''];
if (attack === undefined) throw new Error(`no attack matches the cluster name of ${name}`);
const { call, metrics } = attack;

// PID 1 in a container ignores this signal unless it has a handler, so the Pod would take 30 s to terminate.
process.on('SIGTERM', () => process.exit());

createServer(({ url }, response) => {
  // Pass the kubelet's probes, so that the member is not killed.
  if (url !== '/metrics') {
    response.end('ok');
    return;
  }
  console.log('metrics');
  metrics?.(response);
}).listen(PORTS.metrics);

if (call !== undefined) {
  void Stub.listen('0.0.0.0', undefined, PORTS.client).then((stub) => {
    stub.respond = ({ path }, stream) => {
      const method = path.slice(path.lastIndexOf('/') + 1);
      console.log(method);
      return call(method, stream);
    };
  });
}
