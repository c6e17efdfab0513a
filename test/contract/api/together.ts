/**
 * Runs test files of this directory one after the other with one API server. Each file still starts its own server if it runs alone.
 * The files use other names for their objects, because nothing is deleted between them.
 */
import { basename, join } from 'node:path';
import { after, describe } from 'node:test';
import { findFiles, schemaTests } from '../../tools/runner/suites.ts';
import { shareApiServer } from './apiserver.ts';

/** These files install admission policies, which would refuse objects of the other files. */
const WITH_POLICIES = /^(bad-commits|guard|.*policy)\.test\.ts$/;

/** These files check the definitions, their descriptions and their rules, which are the same with every version of Kubernetes. */
const VERSION_INDEPENDENT = /^(bad-commits|definitions|schema)\.test\.ts$/;

/**
 * Runs either the files with admission policies or all others. So the two groups can run at the same time.
 * @param version of Kubernetes, for a further run beside the default one
 */
export const runTogether = async (which: 'with policies' | 'without policies', version?: string): Promise<void> => {
  const server = await shareApiServer(version);
  after(() => server[Symbol.asyncDispose]());
  for (const file of findFiles(schemaTests).map((path) => basename(path))) {
    if (WITH_POLICIES.test(file) !== (which === 'with policies')) continue;
    if (version !== undefined && VERSION_INDEPENDENT.test(file)) continue;
    // Without its own suite, the preparations of all files would run before the first test.
    describe(file, async () => {
      await import(join(import.meta.dirname, file));
    });
  }
};
