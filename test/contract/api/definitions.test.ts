import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import type { Schema } from '../../../kubectl/validate/kinds.ts';
import { buildDirectory, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { kinds, listFields } from '../../../scripts/schema.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { type Definition, definitions } from './definitions.ts';

const root = join(import.meta.dirname, '../../..');
const GROUP_VERSION = '/apis/etcd-operator.cozystack.io/v1alpha2';
const all = await kinds(root);
let server: ApiServer;

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await server.published(GROUP_VERSION);
});

after(async () => {
  await server[Symbol.asyncDispose]();
});

/** Removes all whitespace, because kubectl wraps long lines, including after hyphens. */
const stripWhitespace = (text: string): string => text.replace(/\s+/g, '');

/**
 * The descriptions that were already checked. Fields shared by several kinds are checked once, because each check
 * starts a process.
 */
const shown = new Set<string>();

/** The schema from which `kubectl explain` reads the descriptions. */
const publishedSchema = async (kind: string): Promise<Schema> => {
  const { body } = await server.request('GET', `/openapi/v3${GROUP_VERSION}`);
  const schemas: Record<string, Schema> = body.components.schemas;
  const found = Object.entries(schemas).find(([name]) => name.endsWith(`.${kind}`))?.[1];
  assert.ok(found, `OpenAPI has no ${kind} yet`);
  return found;
};

describe('kubectl explain', () => {
  for (const kind of all) {
    it(`shows the description of every field of ${kind.kind}`, async () => {
      const published = await eventually('OpenAPI has the kind', () => publishedSchema(kind.kind));
      const descriptions = new Map(listFields(published).map(({ path, schema }) => [path, schema.description]));
      const parents = new Map<string, [string, string][]>();
      for (const { path, schema } of listFields(kind.schema)) {
        // In kubectl's paths, items and map values have no name of their own.
        const steps = path.replaceAll(/\[\]|\{\}/g, '').split('.');
        const last = steps.pop();
        if (
          last === undefined ||
          path.endsWith('[]') ||
          path.endsWith('{}') ||
          steps.length === 0 ||
          steps[0] === 'metadata'
        )
          continue;
        assert.equal(descriptions.get(path), schema.description, `OpenAPI does not describe ${path}`);
        const parent = [kind.kind.toLowerCase(), ...steps].join('.');
        parents.set(parent, [...(parents.get(parent) ?? []), [last, schema.description ?? 'no description at all']]);
      }
      assert.ok(parents.size > 1);
      const queue = [...parents];
      const explain = async (): Promise<void> => {
        for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
          const [parent, fields] = next;
          const text = JSON.stringify(fields);
          if (shown.has(text)) continue;
          shown.add(text);
          const output = stripWhitespace(await server.kubectl('explain', parent));
          for (const [name, description] of fields) {
            assert.ok(
              output.includes(stripWhitespace(description)),
              `kubectl explain ${parent} is missing the description of ${name}: ${description}`,
            );
          }
        }
      };
      await Promise.all([explain(), explain(), explain()]);
    });
  }
});

describe("Crossplane's own CRDs", () => {
  it('recognize every field of our XRDs, because Crossplane would silently drop an unknown one', async () => {
    await ensureBuilds([builds.crossplane]);
    const directory = join(buildDirectory(builds.crossplane), 'crds');
    const name = 'apiextensions.crossplane.io_compositeresourcedefinitions.yaml';
    await server.define(parse(await readFile(join(directory, name), 'utf8')) as Definition);
    for (const file of (await readdir(join(root, 'xrds'))).filter((found) => found.endsWith('.yaml'))) {
      const xrd = parse(await readFile(join(root, 'xrds', file), 'utf8'));
      const path = '/apis/apiextensions.crossplane.io/v2/compositeresourcedefinitions?fieldValidation=Strict';
      const response = await server.request('POST', path, xrd);
      assert.equal(response.code, 201, `${file}: ${response.body.message}`);
    }
  });
});
