/** Reads and writes the annotation by which a one-shot request is recognized after a backup tool has recreated it. */
import { ANNOTATIONS } from '../../api/names.ts';
import { type Original, VELERO_LABEL } from '../core/cluster/recreated.ts';
import { isKubeError, isRejection, type KubeObject, type Resource, type Stored } from '../ports/kube.ts';
import { type Cache, type ControllerContext, FIELD_MANAGER } from './context.ts';
import { contentHash } from './template-hash.ts';

type Request = KubeObject & { readonly spec: object; readonly status?: { readonly phase?: string } };

/** Identifies what was requested. An exported object with another namespace, name or spec is a new request. */
const requestHash = ({ metadata, spec }: Request): string => contentHash([metadata?.namespace, metadata?.name, spec]);

const parseAnnotation = ({ metadata }: Request): Record<string, unknown> => {
  try {
    return JSON.parse(metadata?.annotations?.[ANNOTATIONS.origin] ?? '{}') ?? {};
  } catch {
    return {};
  }
};

/** Returns undefined unless the object is a copy of an earlier one. */
export const originalOf = (object: Request): Original | undefined => {
  const { uid: own, labels } = object.metadata ?? {};
  const { uid, request, complete, result } = parseAnnotation(object);
  if (typeof uid === 'string' && uid !== own && request === requestHash(object))
    return { uid, isComplete: complete === true, result };
  return uid !== own && labels?.[VELERO_LABEL] !== undefined
    ? { uid: undefined, isComplete: false, result: undefined }
    : undefined;
};

/**
 * Brings the annotation up to date and returns the current object, or undefined if it has changed since it was read.
 * `result` is what a copy needs besides the phase.
 */
export const recordOrigin = async <T extends Request>(
  { kube, log }: Pick<ControllerContext, 'kube' | 'log'>,
  resource: Resource<T>,
  cache: Pick<Cache<T>, 'observe'>,
  object: Stored<T>,
  signal: AbortSignal,
  result?: object,
): Promise<Stored<T> | undefined> => {
  const { name, namespace = '', uid, resourceVersion, annotations, deletionTimestamp } = object.metadata;
  const original = originalOf(object);
  const complete = object.status?.phase === 'Complete';
  // Until a copy has its status, the annotation is the only record of its result.
  if (deletionTimestamp !== undefined || (original !== undefined && !complete)) return object;
  const origin = JSON.stringify({ uid: original?.uid ?? uid, request: requestHash(object), complete, result });
  if (annotations?.[ANNOTATIONS.origin] === origin) return object;
  try {
    const patch = { metadata: { uid, resourceVersion, annotations: { [ANNOTATIONS.origin]: origin } } };
    const patched = await kube.mergePatch({ resource, namespace, name }, patch, {
      signal,
      fieldManager: FIELD_MANAGER,
    });
    cache.observe(patched);
    return patched;
  } catch (error) {
    if (isKubeError(error, 'NotFound', 'Conflict')) return undefined;
    if (!isRejection(error)) throw error;
    // An admission policy that rejects the annotation must not stop backups or restores.
    log.warn(
      { kind: resource.kind, object: `${namespace}/${name}`, message: error.message },
      'cannot record the origin',
    );
    return object;
  }
};
