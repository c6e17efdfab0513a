/** Applies the JSON patches of policies to an object. */
import patches, { type Operation } from 'fast-json-patch';
import type { EtcdPolicyPatch } from '../../api/generated/etcdpolicy.gen.ts';
import { equalJson } from '../../api/util/equal-json.ts';

export type PatchResult<T extends object> = {
  readonly object: T;
  /** Why the patch failed, in which case the object is unchanged. */
  readonly problem?: string;
};

/** The parts of an object that a patch must not change, as getters keyed by the description to use in messages. */
export type ProtectedFields<T extends object> = { readonly [name: string]: (object: T) => unknown };

/** Applies a patch atomically. A failed `test` operation is not an error: the patch is meant for other objects. */
export const applyPolicyPatch = <T extends object>(
  object: T,
  { operations }: EtcdPolicyPatch,
  protectedFields: ProtectedFields<T>,
): PatchResult<T> => {
  let result: T;
  try {
    // Cloned because the library inserts the patch's values by reference, and a later patch could modify them.
    result = patches.applyPatch(object, patches.deepClone(operations) as Operation[], true, false).newDocument;
  } catch (error) {
    if (!(error instanceof patches.JsonPatchError)) throw error;
    if (error.name === 'TEST_OPERATION_FAILED') return { object };
    const { op, path } = error.operation as Operation;
    return {
      object,
      problem: `the operation ${op} ${path} does not apply: ${ERROR_MESSAGES[error.name] ?? error.name}`,
    };
  }
  const changed = Object.entries(protectedFields).find(([, read]) => !equalJson(read(object), read(result)))?.[0];
  return changed === undefined ? { object: result } : { object, problem: `a patch may not change ${changed}` };
};

const ERROR_MESSAGES: { readonly [name: string]: string } = {
  OPERATION_PATH_CANNOT_ADD: 'its parent does not exist',
  OPERATION_PATH_UNRESOLVABLE: 'the path does not exist',
  OPERATION_FROM_UNRESOLVABLE: 'the path in "from" does not exist',
  OPERATION_PATH_ILLEGAL_ARRAY_INDEX: 'the list index is invalid',
  OPERATION_VALUE_OUT_OF_BOUNDS: 'the list index is out of range',
  // The EtcdPolicy schema cannot require a field of arbitrary type.
  OPERATION_VALUE_REQUIRED: 'it has no value',
};
