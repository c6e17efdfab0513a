import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import type { Kube } from '../../ports/kube.ts';
import { fetchProvisioningWarning } from './volumes.ts';

test('the Events of a volume that stays pending are read every two minutes, and at once when it changes', async () => {
  const clock = fakeClock();
  const event = { type: 'Warning', message: 'no capacity' };
  const list = test.mock.fn(async () => ({ items: [event] }));
  const pending = { metadata: { name: 'data', uid: 'u', resourceVersion: '1' } };
  const read = (volume = pending) =>
    fetchProvisioningWarning({ kube: { list } as unknown as Kube, clock }, volume, new AbortController().signal);
  const requestsInTenMinutes = async () => {
    list.mock.resetCalls();
    for (let n = 0; n < 60; n += 1) {
      await clock.advance(10_000);
      assert.equal(await read(), 'no capacity');
    }
    return list.mock.callCount();
  };
  assert.ok((await requestsInTenMinutes()) > 5);
  assert.equal(await requestsInTenMinutes(), 5);
  event.message = 'quota exceeded';
  assert.equal(await read({ ...pending }), 'quota exceeded');
});

test('a provisioner that does not respond is reported after two minutes, but only once it was asked', async () => {
  const clock = fakeClock();
  const kube = { list: async () => ({ items: [] }) } as unknown as Kube;
  const unasked = { metadata: { name: 'data', uid: 'u', resourceVersion: '1' } };
  const annotations = { 'volume.kubernetes.io/storage-provisioner': 'ebs.csi.aws.com' };
  const asked = { metadata: { ...unasked.metadata, annotations } };
  const read = () =>
    Promise.all(
      [unasked, asked].map((claim) => fetchProvisioningWarning({ kube, clock }, claim, new AbortController().signal)),
    );
  assert.deepEqual(await read(), [undefined, undefined]);
  await clock.advance(120_000);
  assert.match((await read()).join(), /^,provisioner ebs.csi.aws.com has neither/);
});
