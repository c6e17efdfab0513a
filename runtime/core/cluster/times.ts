import type { Instant } from './fact.ts';

/** The scheduled times around the current time. */
export type Times =
  | {
      /** The most recent scheduled time, which may be now. */
      readonly last: Instant | undefined;
      /** The scheduled time before `last`. */
      readonly before: Instant | undefined;
      readonly next: Instant | undefined;
    }
  /** Why the schedule cannot be parsed. */
  | { readonly invalid: string };
