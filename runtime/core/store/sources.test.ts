import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { findOwnArchive, readSource, writtenSourceURI } from './sources.ts';

const encryption = { keySecretRef: { name: 'keys' } };
const schedule = (name: string, spec: object = { continuous: {} }) =>
  ({
    metadata: { name, namespace: 'shop' },
    spec: { clusterRef: { name: 'orders' }, destination: { pvc: { claimName: name }, encryption }, ...spec },
    status: { archive: { uri: 'pvc://orders/shop/orders_archive', clusterID: 'c1' } },
  }) as EtcdSnapshotSchedule;
const own = findOwnArchive([schedule('another'), schedule('orders')]);
const location = { kind: 'pvc', claimName: 'orders', subPath: 'shop/orders_archive', encryption };

test("the cluster's own archive is that of spec.backup, or else of another continuous schedule", () => {
  assert.deepEqual(own, { location, status: schedule('orders').status?.archive });
  assert.equal(findOwnArchive([schedule('orders', {})]), undefined);
  assert.deepEqual(
    findOwnArchive([schedule('orders', {}), schedule('z')]),
    { location: { ...location, claimName: 'z' } },
    'the status of another location is ignored',
  );
});

test('the archive of a suspended schedule is used only if no other is being written', () => {
  const suspended = schedule('orders', { continuous: {}, suspend: true });
  assert.deepEqual(findOwnArchive([suspended])?.location, location);
  assert.deepEqual(findOwnArchive([suspended, schedule('z')])?.location, { ...location, claimName: 'z' });
});

test('a source without a store defaults to the encryption of the backup and the confirmed cluster ID', () => {
  assert.deepEqual(readSource({ archive: { latest: true } }, 'c1', own), {
    ...location,
    archive: { latest: true, clusterID: 'c1' },
  });
  const given = { archive: { revision: '7', clusterID: 'c0' }, encryption: { keySecretRef: { name: 'old' } } };
  assert.deepEqual(readSource(given, 'c1', own), { ...location, ...given });
});

test('a source with a store inherits nothing, even if the kind of store is unknown', () => {
  const [pvc, archive] = [{ claimName: 'b', subPath: 'a_archive' }, { revision: '7' }];
  assert.deepEqual(readSource({ pvc, archive }, 'c1', own), { kind: 'pvc', ...pvc, archive });
  assert.equal(writtenSourceURI({ pvc, archive }), 'pvc://b/a_archive?revision=7');
  const newer = { tape: {}, archive };
  assert.equal(readSource(newer, 'c1', own).kind, 'unclear');
});
