/**
 * How long the results of expensive member probes are cached. These probes run only after an alarm; see `context.ts`.
 */

/** After every member responded. Little changes while a user investigates an alarm. */
export const PROBE_TTL_MS = 60_000;
/** After a member failed to respond. */
export const PROBE_RETRY_MS = 10_000;
