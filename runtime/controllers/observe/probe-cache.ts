/**
 * How long the runtime reuses answers that cost a member much work. It asks such questions only after an alarm, see `DeeperLook`
 * in world.ts.
 */

/** After complete answers: little changes while a person thinks about an alarm. */
export const REMEMBERED_MS = 60_000;
/** After a look in which a member did not answer. */
export const AGAIN_MS = 10_000;
