/** Adapts the entries of `kubectl etcd timeline` for the page: readable titles and tool names. */
import type { Event } from 'kubernetes-types/core/v1.js';
import type { ManagedFieldsEntry } from 'kubernetes-types/meta/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { ifKnown, known, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { buildTimeline, type Entry, isReason } from '../timeline/model.ts';
import { formatTimestamps, reasonTitle } from './words.ts';

export type PageEvent = {
  readonly at: string;
  readonly title: string;
  /** The reason of a Kubernetes event, as it appears in `kubectl get events` and the reference. */
  readonly reason?: string;
  readonly detail?: string;
  /** How long an operation took, or for how long an event recurred. Absent if unknown or below one second. */
  readonly durationMs?: number;
  readonly isWarning: boolean;
};

export type PageTimeline = {
  /** Newest first. */
  readonly events: readonly PageEvent[];
  readonly notShown: readonly NotShown[];
};

const TOOLS: readonly (readonly [manager: RegExp, tool: string])[] = [
  [/^kubectl-client-side-apply$/, 'kubectl apply'],
  [/^kubectl$/, 'kubectl apply --server-side'],
  [/^kubectl-(create|edit|etcd|patch|replace)$/, 'kubectl $1'],
  [/^argocd-(application-)?controller$/, 'Argo CD'],
  [/^(kustomize|helm)-controller$/, 'Flux'],
  [/^helm$/, 'Helm'],
  [/^(apiextensions\.crossplane\.io.*|crossplane)$/, 'Crossplane'],
];

/** The tool behind a field manager. An unrecognized manager keeps its name. */
export const toolName = (manager: string): string => {
  const match = TOOLS.find(([pattern]) => pattern.test(manager));
  return match === undefined ? manager : manager.replace(...match);
};

/** Kubernetes records which fields a manager owns, not which of them its last write changed. Crossplane owns `spec.crossplane`. */
const specEdits = ({ manager, time, subresource, fieldsV1 }: ManagedFieldsEntry): PageEvent[] => {
  const spec = (fieldsV1 as Record<string, object> | undefined)?.['f:spec'] ?? {};
  const fields = Object.keys(spec).flatMap((key) =>
    key.startsWith('f:') && key !== 'f:crossplane' ? key.slice(2) : [],
  );
  if (time === undefined || subresource !== undefined || fields.length === 0) return [];
  return [
    {
      at: time,
      title: `Last edit by ${manager === undefined ? 'an unknown tool' : toolName(manager)}`,
      detail: `Manages ${fields.map((field) => `spec.${field}`).join(', ')}`,
      isWarning: false,
    },
  ];
};

/** An operation kind of several words, such as the start of `AddMember demo-1`. */
const OPERATION_KIND = /^(?:[A-Z][a-z]+){2,}(?= \S+$|$)/;

const toPageEvent = ({ at, until, what, why, isTrouble }: Entry): PageEvent => {
  const durationMs = Date.parse(until ?? at) - Date.parse(at);
  return {
    at,
    title: isReason(what) ? reasonTitle(what) : what.replace(OPERATION_KIND, reasonTitle),
    ...omitUndefined({
      reason: isReason(what) ? what : undefined,
      detail: why === undefined ? undefined : formatTimestamps(why),
      durationMs: durationMs >= 1_000 ? durationMs : undefined,
    }),
    isWarning: isTrouble,
  };
};

/** Expects the oldest entry first, and returns the newest event first. */
export const toPageEvents = (entries: readonly Entry[], managedFields: readonly ManagedFieldsEntry[]): PageEvent[] =>
  [...managedFields.flatMap(specEdits), ...entries.map(toPageEvent)]
    .toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))
    .toReversed();

export const buildPageTimeline = (observed: ObservedCluster, events: Read<readonly Event[]>): PageTimeline => {
  const cluster = ifKnown(observed.etcdCluster);
  // Edits are built from managedFields here, so they are hidden from the shared timeline instead of parsed out of its text.
  const etcdCluster =
    cluster === undefined
      ? observed.etcdCluster
      : known({ ...cluster, metadata: { ...cluster.metadata, managedFields: [] } });
  const { entries, notShown } = buildTimeline({ ...observed, etcdCluster }, events, 0);
  return { events: toPageEvents(entries, cluster?.metadata.managedFields ?? []), notShown };
};
