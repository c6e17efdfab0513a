/** Computes all generated files, finds those that are out of date, and writes them. */

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { stringify } from 'yaml';
import { admissionPolicies } from '../functions/policy/admission.ts';
import { parseKinds } from '../kubectl/validate/kinds.ts';
import { apiReference } from './api-reference.ts';
import { withArchive } from './archive-schema.ts';
import { buildArgocdSettings } from './argocd-settings.ts';
import { commandReference } from './command-reference.ts';
import { conditionsReference } from './conditions-reference.ts';
import { buildDashboards } from './dashboards.ts';
import { withDefaults } from './defaults-schema.ts';
import { GUARD, withSharedExpressions } from './guard-policy.ts';
import { withFlagRules, withOptions } from './option-schemas.ts';
import { buildPrometheusRule } from './prometheus-rule.ts';
import { definitions } from './schema.ts';
import { generateTypes } from './schema-types.ts';
import { withStores } from './store-schema.ts';

const POLICY = 'runtime/crds/etcdpolicy.yaml';

/** The expected content of every definition and generated file, keyed by its path in the repository. */
export const renderGeneratedFiles = async (root: string): Promise<Map<string, string>> => {
  const files = await definitions(root);
  for (const [path, text] of files)
    files.set(path, withFlagRules(path, withOptions(path, withStores(withArchive(text)))));
  const etcdCluster = parseKinds(files).find(({ kind }) => kind === 'EtcdCluster');
  const policy = files.get(POLICY);
  if (etcdCluster?.schema.properties?.spec === undefined || policy === undefined)
    throw new Error('EtcdCluster or EtcdPolicy has no definition');
  files.set(POLICY, withDefaults(policy, etcdCluster.schema.properties.spec));
  const all = parseKinds(files);
  for (const kind of all) files.set(`api/generated/${kind.kind.toLowerCase()}.gen.ts`, await generateTypes(kind));
  files.set('deploy/policy/admission.gen.yaml', admissionManifests());
  files.set(GUARD, withSharedExpressions(await readFile(join(root, GUARD), 'utf8')));
  files.set('deploy/argocd/argocd-cm.yaml', await buildArgocdSettings(root));
  files.set('deploy/monitoring/prometheusrule.yaml', await buildPrometheusRule(root));
  for (const [path, text] of [...buildDashboards(), ...apiReference(all), conditionsReference()]) files.set(path, text);
  files.set('docs/reference/commands.md', commandReference());
  return files;
};

/** The paths of the files that are missing from the repository or differ from their expected content. */
export const findOutdatedFiles = async (root: string, files: Map<string, string>): Promise<string[]> => {
  const stale: string[] = [];
  for (const [path, text] of files) {
    const present = await readFile(join(root, path), 'utf8').catch(() => undefined);
    if (present !== text) stale.push(path);
  }
  return stale;
};

/** Implements `npm run generate` as a function, so that tests can call it repeatedly. Returns the exit code. */
export const generate = async (args: readonly string[], output: Pick<Console, 'log' | 'error'>): Promise<number> => {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: { check: { type: 'boolean' } },
    allowPositionals: true,
  });
  const root = positionals[0] ?? join(import.meta.dirname, '..');
  try {
    const files = await renderGeneratedFiles(root);
    const stale = await findOutdatedFiles(root, files);
    if (stale.length === 0) return 0;
    if (values.check) throw new Error(`generated files are out of date: ${stale.join(', ')}; run npm run generate`);
    for (const path of stale) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), files.get(path) ?? '');
    }
    output.log(`wrote ${stale.join(', ')}`);
    return 0;
  } catch (error) {
    output.error((error as Error).message);
    return 1;
  }
};

const admissionManifests = (): string =>
  '# Generated from functions/policy/limits.ts by npm run generate. Change that file, not this one.\n' +
  admissionPolicies()
    .map((object) => stringify(object, { lineWidth: 130, aliasDuplicateObjects: false }))
    .join('---\n');
