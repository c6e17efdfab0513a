/** The release file with the definitions and JSON Schemas for editors and other validators. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseKinds } from '../../kubectl/validate/kinds.ts';
import { objectSchema } from '../../kubectl/validate/schema.ts';
import { definitions } from '../schema.ts';
import { tarGz } from './archive.ts';
import { root } from './bundle.ts';

export const schemaArchiveName = 'etcd-schemas.tar.gz';

export async function schemaArchive(): Promise<Buffer> {
  const texts = await definitions(root);
  const files = new Map([...texts, ['LICENSE', await readFile(join(root, 'LICENSE'), 'utf8')]]);
  for (const kind of parseKinds(texts)) {
    const schema = { $schema: 'http://json-schema.org/draft-07/schema#', ...objectSchema(kind) };
    // The name that kubeconform's templates and the public schema catalogs use.
    files.set(`json/${kind.kind.toLowerCase()}_${kind.version}.json`, `${JSON.stringify(schema, undefined, 2)}\n`);
  }
  return tarGz(Object.fromEntries([...files].map(([path, content]) => [`etcd-schemas/${path}`, { content }])));
}
