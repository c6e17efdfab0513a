/** What tests ask about the harness's cluster. */
import type { Harness } from './harness.ts';

export const condition = (harness: Harness, type: string) =>
  harness.quorum?.status?.conditions?.find((condition) => condition.type === type);

export const reported = (reason: string) => (harness: Harness) =>
  (harness.quorum?.status?.conditions ?? []).some((condition) => condition.reason === reason);

export const writable = (harness: Harness): Promise<boolean> =>
  harness.put('probe', 'written').then(
    () => true,
    () => false,
  );
