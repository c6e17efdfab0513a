/**
 * Each YAML file here is a typical manifest or set of chart values. The file of the same name in `expected`
 * holds the warnings and output of `kubectl etcd convert`. Regenerate them with `UPDATE_GOLDEN=1` and review the diff.
 * test/contract/api/conversion.test.ts validates them against a real API server.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { convert } from '../../../kubectl/commands/convert/command.ts';
import { createFakeApi, runAs } from '../../../kubectl/commands/user.fixture.ts';
import { convert as convertDocuments } from '../../../kubectl/conversion/objects.ts';

const here = import.meta.dirname;
const files = readdirSync(here).filter((name) => name.endsWith('.yaml'));
const cases = [
  ...files.map((file) => ({ file, takeover: false })),
  ...['coreos-production.yaml', 'bitnami-production.yaml'].map((file) => ({ file, takeover: true })),
];

const converted = (filename: string, options: object = {}, output: 'text' | 'json' = 'text') =>
  runAs(createFakeApi(), convert, { options: { filename: join(here, filename), ...options } }, { output });

describe('kubectl etcd convert', () => {
  for (const { file, takeover } of cases) {
    test(`converts ${file}${takeover ? ' for a takeover' : ''} and warns about what is lost`, async () => {
      const { code, output } = await converted(file, { takeover });
      assert.equal(code, 0, output);
      assert.doesNotMatch(output, /hunter2/, 'prints a password');
      const text = output.replace(
        /^(EtcdCluster|EtcdBackup|EtcdBackupSchedule|EtcdRestore|Values|Skipped)\b.*$/gm,
        '# $&',
      );
      const path = join(here, 'expected', takeover ? `takeover-${file}` : file);
      if (process.env.UPDATE_GOLDEN === '1') await writeFile(path, text);
      assert.equal(text, await readFile(path, 'utf8'));
    });
  }

  test('keeps the names on request, and prints a single List as JSON', async () => {
    const { output } = await converted('simple.yaml', { ending: '' }, 'json');
    const { kind, items } = JSON.parse(output.slice(output.indexOf('\n{')));
    assert.deepEqual([kind, items[0].metadata.name], ['List', 'short']);
  });

  test('prints what a takeover needs: the old Service, auto-TLS, and root by certificate', async () => {
    const specOf = async (file: string) => {
      const { output } = await converted(file, { takeover: true }, 'json');
      return JSON.parse(output.slice(output.indexOf('\n{'))).items[0].spec;
    };
    const { takeover, tls, auth } = await specOf('passwords.yaml');
    assert.deepEqual(takeover, { service: 'secured-headless', peerAutoTLS: true });
    assert.deepEqual(tls.peer, { secretRef: { name: 'secured-new-peer' } });
    assert.deepEqual(auth, { enabled: true, rootWithoutPassword: true });
    assert.deepEqual((await specOf('platform.yaml')).takeover, { service: 'etcd-headless' });
    assert.equal((await specOf('restore.yaml')).bootstrap, undefined);
  });

  test('keeps a node selector whose only value is empty', () => {
    const spec = { podTemplate: { spec: { nodeSelector: { 'control-plane': '' } } } };
    const old = { apiVersion: 'etcd.aenix.io/v1alpha1', kind: 'EtcdCluster', metadata: { name: 'a' }, spec };
    assert.partialDeepStrictEqual(convertDocuments([old], '-new').manifests, [{ spec: spec.podTemplate.spec }]);
  });

  test('truncates long names so that the operator accepts them', async () => {
    const name = 'a'.repeat(60);
    const { manifests } = convertDocuments(
      [{ apiVersion: 'etcd.aenix.io/v1alpha1', kind: 'EtcdCluster', metadata: { name }, spec: {} }],
      '-new',
    );
    assert.match(manifests[0]?.metadata.name ?? '', /^a{42}-\w{8}-new$/);
  });

  test('explains the error for a template or a file with nothing to convert', async () => {
    await assert.rejects(converted('../../../examples/minimal.yaml'), /minimal\.yaml contains no manifests to convert/);
    await assert.rejects(
      converted('../../../deploy/chart/templates/_manifests.tpl'),
      /_manifests\.tpl:\d+: invalid YAML.*helm template/,
    );
    await assert.rejects(runAs(createFakeApi(), convert, {}), /kubectl etcd convert -f FILE/);
  });
});
