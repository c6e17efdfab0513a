import type { Restoring } from './restores.ts';
import { REVISION_BUMP } from './seeding.ts';

/** The record in the EtcdQuorum `demo` of an in-place restore requested by the EtcdRestore `back`. */
export const restoring = (change: Partial<Restoring> = {}): Restoring => ({
  id: 'op1',
  restore: 'back',
  restoreUID: 'r1',
  uri: 'pvc://backups/last.db',
  clusterID: 'c1',
  target: 'demo-0',
  incarnation: 'zzzzz',
  bump: String(REVISION_BUMP + 57n),
  since: new Date(0).toISOString(),
  ...change,
});
