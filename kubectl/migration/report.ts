/** The report of `kubectl etcd migrate`, which `-o json` prints. */
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import { applyMergePatch } from '../util/merge-patch.ts';
import { type Migration, type Mode, type Plan, recordName, type Source } from './core/migration.ts';
import { distinct, find, type Id, type Json, type Manifest, type Objects, title, toObject } from './core/objects.ts';
import { createdBy, plannedSpec } from './core/plan.ts';
import { describeTurningOff } from './core/preparation.ts';
import type { Outcome } from './core/step.ts';

export type ClusterReport = {
  readonly namespace: string;
  readonly name: string;
  readonly stage: 'Planned' | 'Running' | Outcome;
  /** The outcome, or every reason for a refusal. */
  readonly says: readonly string[];
  readonly source?: Source;
  readonly target?: string;
  readonly mode?: Mode;
  readonly clusterID?: string;
  readonly steps?: readonly string[];
  readonly warnings?: readonly string[];
  readonly git?: { readonly commit: readonly Json[]; readonly remove: readonly string[] };
  readonly oldVolumes?: readonly string[];
  /** The duration of this run, and the part of it that was spent waiting for the snapshot. */
  readonly seconds?: number;
  readonly snapshotSeconds?: number;
};

const listing = (verb: string, ids: readonly Id[]): string[] =>
  ids.length === 0 ? [] : [`${verb} ${ids.map(title).join(', ')}.`];

export const cleanUpSteps = (plan: Plan): string[] => [
  ...listing('Change the owners of', plan.detached),
  ...listing('Delete', plan.leftovers),
];

const applySteps = (plan: Plan, spec: Json, mode: Mode): string[] => [
  ...listing('Create', [{ kind: 'secret', name: recordName(plan.target) }, ...createdBy(plan)]),
  'Let the operator check the cluster, and go back if a check fails.',
  ...listing('Protect from deletion:', plan.kept),
  ...plan.helmReleases.map((name) => `Mark them as kept in the stored manifest of Helm release ${name}.`),
  ...(plan.scripts ?? []).map((script) => describeTurningOff(script, plan.name)),
  ...(spec.backup === undefined ? [] : ['Take a snapshot.']),
  ...listing('Switch the selector of', plan.services),
  ...listing(
    'Recreate as a headless Service:',
    plan.retired.filter(({ kind }) => kind === 'service'),
  ),
  mode === 'InPlace'
    ? `Adopt ${pluralize(plan.pods.length, 'member')} without a${plan.scripts === undefined ? '' : ' further'} restart.`
    : 'Add new members, then remove the old ones.',
  ...listing(
    'Delete',
    plan.retired.filter(({ kind }) => kind !== 'service'),
  ),
  ...(mode === 'Join' ? cleanUpSteps(plan) : []),
];

const undoSteps = (plan: Plan): string[] => [
  ...listing('Restore the selector of', plan.services),
  'Withdraw the confirmation, so that any new members leave.',
  ...listing('Delete', createdBy(plan)),
  ...listing('Restore', [...('undo' in plan.cluster ? [plan.cluster] : []), ...plan.kept, ...plan.retired]),
  ...(plan.scripts === undefined ? [] : [`Restore the scripts of StatefulSet ${plan.name}, which restarts its Pods.`]),
];

/** Metadata by which a tool claims an object. */
const TOOL_KEYS = /^(kubectl\.kubernetes\.io\/|(meta\.)?helm\.sh\/(release|chart)|argocd\.argoproj\.io\/tracking-id)/;

const serviceManifests = ({ kept, services }: Plan, objects: Objects): Manifest[] =>
  distinct(kept.filter(({ kind }) => kind === 'service')).flatMap(({ name }) => {
    const service = find(objects, 'service', name);
    if (service === undefined) return [];
    const own = (map: object = {}): Record<string, string> =>
      Object.fromEntries(Object.entries(map).filter(([key]) => !TOOL_KEYS.test(key)));
    const assigned = {
      clusterIP: service.spec?.clusterIP === 'None' ? 'None' : null,
      clusterIPs: null,
      ipFamilies: null,
    };
    const body = {
      metadata: { labels: own(service.metadata.labels), annotations: own(service.metadata.annotations) },
      spec: applyMergePatch(service.spec, assigned),
    };
    return [
      {
        kind: 'service',
        name,
        body: applyMergePatch(body, services.find((service) => service.name === name)?.patch ?? {}),
      },
    ];
  });

export const describeMigration = (
  namespace: string,
  { plan, clusterID }: Migration,
  objects: Objects,
  undoes: boolean,
): Omit<ClusterReport, 'stage' | 'says'> => {
  const { name, source, target, warnings } = plan;
  const live = clusterID === undefined ? undefined : find(objects, 'cluster', target)?.spec;
  const mode = live?.takeover?.mode ?? plan.mode;
  const about = { namespace, name, source, target, mode, ...omitUndefined({ clusterID }) };
  if (undoes) return { ...about, steps: undoSteps(plan) };
  const spec = applyMergePatch(live ?? plannedSpec(plan, objects), { crossplane: null });
  const cluster: Manifest = { kind: 'cluster', name: target, body: { spec } };
  const commit = [
    cluster,
    ...plan.prerequisites.filter(({ kind }) => kind !== 'secret'),
    ...plan.schedules,
    ...serviceManifests(plan, objects),
  ];
  const generated = plan.owned.map(title);
  const remove = [...plan.retired, ...plan.leftovers.filter(({ kind }) => kind === 'statefulSet')]
    .map(title)
    .filter((manifest) => !generated.includes(manifest));
  return {
    ...about,
    steps: applySteps(plan, spec, mode),
    warnings,
    git: {
      commit: commit.map((manifest) => toObject(manifest, namespace)),
      remove: [...remove, ...plan.helmReleases.map((release) => `etcd in Helm release ${release}`)],
    },
    oldVolumes: plan.volumes,
  };
};

export const exitCode = (clusters: readonly ClusterReport[], applies: boolean): number => {
  const has = (...stages: ClusterReport['stage'][]): boolean => clusters.some(({ stage }) => stages.includes(stage));
  if (has('Running')) return 1;
  if (has('Refused', 'Failed')) return 2;
  return applies && has('Planned') ? 4 : 0;
};
