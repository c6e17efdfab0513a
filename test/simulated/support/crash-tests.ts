/** Collects the `crashTests` that each file `NAME.crashes.ts` of a feature exports. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import type { CrashTest } from './crash-test.ts';

const load = async (file: string): Promise<readonly CrashTest[]> => (await import(file)).crashTests;

const files = globSync(join(import.meta.dirname, '../*/*.crashes.ts')).toSorted();

export const crashTests: readonly CrashTest[] = (await Promise.all(files.map(load))).flat();
