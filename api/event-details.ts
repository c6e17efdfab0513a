/** Machine-readable details of the operator's Events. They are stored as annotations, so that tools need not parse messages. */
import { ANNOTATIONS } from './names.ts';
import { omitUndefined } from './util/omit-undefined.ts';

export type EventDetails = {
  /** Names of the members and Pods that the Event is about. */
  readonly subjects: readonly string[];
  /** Kind and target of the membership change that the Event starts or ends, such as `AddMember demo-1`. */
  readonly operation?: string;
  readonly outcome?: string;
};

export const toAnnotations = (
  { subjects, operation, outcome }: EventDetails = { subjects: [] },
): Record<string, string> => ({
  [ANNOTATIONS.eventSubjects]: subjects.join(','),
  ...omitUndefined({ [ANNOTATIONS.eventOperation]: operation, [ANNOTATIONS.eventOutcome]: outcome }),
});

/** Undefined if the Event comes from another component. */
export const fromAnnotations = (annotations: Readonly<Record<string, string>> = {}): EventDetails | undefined => {
  const subjects = annotations[ANNOTATIONS.eventSubjects];
  return subjects === undefined
    ? undefined
    : {
        subjects: subjects.split(',').filter((name) => name !== ''),
        ...omitUndefined({
          operation: annotations[ANNOTATIONS.eventOperation],
          outcome: annotations[ANNOTATIONS.eventOutcome],
        }),
      };
};
