/** The project's CustomResourceDefinitions as they would be installed in a cluster. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import type { Schema } from '../../../kubectl/validate/kinds.ts';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';

/** The fields of a CustomResourceDefinition that tests read. */
export interface Definition {
  metadata: { name: string; ownerReferences?: unknown[] };
  spec: { names: { kind: string }; versions: { schema: { openAPIV3Schema: Schema } }[] };
}

/** Generates the CRD of an XRD with `crossplane xrd convert`. */
export const convertXrd = async (path: string): Promise<Definition> => {
  await ensureBuilds([builds.crossplaneCli]);
  const printed = await run([binaryPath(builds.crossplaneCli, 'crossplane'), 'xrd', 'convert', path]);
  const documents = parseAllDocuments(printed).map((document) => document.toJS() as Definition | null);
  const [definition, second] = documents.filter((document) => document !== null);
  if (definition === undefined || second !== undefined)
    throw new Error(`${path} does not convert into exactly one CRD`);
  // Crossplane sets the XRD as the owner, but the test server has no such object and would reject a reference without a
  // UID.
  delete definition.metadata.ownerReferences;
  return definition;
};

const read = new Map<string, Promise<Definition[]>>();

/** All CRDs, including those that Crossplane generates from the XRDs. The conversion is cached per process. */
export const definitions = async (root: string): Promise<Definition[]> => {
  const found = read.get(root) ?? readDefinitions(root);
  read.set(root, found);
  return structuredClone(await found);
};

const readDefinitions = async (root: string): Promise<Definition[]> => {
  const files = async (directory: string): Promise<string[]> =>
    (await readdir(join(root, directory)))
      .filter((name) => name.endsWith('.yaml'))
      .map((name) => join(root, directory, name));
  const [xrds, crds] = await Promise.all([files('xrds'), files('runtime/crds')]);
  return Promise.all([
    ...xrds.map(convertXrd),
    ...crds.map(async (path) => parse(await readFile(path, 'utf8')) as Definition),
  ]);
};
