/** Runs etcd outside of Kubernetes, as host processes that each have their own address in the node network. */
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { PORTS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { run } from '../../../scripts/lib/command.ts';
import { EtcdWorkbench, etcdBinary } from '../../contract/support/etcd-process.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import { serverIdentity } from '../../e2e/support/own-secrets.ts';
import { bridge, hostAddress } from '../../tools/cluster/layout.ts';
import { ca } from './old-clusters.ts';

/** A Service without a selector, and its EndpointSlice. */
const selectorlessService = (name: string, ips: readonly string[]): KubeObject[] =>
  [
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { ports: [{ port: PORTS.client }] } },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      ports: [{ port: PORTS.client }],
      endpoints: ips.map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
    },
  ] as unknown as KubeObject[];

/** The old members must be able to resolve the names of the new ones, which end in `.svc`. */
const resolvConf = async ({ kube }: TestNamespace): Promise<string> => {
  const { items } = await kube.list(allKinds.pods, { namespace: 'kube-system', labelSelector: 'k8s-app=kube-dns' });
  return `${items.map(({ status }) => `nameserver ${status?.podIP}\n`).join('')}search cluster.local\noptions ndots:5\n`;
};

const flagsOf = (ip: string, all: readonly string[]): string[] => [
  `--name=${ip}`,
  ...['listen', 'advertise'].map((what) => `--${what}-client-urls=https://${ip}:${PORTS.client}`),
  ...['listen', 'initial-advertise'].map((what) => `--${what}-peer-urls=http://${ip}:${PORTS.peer}`),
  `--initial-cluster=${all.map((host) => `${host}=http://${host}:${PORTS.peer}`)}`,
  '--cert-file=tls.crt',
  '--key-file=tls.key',
];

/** Starts the members with client TLS, behind the Services `mydb` and `mydb-client`. */
export const startExternalMembers = async (
  ns: TestNamespace,
  version: string,
  count: number,
  flags: readonly string[] = [],
): Promise<AsyncDisposable> => {
  const binary = await etcdBinary(version);
  await using stack = new AsyncDisposableStack();
  const bench = stack.use(await EtcdWorkbench.open());
  const first = randomInt(100, 250);
  const ips = Array.from({ length: count }, (_, i) => hostAddress.replace(/\d+$/, String(first + i)));
  const { certificate, key } = serverIdentity(
    ca,
    { cluster: 'mydb', namespace: ns.namespace },
    { dnsNames: [...ips, 'mydb-client'] },
  );
  await bench.write(certificate, 'tls.crt');
  await bench.write(key, 'tls.key');
  await bench.write(await resolvConf(ns), 'resolv.conf');
  for (const ip of ips) {
    await run(['ip', 'addr', 'add', `${ip}/32`, 'dev', bridge]);
    stack.defer(async () => void (await run(['ip', 'addr', 'del', `${ip}/32`, 'dev', bridge])));
    // A separate mount namespace limits the replaced resolv.conf to this process.
    const unshareArgs = ['--mount', 'sh', '-c', 'mount --bind resolv.conf /etc/resolv.conf && exec "$@"', 'sh'];
    const etcd = spawn('unshare', [...unshareArgs, binary, ...flagsOf(ip, ips), ...flags], {
      cwd: bench.directory,
      stdio: 'ignore',
    });
    const exited = once(etcd, 'exit');
    stack.defer(async () => {
      etcd.kill('SIGKILL');
      await exited;
    });
  }
  await ns.apply(...selectorlessService('mydb', ips), ...selectorlessService('mydb-client', ips));
  return stack.move();
};
