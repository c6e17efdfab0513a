/** The steps of a migration, and the building blocks that applying and undoing share. */
import { equalJson } from '../../../api/util/equal-json.ts';
import { applyMergePatch, isApplied } from '../../util/merge-patch.ts';
import { type Edit, MIGRATION, type Migration, type Plan } from './migration.ts';
import { find, type Id, type Json, type Live, type Manifest, type Objects, title } from './objects.ts';

export type Outcome = 'Done' | 'Undone' | 'Refused' | 'Failed';

/** Which timeout applies: for the operator to answer, for a failed check to clear, or for the snapshot. */
export type Limit = 'answer' | 'check' | 'snapshot';

export type Write =
  | { readonly do: 'Record'; readonly migration: Migration }
  | (Manifest & { readonly do: 'Create'; readonly says: string })
  | (Id & { readonly do: 'Patch'; readonly patch: Json; readonly subresource?: 'status'; readonly says: string })
  | (Id & { readonly do: 'Delete'; readonly says: string });

export type Finish = {
  readonly do: 'Finish';
  readonly outcome: Outcome;
  readonly says: string;
  readonly deletesRecord?: true;
};

export type Step =
  | Write
  | Finish
  | {
      readonly do: 'Wait';
      readonly says: string;
      readonly timeout?: { readonly limit: Limit; readonly step: Write | Finish };
    };

export type Observed = {
  readonly migration: Migration;
  readonly objects: Objects;
  /** The edits of Helm's release Secrets that make `helm uninstall` spare the kept objects. */
  readonly releases: readonly Edit[];
};

export const wait = (says: string): Step => ({ do: 'Wait', says });
export const finish = (outcome: Outcome, says: string): Finish => ({ do: 'Finish', outcome, says });
export const record = ({ migration }: Observed, change: Partial<Migration>): Write => ({
  do: 'Record',
  migration: { ...migration, ...change },
});

export const first = <T>(items: readonly T[], step: (item: T) => Step | undefined): Step | undefined =>
  items.map(step).find((result) => result !== undefined);

export const patch = ({ objects }: Observed, { kind, name }: Id, change: Json, verb: string): Step | undefined => {
  const object = find(objects, kind, name);
  return object === undefined || isApplied(object, change)
    ? undefined
    : { do: 'Patch', kind, name, patch: change, says: `${verb} ${title({ kind, name })}` };
};

export const patchTakeover = (o: Observed, takeover: Json, verb: string): Step | undefined =>
  patch(o, o.migration.plan.cluster, { spec: { takeover } }, verb);

export const create = ({ objects, migration }: Observed, manifest: Manifest): Step | undefined =>
  find(objects, manifest.kind, manifest.name) === undefined
    ? {
        do: 'Create',
        kind: manifest.kind,
        name: manifest.name,
        body: applyMergePatch(manifest.body, { metadata: { annotations: { [MIGRATION]: migration.plan.target } } }),
        says: `Creating ${title(manifest)}`,
      }
    : undefined;

/** With a UID, spares a different object that has since taken the name. */
export const remove = (
  { objects }: Observed,
  { kind, name, uid }: Id & { readonly uid?: string },
): Step | undefined => {
  const metadata = find(objects, kind, name)?.metadata;
  return metadata === undefined || metadata.deletionTimestamp !== undefined || (uid ?? metadata.uid) !== metadata.uid
    ? undefined
    : { do: 'Delete', kind, name, says: `Deleting ${title({ kind, name })}` };
};

export const clusterOf = ({ objects, migration }: Observed): Live<'cluster'> | undefined =>
  find(objects, 'cluster', migration.plan.target);
export const quorumOf = ({ objects, migration }: Observed): Live<'quorum'> | undefined =>
  find(objects, 'quorum', migration.plan.target);

/**
 * The controller's status, if it reflects the present `spec.takeover`. It is read from the EtcdQuorum, because its copy
 * in the EtcdCluster is late, and much later while Crossplane's circuit breaker is open.
 */
export const currentStatus = (o: Observed): Live<'quorum'>['status'] => {
  const quorum = quorumOf(o);
  const isCurrent =
    quorum?.status?.observedGeneration === quorum?.metadata.generation &&
    equalJson(applyMergePatch(quorum?.spec.takeover, { snapshotFirst: null }), clusterOf(o)?.spec.takeover ?? {});
  return isCurrent ? quorum?.status : undefined;
};

type Condition = {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
};

export const condition = (
  of: { readonly conditions?: readonly Condition[] } | undefined,
  type: string,
  status: string = 'True',
): Condition | undefined => of?.conditions?.find((candidate) => candidate.type === type && candidate.status === status);

/** Whether an old member has been removed, after which the old members alone may have no quorum. */
export const isIrreversible = (o: Observed): boolean => {
  const { plan, phase, clusterID } = o.migration;
  const takingOver = quorumOf(o)?.status?.takingOver;
  if (clusterID === undefined) return false;
  if (takingOver !== undefined) return takingOver.oldMembers.length < takingOver.size;
  // A recreated StatefulSet runs on stale volumes. An undo that has begun has already seen all old members.
  const isRecreated =
    phase !== 'Undoing' &&
    plan.leftovers.some(({ kind, name, uid }) => find(o.objects, kind, name)?.metadata.uid !== uid);
  return (
    isRecreated ||
    (phase === 'Done' && plan.mode === 'Join') ||
    plan.leftovers.some((id) => hasShrunk(o.objects, plan, id))
  );
};

const hasShrunk = (objects: Objects, { pods }: Plan, { kind, name }: Id): boolean =>
  kind === 'statefulSet'
    ? (find(objects, kind, name)?.spec?.replicas ?? 0) < pods.length
    : find(objects, kind, name) === undefined;
