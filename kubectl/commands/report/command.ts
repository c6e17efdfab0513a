/** `kubectl etcd report`: writes a diagnostic archive for a bug report, with secrets redacted. */
import { isKubeError, type KubeObject, type Resource, resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME_LABEL, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, type CommandContext, type Connection, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, type Reader, readCluster, tryRead } from '../../cli/read.ts';
import { readUsers } from '../../cli/read-users.ts';
import { ifKnown, known, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { redactObject, redactText } from '../../util/redact.ts';
import { certs } from '../certs/command.ts';
import { check } from '../check/command.ts';
import { certificateSets } from '../check/read-installation.ts';
import { explain } from '../explain/command.ts';
import { policy } from '../policy/command.ts';
import { snapshotListCommand } from '../snapshot/command.ts';
import { status } from '../status/command.ts';
import { timeline } from '../timeline/command.ts';
import { version } from '../version/command.ts';
import { belongsTo, type ClusterReport, filterOperatorLog, REVIEW_WARNING, reportText } from './model.ts';

/** A file of the archive, or why it is missing. */
type Part = { readonly path: string; readonly content: Read<string> };

/**
 * Wraps a connection so that every object is redacted as it is read. The other commands' output is built from these
 * objects too, because a password in one of their tables would no longer match the redaction patterns.
 */
const withRedaction = (connection: Connection): Connection => {
  const { kube } = connection;
  const redact = <T>(object: T): T => redactObject(object) as T;
  return {
    ...connection,
    kube: {
      ...kube,
      get: async (ref, options) => redact(await kube.get(ref, options)),
      list: async (resource, options) => {
        const { items, resourceVersion } = await kube.list(resource, options);
        return { items: items.map(redact), resourceVersion };
      },
    },
  };
};

/** Commands whose text output is included in the archive. */
const INCLUDED_COMMANDS: readonly Command[] = [
  status,
  explain,
  policy,
  certs,
  snapshotListCommand,
  timeline,
  check,
  version,
];

const captureOutput = async (ctx: CommandContext, command: Command, name: string): Promise<Part> => {
  const path = `${command.name.replace(' ', '-')}.txt`;
  const lines: string[] = [];
  const capture = (text: string): void => void lines.push(text);
  const page = { width: 120, colours: false };
  try {
    await command.run(
      { ...ctx, page, output: 'text', print: capture, printError: capture },
      { name, rest: [], options: { store: false } },
    );
    return { path, content: known(`${lines.join('\n')}\n`) };
  } catch (error) {
    if (!(error instanceof CommandError || isKubeError(error)) || isKubeError(error, 'Cancelled')) throw error;
    return { path, content: { known: false, missing: { what: path, why: error.message } } };
  }
};

/** Secrets are never collected. The client ConfigMap is omitted because it only repeats the EtcdCluster. */
const KINDS: readonly Resource[] = [
  resources.etcdclusters,
  resources.etcdquorums,
  resources.etcdmembers,
  resources.etcdsnapshots,
  resources.etcdsnapshotschedules,
  resources.etcdrestores,
  resources.etcddefrags,
  resources.etcddefragpolicies,
  certificateSets,
  resources.certificates,
  resources.pods,
  resources.jobs,
  resources.persistentvolumeclaims,
  resources.poddisruptionbudgets,
  resources.services,
  resources.endpointslices,
];

const listObjects = async (
  { kube, signal, deadlineMs }: Reader,
  resource: Resource,
  namespace: string,
  isWanted: (object: KubeObject) => boolean,
): Promise<Read<readonly KubeObject[]>> => {
  const work = kube.list(resource, { namespace, signal, deadlineMs }).then(
    ({ items }) => items.filter(isWanted),
    (error: unknown) => {
      // Without cert-manager there are no Certificates.
      if (isKubeError(error, 'NotServed')) return [];
      throw error;
    },
  );
  return await tryRead(resource.plural, `list ${resource.plural} in namespace ${namespace}`, work);
};

const manifests = async (resource: Resource, found: Read<readonly KubeObject[]>): Promise<Part[]> => {
  const path = `objects/${resource.plural}.yaml`;
  if (!found.known) return [{ path, content: found }];
  if (found.value.length === 0) return [];
  const { toYaml } = await import('../../files/print.ts');
  return [{ path, content: known(found.value.map(toYaml).join('---\n')) }];
};

/** Limits per log. The most recent lines are usually the relevant ones. */
const LOG_LIMITS = ['--timestamps', '--tail=3000', '--limit-bytes=900000'];

const collectLog = async ({ read }: Connection, path: string, args: readonly string[]): Promise<Part> => {
  const text = await read(['logs', ...args, ...LOG_LIMITS]);
  const why = 'kubectl logs has failed or timed out; run it for that Pod to see why';
  return { path, content: text === undefined ? { known: false, missing: { what: path, why } } : known(text) };
};

const collectLogs = async (connection: Connection, name: string, pods: readonly KubeObject[]): Promise<Part[]> => {
  const parts: Part[] = [];
  // Read sequentially, because each call spawns kubectl.
  for (const pod of pods) {
    const { metadata, status: state } = pod as {
      status?: { containerStatuses?: { restartCount: number }[] };
    } & KubeObject;
    const own = metadata?.name ?? '';
    const args = [own, '--all-containers', '--ignore-errors'];
    parts.push(await collectLog(connection, `logs/${own}.log`, args));
    const hasRestarted = state?.containerStatuses?.some(({ restartCount }) => restartCount > 0) === true;
    if (hasRestarted)
      parts.push(await collectLog(connection, `logs/${own}-before-restart.log`, [...args, '--previous']));
  }
  const controllerPods = [`--namespace=${SYSTEM_NAMESPACE}`, `--selector=${RUNTIME_LABEL}`];
  const { path, content } = await collectLog(connection, 'logs/operator.log', controllerPods);
  const ours = content.known ? known(filterOperatorLog(content.value, connection.namespace, name)) : content;
  return [...parts, { path, content: ours }];
};

const collectUsers = async (reader: Reader, observed: ObservedCluster): Promise<Part[]> => {
  const { items = [], notShown } = await readUsers(reader, observed);
  return [
    ...(await manifests(resources.etcdusers, known(items))),
    ...notShown.map((missing): Part => ({ path: missing.what, content: { known: false, missing } })),
  ];
};

const collectParts = async (
  ctx: CommandContext,
  connection: Connection,
  observed: ObservedCluster,
): Promise<Part[]> => {
  const { name, namespace } = observed;
  const reader = createReader(connection, ctx);
  const isOurs = belongsTo(name);
  const objects = await Promise.all(
    KINDS.map(async (resource) => ({ resource, found: await listObjects(reader, resource, namespace, isOurs) })),
  );
  const events = await listObjects(reader, resources.events, namespace, (event) => {
    const about = (event as { involvedObject?: { name?: string } }).involvedObject?.name ?? '';
    return about === name || about.startsWith(`${name}-`);
  });
  const pods = ifKnown(objects.find(({ resource }) => resource === resources.pods)?.found ?? known([])) ?? [];
  const outputs: Part[] = [];
  for (const command of INCLUDED_COMMANDS) outputs.push(await captureOutput(ctx, command, name));
  return [
    ...outputs,
    ...(await Promise.all(objects.map(({ resource, found }) => manifests(resource, found)))).flat(),
    ...(await collectUsers(reader, observed)),
    ...(await manifests(resources.events, events)),
    ...(await collectLogs(connection, name, pods)),
  ];
};

const readme = (name: string, at: string, notShown: readonly NotShown[]): string =>
  [
    `Collected by "kubectl etcd report ${name}" at ${at}. Start with explain.txt.`,
    '',
    ...REVIEW_WARNING,
    '',
    notShown.length === 0 ? 'Nothing is missing.' : 'Missing:',
    ...notShown.map(({ what, why }) => `- ${what}: ${why}`),
    '',
  ].join('\n');

export const report: Command = {
  name: 'report',
  summary: "Collect a cluster's objects, events and logs in a redacted archive for a bug report",
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  helpFooter: `
Writes NAME-report-TIME.tar.gz to the current directory and changes nothing in Kubernetes.
Anything that you lack permission to read is omitted and listed as missing.
Exits with 0 if the archive was written.`,
  run: reporting<ClusterReport>({
    report: async (ctx, { name = '' }) => {
      const connection = withRedaction(await ctx.connect());
      const { namespace } = connection;
      // If the cluster does not exist, this fails with a list of those that do.
      const observed = await readCluster(createReader(connection, ctx), namespace, name, ctx.now);
      const { now } = observed;
      const at = new Date(now).toISOString();
      const parts = await collectParts({ ...ctx, connect: async () => connection }, connection, observed);
      const notShown = parts.flatMap(({ content }) => (content.known ? [] : [content.missing]));
      const files = new Map([
        ['README.txt', readme(name, at, notShown)],
        ...parts.flatMap(({ path, content }): [string, string][] =>
          content.known ? [[path, redactText(content.value)]] : [],
        ),
      ]);
      const directory = `${name}-report-${at.slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')}`;
      const { createArchive } = await import('../../lazy.ts');
      const content = await createArchive(directory, files, now);
      const archive = await ctx.save(`${directory}.tar.gz`, content);
      return {
        ...{ apiVersion: OUTPUT_VERSION, kind: 'ClusterReport', name, namespace, at, archive },
        ...{ sizeBytes: content.length, files: [...files.keys()], notShown },
      };
    },
    text: reportText,
    exitCode: () => 0,
  }),
};
