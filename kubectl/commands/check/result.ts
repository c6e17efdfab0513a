/** The result of a single check. */

/** `Warning`: the operator works, with drawbacks. `Unknown`: a permission is missing or a request failed. */
export type Result = 'Good' | 'Warning' | 'Bad' | 'Unknown';

export type Check = {
  readonly name: string;
  readonly result: Result;
  readonly says: string;
  /** The suggested fix. */
  readonly todo?: string;
};
