/** Names the revisions from `first` to `last` in a message. */
export const revisionRange = (first: bigint, last: bigint | string): string =>
  BigInt(last) === first ? `revision ${last}` : `revisions ${first} to ${last}`;
