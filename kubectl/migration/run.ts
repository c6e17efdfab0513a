/** Carries out one migration: observe, take the next step, repeat. Only its timers are not stored in the cluster. */
import { isKubeError, isRejection, isWebhookDown } from '../../runtime/ports/kube.ts';
import { type CommandContext, pollIntervalMs } from '../cli/command.ts';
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

const FAST_RETRY_MS = 200;
const SLOW_RETRY_MS = 2_000;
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
  const releases = await Promise.all(secrets.map((secret) => releaseEdit(secret, migration.plan)));
  return withObjects(
    { migration, objects, releases },
    secrets.reduce((result, secret) => withObject(result, idOf('secret', secret), secret), objects),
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

/** What a run remembers between its steps. */
type RunState = {
  observed: Observed;
  /** Whether `observed` may be out of date, because only some objects were polled or a request failed. */
  isStale: boolean;
  /** The step that is being taken. Undefined until it is chosen. */
  step: Step | undefined;
  waiting: { readonly limit: Limit | undefined; readonly since: number } | undefined;
  snapshotMs: number;
  /** Why the API server rejected a request during the checks, which refuses the migration. */
  refusal: string | undefined;
  /** How often each write has been sent. */
  readonly repeats: Map<string, number>;
};

type Ending = Pick<Result, 'stage' | 'says'>;

/** The next step. A wait starts its timer here, and is replaced by its fallback once the timer has expired. */
const decide = ({ ctx, timeouts, next }: Run, state: RunState): Step => {
  const { observed, refusal } = state;
  if (refusal !== undefined && observed.migration.phase === 'Checking')
    return record(observed, { phase: 'Refusing', refusal });
  const step = next(observed);
  if (step.do !== 'Wait') return step;
  if (state.waiting === undefined || state.waiting.limit !== step.timeout?.limit)
    state.waiting = { limit: step.timeout?.limit, since: ctx.now() };
  return step.timeout !== undefined && ctx.now() - state.waiting.since >= timeouts[step.timeout.limit]
    ? step.timeout.step
    : step;
};

/**
 * Polling reads only a few objects, so everything is read again before acting. The same goes for deleting an owner,
 * which would cascade to a kept object that refers to it again.
 */
const decideOnCurrentObjects = async (run: Run, state: RunState): Promise<Step> => {
  const intended = decide(run, state);
  const deletesOwner = intended.do === 'Delete' && ['aenixCluster', 'member'].includes(intended.kind);
  if (deletesOwner || (state.isStale && intended.do !== 'Wait')) {
    state.observed = await observe(run.scope, state.observed.migration);
    state.isStale = false;
  }
  return decide(run, state);
};

const finish = async (
  { scope }: Run,
  { observed }: RunState,
  step: Extract<Step, { do: 'Finish' }>,
): Promise<Ending> => {
  if (step.deletesRecord)
    await scope.kube.delete(
      { resource: resourceOf('secret'), namespace: scope.namespace, name: recordId(observed.migration).name },
      scope.call,
    );
  return { stage: step.outcome, says: step.says };
};

/** Pauses, for longer as the wait goes on, and reads the awaited objects again. */
const poll = async ({ ctx, scope }: Run, state: RunState, limit: Limit | undefined): Promise<void> => {
  const { observed, waiting } = state;
  const pausedAt = ctx.now();
  await ctx.pause(pollIntervalMs(pausedAt - (waiting?.since ?? 0)));
  state.observed = withObjects(observed, await refresh(scope, observed.objects, awaitedObjects(observed.migration)));
  state.isStale = true;
  if (limit === 'snapshot') state.snapshotMs += ctx.now() - pausedAt;
};

/** Sends a write, and ends the run if the same one has been needed too often. */
const sendWrite = async ({ scope }: Run, state: RunState, step: Write): Promise<Ending | undefined> => {
  state.observed = await write(scope, state.observed, step);
  state.waiting = undefined;
  const key = step.do === 'Record' ? 'Recording the progress' : step.says;
  const count = (state.repeats.get(key) ?? 0) + 1;
  state.repeats.set(key, count);
  if (count !== MAX_REPEATS) return undefined;
  const says = `${key} has no lasting effect. Stop the controller or webhook that reverts it, and run the command again.`;
  return { stage: 'Failed', says };
};

const takeStep = async (run: Run, state: RunState): Promise<Ending | undefined> => {
  state.step = undefined;
  const step = await decideOnCurrentObjects(run, state);
  state.step = step;
  if (step.do === 'Finish') return await finish(run, state, step);
  if (step.do !== 'Record') run.progress(step.says);
  if (step.do !== 'Wait') return await sendWrite(run, state, step);
  await poll(run, state, step.timeout?.limit);
  return undefined;
};

/** Pauses after a temporary failure. A permanent one ends the run, or refuses the migration during its checks. */
const handleFailure = async ({ ctx, progress }: Run, state: RunState, error: unknown): Promise<Ending | undefined> => {
  if (!isKubeError(error) || error.reason === 'Unauthorized') throw error;
  const { message, retry, reason } = error;
  state.isStale = true;
  if (isRejection(error) || retry === 'never' || reason === 'NotServed') {
    if (state.observed.migration.phase !== 'Checking' || state.refusal !== undefined)
      return { stage: 'Failed', says: describeRejection(state.step, error) };
    state.refusal = describeForbidden(message);
    return undefined;
  }
  if (retry !== 'soon') progress(`${message}; trying again`);
  await ctx.pause(retry === 'soon' ? FAST_RETRY_MS : SLOW_RETRY_MS);
  return undefined;
};

export const runMigration = async (run: Run, migration: Migration): Promise<Result> => {
  const { ctx, scope, timeouts } = run;
  const startedAt = ctx.now();
  const state: RunState = {
    observed: await observe(scope, migration),
    isStale: false,
    step: undefined,
    waiting: undefined,
    snapshotMs: 0,
    refusal: undefined,
    repeats: new Map(),
  };
  let ending: Ending | undefined;
  while (ending === undefined && !ctx.signal.aborted && ctx.now() - startedAt < timeouts.total) {
    ending = await takeStep(run, state).catch((error: unknown) =>
      ctx.signal.aborted ? undefined : handleFailure(run, state, error),
    );
  }
  ending ??= {
    stage: 'Running',
    says: `${ctx.signal.aborted ? 'Interrupted' : 'Timed out'}. Run the command again to continue.`,
  };
  return { ...ending, observed: state.observed, snapshotMs: state.snapshotMs };
};
