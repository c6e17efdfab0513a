/** Starts the old clusters on the test cluster, and runs `etcd-migrate` against them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { stringify } from 'yaml';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { run } from '../../../scripts/lib/command.ts';
import { OLDER_VERSION } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, restrictedContainer, restrictedPod, type TestNamespace } from '../../e2e/support/namespace.ts';
import type { Transport } from '../../e2e/support/secure-traffic.ts';
import type { Terminal } from '../kubectl/terminal.ts';
import {
  AENIX_CRD,
  aenix,
  bitnami,
  certificates,
  cozystack,
  createAll,
  object,
  plain,
  type Site,
  withPeerTls,
} from './sources.ts';

const siteOf = (ns: TestNamespace): Site => ({
  namespace: ns.namespace,
  version: OLDER_VERSION,
  create: async (object) => {
    // The other operator would have created its EtcdMembers before this one's admission policy existed.
    const as = object.kind === 'EtcdMember' ? [`--as=${OPERATOR_ACCOUNTS[0]}`] : [];
    return JSON.parse(await ns.kubectl(['create', ...as, '-o', 'json', '-f', '-'], { input: JSON.stringify(object) }));
  },
});

const waitFor = (ns: TestNamespace, ...args: string[]): Promise<string> =>
  ns.kubectl([...args, '--timeout=300s'], { timeoutMs: 310_000 });
const rolledOut = (ns: TestNamespace): Promise<string> => waitFor(ns, 'rollout', 'status', 'statefulset/mydb');

/** Issues the certificates, and starts a Pod for etcdctl. The image has no shell, so an etcd gateway keeps it running. */
const prepareTls = async (ns: TestNamespace, clientCA?: string): Promise<Transport> => {
  await ns.apply(...certificates(siteOf(ns), clientCA));
  await waitFor(ns, 'wait', 'certificates', '--all', '--for=condition=Ready');
  const names = ['server', 'client'];
  const container = {
    name: 'tools',
    image: `quay.io/coreos/etcd:v${OLDER_VERSION}`,
    command: ['etcd', 'gateway', 'start', '--endpoints=127.0.0.1:2379'],
    resources: { requests: { cpu: '50m' } },
    securityContext: restrictedContainer,
    volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })),
  };
  await ns.apply(
    object('v1', 'Pod', 'tools', {
      spec: {
        securityContext: restrictedPod,
        containers: [container],
        volumes: names.map((name) => ({ name, secret: { secretName: name } })),
      },
    }),
  );
  const file = async (name: string, key: string): Promise<Buffer> =>
    Buffer.from((await ns.get(allKinds.secrets, name))?.data?.[key] ?? '', 'base64');
  return {
    ca: await file('server', 'ca.crt'),
    certificate: await file('client', 'tls.crt'),
    key: await file('client', 'tls.key'),
    serverName: 'mydb',
  };
};

export const etcdctl = (ns: TestNamespace, host: string, ...args: string[]): Promise<string> =>
  eventually(`etcdctl ${args.join(' ')} at ${host}`, () =>
    ns.kubectl([
      'exec',
      'tools',
      '--',
      'etcdctl',
      `--endpoints=https://${host}:2379`,
      '--cacert=/server/ca.crt',
      '--cert=/client/tls.crt',
      '--key=/client/tls.key',
      '--command-timeout=20s',
      ...args,
    ]),
  );

const enableAuth = async (ns: TestNamespace, ...user: string[]): Promise<void> => {
  await rolledOut(ns);
  await etcdctl(ns, 'mydb', 'user', 'add', ...user);
  await etcdctl(ns, 'mydb', 'auth', 'enable');
};

/** Returns how clients connect. */
export type Start = (ns: TestNamespace, terminal: Terminal) => Promise<Transport>;

export const startAenix = async (ns: TestNamespace, clientCA?: string): Promise<Transport> => {
  await ns.cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(AENIX_CRD) });
  const transport = await prepareTls(ns, clientCA);
  await aenix(siteOf(ns), clientCA);
  await enableAuth(ns, 'root', '--no-password');
  // As its operator does once the cluster has formed.
  await ns.kubectl([
    'patch',
    'configmap',
    'mydb-cluster-state',
    '-p',
    '{"data":{"ETCD_INITIAL_CLUSTER_STATE":"existing"}}',
  ]);
  return transport;
};

export const installBitnami = async (
  ns: TestNamespace,
  { directory, env }: Terminal,
  jwtKey?: string,
): Promise<void> => {
  const chart = join(directory, 'chart');
  await mkdir(join(chart, 'templates'), { recursive: true });
  await writeFile(join(chart, 'Chart.yaml'), stringify({ apiVersion: 'v2', name: 'etcd', version: '12.0.0' }));
  await writeFile(
    join(chart, 'templates', 'all.yaml'),
    bitnami(siteOf(ns), { jwtKey })
      .map((object) => stringify(object, { aliasDuplicateObjects: false }))
      .join('---\n'),
  );
  await run(['helm', 'install', 'mydb', chart], { env });
  await rolledOut(ns);
};

export const startBitnami: Start = async (ns, terminal) => {
  const transport = await prepareTls(ns);
  await installBitnami(ns, terminal);
  await enableAuth(ns, 'root:secret');
  return transport;
};

export const startPlain: Start = async (ns) => {
  await createAll(siteOf(ns), plain(siteOf(ns)));
  await rolledOut(ns);
  return undefined;
};

export const startWithPeerTls = async (ns: TestNamespace): Promise<void> => {
  await createAll(siteOf(ns), withPeerTls(siteOf(ns)));
  await rolledOut(ns);
};

export const startCozystack = async (ns: TestNamespace, isAdopted: boolean): Promise<Transport> => {
  await cozystack(siteOf(ns), isAdopted);
  await waitFor(ns, 'wait', 'pods', '--all', '--for=condition=Ready');
  await ns.kubectl(['annotate', 'etcdclusters.etcd-operator.cozystack.io', 'mydb', 'crossplane.io/paused-']);
  return undefined;
};

export type Ran = { readonly code: number | null; readonly output: string };

/** Runs without a terminal. With `killAfterMs`, sends SIGKILL that long after its first step, and the code is null. */
export const etcdMigrate = async ({ env }: Terminal, args: readonly string[], killAfterMs?: number): Promise<Ran> => {
  const child = spawn('etcd-migrate', ['--apply', '--yes', '--timeout=15m', ...args], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  child.stderr.on('data', (chunk) => process.stderr.write(chunk));
  if (killAfterMs !== undefined)
    child.stderr.once('data', () => setTimeout(() => child.kill('SIGKILL'), killAfterMs).unref());
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return { code, output };
};

/** What changes if a member restarts or gets another volume. */
export const identities = async (ns: TestNamespace): Promise<unknown> => ({
  pods: (await ns.list(allKinds.pods))
    .filter(({ spec }) => spec?.subdomain !== undefined)
    .map(({ metadata, status }) => [metadata.name, metadata.uid, status?.containerStatuses?.[0]?.restartCount]),
  volumes: (await ns.list(allKinds.persistentvolumeclaims)).map(({ metadata, spec }) => [
    metadata.uid,
    spec?.volumeName,
  ]),
});
