/**
 * `npm run demo`: starts a cluster, installs the operator, creates an EtcdCluster and shows the result. Each command is
 * printed as a user would type it.
 */
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { Command } from 'commander';
import { parseAllDocuments } from 'yaml';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { absent } from '../../../scripts/lib/builds.ts';
import { cacheDirectory } from '../../../scripts/lib/cache.ts';
import { type Progress, secondsSince } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { type Cluster, connect, namedKubeconfig } from './cluster.ts';
import { installOperator } from './install.ts';
import { neededBuilds, requireCapableMachine } from './lifecycle.ts';
import { cachedTools } from './tools.ts';

const namespace = 'etcd-demo';
const example = join(root, 'examples/minimal.yaml');
const readyMs = 300_000;

type Example = {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: { readonly version: string };
};

const options = new Command('demo')
  .description('Brings up a cluster, installs the operator, applies examples/minimal.yaml and shows the result.')
  .option(
    '--registry <host/path>',
    'with KUBECONFIG: a registry that this machine may push to and the cluster pulls from (defaults to ETCD_OPERATOR_REGISTRY, or a registry started in the cluster)',
  )
  .option('--all', 'apply every manifest of examples/, one after the other')
  .parse()
  .opts<{ registry?: string; all?: true }>();

const print = (text = ''): void => {
  process.stdout.write(`${text}\n`);
};
const title = (text: string): void => print(`\n== ${text}`);
const detail: Progress = (line) => print(`   ${line}`);

const times: { readonly what: string; readonly took: string }[] = [];

async function phase<T>(what: string, work: () => Promise<T>): Promise<T> {
  title(what);
  const started = performance.now();
  const result = await work();
  const took = secondsSince(started);
  times.push({ what, took });
  detail(`done in ${took}`);
  return result;
}

/** Runs a command, and prints it as a user would type it, with its output. */
async function show(cluster: Cluster, tool: 'kubectl' | 'crossplane', args: readonly string[]): Promise<string> {
  print(`\n$ ${[tool, ...args].join(' ')}`);
  const printed = await cluster[tool](args);
  print(printed.trimEnd());
  return printed;
}

async function requireCrossplane(cluster: Cluster): Promise<void> {
  const found = await cluster.kubectl([
    'get',
    'crd',
    'functions.pkg.crossplane.io',
    '--ignore-not-found',
    '-o',
    'name',
  ]);
  if (found.trim() !== '') return;
  throw new Error(
    'The operator needs Crossplane, which this cluster does not have. Run: sh deploy/install.sh --prerequisites',
  );
}

/** Prints the EtcdCluster's row whenever it changes, until it is Ready. */
async function untilReady(cluster: Cluster, name: string): Promise<void> {
  const watching = spawn('kubectl', ['get', 'etcdcluster', name, '-n', namespace, '--watch'], {
    env: cluster.env,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  // If this kubectl fails, only the rows are lost, and the next command reports the cause.
  watching.on('error', () => undefined);
  let before = '';
  const started = performance.now();
  createInterface({ input: watching.stdout }).on('line', (line) => {
    // Drop the age column, which would make every row differ from the previous one.
    const row = line.replace(/\s+\S+\s*$/, '');
    if (row !== before) print(`   ${secondsSince(started).padStart(6)}  ${row}`);
    before = row;
  });
  try {
    // An existing EtcdCluster may still be Ready from the previous function. Synced shows that Crossplane has called
    // the new one.
    for (const condition of ['Synced', 'Ready']) {
      await cluster.kubectl(
        [
          ...['wait', `etcdcluster/${name}`, '-n', namespace],
          ...[`--for=condition=${condition}`, `--timeout=${readyMs / 1000}s`],
        ],
        { timeoutMs: readyMs + 10_000 },
      );
    }
  } catch (error) {
    title(`${name} is not Ready; its current state`);
    for (const args of [
      ['get', 'etcdcluster,etcdquorum,etcdmember,pod,pvc', '-n', namespace],
      [
        'get',
        'etcdcluster',
        name,
        '-n',
        namespace,
        '-o',
        'jsonpath={range .status.conditions[*]}{.type}={.status} {.reason}: {.message}{"\\n"}{end}',
      ],
      ['get', 'events', '-n', namespace, '--sort-by=.lastTimestamp'],
      ['logs', '-n', 'etcd-operator-system', 'deployment/etcd-operator-runtime', '--tail=30'],
    ]) {
      await show(cluster, 'kubectl', args).catch((failure: unknown) => print(String(failure)));
    }
    throw error;
  } finally {
    watching.kill();
  }
}

/** Writes and reads a key like an application: from another Pod, through the client Service. */
async function writeAndReadKey(cluster: Cluster, { metadata, spec }: Example): Promise<void> {
  const image = `quay.io/coreos/etcd:v${spec.version}`;
  const endpoint = `http://${metadata.name}-client:2379`;
  const etcdctl = (name: string, ...args: string[]): object => ({
    name,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: ['etcdctl', `--endpoints=${endpoint}`, ...args],
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  });
  const name = 'etcdctl';
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      initContainers: [etcdctl('put', 'put', 'greeting', 'hello from etcd')],
      containers: [etcdctl('get', 'get', 'greeting'), etcdctl('members', 'member', 'list', '-w', 'table')],
    },
  };
  const remove = ['delete', 'pod', name, '-n', namespace, '--ignore-not-found', '--grace-period=1'];
  await cluster.kubectl(remove);
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(pod) });
  try {
    await cluster.kubectl([
      'wait',
      `pod/${name}`,
      '-n',
      namespace,
      '--for=jsonpath={.status.phase}=Succeeded',
      '--timeout=90s',
    ]);
  } finally {
    for (const [container, args] of [
      ['put', "put greeting 'hello from etcd'"],
      ['get', 'get greeting'],
      ['members', 'member list -w table'],
    ] as const) {
      const printed = await cluster.kubectl(['logs', name, '-n', namespace, '-c', container]).catch(String);
      print(`\n$ etcdctl --endpoints=${endpoint} ${args}      # in a Pod`);
      print(printed.trimEnd());
    }
  }
  await cluster.kubectl(remove);
}

async function readExample(file: string): Promise<Example> {
  const objects = parseAllDocuments(await readFile(file, 'utf8')).map((document) => document.toJS() as Example);
  const etcdCluster = objects.find(({ kind }) => kind === 'EtcdCluster');
  if (etcdCluster === undefined) throw new Error(`${file} contains no EtcdCluster`);
  return etcdCluster;
}

async function applyAndWait(cluster: Cluster, file: string): Promise<Example> {
  const path = relative(root, file);
  const etcdCluster = await readExample(file);
  await phase(`${path}: waiting for all members`, async () => {
    print(`\n$ kubectl apply -n ${namespace} -f ${path}`);
    print((await cluster.kubectl(['apply', '-n', namespace, '-f', file])).trimEnd());
    await untilReady(cluster, etcdCluster.metadata.name);
  });
  return etcdCluster;
}

async function announce(kubeconfig: string | undefined): Promise<void> {
  if (kubeconfig !== undefined) {
    print(`The demo builds the operator, installs it in the cluster of ${kubeconfig},`);
    print(`and creates an etcd cluster in the namespace ${namespace}. That takes a few minutes.`);
    return;
  }
  requireCapableMachine();
  print('The demo installs missing Debian packages, starts a three-node Kubernetes with Crossplane on this machine,');
  print('builds and installs the operator, and creates an etcd cluster. That takes 2 to 3 minutes on two CPUs.');
  const tools = cachedTools();
  const missing = await absent(neededBuilds([], [], tools.kubernetes.version, tools));
  if (missing.length === 0) return;
  print(`\nFirst it puts ${missing.map(({ name }) => name).join(', ')} into ${cacheDirectory()}.`);
  print('Downloading them takes a few minutes. Without the download hosts they are compiled, in 8 to 20 minutes,');
  print('or a third less if micromamba is on the PATH and can get Kubernetes from conda-forge.');
}

async function demo(): Promise<void> {
  const started = performance.now();
  if (options.registry !== undefined) process.env.ETCD_OPERATOR_REGISTRY = options.registry;

  const kubeconfig = namedKubeconfig(process.env);
  await announce(kubeconfig);
  const cluster = await phase(
    kubeconfig === undefined ? 'a three-node Kubernetes with Crossplane' : `the cluster of ${kubeconfig}`,
    () =>
      connect({
        progress: detail,
        acceptsAnyVersion: true,
        // One example of `--all` has an older etcd.
        ...omitUndefined({ etcdVersions: options.all === true ? undefined : [versions.etcd] }),
      }),
  );
  await requireCrossplane(cluster);
  await phase('the operator: images, function package, kubectl apply -k deploy', () =>
    installOperator(cluster, { progress: detail }),
  );

  await cluster.kubectl(['apply', '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }),
  });
  const etcdCluster = await applyAndWait(cluster, example);
  if (options.all) {
    for (const other of ['memory', 'full', 'from-the-go-operator']) {
      await applyAndWait(cluster, join(root, `examples/${other}.yaml`));
    }
  }

  const { name } = etcdCluster.metadata;
  title('the result');
  await show(cluster, 'kubectl', ['get', 'etcdcluster', '-n', namespace]);
  await show(cluster, 'crossplane', ['resource', 'trace', `etcdcluster/${name}`, '-n', namespace]);
  await phase('writing and reading a key through the client Service', () => writeAndReadKey(cluster, etcdCluster));

  title('times');
  const width = Math.max(...times.map(({ what }) => what.length));
  for (const { what, took } of times) print(`   ${what.padEnd(width)}  ${took.padStart(7)}`);
  print(`   ${'total'.padEnd(width)}  ${secondsSince(started).padStart(7)}`);

  title('next steps');
  if (cluster.local)
    print(
      '   eval "$(npm run --silent cluster -- env)"               # kubectl, crossplane and etcdctl for this cluster',
    );
  print(`   kubectl scale etcdcluster ${name} -n ${namespace} --replicas=5`);
  print(`   kubectl get etcdcluster ${name} -n ${namespace} --watch`);
  print(`   kubectl describe etcdcluster ${name} -n ${namespace}`);
  print(`   kubectl delete etcdcluster ${name} -n ${namespace}                # its volumes stay`);
  if (cluster.local) print('   npm run cluster -- down                                  # the whole cluster');
}

try {
  await demo();
} catch (error) {
  console.error(`\n${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
