/** The next step of a migration. Until the operator's checks have passed, the old members and their objects are only read. */
import { adoptedVoterSelector, TLS_FILES } from '../../../api/names.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { isApplied } from '../../util/merge-patch.ts';
import type { Mode } from './migration.ts';
import { find, type Id } from './objects.ts';
import { issuedSecrets } from './plan.ts';
import { nextPreparationStep } from './preparation.ts';
import { replacedService, replaceService } from './same-name.ts';
import {
  clusterOf,
  condition,
  create,
  currentStatus,
  finish,
  first,
  isIrreversible,
  type Limit,
  type Observed,
  patch,
  patchTakeover,
  record,
  remove,
  type Step,
  wait,
} from './step.ts';
import { nextUndoStep } from './undo.ts';

const waitOrRefuse = (o: Observed, limit: Limit, says: string, refusal: string): Step => ({
  do: 'Wait',
  says,
  timeout: { limit, step: record(o, { phase: 'Refusing', refusal }) },
});

const waitOrFail = (limit: Limit, says: string, why: string): Step => ({
  do: 'Wait',
  says,
  timeout: { limit, step: finish('Failed', `${why}. Run the command again to continue, or add --undo.`) },
});

const awaitCertificate = (o: Observed, { name }: Id): Step | undefined => {
  if (find(o.objects, 'secret', name)?.data?.[TLS_FILES.cert]) return undefined;
  const why = find(o.objects, 'certificate', name)
    ?.status?.conditions?.map(({ message }) => message)
    .join('; ');
  return waitOrRefuse(
    o,
    'answer',
    `Waiting for Certificate ${name}`,
    `cert-manager did not issue Certificate ${name}: ${why ?? 'it reports no status'}.`,
  );
};

/** The Service that the plan replaces keeps its name until the checks have passed. */
const rejection = (o: Observed): ReturnType<typeof condition> => {
  const { status } = clusterOf(o) ?? {};
  const rejected = condition(status, 'Accepted', 'False');
  const replaced = `Service/${replacedService(o.migration.plan)?.name}`;
  return rejected?.reason === 'NameTaken' && status?.takenNames?.every((takenName) => takenName === replaced)
    ? undefined
    : rejected;
};

const awaitVerdict = (o: Observed): Step => {
  const status = currentStatus(o);
  const stalled = condition(status, 'Stalled');
  const rejected = rejection(o);
  const clusterID = status?.conditionDetails?.find(({ type }) => type === 'Stalled')?.clusterID;
  if (rejected === undefined && stalled?.reason === 'TakeoverConsent' && clusterID !== undefined)
    return record(o, { phase: 'Applying', clusterID });
  const says = "Waiting for the operator's checks";
  const problem = rejected ?? stalled;
  const isIssuing =
    clusterOf(o)?.spec.tls?.client?.certManager !== undefined && !condition(status, 'CertificatesValid');
  // A check can fail briefly while Crossplane is still creating objects.
  if (problem !== undefined)
    return waitOrRefuse(
      o,
      isIssuing ? 'answer' : 'check',
      says,
      `The operator reports ${problem.reason}: ${problem.message}.`,
    );
  const why = condition(clusterOf(o)?.status, 'Synced', 'False')?.message ?? 'run "kubectl etcd check"';
  return waitOrRefuse(o, 'answer', says, `The operator did not check the cluster: ${why}.`);
};

const check = (o: Observed): Step => {
  const { prerequisites, cluster } = o.migration.plan;
  const secrets = issuedSecrets(prerequisites);
  // cert-manager backs off if an Issuer is created before the Secret of its CA, which has the Issuer's name.
  const awaitCA = (id: Id): Step | undefined =>
    id.kind === 'issuer' && secrets.some(({ name }) => name === id.name) ? awaitCertificate(o, id) : undefined;
  return (
    first(prerequisites, (prerequisite) => awaitCA(prerequisite) ?? create(o, prerequisite)) ??
    first(secrets, (secret) => awaitCertificate(o, secret)) ??
    ('body' in cluster ? create(o, cluster) : patch(o, cluster, cluster.patch, 'Requesting the takeover in')) ??
    awaitVerdict(o)
  );
};

const awaitOperator = (o: Observed, says: string): Step => {
  const stalled = condition(currentStatus(o), 'Stalled');
  return stalled === undefined
    ? wait(says)
    : waitOrFail(
        'answer',
        `${says} (${stalled.message})`,
        `The operator reports ${stalled.reason}: ${stalled.message}`,
      );
};

/** The old Services may only be switched once their new selector matches every old Pod. */
const awaitHandover = (o: Observed): Step | undefined => {
  const { pods, target, services } = o.migration.plan;
  const status = currentStatus(o);
  if (status?.takingOver === undefined) return awaitOperator(o, 'Waiting for the operator to take over');
  if (status.takingOver.awaitsSnapshot === true) {
    const says = 'Waiting for the snapshot';
    return condition(status, 'Stalled')
      ? awaitOperator(o, says)
      : waitOrFail('snapshot', says, 'The snapshot was not stored in time');
  }
  const areSelected = pods.every((name) =>
    isApplied(find(o.objects, 'pod', name)?.metadata.labels, adoptedVoterSelector(target)),
  );
  const isReplacing = status.takingOver.inPlace !== true && (status.voters?.length ?? 0) > 0;
  const movesClients = services.length > 0 || replacedService(o.migration.plan) !== undefined;
  return !movesClients || areSelected || isReplacing
    ? undefined
    : awaitOperator(o, 'Waiting for the operator to verify the old Pods');
};

/** `keepOldMembers` prevents any removal while a Service may still select only the old Pods. */
const handOver = (o: Observed): Step | undefined => {
  const { plan, clusterID } = o.migration;
  const takeover = clusterOf(o)?.spec.takeover;
  const confirm =
    takeover?.clusterID === undefined
      ? (nextPreparationStep(o) ??
        patchTakeover(o, { clusterID, keepOldMembers: true }, `Confirming cluster ID ${clusterID} in`))
      : undefined;
  const switching =
    first(plan.services, (service) => patch(o, service, service.patch, 'Switching the selector of')) ??
    replaceService(o) ??
    patchTakeover(o, { keepOldMembers: null }, 'Handing the old members over to');
  return (
    first([...plan.kept, ...o.releases], (edit) => patch(o, edit, edit.patch, 'Protecting')) ??
    confirm ??
    (switching && (awaitHandover(o) ?? switching)) ??
    first(plan.schedules, (schedule) => create(o, schedule)) ??
    first(plan.retired, (manifest) => remove(o, manifest))
  );
};

const cleanUp = (o: Observed): Step | undefined => {
  const { detached, leftovers } = o.migration.plan;
  const present = leftovers.filter(({ kind, name, uid }) => find(o.objects, kind, name)?.metadata.uid === uid);
  return (
    first(detached, (edit) => patch(o, edit, edit.patch, 'Keeping')) ??
    first(present, (leftover) => {
      if (leftover.kind === 'member')
        return patch(o, leftover, { metadata: { finalizers: null } }, 'Releasing') ?? remove(o, leftover);
      return find(o.objects, 'statefulSet', leftover.name)?.spec?.replicas === 0
        ? remove(o, leftover)
        : awaitOperator(o, 'Waiting for the StatefulSet to be scaled to zero');
    })
  );
};

const complete = (o: Observed): Step => {
  const { phase, plan } = o.migration;
  const status = currentStatus(o);
  if (status?.takingOver === undefined)
    return waitOrFail(
      'answer',
      'Waiting for the operator to take over',
      `EtcdQuorum ${plan.target} reports no takeover`,
    );
  const { inPlace = false, oldMembers } = status.takingOver;
  const isAdopted = inPlace && clusterOf(o)?.spec.takeover?.mode === 'InPlace';
  if (!isAdopted && oldMembers.length > 0)
    return awaitOperator(o, `Replacing members: ${status.voters?.length ?? 0} new, ${oldMembers.length} old`);
  const cleaning = isAdopted ? undefined : cleanUp(o);
  if (cleaning !== undefined) return cleaning;
  if (phase !== 'Done')
    return condition(status, 'Ready')
      ? record(o, { phase: 'Done' })
      : awaitOperator(o, 'Waiting for the cluster to be ready');
  return finish(
    'Done',
    `EtcdCluster ${plan.target} has ${isAdopted ? `adopted ${pluralize(oldMembers.length, 'member')} in place` : 'replaced all old members'}.`,
  );
};

/** `mode` is the user's present choice, with which a cluster that was adopted in place can move on to joining. */
export const nextApplyStep = (o: Observed, mode: Mode | undefined): Step => {
  const { phase, plan } = o.migration;
  if (phase === 'Checking') return check(o);
  if (phase === 'Refusing') return nextUndoStep(o);
  if (phase === 'Undoing')
    return isIrreversible(o)
      ? record(o, { phase: 'Applying' })
      : finish('Refused', 'An undo was interrupted. Complete it with --undo --apply first.');
  if (clusterOf(o) === undefined)
    return finish(
      'Failed',
      `EtcdCluster ${plan.target} has been deleted. Apply it again, or restore the old objects with --undo.`,
    );
  const retiredUID = plan.retired.find(({ kind }) => kind === 'aenixCluster')?.uid;
  if (
    (find(o.objects, 'aenixCluster', plan.name)?.metadata.uid ?? retiredUID) !== retiredUID &&
    retiredUID !== undefined
  )
    return finish(
      'Failed',
      `The etcd.aenix.io EtcdCluster ${plan.name} has been created again, and deleting it could delete the members. Stop what recreates it and its operator, remove it from the ownerReferences of StatefulSet ${plan.name} and its other objects, and then delete it.`,
    );
  // spec.takeover may be removed once it has done its work.
  if (
    phase === 'Done' &&
    plan.leftovers.every(({ kind, name, uid }) => find(o.objects, kind, name)?.metadata.uid !== uid) &&
    currentStatus(o)?.takingOver === undefined
  )
    return finish('Done', `The migration to EtcdCluster ${plan.target} is complete.`);
  return (
    (phase === 'Applying' ? handOver(o) : undefined) ??
    (mode === 'Join' ? patchTakeover(o, { mode }, 'Requesting new members in') : undefined) ??
    complete(o)
  );
};
