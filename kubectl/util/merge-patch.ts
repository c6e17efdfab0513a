/** JSON merge patches (RFC 7396). */
import { equalJson } from '../../api/util/equal-json.ts';
import { isRecord, type Json } from './fields.ts';

const asRecord = (value: unknown): Json => (isRecord(value) ? value : {});

/** Applies a merge patch as the API server does. */
export const applyMergePatch = (target: unknown, patch: Json): Json =>
  Object.fromEntries(
    Object.entries({ ...asRecord(target), ...patch })
      .filter(([, value]) => value !== null)
      .map(([key, value]) => [key, isRecord(patch[key]) ? applyMergePatch(asRecord(target)[key], patch[key]) : value]),
  );

export const isApplied = (target: unknown, patch: Json): boolean =>
  Object.entries(patch).every(([key, value]) => {
    const current = asRecord(target)[key];
    return isRecord(value) ? isApplied(current, value) : equalJson(current ?? null, value);
  });

/** The patch that restores `target`. Annotations are restored one by one, because others may be added meanwhile. */
export const inverse = (target: unknown, patch: Json): Json =>
  Object.fromEntries(
    Object.entries(patch).map(([key, value]) => {
      const current = asRecord(target)[key];
      return [
        key,
        isRecord(value) && (isRecord(current) || key === 'annotations') ? inverse(current, value) : (current ?? null),
      ];
    }),
  );

/** The patch that turns one map into another. */
export const replacing = (current: object | undefined, wanted: Json): Json => ({
  ...Object.fromEntries(Object.keys(current ?? {}).map((key) => [key, null])),
  ...wanted,
});
