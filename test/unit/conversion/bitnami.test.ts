/** Edge cases of converting Bitnami's chart values. The YAML files here cover the usual ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { convert } from '../../../kubectl/commands/convert/command.ts';
import { createFakeApi, runAs } from '../../../kubectl/commands/user.fixture.ts';

const run = (file: string, options: object = {}) =>
  runAs(createFakeApi(), convert, { options: { filename: 'f', release: 'shop', ...options } }, { file });

const spread = (labels: string): string =>
  `topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: ${labels}}}]`;

const CASES: readonly (readonly [behaviour: string, values: string, output: RegExp, options?: object])[] = [
  [
    'reads a release without overrides',
    'USER-SUPPLIED VALUES:\r\nnull\r\n',
    /name: shop-etcd-new\nspec:\n +replicas: 1/,
  ],
  ['does not repeat the chart name', '{}', /statefulSet: etcd-a\n/, { release: 'etcd-a', takeover: true }],
  [
    'reads flags after env -u',
    'command: [env, -u, ETCD_ROOT_PASSWORD, etcd, --log-level=warn]',
    /^(?!.*--u\b).*logLevel: warn/s,
  ],
  [
    'reads quoted numbers in scheduling rules, but not in labels',
    `${spread('{weight: "2"}').replace('maxSkew: 1', 'maxSkew: "1"')}\ntolerations: [{key: a, value: "3", tolerationSeconds: "60"}]`,
    /maxSkew: 1\n.*weight: "2"\n.*value: "3"\n +tolerationSeconds: 60\n/s,
  ],
  ['follows nameOverride', 'nameOverride: kv', /service: shop-kv-headless\n/, { takeover: true }],
  ['guesses no version that a takeover would upgrade to', '{}', /version: 3\.5\./, { takeover: true }],
  ['keeps the minor version of a rolling tag', 'image: {tag: 3.5}', /version: 3\.5\./],
  [
    'keeps authentication if either key enables it',
    'auth: {rbac: {create: false, enabled: true}}',
    /auth:\n +enabled: true/,
  ],
  [
    'keeps the mutual TLS that a CA file implies',
    'auth: {client: {secureTransport: true, caFilename: ca.pem}}',
    /operatorClientSecretRef/,
  ],
  [
    'replaces automatic client TLS',
    'auth: {rbac: {create: false}, client: {secureTransport: true, useAutoTLS: true}}',
    /serverSecretRef/,
  ],
  ['warns about a changed default', 'livenessProbe: {periodSeconds: 10}', /livenessProbe has no equivalent/],
  ['warns about a section that was never enabled', 'defrag: {cronjob: {suspend: true}}', /defrag had no effect/],
  [
    'drops TLS options that the version lacks',
    'image: {tag: 3.5.4}\nargs: [--tls-min-version=TLS1.3]',
    /default TLS settings(?!.*tlsMinVersion)/s,
  ],
  [
    'drops a duration in revision mode',
    'autoCompactionMode: revision\nautoCompactionRetention: 1h',
    /it must be a number/,
  ],
  [
    "updates selectors for the release's Pods",
    spread('{app.kubernetes.io/instance: shop}'),
    /instance: shop-etcd-new\n/,
  ],
  [
    "keeps selectors for the parent chart's Pods",
    spread('{app.kubernetes.io/instance: shop, role: web}'),
    /copied unchanged.*instance: shop\n/s,
  ],
  ['hides a password in a script', 'command: [sh, -c, "login hunter2"]', /command was dropped/],
  ['hides a password in an invalid configuration', 'configuration: "a: [hunter2"', /configuration was dropped/],
  [
    'rejects a variable without a name',
    'extraEnvVars: [ETCD_ROOT_PASSWORD=hunter2]',
    /^f:1: Values: extraEnvVars\.0 must be a map/,
  ],
  [
    'rejects a quoted switch',
    'auth: {peer: {secureTransport: "true"}}',
    /^f:1: .*secureTransport must be true or false/,
  ],
  ['rejects a template', 'podLabels: {a: "{{ .Release.Name }}"}', /^f:1: .*podLabels contains a Helm template/],
  [
    'names the line of a subchart value',
    'COMPUTED VALUES:\netcd:\n  persistence: {size: 8GB}',
    /^f:3: Values: etcd\.persistence\.size/,
  ],
  [
    "applies Milvus's defaults to values that do not mention etcd",
    'attu: {enabled: true}',
    /replicas: 3.*mode: revision/is,
  ],
  ['applies the defaults of the parent that is named', 'null', /APISIX chart.*Retention: 1h\n/s, { parent: 'apisix' }],
  ['applies none on request', 'attu: {}\netcd: {replicaCount: 1}', /may lack defaults.*auth:\n/s, { parent: 'none' }],
  ['finds a parent in an umbrella chart', 'milvus: {etcd: {replicaCount: 5}}', /milvus\.etcd got.*replicas: 5/s],
  [
    "prefers an umbrella chart's own etcd to that of a parent",
    'apisix: {etcd: {enabled: false}}\netcd: {replicaCount: 5}',
    /may lack defaults.*replicas: 5/s,
  ],
  ["lets a list replace the parent's", 'attu: {}\netcd: {extraEnvVars: []}', /^(?!.*quotaBackendBytes).*revision/s],
  ["lets null remove a parent's default", 'apisix: {}\netcd: {replicaCount: null}', /replicas: 1\n/],
  [
    'keeps authentication that the values enable',
    'attu: {}\netcd: {auth: {rbac: {enabled: true}}}',
    /auth:\n +enabled: true/,
  ],
  [
    'assumes nothing about complete values',
    'attu: {}\netcd: {clusterDomain: cluster.local, nameOverride: ""}',
    /^(?!.*--all)/s,
  ],
  ['rejects a disabled subchart', 'etcd: {enabled: false}', /^f:1: .*runs no etcd/],
  ['rejects an unknown preset', 'resourcesPreset: huge', /^f:1: .*must be one of none, nano/],
  ['rejects an invalid name', '{}', /^f:1: .*--release results in the name/, { release: 'My.Shop' }],
  [
    'does not guess what to take over',
    'replicaCount: 3',
    /^f:1: .*needs --release/,
    { release: undefined, takeover: true },
  ],
];

for (const [behaviour, values, expected, options] of CASES) {
  test(behaviour, async () => {
    const { output } = await run(values, options);
    assert.match(output, expected);
    assert.doesNotMatch(output, /hunter2/);
  });
}

test('refuses input that is not the values of one etcd release', async () => {
  await assert.rejects(run('{}', { parent: 'dify' }), /--parent must be/);
  await assert.rejects(run(''), /contains no manifests/);
  await assert.rejects(run('image: {repository: bitnami/redis, tag: 7.2.0}', { release: undefined }), /--release NAME/);
  await assert.rejects(run('replicaCount: 1\n---\nreplicaCount: 3'), /Both f:1 and f:3/);
  await assert.rejects(run('apiVersion: etcd.aenix.io/v1alpha1'), /--release applies only to chart values/);
});
