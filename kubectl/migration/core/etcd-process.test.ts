import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProcess, secretOf, secretOfVariable } from './etcd-process.ts';

const secret = (name: string, ...keys: string[]) => ({
  metadata: { name, uid: name, resourceVersion: '1' },
  data: Object.fromEntries(keys.map((key) => [key, btoa('value')])),
});
const objects = { secret: [secret('other', 'token'), secret('db', 'password', 'ROOT_PASSWORD', 'ETCD_ROOT_PASSWORD')] };

const etcd = (container: object, volume: object = {}) =>
  readProcess(objects, { containers: [{ name: 'etcd', ...container }], volumes: [{ name: 'files', ...volume }] }) ??
  assert.fail();

test('finds the Secret behind a file', () => {
  const items = [{ key: 'password', path: 'root' }];
  const directory = { mountPath: '/secrets' };
  const projected = (...sources: object[]) => ({ projected: { sources } });
  for (const [file, mount, volume, key] of [
    ['password', directory, { secret: { secretName: 'db' } }, 'password'],
    ['root', directory, { secret: { secretName: 'db', items } }, 'password'],
    ['password', directory, projected({ secret: { name: 'db' } }, { secret: { name: 'other' } }), 'password'],
    ['root', directory, projected({ configMap: { name: 'db' } }, { secret: { name: 'db', items } }), 'password'],
    ['pw', { mountPath: '/secrets/pw', subPath: 'root' }, projected({ secret: { name: 'db', items } }), 'password'],
    ['password', directory, projected({ secret: { name: 'db', items } }), undefined],
    ['password', directory, { configMap: { name: 'db' } }, undefined],
  ] as const) {
    const process = etcd(
      { args: [`--key-file=/secrets/${file}`], volumeMounts: [{ name: 'files', ...mount }] },
      volume,
    );
    assert.deepEqual(secretOf(objects, process, 'key-file'), key && { name: 'db', key }, JSON.stringify(volume));
  }
});

test('finds the Secret behind a variable', () => {
  const name = 'ETCD_ROOT_PASSWORD';
  const envFrom = [{ secretRef: { name: 'db' } }, { secretRef: { name: 'other' } }];
  for (const [container, key] of [
    [{ envFrom }, name],
    [{ envFrom: [{ prefix: 'ETCD_', secretRef: { name: 'db' } }] }, 'ROOT_PASSWORD'],
    [{ envFrom, env: [{ name, valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }] }, 'password'],
    [{ envFrom, env: [{ name, value: 'literal' }] }, undefined],
  ] as const)
    assert.deepEqual(secretOfVariable(objects, etcd(container), name), key && { name: 'db', key });
});
