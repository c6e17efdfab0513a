/** The operator's own files against which manifests are validated. The plugin's bundle has a copy in place of this module. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../..');

const PATTERNS = [
  '{xrds,runtime/crds}/*.yaml',
  'compositions/etcdcluster.yaml',
  // The admission policies that only warn.
  'deploy/runtime/{mistake,size}-policy.yaml',
];

/** Each file's text by its path in the repository. */
export const DEFINITIONS: Readonly<Record<string, string>> = Object.fromEntries(
  globSync(PATTERNS, { cwd: root })
    .sort()
    .map((path) => [path, readFileSync(join(root, path), 'utf8')]),
);
