/** Carries out one migration: observe, take the next step, repeat. Only its timers are not stored in the cluster. */
import { isKubeError, isRejection, isWebhookDown } from '../../runtime/ports/kube.ts';
import type { CommandContext } from '../cli/command.ts';
import { CommandError } from '../cli/command-error.ts';
import { describeForbidden } from '../cli/task.ts';
import { type Migration, recordName } from './core/migration.ts';
import { find, type Id, idOf, type Objects, toObject } from './core/objects.ts';
import { type Limit, type Observed, type Outcome, record, type Step, type Write } from './core/step.ts';
import { releaseEdit } from './helm.ts';
import { readReleases, refresh, resourceOf, type Scope, withObject } from './read.ts';
import { awaitedObjects, decodeRecord, encodeRecord, involvedObjects } from './record.ts';

export type Timeouts = Readonly<Record<Limit | 'total', number>>;

type Result = {
  readonly stage: Outcome | 'Running';
  readonly says: string;
  readonly observed: Observed;
  readonly snapshotMs: number;
};

type Run = {
  readonly ctx: CommandContext;
  readonly scope: Scope;
  readonly timeouts: Timeouts;
  next(observed: Observed): Step;
  progress(text: string): void;
};

const FAST_POLL_MS = 200;
const SLOW_POLL_MS = 2_000;
/** How often one write is sent before concluding that something else keeps reverting it. */
const MAX_REPEATS = 10;

const recordId = ({ plan }: Migration): Id => ({ kind: 'secret', name: recordName(plan.target) });

const withObjects = (o: Observed, objects: Objects): Observed => {
  const { name } = recordId(o.migration);
  const secret = find(objects, 'secret', name);
  if (secret === undefined) throw new CommandError(`Secret ${name}, which records the migration, has been deleted.`);
  const migration = decodeRecord(secret);
  if (JSON.stringify(migration.plan) !== JSON.stringify(o.migration.plan))
    throw new CommandError(
      `The plan in Secret ${name} has changed while the command ran. Review it before you continue.`,
    );
  return { ...o, objects, migration };
};

export const observe = async (scope: Scope, migration: Migration): Promise<Observed> => {
  const [objects, secrets] = await Promise.all([
    refresh(scope, {}, involvedObjects(migration)),
    readReleases(scope, migration.plan),
  ]);
  const releases = await Promise.all(secrets.map((one) => releaseEdit(one, migration.plan)));
  return withObjects(
    { migration, objects, releases },
    secrets.reduce((result, one) => withObject(result, idOf('secret', one), one), objects),
  );
};

const write = async (scope: Scope, o: Observed, step: Write): Promise<Observed> => {
  const { kube, call, namespace } = scope;
  const id = step.do === 'Record' ? recordId(o.migration) : step;
  const ref = { resource: resourceOf(id.kind), namespace, name: id.name };
  const { uid, resourceVersion } = find(o.objects, id.kind, id.name)?.metadata ?? {};
  if (step.do === 'Delete') {
    await kube.delete(ref, { ...call, uid, propagationPolicy: 'Background' });
    return withObjects(o, await refresh(scope, o.objects, [id]));
  }
  if (step.do === 'Create')
    return withObjects(o, withObject(o.objects, id, await kube.create(ref.resource, toObject(step, namespace), call)));
  const { patch, subresource } =
    step.do === 'Record'
      ? { patch: { data: encodeRecord(step.migration, namespace).data }, subresource: undefined }
      : step;
  // Crossplane writes the EtcdCluster too often for its resource version to be a precondition.
  const metadata = id.kind === 'cluster' ? { uid } : { resourceVersion };
  const written = await kube.mergePatch(
    ref,
    { ...patch, metadata: { ...(patch as { metadata?: object }).metadata, ...metadata } },
    { ...call, subresource },
  );
  return withObjects(o, withObject(o.objects, id, written));
};

const describeRejection = (step: Step | undefined, error: Error): string =>
  step?.do === 'Create' && step.kind.startsWith('aenix') && isWebhookDown(error)
    ? "The members are released, but restoring the etcd.aenix.io objects needs the old operator's webhook. Start that operator and run the command again."
    : `${describeForbidden(error.message)} Correct that and run the command again.`;

export const runMigration = async (
  { ctx, scope, timeouts, next, progress }: Run,
  migration: Migration,
): Promise<Result> => {
  const startedAt = ctx.now();
  const repeats = new Map<string, number>();
  let o = await observe(scope, migration);
  let waiting: { readonly limit: Limit | undefined; readonly since: number } | undefined;
  let snapshotMs = 0;
  let refusal: string | undefined;
  let isStale = false;
  const result = (stage: Result['stage'], says: string): Result => ({ stage, says, observed: o, snapshotMs });
  const decide = (): Step => {
    if (refusal !== undefined && o.migration.phase === 'Checking') return record(o, { phase: 'Refusing', refusal });
    const step = next(o);
    if (step.do !== 'Wait') return step;
    if (waiting === undefined || waiting.limit !== step.timeout?.limit)
      waiting = { limit: step.timeout?.limit, since: ctx.now() };
    return step.timeout !== undefined && ctx.now() - waiting.since >= timeouts[step.timeout.limit]
      ? step.timeout.step
      : step;
  };
  while (!ctx.signal.aborted && ctx.now() - startedAt < timeouts.total) {
    let step: Step | undefined;
    try {
      // Polling reads only a few objects, so everything is read again before acting.
      // The same goes for deleting an owner, which would cascade to a kept object that refers to it again.
      const intended = decide();
      const deletesOwner = intended.do === 'Delete' && ['aenixCluster', 'member'].includes(intended.kind);
      if (deletesOwner || (isStale && intended.do !== 'Wait'))
        [o, isStale] = [await observe(scope, o.migration), false];
      step = decide();
      if (step.do === 'Finish') {
        if (step.deletesRecord)
          await scope.kube.delete(
            { resource: resourceOf('secret'), namespace: scope.namespace, name: recordId(o.migration).name },
            scope.call,
          );
        return result(step.outcome, step.says);
      }
      if (step.do !== 'Record') progress(step.says);
      if (step.do === 'Wait') {
        const pausedAt = ctx.now();
        await ctx.pause(Math.min(SLOW_POLL_MS, Math.max(FAST_POLL_MS, (pausedAt - (waiting?.since ?? 0)) / 20)));
        [o, isStale] = [withObjects(o, await refresh(scope, o.objects, awaitedObjects(o.migration))), true];
        if (step.timeout?.limit === 'snapshot') snapshotMs += ctx.now() - pausedAt;
        continue;
      }
      [o, waiting] = [await write(scope, o, step), undefined];
      const key = step.do === 'Record' ? 'Recording the progress' : step.says;
      repeats.set(key, (repeats.get(key) ?? 0) + 1);
      if (repeats.get(key) === MAX_REPEATS)
        return result(
          'Failed',
          `${key} has no lasting effect. Stop the controller or webhook that reverts it, and run the command again.`,
        );
    } catch (error) {
      if (ctx.signal.aborted) break;
      if (!isKubeError(error) || error.reason === 'Unauthorized') throw error;
      const { message, retry, reason } = error;
      isStale = true;
      if (isRejection(error) || retry === 'never' || reason === 'NotServed') {
        if (o.migration.phase !== 'Checking' || refusal !== undefined)
          return result('Failed', describeRejection(step, error));
        refusal = describeForbidden(message);
      } else {
        if (retry !== 'soon') progress(`${message}; trying again`);
        await ctx.pause(retry === 'soon' ? FAST_POLL_MS : SLOW_POLL_MS);
      }
    }
  }
  return result('Running', `${ctx.signal.aborted ? 'Interrupted' : 'Timed out'}. Run the command again to continue.`);
};
