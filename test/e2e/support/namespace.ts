/** Gives each test its own namespace, which enforces the restricted Pod Security Standard. */

import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { kubeconfigAccess } from '../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../runtime/adapters/kube/kube-client.ts';
import {
  isKubeError,
  type Kube,
  type KubeObject,
  type Resource,
  resources,
  type Stored,
} from '../../../runtime/ports/kube.ts';
import { retryDuringStartup } from '../../tools/cluster/admission.ts';
import { type Cluster, CommandFailed, connect } from '../../tools/cluster/cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { runtimeLog } from './runtime.ts';

/** All kinds that tests read. */
export const allKinds = resources;

/** The Pod and container security contexts that the restricted standard requires. */
export const restrictedPod = {
  runAsNonRoot: true,
  runAsUser: 65_532,
  runAsGroup: 65_532,
  fsGroup: 65_532,
  seccompProfile: { type: 'RuntimeDefault' },
};
export const restrictedContainer = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };

export type TestNamespace = {
  readonly cluster: Cluster;
  readonly kube: Kube;
  readonly namespace: string;
  /** Runs kubectl in this namespace. */
  kubectl(args: readonly string[], options?: { input?: string; timeoutMs?: number }): Promise<string>;
  apply(...objects: readonly KubeObject[]): Promise<void>;
  list<T extends KubeObject>(resource: Resource<T>, labelSelector?: string): Promise<Stored<T>[]>;
  get<T extends KubeObject>(resource: Resource<T>, name: string): Promise<Stored<T> | undefined>;
};

export type Connection = { readonly cluster: Cluster; readonly kube: Kube };
let connection: Promise<Connection> | undefined;

const openConnection = async (): Promise<Connection> => {
  const cluster = await connect({ progress: () => undefined });
  const access = await kubeconfigAccess({ file: cluster.kubeconfigPath });
  const kube = createKube({ access, userAgent: 'etcd-operator-e2e' });
  return { cluster, kube };
};

/** For a test that has replaced the cluster. `connected` returns the new connection from then on. */
export const reconnect = (): Promise<Connection> => {
  connection = openConnection();
  return connection;
};

/** Returns the same connection for all tests of a file. */
export const connected = (): Promise<Connection> => connection ?? reconnect();

/** Labels test namespaces, so that they can be told apart from a user's after an aborted run. */
export const TEST_NAMESPACE_LABEL = 'etcd-operator-e2e';

/** A custom prefix lets a controller started with `--clusters` manage only these tests. */
const namespacePrefix = process.env.ETCD_OPERATOR_E2E_PREFIX ?? 'e2e-';

export const createNamespace = async (topic: string): Promise<TestNamespace> => {
  const { cluster, kube } = await connected();
  const namespace = `${namespacePrefix}${topic}-${randomBytes(2).toString('hex')}`;
  await kube.create(resources.namespaces, {
    metadata: {
      name: namespace,
      labels: { [TEST_NAMESPACE_LABEL]: 'true', 'pod-security.kubernetes.io/enforce': 'restricted' },
    },
  });
  return useNamespace({ cluster, kube }, namespace);
};

export const useNamespace = ({ cluster, kube }: Connection, namespace: string): TestNamespace => {
  const kubectl: TestNamespace['kubectl'] = (args, options) => cluster.kubectl(['-n', namespace, ...args], options);
  return {
    cluster,
    kube,
    namespace,
    kubectl,
    // Use kubectl, so that rejections have the same message that users see.
    apply: async (...objects) => {
      const input = objects.map((object) => JSON.stringify(object)).join('\n');
      await retryDuringStartup(() => kubectl(['apply', '-f', '-'], { input }));
    },
    list: async (resource, labelSelector) =>
      (await kube.list(resource, { namespace, ...omitUndefined({ labelSelector }) })).items,
    get: (resource, name) => kube.get({ resource, namespace, name }),
  };
};

/**
 * Runs a test in a new namespace. The namespace is always deleted afterwards, so on failure the cluster state is
 * appended to the error message.
 */
export const inNamespace =
  (topic: string, body: (ns: TestNamespace, t: TestContext) => Promise<void>) =>
  async (t: TestContext): Promise<void> => {
    const ns = await createNamespace(topic);
    try {
      await withDiagnostics(ns, body(ns, t));
    } finally {
      await ns.kube.delete({ resource: resources.namespaces, name: ns.namespace });
    }
  };

/**
 * Runs a subtest on a shared cluster, because creating one per test would dominate the run time. Each subtest must
 * leave the cluster healthy.
 */
export const onSameCluster = (
  { ns, t }: { readonly ns: TestNamespace; readonly t: TestContext },
  what: string,
  body: (t: TestContext) => Promise<void>,
): Promise<void> => t.test(what, (own) => withDiagnostics(ns, body(own)));

/** Appends the cluster state to the error message if `running` fails. */
export const withDiagnostics = async (ns: TestNamespace, running: Promise<unknown>): Promise<void> => {
  try {
    await running;
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new Error(`${why}\n${await dumpState(ns)}`, { cause: error });
  }
};

export const waitForNamespaceDeletion = (ns: TestNamespace, deadlineMs = 60_000): Promise<void> =>
  eventually(
    `namespace ${ns.namespace} is deleted`,
    async () => {
      const namespace = await ns.kube.get({ resource: resources.namespaces, name: ns.namespace });
      if (namespace !== undefined) notYet(JSON.stringify(namespace.status?.conditions?.map(({ message }) => message)));
    },
    { deadlineMs },
  );

const DIAGNOSTIC_COMMANDS: readonly (readonly string[])[] = [
  ['get', 'etcdclusters,etcdquorums,etcdmembers,pods,pvc,pdb', '-o', 'wide'],
  ['get', 'etcdclusters', '-o', 'jsonpath={range .items[*]}{.metadata.name} {.status}{"\\n"}{end}'],
  ['get', 'etcdquorums', '-o', 'jsonpath={range .items[*]}{.metadata.name} {.spec.replicas} {.status}{"\\n"}{end}'],
  ['get', 'etcdmembers', '-o', 'jsonpath={range .items[*]}{.metadata.name} {.status.conditions[0]}{"\\n"}{end}'],
  ['get', 'events', '--sort-by=.metadata.creationTimestamp'],
];

export const dumpState = async (ns: TestNamespace): Promise<string> => {
  const outputs = await Promise.all(
    DIAGNOSTIC_COMMANDS.map(async (command) => {
      const output = await ns
        .kubectl(command, { timeoutMs: 15_000 })
        .catch((error: unknown) => (error instanceof CommandFailed ? error.message : String(error)));
      return `$ kubectl ${command.slice(0, 2).join(' ')}\n${output.trim().split('\n').slice(-40).join('\n')}`;
    }),
  );
  const log = await runtimeLog(ns.cluster, ns.namespace);
  return [...outputs, ...(await unreadyPodLogs(ns)), `# runtime, about ${ns.namespace}\n${log}`].join('\n\n');
};

/** The last log lines of Pods that are not ready, from the current and the previous container. */
const unreadyPodLogs = async (ns: TestNamespace): Promise<string[]> => {
  const pods = await ns.list(allKinds.pods).catch(() => []);
  const unready = pods.filter(
    ({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')?.status !== 'True',
  );
  return Promise.all(
    unready.slice(0, 3).flatMap(({ metadata }) =>
      [[], ['--previous']].map(async (which) => {
        const log = await ns
          .kubectl(['logs', metadata.name, '--tail=12', ...which], { timeoutMs: 15_000 })
          .catch((error: unknown) => (error instanceof CommandFailed ? error.stderr : String(error)));
        const lines = log.split('\n').map((line) => line.slice(0, 500));
        return `$ kubectl logs ${metadata.name} ${which.join(' ')}\n${lines.join('\n')}`;
      }),
    ),
  );
};

/** Returns the message with which the API server rejects a command, and throws if the command succeeds. */
export const expectRejection = async (command: Promise<unknown>): Promise<string> => {
  try {
    await command;
  } catch (error) {
    if (error instanceof CommandFailed) return error.stderr;
    if (isKubeError(error)) return error.message;
    throw error;
  }
  throw new Error('the API server accepted a request that it should reject');
};
