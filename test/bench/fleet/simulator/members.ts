/** One listener for each of etcd's ports, which tells the members apart by the address that the client dialled. */
import { createServer as createHttpServer } from 'node:http';
import { createServer, type Socket } from 'node:net';
import { createServer as createTlsServer, type Server, type TLSSocket } from 'node:tls';
import { PORTS } from '../../../../api/names.ts';
import type { EtcdMetrics, EtcdTls } from '../../../../runtime/ports/etcd.ts';
import type { FakeEtcd, FakeProcess } from '../../../tools/fakes/fake-etcd.ts';
import { serveGrpc } from './grpc.ts';

export type TlsFiles = { readonly cert: Buffer; readonly key: Buffer; readonly ca: Buffer };

export type Member = {
  readonly cluster: string;
  readonly etcd: FakeEtcd;
  readonly process: FakeProcess;
  readonly clientTls: TlsFiles | undefined;
  readonly peerTls: TlsFiles | undefined;
  readonly onMembershipChange: () => void;
};

export type Members = {
  readonly byAddress: Map<string, Member>;
  /** The number of connections and requests so far, by kind. */
  readonly calls: Readonly<Record<string, number>>;
  /** The clusters in which a member was asked for its status. */
  readonly checked: Set<string>;
};

const formatMetrics = (metrics: EtcdMetrics): string =>
  Object.entries({
    etcd_server_has_leader: metrics.hasLeader,
    etcd_server_is_leader: metrics.isLeader,
    etcd_server_is_learner: metrics.isLearner,
    etcd_debugging_mvcc_current_revision: metrics.currentRevision,
    etcd_debugging_mvcc_compact_revision: metrics.compactRevision,
    etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count: metrics.compactRevision !== 0n,
    etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count: metrics.compactRevision !== 0n,
    etcd_debugging_auth_revision: metrics.authRevision,
  })
    .map(([name, value]) => `${name} ${Number(value)}\n`)
    .join('');

/** The reference is weak because a process outlives many connections. */
const closeOnExit = ({ ended }: FakeProcess, socket: WeakRef<Socket>): void =>
  void ended.then(() => socket.deref()?.destroy());

/** @param realMetrics the /metrics of a real etcd, which follows a member's own values to give them a realistic size */
export const serveMembers = (realMetrics: string): Members => {
  const byAddress = new Map<string, Member>();
  const calls: Record<string, number> = {};
  const checked = new Set<string>();
  const tlsServers = new WeakMap<TlsFiles, Server>();
  const padding = Buffer.from(realMetrics);

  const count = (kind: string): void => {
    calls[kind] = (calls[kind] ?? 0) + 1;
  };
  const findMember = ({ localAddress = '' }: Socket): Member | undefined => {
    const member = byAddress.get(localAddress);
    return member?.process.running ? member : undefined;
  };

  const serveClient = ({ cluster, etcd, process, onMembershipChange }: Member, socket: Socket, tls?: EtcdTls): void =>
    serveGrpc(socket, etcd.clients, { url: process.clientURL, tls }, (method) => {
      count(method);
      if (method === 'Status') checked.add(cluster);
      if (method === 'MemberPromote' || method === 'MemberRemove') onMembershipChange();
      // The fake records every call, which would exhaust the memory of a kept fleet.
      (etcd.calls as unknown[]).length = 0;
    });

  const accept = (socket: Socket): void => {
    socket.on('error', () => undefined);
    const member = findMember(socket);
    if (member === undefined) {
      socket.resetAndDestroy();
      return;
    }
    closeOnExit(member.process, new WeakRef(socket));
    const files = socket.localPort === PORTS.client ? member.clientTls : member.peerTls;
    count(files === undefined ? 'plain connections' : 'TLS handshakes');
    if (files === undefined) {
      serveClient(member, socket);
      return;
    }
    const server =
      tlsServers.get(files) ??
      createTlsServer({ ...files, requestCert: true, ALPNProtocols: ['h2'] }, (secure: TLSSocket) =>
        serveClient(member, secure, { ca: files.ca, certificate: secure.getPeerX509Certificate()?.raw }),
      );
    tlsServers.set(files, server);
    server.emit('connection', socket);
  };

  // The network namespace has only loopback addresses.
  for (const port of [PORTS.client, PORTS.peer]) createServer({ noDelay: true }, accept).listen(port, '0.0.0.0');
  createHttpServer(async ({ socket, url = '' }, response) => {
    const member = findMember(socket);
    if (member === undefined) return void socket.destroy();
    const { etcd, process } = member;
    count(url);
    try {
      if (url === '/metrics') {
        response.write(formatMetrics(await etcd.probe.metrics(process.metricsURL)));
        response.end(padding);
      } else {
        const result = await etcd.probe[url === '/livez' ? 'livez' : 'readyz'](process.metricsURL);
        response.writeHead(result.ok ? 200 : 503).end(result.ok ? 'ok\n' : result.why);
      }
    } catch {
      socket.destroy();
    }
  }).listen(PORTS.metrics, '0.0.0.0');
  return { byAddress, calls, checked };
};
