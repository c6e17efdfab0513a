/** Limits a stored plan to the kinds and fields that planning writes, because its author may lack the user's rights. */
import { LABELS, TLS_FILES } from '../../../api/names.ts';
import { isRecord } from '../../util/fields.ts';
import { KEEP_KEYS } from './keep.ts';
import { type Edit, type Plan, SCRIPTS } from './migration.ts';
import type { Id, Kind } from './objects.ts';

/** The fields that may be present. `true` allows any value. */
type Shape = true | { readonly [key: string]: Shape };

const SPEC: Shape = { spec: true };
const KEPT: Shape = {
  metadata: { annotations: Object.fromEntries(KEEP_KEYS.map((key) => [key, true])), ownerReferences: true },
  spec: { persistentVolumeClaimRetentionPolicy: true },
};
const RETIRED: Shape = { metadata: { labels: true, annotations: true }, spec: true, status: true };
const REPLACED: Shape = { metadata: { labels: true, annotations: true }, spec: { selector: true, ports: true } };
const DETACHED: Shape = { metadata: { ownerReferences: true, labels: { [LABELS.cluster]: true } } };

const fits = (value: unknown, shape: Shape): boolean =>
  shape === true ||
  (isRecord(value) &&
    Object.entries(value).every(([key, field]) => Object.hasOwn(shape, key) && fits(field, shape[key] ?? {})));
const edits = ({ patch, undo }: Edit, shape: Shape): boolean => fits(patch, shape) && fits(undo, shape);
const is = ({ kind }: Id, ...kinds: readonly Kind[]): boolean => kinds.includes(kind);

export const hasOnlyAllowedWrites = ({ cluster, target, ...plan }: Plan): boolean =>
  is(cluster, 'cluster') &&
  cluster.name === target &&
  ('body' in cluster ? fits(cluster, { kind: true, name: true, body: SPEC }) : edits(cluster, SPEC)) &&
  plan.prerequisites.every(
    (manifest) =>
      manifest.name.startsWith(`${target}-`) &&
      (is(manifest, 'secret')
        ? fits(manifest.body, { data: { password: true, [TLS_FILES.cert]: true, [TLS_FILES.key]: true } })
        : is(manifest, 'certificate', 'issuer', 'networkPolicy') && fits(manifest.body, SPEC)),
  ) &&
  (plan.scripts ?? []).every((script) => SCRIPTS.includes(script)) &&
  plan.kept.every((edit) => edits(edit, KEPT)) &&
  plan.services.every((edit) => is(edit, 'service') && edits(edit, { spec: { selector: true, ports: true } })) &&
  plan.retired.every((manifest) =>
    is(manifest, 'service')
      ? manifest.name === target && fits(manifest.body, REPLACED)
      : is(manifest, 'budget', 'aenixCluster', 'aenixSchedule') && fits(manifest.body, RETIRED),
  ) &&
  plan.schedules.every((manifest) => is(manifest, 'schedule') && fits(manifest.body, SPEC)) &&
  plan.detached.every((edit) => is(edit, 'service', 'volume') && fits(edit.patch, DETACHED)) &&
  plan.leftovers.every((leftover) => is(leftover, 'statefulSet', 'member'));
