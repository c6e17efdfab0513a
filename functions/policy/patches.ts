/** Applies the patches of policies to an object. */
import patches, { type Operation } from 'fast-json-patch';
import { equalJson } from '../../api/equal-json.ts';
import type { EtcdPolicyPatch } from '../../api/generated/etcdpolicy.gen.ts';

export type Patched<T extends object> = {
  readonly object: T;
  /** Why the patch cannot apply. The object is then unchanged. */
  readonly problem?: string;
};

/** What a patch must leave as it is: reads it from the object, by the name that the message gives it. */
export type Protected<T extends object> = { readonly [name: string]: (object: T) => unknown };

/** Applies the operations of one patch, all or none. A failed `test` is no problem: the patch is then meant for other objects. */
export const patched = <T extends object>(
  object: T,
  { operations }: EtcdPolicyPatch,
  kept: Protected<T>,
): Patched<T> => {
  let result: T;
  try {
    // The library puts values of the patch into the result, where a later patch could change them.
    result = patches.applyPatch(object, patches.deepClone(operations) as Operation[], true, false).newDocument;
  } catch (error) {
    if (!(error instanceof patches.JsonPatchError)) throw error;
    if (error.name === 'TEST_OPERATION_FAILED') return { object };
    const { op, path } = error.operation as Operation;
    return { object, problem: `the operation ${op} ${path} does not apply: ${WORDS[error.name] ?? error.name}` };
  }
  const changed = Object.entries(kept).find(([, read]) => !equalJson(read(object), read(result)))?.[0];
  return changed === undefined ? { object: result } : { object, problem: `a patch may not change ${changed}` };
};

const WORDS: { readonly [name: string]: string } = {
  OPERATION_PATH_CANNOT_ADD: 'its parent does not exist',
  OPERATION_PATH_UNRESOLVABLE: 'the path does not exist',
  OPERATION_FROM_UNRESOLVABLE: 'the path in "from" does not exist',
  OPERATION_PATH_ILLEGAL_ARRAY_INDEX: 'the list has no such position',
  OPERATION_VALUE_OUT_OF_BOUNDS: 'the list is shorter',
  // The schema of EtcdPolicy cannot require a value of any type.
  OPERATION_VALUE_REQUIRED: 'it has no value',
};
