import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import { STORE_KINDS, type StoreKind, URI_PARTS } from '../../api/backup/stores.ts';
import { artifactKey } from '../../runtime/core/store/manifest.ts';
import { randomFrom } from '../../test/tools/random.ts';
import { asRecord } from '../composing/cluster.ts';
import type { LimitedKind } from './limits.ts';
import { findViolations } from './violations.ts';

const OWN = STORE_KINDS.map((kind) => `${URI_PARTS[kind][0]}://etcd/{namespace}/*`);

const storeAt = (kind: StoreKind, key: string, more: object = {}): object => {
  const [, nameField, keyField] = URI_PARTS[kind];
  return { [kind]: { [nameField]: 'etcd', [keyField]: key, ...more } };
};

/** The locations that the namespace `ten-a` may not use. */
const refused = (kind: LimitedKind, now: object, storeLocations = OWN, was = {}): string[] =>
  findViolations({ storeLocations }, kind, { now, was, namespace: 'ten-a' }).map(
    (text) => /^store location (.*) \(allowed/s.exec(text)?.[1] ?? text,
  );

/** The paths of the fields that have a store. */
const storeFields = (schema: unknown, path: readonly string[] = []): (readonly string[])[] => {
  const properties = asRecord(asRecord(schema).properties);
  if ('s3' in properties) return [path];
  return Object.entries(properties).flatMap(([name, inner]) => storeFields(inner, [...path, name]));
};

describe('storeLocations covers every kind of store in every field of the schemas', () => {
  for (const [kind, file] of [
    ['EtcdCluster', 'xrds/etcdcluster.yaml'],
    ['EtcdSnapshot', 'runtime/crds/etcdsnapshot.yaml'],
    ['EtcdSnapshotSchedule', 'runtime/crds/etcdsnapshotschedule.yaml'],
    ['EtcdRestore', 'runtime/crds/etcdrestore.yaml'],
  ] as const) {
    test(kind, async () => {
      const { spec } = parse(await readFile(join(import.meta.dirname, '../..', file), 'utf8'));
      const fields = storeFields(spec.versions[0].schema.openAPIV3Schema.properties.spec);
      assert.notDeepEqual(fields, []);
      for (const path of fields) {
        for (const store of STORE_KINDS) {
          const specAt = (key: string) => path.reduceRight((inner, name) => ({ [name]: inner }), storeAt(store, key));
          const theirs = `${URI_PARTS[store][0]}://etcd/ten-b/demo${path.at(-1) === 'source' ? '' : '/ten-a/'}`;
          assert.deepEqual(refused(kind, specAt('ten-a/demo')), [], path.join('.'));
          assert.deepEqual(refused(kind, specAt('ten-b/demo')), [theirs], path.join('.'));
        }
      }
    });
  }
});

describe('storeLocations', () => {
  const mayRead = (key: string, more?: object, patterns?: string[]): boolean =>
    refused('EtcdRestore', { source: storeAt('s3', key, more) }, patterns).length === 0;
  const mayWrite = (key: string, patterns?: string[]): boolean =>
    refused('EtcdSnapshot', { destination: storeAt('s3', key) }, patterns).length === 0;

  test('judges a destination by the directory that it writes to', () => {
    assert.deepEqual(refused('EtcdSnapshot', { destination: { s3: { bucket: 'etcd' } } }), []);
    const prefixes = ['backups', '/backups', 'backups/', 'backups/ten-a/more'];
    assert.deepEqual(
      [...prefixes, '', 'backups//', 'backups2'].filter((key) => mayWrite(key, ['s3://etcd/backups/{namespace}/*'])),
      prefixes,
    );
  });

  test("refuses every way into a neighbour's directory", () => {
    const keys = ['ten-ab/x', 'ten-a', 'ten-a/../ten-b/x', 'ten-a/%2e%2E/x', 'ten-a/..\\x', 'ten-a/.._archive'];
    assert.deepEqual(
      keys.filter((key) => mayRead(key)),
      [],
    );
    assert.equal(mayRead('ten-a/x', { bucket: 'etcd2' }), false);
  });

  test('does not let the path of an endpoint choose the bucket', () => {
    for (const endpoint of ['https://s3.example', 'http://[fd00::1]:9000/'])
      assert.ok(mayRead('ten-a/x', { endpoint }), endpoint);
    for (const rest of ['/etcd/ten-b', '\\etcd', '//', '?', '#'])
      assert.equal(mayRead('ten-a/x', { endpoint: `https://s3.example${rest}` }), false, rest);
    for (const endpoint of ['https://gw.example/s3', 'https://gw.example/s3/'])
      assert.ok(mayRead('ten-a/x', { endpoint }, ['https://gw.example/s3/etcd/{namespace}/*']), endpoint);
  });

  test("leaves the cluster's own archive, an EtcdSnapshot and an accepted location alone", () => {
    for (const source of [{ archive: { latest: true } }, { snapshotRef: { name: 'nightly' } }])
      assert.deepEqual(refused('EtcdRestore', { source }, []), []);
    const accepted = { backup: { destination: storeAt('s3', 'old') } };
    assert.deepEqual(refused('EtcdCluster', accepted, OWN, accepted), []);
  });

  test('allows only keys that stay in the directory, whether or not the store resolves paths', () => {
    const random = randomFrom(69);
    const pieces = ['ten-a', 'ten-a/', 'ten-a/', 'ten-b', 'b', '/', '/', '.', '..', '../'];
    const piece = (): string => pieces[Math.floor(random() * pieces.length)] ?? '';
    const snapshot = { namespace: 'ten-a', cluster: 'demo', snapshot: 'nightly', snapshotUID: 'abcdef12' };
    let allowed = 0;
    for (let round = 0; round < 2_000; round++) {
      const key = Array.from({ length: Math.floor(random() * 6) }, piece).join('');
      for (const used of [...(mayRead(key) ? [key] : []), ...(mayWrite(key) ? [artifactKey(key, snapshot)] : [])]) {
        allowed++;
        assert.ok(used.startsWith('ten-a/') && `${posix.normalize(used)}/`.startsWith('ten-a/'), used);
      }
    }
    assert.ok(allowed >= 500, `only ${allowed} keys were allowed`);
  });
});
