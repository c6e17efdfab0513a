/** The release file with which a CI job or an editor checks manifests, without a cluster or a checkout. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { objectSchema } from '../policy-schema.ts';
import { WARNING_POLICIES } from '../policy-warnings.ts';
import { definitions, parseKinds } from '../schema.ts';
import { tarGz } from './archive.ts';
import { root } from './bundle.ts';

export const checkArchiveName = 'etcd-check.tar.gz';

/** `npm run policy` as one file. It finds the definitions and the Composition one directory up, as in a checkout. */
async function policyCommand(): Promise<string> {
  const { outputFiles } = await build({
    ...{ absWorkingDir: root, entryPoints: ['scripts/policy.ts'], write: false, logLevel: 'warning' },
    ...{ bundle: true, platform: 'node', target: 'node24', format: 'esm', legalComments: 'eof' },
    // CommonJS packages need this name, which an ES module does not have.
    banner: { js: "import { createRequire } from 'node:module';\nconst require = createRequire(import.meta.url);" },
  });
  return outputFiles.map(({ text }) => text).join('');
}

export async function checkArchive(): Promise<Buffer> {
  const texts = await definitions(root);
  const read = (path: string): Promise<string> => readFile(join(root, path), 'utf8');
  const files = new Map([
    ['bin/policy.mjs', await policyCommand()],
    ...texts,
    ['compositions/etcdcluster.yaml', await read('compositions/etcdcluster.yaml')],
    ['baseline.yaml', await read('deploy/policy/baseline.yaml')],
    ['LICENSE', await read('LICENSE')],
  ]);
  for (const path of WARNING_POLICIES) files.set(path, await read(path));
  for (const kind of parseKinds(texts)) {
    const schema = { $schema: 'http://json-schema.org/draft-07/schema#', ...objectSchema(kind) };
    // The name that kubeconform's templates and the public schema catalogs use.
    files.set(`schemas/${kind.kind.toLowerCase()}_${kind.version}.json`, `${JSON.stringify(schema, undefined, 2)}\n`);
  }
  return tarGz(Object.fromEntries([...files].map(([path, content]) => [`etcd-check/${path}`, { content }])));
}
