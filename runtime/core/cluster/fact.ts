/** Observed values that may be unknown. A failed read is never mistaken for zero, false or an empty list. */

export type Fact<T> = { readonly known: true; readonly value: T } | { readonly known: false; readonly why: string };

export const known = <T>(value: T): Fact<T> => ({ known: true, value });
export const unknown = <T = never>(why: string): Fact<T> => ({ known: false, why });
/** An unknown fact with the error's message as its cause. */
export const unknownFromError = <T = never>(error: unknown): Fact<T> =>
  unknown(error instanceof Error ? error.message : String(error));

/** The value of a known fact, or the fallback if it is unknown or was not looked up. */
export const knownOr = <T>(fact: Fact<T> | undefined, fallback: T): T => (fact?.known === true ? fact.value : fallback);

/** Milliseconds since the epoch. */
export type Instant = number;
