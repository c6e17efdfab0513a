/** Tests that a real API server accepts the output of `kubectl etcd convert`, and the last edit of a migration. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';

const root = join(import.meta.dirname, '../../..');
const directory = join(root, 'test/unit/conversion/expected');
let server: ApiServer;

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

describe('the API server accepts the output of kubectl etcd convert', () => {
  for (const file of readdirSync(directory)) {
    it(file, async () => {
      for (const document of parseAllDocuments(await readFile(join(directory, file), 'utf8'))) {
        const { kind, metadata, ...object } = document.toJS();
        const { namespace: _, ...named } = metadata;
        const path = `/apis/${object.apiVersion}/namespaces/default/${kind.toLowerCase()}s`;
        const { code, body } = await server.request('POST', `${path}?fieldValidation=Strict&dryRun=All`, {
          ...object,
          kind,
          metadata: named,
        });
        assert.equal(code, 201, body.message);
      }
    });
  }
});
