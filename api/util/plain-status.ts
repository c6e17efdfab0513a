import { withoutControls } from './plain-text.ts';

/**
 * The status fields that are written for people and may quote a store, a member or a spec. All other fields stay exact,
 * because a changed URI or request would refer to something else.
 */
const PROSE_FIELDS: ReadonlySet<string> = new Set([
  ...['message', 'messageWithoutReplacement', 'error', 'failed', 'why', 'noRoom'],
  ...['seen', 'next', 'description', 'lost', 'removed', 'violations', 'waiting', 'audited'],
]);

/** Pods are created from these fields, and their annotations may have any of the names above. */
const TEMPLATE_FIELDS: ReadonlySet<string> = new Set(['servedSettings', 'trialSettings']);

const clean = (value: unknown, isProse: boolean): unknown => {
  if (typeof value === 'string') return isProse ? withoutControls(value) : value;
  if (Array.isArray(value)) return value.map((item) => clean(item, isProse));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, field]) => [
      key,
      TEMPLATE_FIELDS.has(key) ? field : clean(field, isProse || PROSE_FIELDS.has(key)),
    ]),
  );
};

/** Copies a status, or a patch of one, without the control characters in its messages. */
export const plainStatus = <T>(status: T): T => clean(status, false) as T;
