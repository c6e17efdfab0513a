/** Runs the pull request job of docs/guides/pull-requests.md with the bundled plugin, outside the checkout. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Ajv } from 'ajv';
import { parse } from 'yaml';
import { API_VERSION } from '../../../api/names.ts';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { bundlePlugin } from '../../../scripts/release/plugin.ts';
import { schemaArchive, schemaArchiveName } from '../../../scripts/release/schema-archive.ts';

const page = await readFile(join(root, 'docs/guides/pull-requests.md'), 'utf8');

let directory: string;

const manifest = (spec: object) => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name: 'demo' },
  spec: { version: '3.6.16', ...spec },
});

const commit = (spec: object): Promise<void> =>
  writeFile(join(directory, 'repository/etcd/demo.yaml'), JSON.stringify(manifest(spec)));

const shell = (script: string) => {
  const crossplane = binaryPath(builds.crossplaneCli, 'crossplane');
  const PATH = [dirname(process.execPath), dirname(crossplane), process.env.PATH].join(delimiter);
  const env = { PATH, HOME: directory, RELEASE: pathToFileURL(directory).href, VERSION: 'v1' };
  return spawnSync('sh', ['-ec', script], { cwd: join(directory, 'repository'), env, encoding: 'utf8' });
};

const runJob = () => {
  const { steps } = parse(/```yaml\n(.*?)```/s.exec(page)?.[1] ?? '').jobs.etcd as { steps: { run?: string }[] };
  return shell(['rm -rf plugin', ...steps.flatMap(({ run }) => run ?? [])].join('\n'));
};

before(async () => {
  await ensureBuilds([builds.crossplaneCli]);
  directory = await mkdtemp(join(tmpdir(), 'pull-request-'));
  await writeFile(join(directory, schemaArchiveName), await schemaArchive());
  await mkdir(join(directory, 'repository/etcd'), { recursive: true });
  await cp(join(root, 'deploy/policy/baseline.yaml'), join(directory, 'repository/policies/baseline.yaml'));
  // The release's archive has the same code in one file with Node.js, which test/contract/release checks.
  await bundlePlugin(join(directory, 'bundle'));
  const packed = shell(
    `tar -xzf ../${schemaArchiveName}; tar -czf ../kubectl-etcd-v1-linux-amd64.tar.gz -C ../bundle .`,
  );
  assert.equal(packed.status, 0, packed.stderr);
});
after(() => rm(directory, { recursive: true }));

test('the job passes a valid manifest, and prints the error on the page for an invalid one', async () => {
  await commit({});
  const passed = runJob();
  assert.equal(passed.status, 0, passed.stdout + passed.stderr);
  await commit({ storage: { size: '8Gi', growUpTo: '1Gi' } });
  const { status, stdout } = runJob();
  assert.equal(status, 1);
  const [error = ''] = /spec\.storage\.growUpTo.*/.exec(stdout) ?? [];
  assert.ok(error !== '' && page.includes(error), stdout);
});

test("Crossplane's CLI validates with the archive's definitions", async () => {
  const [command = ''] = /^crossplane resource validate .*/m.exec(page) ?? [];
  await commit({});
  assert.equal(shell(command).status, 0);
  await commit({ storage: { size: '8Gi', growUpTo: '1Gi' } });
  const { status, stdout } = shell(command);
  assert.equal(status, 1);
  assert.match(stdout, /spec\.storage\.growUpTo/);
});

test('the JSON Schema on the page accepts a manifest and rejects a misspelt field', async () => {
  const [, path = ''] = /\$schema=(\S+)/.exec(page) ?? [];
  const schema = JSON.parse(await readFile(join(directory, 'repository/etcd', path), 'utf8'));
  const validate = new Ajv({ strict: false, validateFormats: false, logger: false }).compile(schema);
  assert.equal(validate(manifest({ resources: { limits: { cpu: 1, memory: '1Gi' } } })), true);
  assert.equal(validate(manifest({ replica: 3 })), false);
});
