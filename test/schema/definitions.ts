/** The CustomResourceDefinitions of this project, as a cluster would have them. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { builds, ensureBuilds, programPath } from '../../scripts/lib/builds.ts';
import { run } from '../../scripts/lib/command.ts';
import type { Schema } from '../../scripts/schema.ts';

/** The fields of a CustomResourceDefinition that tests read. */
export interface Definition {
  metadata: { name: string; ownerReferences?: unknown[] };
  spec: { names: { kind: string }; versions: { schema: { openAPIV3Schema: Schema } }[] };
}

/** Lets `crossplane xrd convert` make the CRD of an XRD. */
export const convertXrd = async (path: string): Promise<Definition> => {
  await ensureBuilds([builds.crossplaneCli]);
  const printed = await run([programPath(builds.crossplaneCli, 'crossplane'), 'xrd', 'convert', path]);
  const documents = parseAllDocuments(printed).map((document) => document.toJS() as Definition | null);
  const [definition, second] = documents.filter((document) => document !== null);
  if (definition === undefined || second !== undefined)
    throw new Error(`${path} does not convert into exactly one CRD`);
  // Crossplane names the XRD as owner. The test server has no such object, and would refuse the reference, which has no UID.
  delete definition.metadata.ownerReferences;
  return definition;
};

const read = new Map<string, Promise<Definition[]>>();

/** All CRDs: those that Crossplane makes of our XRDs, and our own ones. Files that share a process convert them once. */
export const definitions = async (root: string): Promise<Definition[]> => {
  const found = read.get(root) ?? readDefinitions(root);
  read.set(root, found);
  return structuredClone(await found);
};

const readDefinitions = async (root: string): Promise<Definition[]> => {
  const files = async (folder: string): Promise<string[]> =>
    (await readdir(join(root, folder)))
      .filter((name) => name.endsWith('.yaml'))
      .map((name) => join(root, folder, name));
  const [xrds, crds] = await Promise.all([files('xrds'), files('runtime/crds')]);
  return Promise.all([
    ...xrds.map(convertXrd),
    ...crds.map(async (path) => parse(await readFile(path, 'utf8')) as Definition),
  ]);
};
