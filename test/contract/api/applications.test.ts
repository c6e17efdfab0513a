/** Checks the EtcdClusters and EtcdUsers in examples/applications against a real API server. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { root } from '../../tools/runner/suites.ts';
import { startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';

it('the examples for applications are valid', async () => {
  await using server = await startApiServer();
  await server.define(...(await definitions(root)));
  const directory = join(root, 'examples/applications');
  for (const file of await readdir(directory)) {
    for (const document of parseAllDocuments(await readFile(join(directory, file), 'utf8'))) {
      const { apiVersion, kind, metadata, spec } = document.toJS();
      if (kind !== 'EtcdCluster' && kind !== 'EtcdUser') continue;
      const path = `/apis/${apiVersion}/namespaces/default/${kind.toLowerCase()}s?dryRun=All&fieldValidation=Strict`;
      const { code, body } = await server.request('POST', path, {
        apiVersion,
        kind,
        metadata: { name: metadata.name },
        spec,
      });
      assert.equal(code, 201, `${file}: ${body.message}`);
    }
  }
});
