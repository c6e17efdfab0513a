/** Reads the pages about policies and those in examples/, so that tests can check them against the operator. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { policy } from './policy.fixture.ts';

const root = join(import.meta.dirname, '../..');

const PAGES = ['guides/policies.md', 'guides/changing-policies.md', 'reference/policy-limits.md'];

export const guide = (await Promise.all(PAGES.map((page) => readFile(join(root, 'docs', page), 'utf8')))).join('');

/** The guide's YAML examples, in order. */
export const guideExamples = [...guide.matchAll(/^ *```yaml\n([\s\S]*?)^ *```/gm)].map(([, yaml = '']) => parse(yaml));

export const guidePolicies: readonly EtcdPolicy[] = guideExamples.filter(
  ({ apiVersion }) => apiVersion === API_VERSION,
);

/** The name and example from each row of the limits table. */
export const guideLimits = [...guide.matchAll(/^\| `(\w+)` \|.*\| `([^`]+: [^`]+)` \|$/gm)].map(
  ([, name = '', example = '']) => ({ name, example: parse(example) as EtcdPolicy['spec']['limits'] }),
);

/** A policy that combines all examples in the table. */
export const allLimits = policy('all-limits', {
  limits: Object.assign({}, ...guideLimits.map(({ example }) => example)),
});

export const readExamplePolicies = async (example: string): Promise<EtcdPolicy[]> =>
  parseAllDocuments(await readFile(join(root, 'examples/policies', example), 'utf8')).map(
    (document) => document.toJS() as EtcdPolicy,
  );
