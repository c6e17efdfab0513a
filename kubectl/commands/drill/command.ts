/** `kubectl etcd drill`: puts a scratch cluster through failures, on the user's own storage class and bucket. */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { addressOf } from '../../../api/backup/stores.ts';
import { DRILL_PREFIX } from '../../../api/drill.ts';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { isDefaultClass } from '../../../api/util/default-class.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import release from '../../../package.json' with { type: 'json' };
import { isKubeError, resources } from '../../../runtime/ports/kube.ts';
import { type Command, type CommandArgs, type CommandContext, type Connection, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { parseDuration } from '../../cli/duration.ts';
import { createReader, type Reader, readCluster, tryRead } from '../../cli/read.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { sanitize } from '../../util/terminal.ts';
import { acceptedSpec } from '../policy/model.ts';
import { readManifest } from '../snapshot/store-flags.ts';
import type { DiskLatency } from '../ui/metrics.ts';
import { drillSpec, referencedSecrets, scratchNamespace, selectsMembers } from './objects.ts';
import { type DrillReport, drillText, type StepResult } from './report.ts';
import { DrillFailure, ScratchCluster } from './scratch-cluster.ts';
import { type DrillStep, drillSteps } from './steps.ts';

/** The spec of an EtcdCluster, with what its policies add. */
const readEffectiveSpec = async (reader: Reader, namespace: string, name: string): Promise<EtcdClusterSpec> => {
  const observed = await readCluster(reader, namespace, name, Date.now);
  const accepted = acceptedSpec(observed);
  const { effectiveSpec } = await import('../../lazy.ts');
  const spec = accepted ? effectiveSpec(accepted.claim, accepted.given).spec : ifKnown(observed.etcdCluster)?.spec;
  if (spec === undefined) throw new CommandError(`Cannot read the spec of ${name}.`);
  return spec;
};

const readOriginal = async (ctx: CommandContext, args: CommandArgs): Promise<EtcdClusterSpec> => {
  const file = await readManifest(ctx, args);
  if (file !== undefined) return file.spec;
  if (args.name === undefined) throw new CommandError('Specify the name of an EtcdCluster, or its manifest with -f.');
  const connection = await ctx.connect();
  return await readEffectiveSpec(createReader(connection, ctx), connection.namespace, args.name);
};

const toDrillSpec = (original: EtcdClusterSpec, isScratch: boolean): EtcdClusterSpec => {
  const destination = original.backup?.destination;
  if (destination === undefined) throw new CommandError('The drill needs spec.backup.destination.');
  const { s3, azure, gcs, pvc } = destination;
  if (isScratch && ((s3 ?? azure ?? gcs)?.serviceAccountName ?? pvc) !== undefined)
    throw new CommandError('A ServiceAccount or a volume cannot be copied to another namespace. Add --same-namespace.');
  return drillSpec(original, destination);
};

/** Clients of such a Service would read an empty cluster, and their writes would be deleted with it. */
const refuseSharedService = async ({ kube, namespace }: Connection, name: string, spec: EtcdClusterSpec) => {
  const { items } = await kube.list(resources.services, { namespace });
  const shared = items.find((service) => selectsMembers(service, name, spec));
  if (shared !== undefined) {
    throw new CommandError(
      `Service ${shared.metadata.name} would send clients to the drill's members. Omit --same-namespace, or narrow its selector.`,
    );
  }
};

const readSecrets = ({ kube, namespace }: Connection, spec: EtcdClusterSpec) =>
  Promise.all(
    referencedSecrets(spec).map(async (name) => {
      const secret = await kube.get({ resource: resources.secrets, namespace, name });
      if (secret === undefined) throw new CommandError(`Secret ${name} does not exist in namespace ${namespace}.`);
      return { name, ...omitUndefined({ type: secret.type, data: secret.data }) };
    }),
  );

const readPlatform = async ({ kube, read }: Connection, spec: EtcdClusterSpec): Promise<DrillReport['platform']> => {
  const classes = ifKnown(await tryRead('', '', kube.list(resources.storageclasses)))?.items;
  const wanted = spec.storage?.storageClassName;
  const storageClass = classes?.find((candidate) =>
    wanted === undefined ? isDefaultClass(candidate) : candidate.metadata.name === wanted,
  );
  return {
    plugin: `v${release.version}`,
    etcd: spec.version,
    tls: spec.tls !== undefined,
    ...omitUndefined({
      kubernetes: /"gitVersion":\s*"([^"]+)"/.exec((await read(['get', '--raw=/version'])) ?? '')?.[1],
      provisioner: storageClass?.provisioner,
      store: addressOf(spec.backup?.destination ?? {})?.kind,
    }),
  };
};

/** The cause in full goes to stderr, because it has names that the report must not have. */
const runStep = async (ctx: CommandContext, { name, note, mayLose = 0, run }: DrillStep): Promise<StepResult> => {
  ctx.printError(`${name}…${note === undefined ? '' : ` (${note})`}`);
  const startedAt = ctx.now();
  const outcome = await run().then(
    (measured) => ((measured.lostWrites ?? 0) > mayLose ? { ...measured, failure: 'WritesLost' } : measured),
    (error: unknown) => {
      if (!(error instanceof DrillFailure || isKubeError(error))) throw error;
      ctx.printError(sanitize(`${error.reason}: ${error.message}`));
      return { failure: error.reason };
    },
  );
  return { name, seconds: Math.round((ctx.now() - startedAt) / 1_000), ...outcome };
};

const runDrill = async (ctx: CommandContext, args: CommandArgs): Promise<DrillReport> => {
  const timeoutMs = parseDuration(String(args.options.timeout ?? '5m'));
  const connection = await ctx.connect();
  const { kube } = connection;
  const isScratch = args.options.sameNamespace !== true;
  const original = await readOriginal(ctx, args);
  const spec = toDrillSpec(original, isScratch);
  const name = `${DRILL_PREFIX}${randomBytes(3).toString('hex')}`;
  // A policy may give the scratch cluster the original's second store too.
  const secrets = isScratch ? await readSecrets(connection, original) : [];
  if (!isScratch) await refuseSharedService(connection, name, spec);
  const namespace = isScratch ? name : connection.namespace;
  const cluster = new ScratchCluster(name, namespace, connection, { timeoutMs, now: ctx.now, pause });
  if (isScratch) {
    const own = await kube.get({ resource: resources.namespaces, name: connection.namespace });
    await kube.create(resources.namespaces, scratchNamespace(name, own?.metadata.labels));
  }
  const { uri, key } = addressOf(spec.backup?.destination ?? {}) ?? {};
  const backups = [uri, key, namespace, `${name}*`].filter(Boolean).join('/');
  ctx.printError(`The drill creates and then deletes EtcdCluster ${name} in namespace ${namespace}, and ${backups}.`);

  const steps: StepResult[] = [];
  const disk: { fsync?: DiskLatency } = {};
  let tested = spec;
  const cleanUp = async () => {
    cluster.signal = undefined;
    try {
      tested = await readEffectiveSpec({ ...connection, signal: new AbortController().signal }, namespace, name).catch(
        () => spec,
      );
      if (!(await cluster.remove())) ctx.printError(`No archiver has run, so ${backups} was not checked for objects.`);
    } finally {
      if (isScratch) await kube.delete({ resource: resources.namespaces, name });
    }
    return {};
  };
  try {
    for (const { name: secret, ...content } of secrets)
      await kube.create(resources.secrets, {
        apiVersion: 'v1',
        kind: 'Secret',
        ...content,
        metadata: { name: secret, namespace },
      });
    cluster.signal = ctx.signal;
    for (const step of drillSteps(cluster, spec, disk)) {
      steps.push(await runStep(ctx, step));
      if (steps.at(-1)?.failure !== undefined) break;
    }
  } finally {
    steps.push(await runStep(ctx, { name: 'clean up', run: cleanUp }));
    if (steps.at(-1)?.failure !== undefined)
      ctx.printError(`Delete what is left of EtcdCluster ${name} and ${backups}.`);
  }
  const platform = await readPlatform(connection, tested);
  const passed = steps.every(({ failure }) => failure === undefined);
  return { apiVersion: OUTPUT_VERSION, kind: 'Drill', passed, platform, ...disk, steps };
};

export const drill: Command = {
  name: 'drill',
  summary: 'Test failures, backup and restore on a scratch cluster, with your storage class and bucket',
  argument: { name: '[name]', description: 'EtcdCluster whose settings are copied. It is not changed (omit with -f)' },
  options: [
    { flags: '-f, --filename <file>', description: 'Copy the settings of the EtcdCluster in this file instead' },
    { flags: '--same-namespace', description: 'Create no namespace, to use the quotas and identities of this one' },
    { flags: '--timeout <time>', description: 'How long to wait for each change (defaults to 5m)' },
  ],
  helpFooter: `
The scratch cluster has three members, and a client that verifies its writes. Its namespace gets the labels of this
one, and copies of the Secrets for the bucket and the images. Everything is deleted afterwards, also after Ctrl-C.

The report on standard output has no names or secrets, so you can share it. Causes in full go to standard error.

Exit codes:
  0  Every step passed
  1  The drill could not start
  2  A step failed`,
  run: reporting<DrillReport>({ report: runDrill, text: drillText, exitCode: ({ passed }) => (passed ? 0 : 2) }),
};
