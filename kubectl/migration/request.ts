/** What the user asked `kubectl etcd migrate` to do. */
import type { Settings, Source } from './core/migration.ts';
import type { Timeouts } from './run.ts';

export type Request = {
  readonly name: string | undefined;
  readonly source: Source | undefined;
  readonly isConfirmed: boolean;
  readonly applies: boolean;
  readonly undoes: boolean;
  readonly settings: Settings;
  readonly timeouts: Timeouts;
};
