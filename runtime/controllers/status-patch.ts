/** Patches the status of user-created objects such as EtcdSnapshots and EtcdDefrags. */
import type { Kube, KubeObject, Resource } from '../ports/kube.ts';
import { type Cache, FIELD_MANAGER } from './context.ts';

type ObjectWithStatus = {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly resourceVersion: string;
  };
  readonly status?: object;
};

/** Replaces the status with a merge patch. Throws `Conflict` if the object has changed since it was read. */
export const patchStatus = async <T extends KubeObject>(
  kube: Pick<Kube, 'mergePatch'>,
  resource: Resource<T>,
  cache: Pick<Cache<T>, 'observe'>,
  { metadata: { name, namespace = '', uid, resourceVersion }, status: before = {} }: ObjectWithStatus,
  status: object,
  signal: AbortSignal,
): Promise<void> => {
  cache.observe(
    await kube.mergePatch<T>(
      { resource, namespace, name },
      { metadata: { uid, resourceVersion }, status: buildMergePatch(before, status) },
      { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
    ),
  );
};

/**
 * Builds the JSON merge patch that turns `before` into `after`. Keys missing from `after` are set to null at every
 * depth, and arrays are replaced whole.
 */
export const buildMergePatch = (before: object, after: object): Record<string, unknown> => {
  const old = before as Record<string, unknown>;
  const next = after as Record<string, unknown>;
  const patch: Record<string, unknown> = {};
  for (const key of Object.keys(old)) if (next[key] === undefined) patch[key] = null;
  for (const [key, value] of Object.entries(next)) {
    if (value === undefined) continue;
    patch[key] = isRecord(value) && isRecord(old[key]) ? buildMergePatch(old[key], value) : value;
  }
  return patch;
};

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
