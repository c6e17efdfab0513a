/** Applies manifests to the local cluster as its admin. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { run } from '../../../scripts/lib/command.ts';
import { adminKubeconfig } from './layout.ts';
import { COMPONENT_TIMEOUT_MS } from './processes.ts';
import { kubectlPath } from './tools.ts';

/** The kubectl flag that applies the cluster's standard timeout. */
export const TIMEOUT_FLAG = `--timeout=${COMPONENT_TIMEOUT_MS / 1000}s`;

const root = join(import.meta.dirname, '../../..');

/** Runs kubectl in the repository root, so that the paths in the documentation resolve. */
export function adminKubectl(args: readonly string[], input?: string): Promise<string> {
  return run([kubectlPath(), `--kubeconfig=${adminKubeconfig}`, ...args], {
    ...omitUndefined({ input }),
    cwd: root,
    timeoutMs: COMPONENT_TIMEOUT_MS + 10_000,
  });
}

export type Manifest = { kind: string; metadata: { name: string; annotations?: Record<string, string> } } & Record<
  string,
  unknown
>;

export async function apply(manifests: readonly Manifest[]): Promise<void> {
  const list = { apiVersion: 'v1', kind: 'List', items: manifests };
  await adminKubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], JSON.stringify(list));
}

/** Reads a file from `manifests/` and substitutes the values. */
export async function readManifests(name: string, values: Readonly<Record<string, string>>): Promise<Manifest[]> {
  const text = await readFile(join(import.meta.dirname, 'manifests', `${name}.yaml`), 'utf8');
  return parseManifests(fillIn(text, values));
}

/**
 * Replaces every `$(name)` of a manifest.
 * @throws if a name has no value, or if a value is not used
 */
export function fillIn(text: string, values: Readonly<Record<string, string>>): string {
  const used = new Set<string>();
  const filled = text.replaceAll(/\$\((\w+)\)/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`the manifest's placeholder "${name}" has no value`);
    used.add(name);
    return value;
  });
  const unused = Object.keys(values).filter((name) => !used.has(name));
  if (unused.length > 0) throw new Error(`the manifest has no placeholder for ${unused.join(', ')}`);
  return filled;
}

export function parseManifests(text: string): Manifest[] {
  return parseAllDocuments(text)
    .map((document) => document.toJS() as Manifest | null)
    .filter((manifest) => manifest !== null);
}
