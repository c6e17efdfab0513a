/** Builds the operator and installs it in the same steps as a user: images, function package, `kubectl apply -k`. */

import { mkdir, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { withLock } from '../../../scripts/lib/lock.ts';
import { type Progress, secondsSince, toStderr } from '../../../scripts/lib/progress.ts';
import { type BuiltImage, buildFunctionPackage, buildRuntime } from '../../../scripts/release/build.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { functionName, runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { waitForAdmission } from './admission.ts';
import { type Cluster, CommandFailed } from './cluster.ts';
import { type Registry, registryNamespace, startDemoRegistry } from './demo-registry.ts';
import { registryForPods } from './layout.ts';
import { COMPONENT_TIMEOUT_MS } from './processes.ts';

export type InstallOptions = {
  readonly progress?: Progress;
  /** How long to wait for each object. Defaults to five minutes. */
  readonly timeoutMs?: number;
};

export type Installed = {
  readonly runtimeImage: string;
  readonly functionPackage: string;
  /** The same package, under the name by which the nodes pull it. */
  readonly functionImage: string;
};

/**
 * With this environment, the installed operator watches the first member of a rollout for 9 seconds instead of 30. That
 * is still long enough for one comparison of the members' latencies.
 */
export const SHORT_WAITS = { ETCD_OPERATOR_TEST_SOAK_MS: '9000' } as const;

const definition = 'etcdclusters.etcd-operator.cozystack.io';
const certificates = 'etcdcertificatesets.etcd-operator.cozystack.io';
const ownKinds = [
  'etcddefragpolicies',
  'etcddefrags',
  'etcdmembers',
  'etcdquorums',
  'etcdrestores',
  'etcdsnapshots',
  'etcdsnapshotschedules',
  'etcdusers',
];

/**
 * Builds what has changed, installs it, and waits until EtcdClusters can be created. If nothing has changed, this is a
 * no-op that takes a few seconds.
 * @throws if an object is not ready in time, with the state of the objects in the message
 */
export function installOperator(cluster: Cluster, options: InstallOptions = {}): Promise<Installed> {
  const progress = options.progress ?? toStderr;
  // Without the lock, concurrent installations of different sources would be mixed.
  return withLock(join(root, 'build/install.lock'), progress, () =>
    install(cluster, progress, options.timeoutMs ?? COMPONENT_TIMEOUT_MS),
  );
}

async function install(cluster: Cluster, progress: Progress, timeoutMs: number): Promise<Installed> {
  const wanted = await bringOperator(cluster, progress);

  const applying = performance.now();
  const overlay = await writeOverlay(wanted);
  await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '-k', overlay]);
  progress(`applied deploy/ in ${secondsSince(applying)}`);

  const waiting = performance.now();
  await waitUntilReady(cluster, wanted, timeoutMs);
  // Applied separately, because its CRD must be established first.
  await cluster.kubectl([
    'apply',
    '--server-side',
    '--force-conflicts',
    '-f',
    join(root, 'deploy/policy/baseline.yaml'),
  ]);
  await waitForAdmission(cluster);
  progress(`definitions, function and controller are ready after ${secondsSince(waiting)}`);
  return wanted;
}

/** Builds the images and makes them available to the nodes and to Crossplane. */
async function bringOperator(cluster: Cluster, progress: Progress): Promise<Installed> {
  const started = performance.now();
  const runtime = await buildRuntime({ progress });
  const pack = await buildFunctionPackage(cluster.crossplane, { progress });
  progress(`built in ${secondsSince(started)}`);

  const loadStarted = performance.now();
  using registry = await openRegistry(cluster, progress);
  const { forPush, forNodes, forCrossplane } = registry;
  await Promise.all([
    // The local nodes load the controller image from its archive, which saves one push and three pulls.
    cluster.local
      ? loadOrPushImage(cluster, runtime, progress)
      : push(cluster, forPush, at(forPush, runtime), progress),
    push(cluster, forPush, at(forPush, pack), progress),
  ]);
  progress(`images are available to the cluster after ${secondsSince(loadStarted)}`);
  return {
    runtimeImage: reference(cluster.local ? runtime : at(forNodes, runtime)),
    functionPackage: reference(at(forCrossplane, pack)),
    functionImage: reference(at(forNodes, pack)),
  };
}

/** The same image in another registry. */
const at = (registry: string, image: BuiltImage): BuiltImage => ({
  ...image,
  name: image.name.replace(/^[^/]+/, registry),
});

async function openRegistry(cluster: Cluster, progress: Progress): Promise<Registry> {
  if (cluster.registry === undefined || cluster.registry === '') {
    progress(
      `no registry was specified, so one is started in the namespace ${registryNamespace}; if nodes cannot pull from it, specify another with --registry`,
    );
    return startDemoRegistry(cluster);
  }
  const address = registryOf(cluster);
  const forCrossplane = cluster.local ? registryForPods : address;
  return { forPush: address, forNodes: address, forCrossplane, [Symbol.dispose]: () => undefined };
}

function registryOf(cluster: Cluster): string {
  if (cluster.registry !== undefined && cluster.registry !== '') return cluster.registry.replace(/\/+$/, '');
  throw new Error(
    'No registry is configured for this cluster: set ETCD_OPERATOR_REGISTRY ' +
      '(or --registry) to one that this machine may push to and the cluster pulls from, such as ghcr.io/you or ' +
      '192.168.1.5:5000. Its host needs a dot; plain HTTP works for private addresses.',
  );
}

const reference = ({ name, tag }: BuiltImage): string => `${name}:${tag}`;

/** Loads an image into the local nodes, or pushes it to the registry of another cluster. */
export async function loadOrPushImage(cluster: Cluster, image: BuiltImage, progress: Progress): Promise<void> {
  if (!cluster.local) return push(cluster, registryOf(cluster), image, progress);
  if (await isOnEveryNode(cluster, reference(image))) return;
  const started = performance.now();
  await cluster.loadImage(image.archive);
  progress(`loaded ${reference(image)} into the nodes in ${secondsSince(started)}`);
}

async function isOnEveryNode(cluster: Cluster, image: string): Promise<boolean> {
  const nodes = JSON.parse(await cluster.kubectl(['get', 'nodes', '-o', 'json'])) as {
    items: { status: { images?: { names?: string[] }[] } }[];
  };
  return nodes.items.every(({ status }) => status.images?.some(({ names }) => names?.includes(image)) === true);
}

/** Pushes an image with Crossplane's CLI. It accepts any docker-archive, and uses the credentials of Docker's configuration. */
async function push(cluster: Cluster, registry: string, image: BuiltImage, progress: Progress): Promise<void> {
  if (cluster.local && (await isInRegistry(registry, image))) return;
  const started = performance.now();
  await cluster.crossplane(['xpkg', 'push', '-f', image.archive, reference(image)], { timeoutMs: 600_000 });
  progress(`pushed ${reference(image)} in ${secondsSince(started)}`);
}

/** Whether the registry has this tag. Tags are content digests, so a match means the same image. */
async function isInRegistry(registry: string, { name, tag }: BuiltImage): Promise<boolean> {
  const url = `http://${registry}/v2/${name.slice(registry.length + 1)}/manifests/${tag}`;
  const accept = [
    'application/vnd.oci.image.manifest.v1+json',
    'application/vnd.docker.distribution.manifest.v2+json',
    'application/vnd.oci.image.index.v1+json',
  ].join(', ');
  const answer = await fetch(url, { method: 'HEAD', headers: { accept }, signal: AbortSignal.timeout(5_000) });
  return answer.ok;
}

/** Writes the kustomization that a user needs to install other images than the released ones. */
async function writeOverlay({ runtimeImage, functionPackage, functionImage }: Installed): Promise<string> {
  const directory = join(root, 'build/install');
  await mkdir(directory, { recursive: true });
  const set = (kind: string, name: string, path: string, value: unknown): object => ({
    target: { kind, name },
    patch: JSON.stringify([{ op: 'add', path, value }]),
  });
  const container = '/spec/template/spec/containers/0';
  const image = `${container}/image`;
  const overlay = {
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    resources: [relative(directory, join(root, 'deploy'))],
    patches: [
      set('Deployment', runtimeName, image, runtimeImage),
      ...Object.keys(SHORT_WAITS)
        .filter((name) => name in process.env)
        .map((name) => set('Deployment', runtimeName, `${container}/env/-`, { name, value: process.env[name] })),
      set('Function', functionName, '/spec/package', functionPackage),
      ...(functionImage === functionPackage
        ? []
        : [set('DeploymentRuntimeConfig', functionName, `/spec/deploymentTemplate${image}`, functionImage)]),
    ],
  };
  await writeFile(join(directory, 'kustomization.yaml'), JSON.stringify(overlay, undefined, 2));
  return directory;
}

async function waitUntilReady(cluster: Cluster, wanted: Installed, timeoutMs: number): Promise<void> {
  const timeout = `--timeout=${Math.ceil(timeoutMs / 1000)}s`;
  const wait = (what: string, condition: string, ...more: string[]): Promise<string> =>
    cluster.kubectl(['wait', what, `--for=${condition}`, timeout, ...more], { timeoutMs: timeoutMs + 10_000 });
  const definitions = async (): Promise<void> => {
    await wait(`xrd/${definition}`, 'condition=Established');
    await wait(`xrd/${certificates}`, 'condition=Established');
    await Promise.all(
      [definition, ...ownKinds.map((plural) => `${plural}.etcd-operator.cozystack.io`)].map((name) =>
        wait(`crd/${name}`, 'condition=Established'),
      ),
    );
  };
  const theFunction = async (): Promise<void> => {
    // Wait until Crossplane uses the new package, or Healthy could still refer to the old one.
    await wait(
      `function.pkg.crossplane.io/${functionName}`,
      `jsonpath={.status.currentIdentifier}=${wanted.functionPackage}`,
    );
    await wait(`function.pkg.crossplane.io/${functionName}`, 'condition=Healthy');
    // Crossplane keeps calling the previous function for as long as its Pods run.
    const revision = await cluster.kubectl([
      'get',
      `function.pkg.crossplane.io/${functionName}`,
      '--output=jsonpath={.status.currentRevision}',
    ]);
    const previous = `pkg.crossplane.io/function=${functionName},pkg.crossplane.io/revision!=${revision}`;
    await wait('pods', 'delete', '--all-namespaces', `--selector=${previous}`);
  };
  const theRuntime = (): Promise<string> =>
    cluster.kubectl(['-n', systemNamespace, 'rollout', 'status', `deployment/${runtimeName}`, timeout], {
      timeoutMs: timeoutMs + 10_000,
    });
  const outcomes = await Promise.allSettled([definitions(), theFunction(), theRuntime()]);
  const failures = outcomes.filter((outcome) => outcome.status === 'rejected').map(({ reason }) => reason as Error);
  if (failures.length === 0) return;
  throw new Error(`${failures.map(({ message }) => message).join('\n')}\n${await describeCluster(cluster)}`);
}

async function describeCluster(cluster: Cluster): Promise<string> {
  const questions = [
    ['get', 'xrd', definition, '-o', 'jsonpath={range .status.conditions[*]}{.type}={.status} {.message}{"\\n"}{end}'],
    [
      'get',
      'functionrevisions',
      '-o',
      'jsonpath={range .items[*].status.conditions[*]}{.type}={.status} {.message}{"\\n"}{end}',
    ],
    ['-n', systemNamespace, 'get', 'pods', '-o', 'wide'],
    ['-n', systemNamespace, 'logs', `deployment/${runtimeName}`, '--tail=15'],
    ['-n', 'crossplane-system', 'get', 'pods', '-o', 'wide'],
  ];
  const answers = await Promise.all(
    questions.map(async (question) => {
      const answer = await cluster
        .kubectl(question, { timeoutMs: 15_000 })
        .catch((error: unknown) => (error instanceof CommandFailed ? error.message : String(error)));
      return `$ kubectl ${question.join(' ')}\n${answer.trim()}`;
    }),
  );
  return answers.join('\n\n');
}
