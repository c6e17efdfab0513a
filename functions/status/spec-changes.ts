/**
 * Keeps the last changes of the spec in the EtcdCluster's status. The record changes only at moments at which the rest of
 * the status usually does too, which spares Crossplane's budget.
 */

import type { ManagedFieldsEntry } from 'kubernetes-types/meta/v1.js';
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { sortedJson } from '../../api/util/sorted-json.ts';
import { asRecord } from '../composing/cluster.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';

type SpecRecord = Pick<EtcdClusterStatus, 'specChanges' | 'recordedSpec'>;
type SpecChange = NonNullable<SpecRecord['specChanges']>[number];

export type Outcome = { readonly outcome: 'InProgress' | 'Applied' | 'Failed'; readonly reason?: string };

const MAX_CHANGES = 20;
const MAX_FIELDS = 10;
const MAX_TEXT_LENGTH = 120;

type Difference = { readonly path: readonly string[]; readonly from: unknown; readonly to: unknown };

const isMap = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

/** Lists are compared as a whole, because their items have no names. */
const differences = (from: unknown, to: unknown, path: readonly string[]): Difference[] => {
  if (sortedJson(from) === sortedJson(to)) return [];
  const [before, after] = [asRecord(from), asRecord(to)];
  const keys = [from, to].every((side) => side === undefined || isMap(side))
    ? Object.keys({ ...before, ...after })
    : [];
  return keys.length === 0
    ? [{ path, from, to }]
    : keys.toSorted().flatMap((key) => differences(before[key], after[key], [...path, key]));
};

const shorten = (text: string): string =>
  text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH - 1).toWellFormed()}…` : text;

const formatValue = (value: unknown): string | undefined =>
  value === undefined ? undefined : shorten(typeof value === 'string' ? value : sortedJson(value));

/** Kubernetes records who owns a field, which says nothing about who has removed one. */
const findManager = (entries: readonly ManagedFieldsEntry[], changed: readonly Difference[]) =>
  entries
    .filter(({ fieldsV1 }) =>
      changed.some(({ path }) => path.reduce<unknown>((set, key) => asRecord(set)[`f:${key}`], fieldsV1) !== undefined),
    )
    .toSorted((a, b) => (a.time ?? '').localeCompare(b.time ?? ''))
    .at(-1)?.manager;

/** A change that has taken effect stays so, whatever happens to the cluster later. */
const withOutcome = (change: SpecChange, outcome: Outcome, now: string): SpecChange => {
  const { reason: _, endedAt: __, ...begun } = change;
  if (change.outcome === 'Applied' || change.outcome === outcome.outcome) return change;
  return { ...begun, ...outcome, ...(outcome.outcome !== 'InProgress' && { endedAt: now }) };
};

/** `outcome` is undefined until the controller has seen the spec. The record waits too, or it would need its own write. */
export const recordSpecChanges = (request: RunFunctionRequest, outcome: Outcome | undefined): SpecRecord => {
  const { metadata, spec: written, status } = asRecord(request.observed?.composite?.resource);
  const { generation, managedFields = [] } = asRecord(metadata);
  const { crossplane: _, ...spec } = asRecord(written);
  const { specChanges, recordedSpec } = asRecord(status) as SpecRecord;
  if (outcome === undefined) return omitUndefined({ specChanges, recordedSpec });
  const now = new Date(request.calledAt ?? 0).toISOString();
  const json = sortedJson(spec);
  const changed =
    recordedSpec === undefined || recordedSpec === json ? [] : differences(JSON.parse(recordedSpec), spec, ['spec']);
  const added: SpecChange = {
    generation: Number(generation),
    time: now,
    ...omitUndefined({
      manager: findManager(managedFields as ManagedFieldsEntry[], changed),
      moreFields: changed.length > MAX_FIELDS ? changed.length - MAX_FIELDS : undefined,
    }),
    fields: changed.slice(0, MAX_FIELDS).map(({ path, from, to }) => ({
      field: shorten(path.join('.')),
      ...omitUndefined({ from: formatValue(from), to: formatValue(to) }),
    })),
    outcome: 'InProgress',
  };
  const all = [...(specChanges ?? []), ...(changed.length === 0 ? [] : [added])].slice(-MAX_CHANGES);
  const changes = all.map((change): SpecChange => {
    if (change === all.at(-1)) return withOutcome(change, outcome, now);
    return change.outcome === 'InProgress' ? { ...change, outcome: 'Superseded', endedAt: now } : change;
  });
  return { recordedSpec: json, ...(changes.length > 0 && { specChanges: changes }) };
};
