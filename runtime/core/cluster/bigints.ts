/** Math.max and Math.min do not accept bigints, such as revisions and database sizes. Both return 0 for an empty list. */

export const maxOf = (values: readonly bigint[]): bigint => values.toSorted((a, b) => (a < b ? 1 : -1))[0] ?? 0n;

export const minOf = (values: readonly bigint[]): bigint => values.toSorted((a, b) => (a < b ? -1 : 1))[0] ?? 0n;
