/** How `kubectl etcd convert` reads and prints. test/unit/conversion covers the conversion of each field. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createFakeApi, runAs } from '../user.fixture.ts';
import { convert } from './command.ts';

const old = (spec: string, metadata = '{name: a}'): string =>
  `apiVersion: etcd.aenix.io/v1alpha1\nkind: EtcdCluster\nmetadata: ${metadata}\nspec: ${spec}\n`;

const withResources = (resources: string): string =>
  old(`\n  podTemplate:\n    spec:\n      containers:\n      - name: etcd\n        resources: ${resources}`);

const run = (file: string) => runAs(createFakeApi(), convert, { options: { filename: 'f' } }, { file });

it('resolves merge keys, and treats empty fields as unset', async () => {
  const { output } = await run(withResources('{requests: &r {memory: 1Gi, cpu: }, limits: {<<: *r, cpu: 0.5}}'));
  assert.match(output, /requests:\n +memory: 1Gi\n +limits:\n +memory: 1Gi\n +cpu: "0\.5"\n/);
  const storage = '{emptyDir: , volumeClaimTemplate: {spec: {resources: {requests: {storage: 9Gi}}}}}';
  assert.match((await run(old(`{storage: ${storage}}`))).output, /storage:\n +size: 9Gi\n/);
});

it('keeps the quotes of strings that kubectl would read as booleans', async () => {
  assert.match((await run(old('{}', '{name: a, labels: {public: "no"}}'))).output, /public: "no"\n/);
});

it('prints no control characters, and no line that the file has forged', async () => {
  const text = '"a\\e[2J\\x9b\\u202e\\nforged"';
  const { output } = await run(old(`{${text}: 1}`, `{name: a, annotations: {note: ${text}}}`));
  assert.doesNotMatch(output.replaceAll('\n', ''), /\p{C}/u);
  assert.doesNotMatch(output, /^\s*forged/m);
  assert.match(output, /note: "a\\u001b\[2J\\u009b\\u202e\\nforged"/);
});

it('warns that authentication without TLS is dropped', async () => {
  assert.match(
    (await run(old('{security: {enableAuth: true}}'))).output,
    /spec\.security\.enableAuth was dropped, so the new cluster accepts any client/,
  );
});

it('names the expected type of a field that it drops', async () => {
  assert.match((await run(old('{replicas: "5"}'))).output, /spec\.replicas was dropped, because it must be a number/);
});

it('keeps variables that a GitOps tool substitutes later, and warns that the quota depends on one', async () => {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: this is the syntax of Flux.
  const [size, memory] = ['${SIZE}', '${MEMORY:=1Gi}'];
  const storage = `{storage: {volumeClaimTemplate: {spec: {resources: {requests: {storage: "${size}"}}}}}}`;
  const { code, output } = await run(`${old(storage)}---\n${withResources(`{limits: {memory: "${memory}"}}`)}`);
  assert.equal(code, 0);
  for (const text of [`size: ${size}\n`, `memory: ${memory}\n`, `defaulted to 95% of ${size}`])
    assert.ok(output.includes(text), output);
});

it('lists the skipped objects, but not documents that are no Kubernetes objects', async () => {
  const { output } = await run(`${old('{}')}---\nreplicaCount: 3\n---\nkind: Secret\nmetadata: {name: s}`);
  assert.match(output, /kinds are converted: Secret s\.\n/);
});

it('prints only the errors, each with its line, if a quantity, kind or name is invalid', async () => {
  const { code, output } = await run(
    [
      old('\n  storage:\n    emptyDir: {sizeLimit: 8GB}'),
      withResources('\n          limits: {memory: 512MB}'),
      old('{}').replace('EtcdCluster', 'Etcdcluster'),
      old('{}', ''),
    ].join('---\n'),
  );
  assert.equal(code, 1);
  assert.deepEqual(output.trimEnd().split('\n'), [
    'f:6: EtcdCluster a: spec.storage.emptyDir.sizeLimit is "8GB", which is not a quantity; write 8Gi, or 8G for powers of 1000.',
    'f:17: EtcdCluster a: spec.podTemplate.spec.containers.0.resources.limits.memory is "512MB", which is not a quantity; write 512Mi, or 512M for powers of 1000.',
    'f:20: Etcdcluster a: kind must be one of EtcdCluster, EtcdBackup, EtcdBackupSchedule.',
    'f:26: EtcdCluster without a name: metadata.name must be set, in quotes if it looks like a number or a boolean.',
  ]);
});
