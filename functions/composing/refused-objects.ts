/**
 * Keeps objects that the API server refuses out of the desired state, because Crossplane writes no status while one of
 * them is in it. `status.refusedObjects` remembers them; see docs/design/crossplane.md#objects-that-do-not-work.
 */
import { applyError, invalidKeys } from '../../api/apply-errors.ts';
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import { fingerprint } from '../../api/util/fingerprint.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord, clusterAsWritten, getPolicyResult } from './cluster.ts';
import { findCondition, transitionTime } from './conditions.ts';
import type { Resource, RunFunctionRequest, RunFunctionResponse } from './protocol.ts';

export type RefusedObject = Required<NonNullable<EtcdClusterStatus['refusedObjects']>[number]>;

/** Nothing tells the function that a quota was raised or a webhook changed, so it has to try again. */
const RETRY_MS = 60_000;

/**
 * Crossplane retries a second after an error. If the same error is still there much later, the API server refuses even
 * the unchanged object, and withholding the desired one would keep a correction from ever being applied.
 */
const FRESH_MS = 15_000;

/** Covers everything with which a user or a policy can correct an object. */
const inputHash = (request: RunFunctionRequest): string => {
  const { spec, reconcileRequest } = clusterAsWritten(request);
  return fingerprint([{ ...spec, crossplane: undefined }, getPolicyResult(request).accepted?.given, reconcileRequest]);
};

/** The object at which Crossplane's last reconcile ended. */
const justRefused = (request: RunFunctionRequest): RefusedObject | undefined => {
  const composite = request.observed?.composite?.resource;
  const error = applyError(findCondition(composite, 'Synced'));
  const now = request.calledAt ?? Number.NaN;
  if (error?.isRefusal !== true || !(now - transitionTime(composite, 'Synced') < FRESH_MS)) return undefined;
  const retryAt = new Date(now + RETRY_MS).toISOString();
  return { key: error.key, message: error.cause, inputHash: inputHash(request), retryAt };
};

/**
 * The objects to withhold in this call. One that is due for another attempt is simply left out: Crossplane only writes
 * the resulting status if the attempt succeeds.
 */
export const refusedObjects = (request: RunFunctionRequest): RefusedObject[] => {
  const latest = justRefused(request);
  const { refusedObjects: recorded } = asRecord(asRecord(request.observed?.composite?.resource).status);
  const kept = (Array.isArray(recorded) ? (recorded as RefusedObject[]) : []).filter(
    (object) =>
      object.key !== latest?.key &&
      object.inputHash === inputHash(request) &&
      (latest !== undefined || (request.calledAt ?? Number.NaN) < Date.parse(object.retryAt)),
  );
  return [...kept, ...(latest === undefined ? [] : [latest])].toSorted((a, b) => (a.key < b.key ? -1 : 1));
};

/** Crossplane keeps the cause out of the condition, because it may differ between attempts. */
const INVALID = 'it is invalid, or an admission policy denies it. The Events of this EtcdCluster give the details';

/** Why the API server refuses each object, by its key. */
export const refusalMessages = (request: RunFunctionRequest): ReadonlyMap<string, string> =>
  new Map([
    ...refusedObjects(request).map(({ key, message }) => [key, message] as const),
    ...invalidKeys(findCondition(request.observed?.composite?.resource, 'Synced')).map(
      (key) => [key, INVALID] as const,
    ),
  ]);

/** Whether `observed` has every value of `desired`. The API server and other controllers add more. */
export const hasValuesOf = (observed: unknown, desired: unknown): boolean => {
  if (typeof desired !== 'object' || desired === null) return desired === undefined || desired === observed;
  if (Array.isArray(desired)) {
    return (
      Array.isArray(observed) &&
      observed.length === desired.length &&
      desired.every((item, at) => hasValuesOf(observed[at], item))
    );
  }
  return Object.entries(desired).every(([key, value]) => hasValuesOf(asRecord(observed)[key], value));
};

/**
 * The object as it is. Its `resourceVersion` keeps a stale copy from undoing a later write. It must have no
 * `uid`, which Crossplane would copy into `resourceRefs`, whose schema rejects that.
 */
export const unchanged = (desired: Resource, observed: object): Resource => {
  const { metadata, status: _, ...content } = asRecord(observed);
  const { name, namespace, labels, annotations, resourceVersion } = asRecord(metadata);
  // The external Service must still be able to close.
  const { selector } = asRecord(asRecord(desired.resource).spec);
  return {
    ...desired,
    resource: {
      ...content,
      metadata: omitUndefined({ name, namespace, labels, annotations, resourceVersion }),
      ...(content.kind === 'Service' && { spec: { ...asRecord(content.spec), selector } }),
    },
  };
};

/**
 * Replaces each refused object with the existing one, or omits it if there is none. Right after a refusal, all other
 * changes wait for one call too. Otherwise a second refusal would discard the record of the first, and so on in turns.
 */
export const withoutRefusedObjects = (
  request: RunFunctionRequest,
  response: RunFunctionResponse,
): RunFunctionResponse => {
  const refused = refusedObjects(request);
  if (refused.length === 0) return response;
  const mustRecord = justRefused(request) !== undefined;
  const entries = Object.entries(response.desired?.resources ?? {}).flatMap(([key, desired]): [string, Resource][] => {
    const observed = request.observed?.resources?.[key]?.resource;
    const isWithheld =
      refused.some((object) => object.key === key) || (mustRecord && !hasValuesOf(observed, desired.resource));
    if (!isWithheld) return [[key, desired]];
    return observed === undefined ? [] : [[key, unchanged(desired, observed)]];
  });
  return { ...response, desired: { ...response.desired, resources: Object.fromEntries(entries) } };
};
