import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stringify } from 'yaml';
import { redactObject, redactText } from './redact.ts';

const KEY = 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj';
const JWT = 'eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhZG1pbiJ9.c2lnbmF0dXJlLW9mLXRoZS10b2tlbg';

/** Each contains `hunter2` or part of KEY or JWT, which must be redacted. */
const HOSTILE: readonly string[] = [
  'login failed: password=hunter2',
  'login failed: Password: "hunter2 and hunter2"',
  '{"level":"info","msg":"x","root-password":"hunter2","more":1}',
  'config {\\"rootPassword\\":\\"hunter2 hunter2\\",\\"a\\":1}',
  'started with --password hunter2 --user root:hunter2',
  'started with --user=root:hunter2 and --client-secret=hunter2',
  'ETCDCTL_PASSWORD=hunter2 etcdctl get /',
  'export DB_PWD=hunter2; run',
  `2026-01-01T00:00:00Z -----BEGIN RSA PRIVATE KEY-----\n2026-01-01T00:00:01Z ${KEY}\n2026-01-01T00:00:02Z -----END RSA PRIVATE KEY-----`,
  `2026-01-01T00:00:01Z ${KEY}\n2026-01-01T00:00:02Z -----END RSA PRIVATE KEY-----`,
  `{"key":"-----BEGIN EC PRIVATE KEY-----\\n${KEY}\\n-----END EC PRIVATE KEY-----\\n"}`,
  `-----BEGIN PRIVATE KEY-----\n${KEY}`,
  'GET https://s3.example.org/b/demo.db?X-Amz-Credential=hunter2&X-Amz-Signature=hunter2 failed',
  'GET https://store.example.org/demo.db?sig=hunter2&se=2026',
  'proxy http://me:hunter2@proxy:3128 refused',
  'proxy http://me:hunter2@hunter2/x@proxy:3128 refused',
  'postgres://root:hunter2@db/etcd',
  'header Authorization: Bearer hunter2',
  'header {"authorization":["Bearer hunter2"]}',
  'header authorization: Basic hunter2 hunter2',
  `token expired ${JWT}`,
  'aws_secret_access_key = hunter2',
  '{"password":"it\'s \\"hunter2\\" here"}',
  '{"tokens":["hunter2","hunter2"],"credentials":{"a":"b","c":"hunter2"}}',
  'cut off: password="hunter2',
  'proxy http://me:hun?hunter2@proxy:3128/?x=hunter2 refused',
  '{"msg":"Running","args":["etcdctl","--password","hunter2","get"]}',
  '{"msg":"Running","args":["etcdctl", "--user", "root:hunter2"]}',
  '{\\"args\\":[\\"--client-secret\\",\\"hunter2\\"]}',
  'etcdctl user add root:hunter2',
  '{"env":[{"name":"HARMLESS","value":"hunter2"}]}',
  'env:\n  - name: HARMLESS\n    value: hunter2',
  'curl -H "bearer hunter2"',
  'mysql --pass hunter2 and pass=hunter2',
  'password := hunter2, "password" => "hunter2"',
  'the password is hunter2',
  'The password for user root was: correct horse hunter2',
  'password is not-hunter2',
  'password has been changed to "hunter2", and the token is hunter2',
  'log in with password hunter2 or passphrase "my hunter2"',
  'AWS_SECRET_ACCESS_KEY wJalrXUtnFEMIhunter2K7MDENGbPxRfiCYEXAMPLEKEY',
];

const SECRET = new RegExp(['hunter2', KEY.slice(10, 30), ...JWT.split('.')].join('|'));

describe('redacted output', () => {
  for (const text of HOSTILE) {
    it(`omits the secret in: ${text.slice(0, 60).replaceAll('\n', ' ')}`, () => {
      assert.match(text, SECRET);
      assert.doesNotMatch(redactText(text), SECRET);
      assert.doesNotMatch(stringify(redactObject({ status: { message: text } })), SECRET);
    });
  }

  it('omits secrets anywhere in an object', () => {
    const container = {
      env: [
        { name: 'HARMLESS', value: 'hunter2' },
        { name: 'FROM', valueFrom: { secretKeyRef: { name: 'kept', key: 'password' } } },
      ],
      livenessProbe: { httpGet: { httpHeaders: [{ name: 'X-Harmless', value: 'hunter2' }] } },
      args: ['--password', 'hunter2', '--user', 'hunter2', '--token=hunter2', '--data-dir', '/kept-too'],
    };
    const cut = stringify(
      redactObject({
        metadata: {
          name: 'demo',
          managedFields: [{ manager: 'hunter2' }],
          annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{"x":"hunter2"}', 'my-token': 'hunter2' },
        },
        spec: { containers: [container], password: 'hunter2\nhunter2', credentials: ['hunter2', { user: 'hunter2' }] },
      }),
    );
    assert.doesNotMatch(cut, /hunter2/);
    assert.match(cut, /kept[\s\S]*kept-too/);
  });

  it("omits etcd's keys in every form that etcd and the agent log them", () => {
    for (const key of ['/users/hunter2', '/a "b" hunter2; c:hunter2}', `/${'a '.repeat(3_000)}hunter2`, ' hunter2\\']) {
      const quoted = JSON.stringify(key);
      for (const fields of [
        { request: `header:<ID:1 > put:<key:${quoted} value_size:9 lease:1234 >` },
        { 'request content': `key:${quoted} range_end:${quoted} ` },
        { request: `txn:{compare:{target:MOD  key: ${quoted}}}` },
        { detail: `{range_begin:${key}; range_end:${key}; response_count:1; }` },
        { detail: `{key:${key}; req_size:9; }` },
        { key, 'range-end': key, 'request key': key },
        { sample: [{ outcome: 'created', key }], prefixes: [{ prefix: key }] },
      ]) {
        const line = JSON.stringify({ msg: 'kept', ...fields });
        for (const text of [line, line.slice(0, line.lastIndexOf('hunter2') + 7)]) {
          assert.match(redactText(text), /^(?!.*hunter2).*kept/, text.slice(0, 200));
          assert.doesNotMatch(stringify(redactObject({ message: text })), /hunter2/);
        }
      }
      assert.deepEqual(redactObject({ prefix: key, keys: 3 }), { prefix: '[cut]', keys: 3 });
    }
    const slow = { prefix: 'read-only range ', request: 'key:"/a" limit:500 ', took: '2s' };
    assert.equal(redactText(JSON.stringify(slow)), JSON.stringify({ ...slow, request: 'key:[cut] limit:500 ' }));
  });

  it('keeps diagnostic text', () => {
    for (const text of [
      '{"level":"warn","msg":"slow fdatasync","took":"2.1s","expected-duration":"1s"}',
      'docker-pullable://quay.io/coreos/etcd@sha256:0a1b2c3d4e5f60718293a4b5c6d7e8f90a1b2c3d4e5f60718293a4b5c6d7e8f9',
      'QuorumLost: 1 of 3 voters answer, 2 are needed; missing: demo-1, demo-2',
      'secretName: demo-server-tls',
      'tolerations:\n  - key: "example.org/etcd"',
      'Secret demo-root is missing; make it',
      'the password is wrong, or the token is expired',
      'root has the password from the Secret now',
      'dial tcp 10.0.0.1:2380: connect: connection refused',
      'PersistentVolumeClaim/demo-0-x7k2p: no space left',
      'User "system:serviceaccount:crossplane-system:crossplane" cannot list resource "etcdmembers"',
      'SecretMissing: Secret guests-server-tls does not exist in this namespace',
      'volumes:\n  - secret:\n      secretName: guests-tls',
      's3://night/demo/with-keys-65b62da4.db',
      'https://demo-0-x7k2p.demo.team-a.svc:2379',
    ]) {
      assert.equal(redactText(text), text);
    }
    const reference = {
      spec: { auth: { rootCredentialsSecretRef: { name: 'root' } }, replicas: 3, secretName: 'tls' },
    };
    assert.deepEqual(redactObject(reference), reference);
  });

  it('is computed quickly for adversarial input', () => {
    const parts = [
      '://',
      'a=',
      '-----BEGIN A-----',
      '"\\',
      '--token ',
      'http://a?',
      'password="',
      'user:',
      'token',
      'aA1',
      'name:a,value:',
      'name: a ',
      '--token","',
      'user add ',
      'key:\\"',
      '"key":"\\',
      '{key:\\',
      ' ',
      '-',
    ];
    const began = performance.now();
    for (const part of parts) redactText(part.repeat(400_000 / part.length));
    // This takes under a second, whereas catastrophic backtracking would take minutes.
    assert.ok(performance.now() - began < 30_000);
  });
});
