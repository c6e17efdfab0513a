import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { MAX_FILE_BYTES } from '../../files/read.ts';
import { readFiles } from '../../validate/files.ts';
import type { Report } from '../../validate/report.ts';
import { createValidator } from '../../validate/schema.ts';

const root = join(import.meta.dirname, '../../..');

const manifest = (kind: string, name: string, spec: string, namespace = 'shop'): string =>
  `apiVersion: etcd-operator.cozystack.io/v1alpha2\nkind: ${kind}\nmetadata: {name: ${name}, namespace: ${namespace}}\nspec: ${spec}\n`;

const memory = (amount: string): string => `defaults: {resources: {limits: {memory: ${amount}}}}`;

const asJson = (name: string): string => JSON.stringify(parse(manifest('EtcdCluster', name, '{version: 3.6.16}')));

const FORGED = '9 objects, 1 policy: 0 refused, 0 broken';
const HOSTILE = `"a\\e[2J\\x9b\\u202e\\n${FORGED}"`;

const FILES = {
  'formats/namespace.yaml':
    'apiVersion: v1\nkind: Namespace\nmetadata: {name: shop, annotations: &plan {plan: free}, labels: {<<: *plan}}',
  'formats/a.json': asJson('json'),
  'formats/b.json': `${asJson('stream-1')}\n${asJson('stream-2')}`,
  'formats/c.yaml': Buffer.from(`\ufeff${manifest('EtcdCluster', 'utf16', '{version: 3.6.16}')}`, 'utf16le'),
  'formats/d.json': `{"apiVersion": "etcd-operator.cozystack.io/v1alpha2", "kind": "EtcdClusterList", "items": [${asJson('listed')}]}`,
  'formats/e.yaml/inner.yaml': manifest(
    'EtcdCluster',
    'yaml-1-1',
    '{<<: {version: 3.6.16}, tolerations: , defragmentation: {schedule: "0 3 * * *", suspend: yes}}',
  ),
  'mistyped/a.yaml': [
    manifest('Etcdcluster', 'kind', '{version: 3.6.16}'),
    manifest('EtcdCluster', 'version', '{version: 3.6.16}').replace('/v1alpha2', ''),
    manifest('EtcdDefrag', 'not-limited', '{clusterRef: {name: demo}}'),
    'apiVersion: etcd-operator.cozystack.io/v1alpha2\nkind: EtcdCluster\nmetadata:\nspec: {version: 3.6.16}\n',
    'kind: EtcdCluster\nmetadata: {name: bare}\nspec: {version: 3.6.16}\n',
  ].join('---\n'),
  'mistyped-policy/a.yaml': `${manifest('EtcdPolicy', 'any', '{mode: Enforce}')}---\n${manifest('ETCDPolicy', 'strict', '{mode: Enforce}')}`,
  'escapes/a.yaml': [
    manifest('EtcdCluster', HOSTILE, `{version: 3.6.16, ${HOSTILE}: 1}`, `"${FORGED}"`),
    manifest(HOSTILE, 'a', '{}', HOSTILE),
  ].join('---\n'),
  'escapes-policy/a\u001b[2J\n.yaml': manifest('EtcdPolicy', HOSTILE, `{mode: Enforce, ${HOSTILE}: 1}`),
  'broken-namespace/a.yaml': 'apiVersion: v1\nkind: Namespace\nmetadata:\n\tname: shop',
  'mixed/demo.yaml': manifest('EtcdCluster', 'demo', '{version: 3.6.16}'),
  'mixed/dashboard.json': JSON.stringify({ title: 'x'.repeat(MAX_FILE_BYTES) }),
  'mixed/git-crypt.yaml': Buffer.from('\0GITCRYPT\0\xff!', 'latin1'),
  'mixed/jinja.yaml': '{% if etcd %}\napiVersion: druid.gardener.cloud/v1alpha1\nkind: Etcd\n{% endif %}',
  'mixed/project.yaml': '%{ if admin }\nclusterResourceWhitelist:\n- kind: Namespace\n%{ endif }',
  'export.json': `${asJson('first')}${' '.repeat(MAX_FILE_BYTES)}\n${asJson('last')}`,
  'no-byte-order-mark/a.yaml': Buffer.from(manifest('EtcdCluster', 'demo', '{version: 3.6.16}'), 'utf16le'),
  'empty/all.yaml': '',
  'rules/a.yaml': [
    manifest('EtcdCluster', 'demo', '{version: 3.6.16,\n  storage: {size: 8Gi, growUpTo: 1Gi}}'),
    manifest('EtcdDefrag', 'not-limited', '{clusterRef: {}}'),
    `${manifest('EtcdCluster', 'indented', '{version: 3.6.16}')}replicas: 5\n`,
    manifest('EtcdCluster', 'labelled, labels: {a b: c}', '{version: 3.6.16}'),
  ].join('---\n'),
  'boolean-label/a.yaml': 'apiVersion: v1\nkind: Namespace\nmetadata: {name: shop, labels: {paid: yes}}',
  'no-anchor/a.yaml': manifest('EtcdCluster', 'demo', '*spec'),
  'claims/shop/all.yaml': [
    'apiVersion: v1\nkind: Namespace\nmetadata: {name: shop, labels: {plan: free}}\n',
    'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: etcd-operator.cozystack.io}\n',
    manifest('EtcdCluster', 'demo', '{version: 3.6.16}'),
    manifest(
      'EtcdSnapshot',
      'once',
      '{clusterRef: {name: demo}, destination: {s3: {endpoint: https://s3, bucket: b}}}',
    ),
  ].join('---\n'),
  // The format of kubectl get -o yaml.
  'claims/bank.yml': `kind: List\nitems:\n- ${manifest(
    'EtcdCluster',
    'quiet',
    '{version: 3.6.16, crossplane: {compositionRef: {name: etcd-operator}}}\nstatus: {phase: Running}',
    'bank',
  ).replaceAll('\n', '\n  ')}`,
  'claims/template.yaml': '{{ if .Values.namespace }}\nkind: Namespace\n{{ end }}',
  'was/free.yaml': manifest('EtcdPolicy', 'free', `{mode: Enforce, ${memory('1Gi')}}`),
  'next/free.yaml': manifest(
    'EtcdPolicy',
    'free',
    `{mode: Enforce, existing: Change, match: {namespaces: {matchLabels: {plan: free}}}, ${memory('2Gi')}, limits: {replicas: [1], storeIdentities: [Secret]}}`,
  ),
  'harmless/any.yaml': manifest('EtcdPolicy', 'any', '{mode: Enforce}'),
  'wrong/typo.yaml': manifest(
    'EtcdPolicy',
    'typo',
    '{mode: enforce, limits: {replica: [1]}, patches: [{target: Pod}]}',
  ),
  'twice/a.yaml': manifest('EtcdPolicy', 'any', '{mode: Enforce}'),
  'twice/b.yaml': manifest('EtcdPolicy', 'any', '{mode: Audit}'),
  'unreadable/a.yaml': '{{ if .Values.etcd }}\napiVersion: etcd-operator.cozystack.io/v1alpha2\n{{ end }}',
  'silent/a.yaml': manifest('EtcdCluster', 'twice', '{version: 3.6.16}'),
  'silent/b.yaml': [
    manifest('EtcdCluster', 'twice', '{version: 3.6.16}'),
    manifest('EtcdUser', 'user', '{clusterRef: {name: twice}, permissions: [{prefix: /a/, access: Read}]}'),
    manifest('EtcdCluster', 'old', '{version: 3.4.30}'),
    manifest(
      'EtcdCluster',
      'never',
      '{version: 3.6.16, backup: {schedule: "0 0 30 2 *", destination: {pvc: {claimName: b}}}}',
    ),
    manifest('EtcdCluster', 'group', '{version: 3.6.16}').replace('cozystack', 'cozystak'),
    manifest('EtcdCluster', 'foreign', '{size: 3}').replace(/etcd-operator.*/, 'etcd.database.coreos.com/v1beta2'),
  ].join('---\n'),
  'unfinished/a.yaml': manifest('EtcdCluster', 'patch', '{replicas: many}'),
};

let directory: string;
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'policy-command-'));
  for (const [name, text] of Object.entries(FILES)) {
    await mkdir(dirname(join(directory, name)), { recursive: true });
    await writeFile(join(directory, name), text);
  }
});
after(() => rm(directory, { recursive: true }));

const runWithInput = (input: string, ...args: string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, 'kubectl/main.ts'), 'validate', ...args], {
    cwd: directory,
    input,
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
};

const run = (...args: string[]) => runWithInput('', ...args);

test('the command reports how a policy affects the clusters in a directory, and what changes in waves', () => {
  assert.deepEqual(run('-f', 'claims', '--policies', 'next', '--was', 'was'), {
    status: 1,
    stdout: `bank/quiet
  changes with the next edit: resources.limits.memory (3 members restart)
shop/demo
  refused by free: spec.replicas 3 (allowed: 1)
  set by free: resources.limits.memory
  changes in waves: resources.limits.memory (3 members restart)
shop/once (EtcdSnapshot)
  refused by free: store identity Node (allowed: Secret)
No Namespace object found, treated as unlabeled: bank
3 objects, 1 policy: 2 refused, 0 broken; 1 changes in waves (3 members restart); 1 changes with the next edit
`,
    stderr: '',
  });
});

test('the JSON output includes unaffected objects, and the exit code is 0 if nothing is refused', () => {
  const { status, stdout } = run('-f', 'claims', '--policies', 'harmless', '-o', 'json');
  const { objects, namespacesWithoutLabels, summary } = JSON.parse(stdout);
  assert.equal(status, 0);
  assert.deepEqual(objects[0], {
    kind: 'EtcdCluster',
    namespace: 'bank',
    name: 'quiet',
    file: 'claims/bank.yml',
    given: {},
    refused: {},
    audited: { refused: {}, given: {} },
    broken: [],
  });
  assert.deepEqual(namespacesWithoutLabels, ['bank']);
  assert.deepEqual(summary, {
    objects: 3,
    policies: 1,
    refused: 0,
    broken: 0,
    changeAtOnce: 0,
    changeWithNextEdit: 0,
    restarts: 0,
  });
});

test('without policies, it reports what the operator would only report later, and mistakes across files', () => {
  const { status, stdout } = run('-f', 'silent');
  assert.equal(status, 1);
  assert.equal(
    stdout,
    `shop/twice
  warning: silent/b.yaml: silent/a.yaml defines this object too, and the one that is applied last wins
shop/user (EtcdUser)
  warning: silent/b.yaml: EtcdCluster twice does not set spec.auth.enabled, without which no user is created
shop/old
  broken: etcd 3.4.30 is not supported: the operator cannot configure this minor version
shop/never
  broken: silent/b.yaml: spec.backup never runs: schedule "0 0 30 2 *" never matches a date
shop/group
  broken: silent/b.yaml:21: apiVersion must be one of "etcd-operator.cozystack.io/v1alpha2"
6 objects, 0 policies: 0 refused, 3 broken
`,
  );
});

test('schema validation errors are reported with their file', () => {
  const { status, stderr } = run('-f', 'claims', '--policies', 'wrong');
  assert.equal(status, 2);
  assert.deepEqual(stderr.trim().split('\n').sort(), [
    'wrong/typo.yaml:4: EtcdPolicy typo: spec.limits.replica is an unknown field',
    'wrong/typo.yaml:4: EtcdPolicy typo: spec.mode must be one of "Audit", "Enforce"',
    'wrong/typo.yaml:4: EtcdPolicy typo: spec.patches.0.operations is missing',
    'wrong/typo.yaml:4: EtcdPolicy typo: spec.patches.0.target must be one of "EtcdCluster", "EtcdMember", "Service", "EtcdSnapshotSchedule", "HelperPod"',
  ]);
});

test('the exit code is 2 for a directory without policies, and for a missing option', () => {
  const without = run('-f', 'claims', '--policies', 'unfinished');
  assert.deepEqual(
    [without.status, without.stderr],
    [2, 'unfinished: no EtcdPolicy found; pass the directory that contains your policies\n'],
  );
  const missing = run('--policies', 'next');
  assert.equal(missing.status, 2);
  assert.match(missing.stderr, /-f PATH/);
});

test('every file that kubectl would apply is evaluated, with the values that kubectl reads', () => {
  const { status, stdout } = run('-f', 'formats', '--policies', 'next', '-o', 'json');
  assert.deepEqual(
    (JSON.parse(stdout) as Report).objects.map(({ name, refused, broken }) => [name, Object.keys(refused), broken]),
    ['json', 'stream-1', 'stream-2', 'utf16', 'listed', 'yaml-1-1'].map((name) => [name, ['free'], []]),
  );
  assert.equal(status, 1);
});

test('a misspelled kind or version in our API group is reported as broken, and is an error among the policies', () => {
  const claims = run('-f', 'mistyped', '--policies', 'harmless', '-o', 'json');
  assert.deepEqual(
    (JSON.parse(claims.stdout) as Report).objects.map(({ broken }) => broken),
    [
      [
        'mistyped/a.yaml:2: etcd-operator.cozystack.io has no kind "Etcdcluster"; write a kind such as EtcdCluster or EtcdPolicy, with these capitals',
      ],
      ['mistyped/a.yaml:6: apiVersion must be one of "etcd-operator.cozystack.io/v1alpha2"'],
      ['mistyped/a.yaml:18: metadata is missing'],
      ['mistyped/a.yaml:21: apiVersion is missing'],
    ],
  );
  assert.equal(claims.status, 1);
  const policies = run('-f', 'claims', '--policies', 'mistyped-policy');
  assert.equal(policies.status, 2);
  assert.match(policies.stderr, /^mistyped-policy\/a\.yaml:7: .* has no kind "ETCDPolicy"/);
});

test('the exit code is 2 if there is nothing to evaluate', () => {
  const { status, stderr } = run('-f', 'empty', '--policies', 'harmless');
  assert.equal(status, 2);
  assert.match(stderr, /^empty: no EtcdCluster/);
});

test('a path may be a file or stdin', () => {
  const { status, stdout } = runWithInput(asJson('piped'), '-f', '-', '--policies', 'harmless/any.yaml');
  assert.deepEqual([status, stdout.split('\n').at(-2)], [0, '1 object, 1 policy: 0 refused, 0 broken']);
});

test('text from the files neither controls the terminal nor forges a line', () => {
  const results = [
    run('-f', 'escapes', '--policies', 'harmless'),
    run('-f', 'escapes', '--policies', 'harmless', '-o', 'json'),
    run('-f', 'claims', '--policies', 'escapes-policy'),
  ];
  assert.deepEqual(
    results.map(({ status }) => status),
    [1, 1, 2],
  );
  for (const line of results.flatMap(({ stdout, stderr }) => (stdout + stderr).split('\n'))) {
    assert.doesNotMatch(line, /\p{C}/u);
    assert.ok(!line.trimStart().startsWith(FORGED), line);
  }
});

const check = createValidator();

test("other tools' files in a directory are ignored, whatever their size, encoding or syntax", async () => {
  const { manifests, unreadable } = await readFiles(join(directory, 'mixed'), check);
  assert.deepEqual([manifests.map(({ name }) => name), unreadable], [['demo'], []]);
});

test('whatever the API server would reject in a new object is reported with its line', async () => {
  const { manifests } = await readFiles(join(directory, 'rules'), check);
  assert.deepEqual(
    manifests.map(({ errors }) => errors.map((error) => /a\.yaml:(\d+: \S+ \S+)/.exec(error)?.[1])),
    [
      ['5: spec.storage.growUpTo must'],
      ['10: spec.clusterRef.name is'],
      ['16: replicas is'],
      ['20: metadata.labels.a b'],
    ],
  );
});

test("the schema's rules are evaluated, also those that compare fields", () => {
  const messages = (fields: string): string[] =>
    check('EtcdCluster', parse(manifest('EtcdCluster', 'demo', `{version: 3.6.16, ${fields}}`))).map(
      ({ message }) => message,
    );
  assert.deepEqual(messages('imageRepository: registry.example.org/etcd, imageTagSuffix: -fips'), []);
  for (const [fields, expected] of [
    ['resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}', /limits/],
    ['options: {autoCompactionMode: revision, autoCompactionRetention: 1h}', /autoCompactionRetention/],
    ['backup: {destination: {}}', /destination/],
  ] as const)
    assert.match(messages(fields).join(), expected);
});

test('an export may be larger than the files that the plugin reads', async () => {
  const { manifests, unreadable } = await readFiles(join(directory, 'export.json'), check);
  assert.deepEqual([manifests.map(({ name }) => name), unreadable], [['first', 'last'], []]);
});

test('a manifest that cannot be decoded is not mistaken for a binary file', async () => {
  const { unreadable } = await readFiles(join(directory, 'no-byte-order-mark'), check);
  assert.match(unreadable.join(), /a\.yaml: is neither UTF-8 nor UTF-16/);
});

test('a wrong value is reported with what to write', () => {
  const messages = (kind: string, spec: string): string[] =>
    check(kind, parse(manifest(kind, 'demo', spec))).map(({ message }) => message);
  const spec =
    '{version: 3.6, replicas: "3", storage: {size: 8GB}, resources: {limits: {cpu: 0.5}}, nodeSelector: {a/b: 1}}';
  assert.deepEqual(messages('EtcdCluster', spec).sort(), [
    'spec.nodeSelector.a/b must be string; put it in quotes',
    'spec.replicas must be integer; remove the quotes',
    'spec.resources.limits.cpu is 0.5, but a fraction must be a string; write "0.5" or 500m',
    'spec.storage.size is "8GB", which is not a quantity; write 8Gi, or 8G for powers of 1000',
    'spec.version is 3.6; write all three numbers of the release, such as 3.6.16',
  ]);
  assert.match(messages('EtcdCluster', '{version: v3.6.16}').join(), /write 3\.6\.16, without a leading v/);
  assert.match(messages('EtcdPolicy', `{mode: Enforce, ${memory('1GB')}}`).join(), /write 1Gi/);
});

test('empty fields of a policy are unset, but a null inside the value of a patch is kept', () => {
  const patches = '[{target: EtcdCluster, operations: [{op: add, path: /spec/a, value: {b: }}]}]';
  const policy = parse(manifest('EtcdPolicy', 'demo', `{mode: Enforce, limits: , patches: ${patches}}`));
  assert.deepEqual(check('EtcdPolicy', policy), []);
  assert.deepEqual([policy.spec.limits, policy.spec.patches[0].operations[0].value], [undefined, { b: null }]);
});

test('an unreadable Namespace is an error, because its policies would not apply', async () => {
  const { unreadable } = await readFiles(join(directory, 'broken-namespace'), check);
  assert.match(unreadable.join(), /a\.yaml:4: invalid YAML\. Indent with spaces/);
});

test('invalid YAML and duplicate policy names are errors, but templates for unrelated objects are ignored', async () => {
  const { unreadable } = await readFiles(join(directory, 'unreadable'), check);
  assert.match(unreadable.join(), /unreadable\/a\.yaml:\d+: invalid YAML/);
  assert.match(
    (await readFiles(join(directory, 'no-anchor'), check)).unreadable.join(),
    /no-anchor\/a\.yaml:\d+: invalid YAML/,
  );
  const { policyErrors: wrongPolicies } = await readFiles(join(directory, 'twice'), check);
  assert.match(wrongPolicies.join(), /twice\/b\.yaml:3: EtcdPolicy any: another policy has the same name/);
  assert.deepEqual((await readFiles(join(directory, 'claims'), check)).unreadable, []);
});

test('a Namespace with a label that is not a string is an error, because no policy would match it', async () => {
  const { unreadable } = await readFiles(join(directory, 'boolean-label'), check);
  assert.match(unreadable.join(), /a\.yaml:3: Namespace shop: the value of label "paid" must be a string/);
});

test('validation errors are attached to their EtcdCluster, so that the others are still evaluated', async () => {
  const { manifests } = await readFiles(join(directory, 'unfinished'), check);
  assert.deepEqual(manifests[0]?.errors.map((error) => relative(directory, error)).toSorted(), [
    'unfinished/a.yaml:4: spec.replicas must be integer',
    'unfinished/a.yaml:4: spec.version is missing',
  ]);
});

test("EtcdClusters get the API server's defaults and keep the user's values", () => {
  const etcdCluster = (spec: object) => ({
    apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
    metadata: { name: 'demo' },
    spec: { version: '3.6.16', ...spec },
  });
  const bare = etcdCluster({});
  const sized = etcdCluster({ replicas: 1, storage: { size: '8Gi' }, crossplane: { compositionRef: { name: 'x' } } });
  assert.deepEqual([check('EtcdCluster', bare), check('EtcdCluster', sized)], [[], []]);
  assert.deepEqual(bare.spec, { version: '3.6.16', replicas: 3, storage: { medium: '' } });
  assert.deepEqual(sized.spec, { version: '3.6.16', replicas: 1, storage: { size: '8Gi', medium: '' } });
});
