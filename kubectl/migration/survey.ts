/** Finds the clusters to migrate and the migrations that have begun, and plans each without changing anything. */
import { isKubeError } from '../../runtime/ports/kube.ts';
import { CommandError } from '../cli/command-error.ts';
import { describeForbidden } from '../cli/task.ts';
import { nextApplyStep } from './core/apply.ts';
import { DISCOVERY_KINDS, discover, type Found } from './core/discover.ts';
import { MIGRATION, type Migration, recordName } from './core/migration.ts';
import { ALL_KINDS, KINDS, type Live, type Objects } from './core/objects.ts';
import { planMigration, plannedSpec } from './core/plan.ts';
import { clusterOf, type Observed, type Step } from './core/step.ts';
import { nextUndoStep } from './core/undo.ts';
import { hookJobs } from './helm.ts';
import { preflight } from './preflight.ts';
import { type Api, dnsNames, listObjects, type Scope } from './read.ts';
import { decodeRecord } from './record.ts';
import { type ClusterReport, cleanUpSteps, describeMigration } from './report.ts';
import type { Request } from './request.ts';
import { observe } from './run.ts';

export type Candidate = {
  readonly report: ClusterReport;
  /** Set if there is something to do. */
  readonly migration?: Migration;
  /** Set if the migration has not been recorded yet. */
  readonly found?: Found;
};

const NO_BACKUP =
  'There is no destination for the snapshot. With --apply, pass --backup-s3-*, --backup-pvc-claim or --skip-backup.';

export const nextStep = ({ undoes, settings }: Request, o: Observed): Step =>
  undoes ? nextUndoStep(o) : nextApplyStep(o, settings.mode);

export const describeError = (error: unknown): string =>
  describeForbidden(error instanceof Error ? error.message : String(error));

export const planFound = async (scope: Scope, { settings, applies }: Request, found: Found): Promise<Candidate> => {
  const { namespace } = scope;
  const refused = (says: readonly string[]): Candidate => ({ report: { namespace, ...found, stage: 'Refused', says } });
  const objects = await listObjects(scope, namespace, ALL_KINDS);
  const { plan, refusals } = planMigration({ namespace, objects, settings, dnsNames, hookJobs }, found);
  if (plan === undefined) return refused(refusals);
  const notes = settings.skipBackup || plannedSpec(plan, objects).backup !== undefined ? [] : [NO_BACKUP];
  const reasons = [...(refusals.length > 0 ? refusals : await preflight(scope, plan)), ...(applies ? notes : [])];
  if (reasons.length > 0) return refused(reasons);
  const migration: Migration = { plan, phase: 'Checking' };
  return {
    migration,
    found,
    report: { ...describeMigration(namespace, migration, objects, false), stage: 'Planned', says: notes },
  };
};

const resume = async (scope: Scope, request: Request, secret: Live<'secret'>): Promise<Candidate> => {
  const o = await observe(scope, decodeRecord(secret));
  const about = describeMigration(scope.namespace, o.migration, o.objects, request.undoes);
  const step = nextStep(request, o);
  if (step.do === 'Finish' && !step.deletesRecord)
    return { report: { ...about, stage: step.outcome, says: [step.says] } };
  if (request.settings.allNamespaces) {
    const why = `-A runs no stored plan, because anyone who can write Secret ${secret.metadata.name} can edit it. If you trust it, use -n ${scope.namespace} instead.`;
    return { report: { ...about, stage: 'Refused', says: [why] } };
  }
  const backup = clusterOf(o)?.spec.backup ?? plannedSpec(o.migration.plan, o.objects).backup;
  if (!request.undoes && request.settings.backup !== undefined && backup === undefined) {
    const why = 'The stored plan takes no snapshot. Omit the --backup-* flags, or use --undo first.';
    return { report: { ...about, stage: 'Refused', says: [why] } };
  }
  const says = request.undoes
    ? 'Undo the migration.'
    : `Continue the plan in Secret ${secret.metadata.name}. To change it, use --undo first.`;
  const isEnding = !request.undoes && o.migration.phase === 'Done';
  const steps = ['Replace any adopted members that remain.', ...cleanUpSteps(o.migration.plan)];
  return {
    migration: o.migration,
    report: { ...about, stage: 'Planned', says: [says], ...(isEnding && { steps, says: [], warnings: [] }) },
  };
};

/** `only` is a namespace, or undefined for all. */
export const survey = async (api: Api, only: string | undefined, request: Request): Promise<Candidate[]> => {
  const [everything, { items: records }] = await Promise.all([
    listObjects(api, only, DISCOVERY_KINDS),
    api.kube.list(KINDS.secret, { ...api.call, namespace: only, labelSelector: MIGRATION }),
    // The other kinds may come from cozystack/etcd-operator, whose hook installs them before any operator.
    api.kube.list(KINDS.quorum, { ...api.call, namespace: only, labelSelector: MIGRATION }),
  ]).catch((error: unknown) => {
    throw isKubeError(error, 'NotServed')
      ? new CommandError('The operator is not installed. Install it before you migrate.')
      : error;
  });
  const namespaces = new Set(
    [...Object.values(everything).flatMap((list) => list ?? []), ...records].map(
      ({ metadata }) => metadata.namespace ?? '',
    ),
  );
  const isWanted = (name: string): boolean => (request.name ?? name) === name;
  const candidates: Candidate[] = [];
  for (const namespace of [...namespaces].toSorted()) {
    const scope = { ...api, namespace };
    const add = async (name: string, planning: Promise<Candidate>): Promise<void> => {
      candidates.push(
        await planning.catch(
          (error: unknown): Candidate => ({
            report: { namespace, name, stage: 'Refused', says: [describeError(error)] },
          }),
        ),
      );
    };
    const begun = new Map(
      records
        .filter(({ metadata }) => metadata.namespace === namespace)
        .map((record) => [record.metadata.labels?.[MIGRATION] ?? '', record]),
    );
    const objects: Objects = Object.fromEntries(
      DISCOVERY_KINDS.map((kind) => [
        kind,
        everything[kind]?.filter(({ metadata }) => metadata.namespace === namespace),
      ]),
    );
    for (const [name, secret] of begun) {
      // The other commands know the cluster by its new name, so that is accepted too.
      if (isWanted(name) || secret.metadata.name === recordName(request.name ?? ''))
        await add(name, resume(scope, request, secret));
    }
    for (const found of request.undoes ? [] : discover(objects)) {
      const isFromSource = (request.source ?? found.source) === found.source;
      if (isFromSource && isWanted(found.name) && !begun.has(found.name))
        await add(found.name, planFound(scope, request, found));
    }
  }
  return candidates.filter(({ report: { source } }) => source === undefined || (request.source ?? source) === source);
};
