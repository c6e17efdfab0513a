/** `kubectl etcd restore --prefix`: previews a restore of some keys with one EtcdRestore, and writes them with another. */
import type { KeySelection } from '../../../api/backup/keys.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { TaskProgress } from '../../advice/progress.ts';
import type { CommandArgs, CommandContext } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readAll, readCluster } from '../../cli/read.ts';
import { follow, type Prepared, readTimeout, submitRequest, task } from '../../cli/task.ts';
import { isRevision, observedArchive } from '../../cluster/archive.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { sanitize } from '../../util/terminal.ts';
import { timestampedName } from '../snapshot/model.ts';
import { countWrites, describeProgress, type KeyRestore, keyRestoreText, previewSummary } from './keys-model.ts';
import { type SourceRequest, selectSource } from './model.ts';

const kind = resources.etcdrestores;

const readRestore = async (ctx: CommandContext, { metadata: { name = '' } }: EtcdRestore): Promise<EtcdRestore> => {
  const connection = await ctx.connect();
  const ref = { resource: kind, namespace: connection.namespace, name };
  const found = await connection.kube.get(ref, createReader(connection, ctx));
  if (found === undefined) throw new CommandError(`EtcdRestore ${name} was deleted, which stops it.`);
  return found;
};

/** Deletes the preview afterwards, also after an interruption. */
const preview = async (
  ctx: CommandContext,
  request: EtcdRestore,
  timeoutMs: number,
): Promise<ReturnType<typeof describeProgress>> => {
  const connection = await ctx.connect();
  const { kube, namespace, kubectl, deadlineMs } = connection;
  await submitRequest(() => kube.create(kind, request, createReader(connection, ctx)));
  try {
    let printed = '';
    const show = ({ stage, says }: TaskProgress): void => {
      if (stage === 'Running' && says !== printed) ctx.printError(sanitize(says));
      printed = says;
    };
    const poll = async () => describeProgress(await readRestore(ctx, request), false, kubectl);
    const progress = await follow(ctx, describeProgress(request, false, kubectl), poll, show, timeoutMs);
    if (ctx.signal.aborted) throw new CommandError('Interrupted. Nothing was changed.');
    if (progress.stage === 'Running')
      throw new CommandError('The preview did not finish within the --timeout. Nothing was changed.');
    return progress;
  } finally {
    const name = request.metadata.name ?? '';
    await kube
      .delete({ resource: kind, namespace, name }, { deadlineMs })
      .catch(() => ctx.printError(`Could not delete the preview, EtcdRestore ${name}.`));
  }
};

const prepare = async (
  ctx: CommandContext,
  name: string,
  selection: KeySelection,
  from: SourceRequest,
  { unchangedSince, timeoutMs }: { readonly unchangedSince: string | undefined; readonly timeoutMs: number },
): Promise<Prepared<KeyRestore>> => {
  const connection = await ctx.connect();
  const { kube, namespace, kubectl } = connection;
  const reader = createReader(connection, ctx);
  const observed = await readCluster(reader, namespace, name, ctx.now);
  const toReport = (progress: TaskProgress & Pick<KeyRestore, 'keys' | 'manifest'>): KeyRestore => ({
    apiVersion: OUTPUT_VERSION,
    kind: 'KeyRestore',
    ...{ name, namespace, at: new Date(ctx.now()).toISOString() },
    ...progress,
  });
  const end = (progress: Parameters<typeof toReport>[0]): Prepared<KeyRestore> => ({
    report: toReport(progress),
    submit: async () => undefined,
    poll: async () => toReport(progress),
  });
  const selected = selectSource(observed, await readAll(reader, resources.etcdsnapshots, namespace), from, kubectl);
  if ('refusal' in selected) {
    // The refusal's own suggestions would replace all data.
    const list = { purpose: 'list the backups', command: kubectl(`etcd restore ${name}`) };
    return end({ stage: 'Refused', says: selected.refusal[0], actions: [list] });
  }
  if (ifKnown(observed.quorum)?.status?.phase === 'QuorumLost')
    return end({ stage: 'Refused', says: `${name} has lost quorum, so it accepts no writes. Recover it first.` });
  const build = (suffix: string, source: EtcdRestore['spec']['source'], keys: KeySelection): EtcdRestore => ({
    apiVersion: API_VERSION,
    kind: 'EtcdRestore',
    metadata: { name: `${timestampedName(name, ctx.now())}-${suffix}`, namespace },
    spec: { clusterRef: { name }, source, keys },
  });
  const { source } = selected;
  const previewed = await preview(ctx, build('preview', source, selection), timeoutMs);
  const { keys } = previewed;
  if (previewed.stage !== 'Done' || keys === undefined) return end({ ...previewed, stage: 'Refused' });
  const says = previewSummary(name, keys);
  if (countWrites(keys) === 0) {
    const hint = keys.unchanged + keys.leaseExpired === 0 ? ' The source has no such key.' : '';
    return end({ stage: 'Done', says: `${says} There is nothing to write.${hint}`, keys });
  }
  const { clusterID, revision, sourceRevision } = keys;
  // "latest" would have moved on since the preview.
  const { latest, ...target } = source.archive ?? {};
  const pinned = latest === true ? { ...source, archive: { ...target, revision: sourceRevision } } : source;
  const manifest = build('keys', pinned, {
    ...selection,
    confirm: { clusterID, revision: unchangedSince ?? revision },
  });
  return {
    report: toReport({ stage: 'Ready', says, keys, manifest }),
    confirmation: { question: `Type the cluster name ${name} to write these keys`, word: name, about: clusterID },
    submit: async () => void (await kube.create(kind, manifest, reader)),
    poll: async () =>
      toReport({
        ...describeProgress(await readRestore(ctx, manifest), observedArchive(observed) !== undefined, kubectl),
        manifest,
      }),
  };
};

export const restoreKeys = (
  ctx: CommandContext,
  args: CommandArgs,
  selection: KeySelection,
  from: SourceRequest,
): Promise<number> => {
  const { name } = args;
  if (name === undefined) throw new CommandError('Specify the name of an EtcdCluster.');
  if ((from.snapshot ?? from.target) === undefined)
    throw new CommandError(`Specify a snapshot or --at. To list the backups, run: kubectl etcd restore ${name}`);
  const since = args.options.unchangedSince?.toString();
  if (since !== undefined && !isRevision(since)) throw new CommandError('--unchanged-since must be a revision.');
  // The preview holds after the prompt too, because keys that change meanwhile are left alone.
  const prepared = prepare(ctx, name, selection, from, { unchangedSince: since, timeoutMs: readTimeout(args) });
  return task<KeyRestore>({ prepare: () => prepared, text: keyRestoreText })(ctx, args);
};
