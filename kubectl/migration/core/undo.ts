/** The next step of the way back, which also cleans up after a failed check. */
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { belongsToCluster } from '../../../api/ownership.ts';
import { MIGRATION } from './migration.ts';
import { find, type Id, type Json, type Manifest, title } from './objects.ts';
import { issuedSecrets } from './plan.ts';
import { undoPreparation } from './preparation.ts';
import { replacedService } from './same-name.ts';
import {
  clusterOf,
  condition,
  currentStatus,
  finish,
  first,
  isIrreversible,
  type Observed,
  patch,
  patchTakeover,
  quorumOf,
  record,
  remove,
  type Step,
  wait,
} from './step.ts';

const TOO_LATE =
  'An old member has already been removed, so the migration cannot be undone. Use --apply to complete it.';

const isCreated = ({ objects, migration }: Observed, { kind, name }: Id): boolean =>
  find(objects, kind, name)?.metadata.annotations?.[MIGRATION] === migration.plan.target;

/** Whether an undo would touch an EtcdCluster that has completed its takeover, or an unrelated one of the same name. */
const isIndependent = (o: Observed): boolean => {
  const { plan, clusterID } = o.migration;
  const spec = clusterOf(o)?.spec;
  if (spec === undefined || 'undo' in plan.cluster || spec.takeover?.statefulSet === plan.name) return false;
  return clusterID !== undefined || spec.takeover !== undefined || isCreated(o, plan.cluster);
};

/** Clients may only go back to the old Pods once the operator has agreed to remove none of them. */
const stopRemovals = (o: Observed): Step | undefined => {
  if (clusterOf(o)?.spec.takeover?.clusterID === undefined) return undefined;
  const status = currentStatus(o);
  return (
    patchTakeover(o, { keepOldMembers: true }, 'Keeping the old members of') ??
    (status === undefined || status.operation?.kind === 'RemoveOldMember'
      ? wait('Waiting for the operator to keep the old members')
      : undefined)
  );
};

const awaitRollback = (o: Observed): Step | undefined => {
  const cluster = clusterOf(o);
  if (
    o.migration.clusterID === undefined ||
    cluster?.spec.takeover === undefined ||
    cluster.metadata.deletionTimestamp !== undefined
  )
    return undefined;
  const status = currentStatus(o);
  const isRolledBack =
    status !== undefined &&
    (status.takingOver === undefined || condition(status, 'Stalled')?.reason === 'TakeoverConsent');
  // The admission policy that guards the deletion reads these counts from the EtcdCluster.
  return isRolledBack && !cluster.status?.voters && !cluster.status?.learners
    ? undefined
    : wait('Waiting for the operator to roll back');
};

const releaseCluster = (o: Observed): Step | undefined => {
  const { cluster, pods, target } = o.migration.plan;
  // An EtcdCluster of cozystack/etcd-operator owns the old members, so it must stay.
  if ('undo' in cluster) return patch(o, cluster, cluster.undo, 'Restoring');
  if (clusterOf(o) !== undefined && o.migration.clusterID === undefined && !isCreated(o, cluster)) return undefined;
  if (clusterOf(o) ?? quorumOf(o)) {
    const skip = { metadata: { annotations: { [ANNOTATIONS.skipLastSnapshot]: '' } } };
    return (
      (clusterOf(o)?.spec.backup && patch(o, cluster, skip, 'Skipping the last snapshot of')) ??
      remove(o, cluster) ??
      wait(`Waiting for the deletion of ${title(cluster)}`)
    );
  }
  const labelled = pods.filter((name) => find(o.objects, 'pod', name)?.metadata.labels?.[LABELS.cluster] === target);
  return first(labelled, (name) =>
    patch(
      o,
      { kind: 'pod', name },
      { metadata: { labels: { [LABELS.cluster]: null, [LABELS.role]: null } } },
      "Removing the operator's labels from",
    ),
  );
};

const recreate = (o: Observed, { kind, name, body: { status, ...body } }: Manifest): Step | undefined => {
  const object = find(o.objects, kind, name);
  const says = `Restoring ${title({ kind, name })}`;
  if (object === undefined) return { do: 'Create', kind, name, body, says };
  if (object.metadata.deletionTimestamp !== undefined)
    return wait(`Waiting for the finalizers of ${title({ kind, name })}`);
  // The garbage collector has not got to the deleted cluster's object of the same name yet.
  if (belongsToCluster(object.metadata, o.migration.plan.target)) return remove(o, { kind, name });
  return status === undefined || (object as Json).status !== undefined
    ? undefined
    : { do: 'Patch', kind, name, patch: { status }, subresource: 'status', says };
};

/** Clients need the name, so this waits only until Crossplane has stopped applying the headless Service. */
const restoreService = (o: Observed): Step | undefined => {
  const [service, cluster] = [replacedService(o.migration.plan), clusterOf(o)];
  const isComposed = cluster !== undefined && cluster.metadata.deletionTimestamp === undefined;
  return service === undefined || isComposed ? undefined : recreate(o, service);
};

const restoreOldObjects = (o: Observed): Step | undefined => {
  const { kept, retired, owned, name } = o.migration.plan;
  const before = retired.find(({ kind }) => kind === 'aenixCluster')?.uid;
  const uid = find(o.objects, 'aenixCluster', name)?.metadata.uid;
  return (
    undoPreparation(o) ??
    first([...kept, ...o.releases], (edit) => patch(o, edit, edit.undo, 'Restoring')) ??
    first(retired, (manifest) => recreate(o, manifest)) ??
    first(owned, (object) =>
      patch(
        o,
        object,
        {
          metadata: {
            ownerReferences: object.owners.map((owner) => (owner.uid === before ? { ...owner, uid } : owner)),
          },
        },
        'Restoring the owner of',
      ),
    )
  );
};

export const nextUndoStep = (o: Observed): Step => {
  const { plan, phase, refusal, clusterID } = o.migration;
  if (isIrreversible(o)) return finish('Refused', TOO_LATE);
  if (isIndependent(o))
    return finish(
      'Refused',
      `EtcdCluster ${plan.target} is not taking over StatefulSet ${plan.name} and may hold the only current data, so the migration cannot be undone.`,
    );
  const headless = clusterOf(o)?.spec.takeover?.service;
  if (
    clusterID !== undefined &&
    plan.source !== 'cozystack' &&
    find(o.objects, 'service', headless)?.spec?.selector?.[LABELS.cluster] !== undefined
  )
    return finish(
      'Refused',
      `Service ${headless} now selects the old members by this operator's label, so an undo would take their DNS names. First give it the selector of StatefulSet ${plan.name} again, and stop the chart that changed it.`,
    );
  if (phase !== 'Undoing' && phase !== 'Refusing') return record(o, { phase: 'Undoing' });
  const hasPassedChecks = clusterID !== undefined;
  const created = [...plan.prerequisites, ...plan.schedules].filter((manifest) => isCreated(o, manifest)).toReversed();
  const issued = issuedSecrets(plan.prerequisites).filter(
    ({ name }) => find(o.objects, 'secret', name)?.metadata.annotations?.['cert-manager.io/certificate-name'] === name,
  );
  const switched = plan.services.filter(
    ({ name }) => find(o.objects, 'service', name)?.spec?.selector?.[LABELS.cluster] === plan.target,
  );
  return (
    stopRemovals(o) ??
    first(hasPassedChecks ? switched : [], (service) => patch(o, service, service.undo, 'Restoring the selector of')) ??
    patchTakeover(o, { clusterID: null, keepOldMembers: null }, 'Withdrawing the confirmation from') ??
    awaitRollback(o) ??
    (hasPassedChecks ? restoreService(o) : undefined) ??
    releaseCluster(o) ??
    first([...created, ...issued], (object) => remove(o, object)) ??
    (hasPassedChecks ? restoreOldObjects(o) : undefined) ?? {
      ...(refusal === undefined
        ? finish('Undone', 'The cluster runs as it did before the migration.')
        : finish('Refused', `${refusal} The cluster is unchanged.`)),
      deletesRecord: true,
    }
  );
};
