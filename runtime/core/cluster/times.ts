import type { Instant } from './fact.ts';

/** The times of the schedule before and after now. */
export type Times =
  | {
      /** The latest time that is not after now. */
      readonly last: Instant | undefined;
      /** The scheduled time before `last`. */
      readonly before: Instant | undefined;
      readonly next: Instant | undefined;
    }
  /** Why the calendar does not understand the schedule. */
  | { readonly invalid: string };
