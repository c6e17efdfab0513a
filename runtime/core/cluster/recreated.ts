/**
 * Backup tools such as Velero recreate objects with a new UID and without status. A one-shot request (EtcdSnapshot,
 * EtcdRestore or EtcdDefrag) then looks new, but must not run again.
 */
import { ANNOTATIONS } from '../../../api/names.ts';
import type { ConditionValue } from './conditions.ts';

/** Velero sets this label on every object that it restores. */
export const VELERO_LABEL = 'velero.io/restore-name';
/** The init container that Velero adds to a restored Pod, and that runs until the files are back. */
export const VELERO_CONTAINER = 'restore-wait';

/** What a recreated object tells about its original. A tenant can write all of it. */
export type Original = {
  /** Undefined if the object only has Velero's label, because it was backed up without the annotation. */
  readonly uid: string | undefined;
  readonly isComplete: boolean;
  /** Not validated yet. */
  readonly result: unknown;
};

export const recreatedFailure = (kind: string, detail: string): ConditionValue => ({
  status: 'False',
  reason: 'Recreated',
  message: `this is a copy of an earlier ${kind}, so it does not run again; ${detail}. To run it, create a new one without the annotation ${ANNOTATIONS.origin} and the label ${VELERO_LABEL}`,
});

/** The phase and Ready condition of a recreated EtcdRestore or EtcdDefrag. */
export const recreatedOutcome = (
  kind: string,
  { isComplete }: Original,
): { readonly phase: 'Complete' | 'Failed'; readonly ready: ConditionValue } =>
  isComplete
    ? {
        phase: 'Complete',
        ready: {
          status: 'True',
          reason: 'Recreated',
          message: `this is a copy of an ${kind} that had completed, so it does not run again`,
        },
      }
    : { phase: 'Failed', ready: recreatedFailure(kind, 'the cluster is untouched') };
