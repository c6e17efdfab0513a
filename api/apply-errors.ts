/**
 * Reads why Crossplane could not apply a composed object. It reports that only in the message of the composite
 * resource's `Synced` condition, where it names objects by their keys in the desired state.
 */

type Synced = { readonly status: string; readonly message?: string | undefined } | undefined;

const failure = (synced: Synced): string => (synced?.status === 'False' ? (synced.message ?? '') : '');

/** The first three objects that the API server called invalid. Crossplane skips them, and applies the others. */
export const invalidKeys = (synced: Synced): string[] => {
  const [, list] = /^Unsynced resources: (.+?)(?:, and \d+ more)?$/.exec(failure(synced)) ?? [];
  return list?.split(/, (?:and )?/) ?? [];
};

export type ApplyError = {
  readonly key: string;
  readonly cause: string;
  /** Whether the API server has judged the object, as opposed to a timeout or a webhook that is down. */
  readonly isRefusal: boolean;
};

/** A ResourceQuota, a webhook, a ValidatingAdmissionPolicy, and an unknown or mistyped field. */
const REFUSAL = /exceeded quota|denied the request|denied request|failed to create typed patch object/;

/** After any error, Crossplane adds what it may not do, such as writing a Service's status, which it never needs to. */
const STATUS_PERMISSION = /, \S+ is not allowed to \[[^\]]*\] resource \w+\/status.*/s;

/** Any other error ends Crossplane's reconcile. It then applies no further object, and discards the new status. */
export const applyError = (synced: Synced): ApplyError | undefined => {
  const message = failure(synced).replace(STATUS_PERMISSION, '');
  const [, key, cause] = /cannot apply composed resource "([^"]+)": (.+)/s.exec(message) ?? [];
  return key === undefined || cause === undefined ? undefined : { key, cause, isRefusal: REFUSAL.test(cause) };
};
