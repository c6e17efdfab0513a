/** Tests against a real API server which valid values get a warning that they are probably not meant. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { API_VERSION } from '../../../api/names.ts';
import { computeScheduleTimes } from '../../../runtime/adapters/calendar.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { applyPolicies } from './policy-waits.ts';

const root = join(import.meta.dirname, '../../..');
const API = `/apis/${API_VERSION}/namespaces/default`;

let server: ApiServer;

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await applyPolicies(server, 'runtime/mistake-policy.yaml');
});
after(() => server[Symbol.asyncDispose]());

const ownWarnings = (warnings: string): string[] => warnings.split("binding 'etcd-operator-likely-mistake': ").slice(1);

const warningsFor = async (spec: object, kind = 'EtcdCluster'): Promise<readonly string[]> => {
  const object = { apiVersion: API_VERSION, kind, metadata: { name: 'mistaken' }, spec };
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
  const { code, body, warnings } = await server.request('POST', `${API}/${plural}?dryRun=All`, object);
  assert.equal(code, 201, body.message);
  return ownWarnings(warnings);
};

const version = '3.6.16';
const destination = { pvc: { claimName: 'backups' } };
const backup = (settings: object): object => ({ backup: { destination, ...settings } });
const second = (settings: object): object =>
  backup({ second: { destination: { pvc: { claimName: 'b' } }, ...settings } });
const limits = (amounts: object): object => ({ resources: { limits: amounts } });
const requests = (amounts: object): object => ({ resources: { requests: amounts } });

type Case = readonly [spec: (value: unknown) => object, mistaken: unknown[], meant: unknown[], warning: RegExp];

const CASES: readonly Case[] = [
  [(memory) => limits({ memory }), ['512m', 512], ['512Mi', '1G', 0], /spec.resources has less than 1Mi/],
  [(memory) => requests({ memory }), ['512m'], ['8Mi'], /spec.resources has less than 1Mi/],
  [(size) => limits({ 'ephemeral-storage': size }), ['500m'], ['500M'], /spec.resources has less than 1Mi/],
  [(memory) => ({ helperPods: limits({ memory }) }), ['256m'], ['256Mi'], /spec.helperPods.resources has less/],
  [(memory) => limits({ memory }), ['2Mi'], ['32Mi'], /limits.memory is less than 32Mi/],
  [(cpu) => requests({ cpu }), [500, '100'], ['500m', 16, '2m'], /spec.resources requests 100 CPUs/],
  [(cpu) => limits({ cpu }), ['2m'], [2, '20m', 500], /limit below 10m/],
  [(maxAge) => backup({ retention: { maxAge } }), ['6m', '59m'], ['60m', '6d'], /spec.backup.retention.maxAge keeps/],
  [(maxAge) => second({ retention: { maxAge } }), ['6m'], ['6h'], /spec.backup.second.retention.maxAge keeps/],
  [(keepFor) => backup({ continuous: { keepFor } }), ['6m'], ['7d'], /spec.backup.continuous.keepFor keeps/],
  [(keepFor) => second({ keepFor }), ['6m'], ['7d'], /spec.backup.second.keepFor keeps/],
  [(retainFor) => ({ storage: { retention: 'Delete', retainFor } }), ['3m'], ['0m', '3d'], /retainFor keeps/],
  [(maxTotalSize) => backup({ retention: { maxTotalSize } }), ['100'], ['100Mi', '5000000000'], /counts bytes/],
  [(schedule) => backup({ schedule }), ['* 2 * * *', '* */6 * * *'], ['* * * * *', '* 9-17 * * *'], /every minute/],
  [(quotaBackendBytes) => ({ options: { quotaBackendBytes } }), [8192], [0, 2 ** 20], /less than 1 MiB/],
  [(quota) => ({ extraArgs: { 'quota-backend-bytes': quota } }), ['8'], ['8589934592'], /less than 1 MiB/],
  [(quotaBackendBytes) => ({ options: { quotaBackendBytes } }), [2 ** 46], [2 ** 44], /more than 16 TiB/],
  [
    (autoCompactionRetention) => ({ options: { autoCompactionRetention } }),
    ['1ns', '9999999999999h', '9'.repeat(19)],
    ['1s', '5m', '72', '8760h'],
    /may not start/,
  ],
  [
    (mode) => ({ options: { autoCompactionRetention: '1000', autoCompactionMode: mode } }),
    [undefined, 'periodic'],
    ['revision'],
    /counts hours/,
  ],
];

for (const [spec, mistaken, meant, warning] of CASES) {
  test(`warns about ${JSON.stringify(spec(mistaken[0]))}`, async () => {
    for (const value of mistaken) {
      const warnings = await warningsFor({ version, ...spec(value) });
      assert.equal(warnings.length, 1, `${value}: ${warnings}`);
      assert.match(warnings[0] ?? '', /^accepted, but spec\./);
      assert.match(warnings[0] ?? '', warning);
    }
    for (const value of meant) assert.deepEqual(await warningsFor({ version, ...spec(value) }), [], String(value));
  });
}

test('says that a schedule never runs only if the operator finds it invalid', async () => {
  const valid = ['30 2 * * *', '59 23 31 12 *', '*/60 */24 * * *', '0,30 8-18 * * MON-FRI', '@daily', ' 0 3 * * * '];
  const invalid = ['0 25 * * *', '2 30 * * *', '60 * * * *', '0 8-24 * * *', '0 0 3 * * *', '0 3 * *', 'daily'];
  const ofCronJobs = ['0/30 0/6 * * *', '? 3 ? * ?', '@every 1h30m'];
  for (const schedule of [...valid, ...ofCronJobs, ...invalid].flatMap((text) => [
    text,
    `CRON_TZ=Europe/Berlin ${text}`,
  ])) {
    const isInvalid = 'invalid' in computeScheduleTimes(schedule, undefined, 0);
    const warnings = await warningsFor({ version, defragmentation: { schedule } });
    assert.equal(/spec.defragmentation.schedule never runs/.test(String(warnings)), isInvalid, schedule);
  }
});

test('also checks schedules that are objects of their own', async () => {
  const spec = { clusterRef: { name: 'demo' }, schedule: '0 25 * * *' };
  assert.match(String(await warningsFor(spec, 'EtcdDefragPolicy')), /spec.schedule never runs/);
  const warnings = await warningsFor({ ...spec, destination, retention: { maxAge: '6m' } }, 'EtcdSnapshotSchedule');
  assert.match(String(warnings), /spec.retention.maxAge keeps.*spec.schedule never runs/);
});

test('warns again only when the spec changes', async () => {
  const spec = { version, ...limits({ memory: '512m' }) };
  const object = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: { name: 'mistaken-once' }, spec };
  await server.request('POST', `${API}/etcdclusters`, object);
  const count = async (patch: object): Promise<number> =>
    ownWarnings((await server.request('PATCH', `${API}/etcdclusters/mistaken-once`, patch)).warnings).length;
  assert.deepEqual([await count({ metadata: { labels: { a: 'b' } } }), await count({ spec: { replicas: 5 } })], [0, 1]);
});

test('has no warning for an example', async () => {
  const directory = join(root, 'examples');
  for (const file of (await readdir(directory)).filter((name) => name.endsWith('.yaml'))) {
    const objects = parseAllDocuments(await readFile(join(directory, file), 'utf8')).map((document) => document.toJS());
    for (const { spec } of objects.filter((object) => object?.kind === 'EtcdCluster'))
      assert.deepEqual(await warningsFor(spec), [], file);
  }
});
