import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitForAdmission } from './admission.ts';

const STARTING = "failed to configure policy: failed to find resource referenced by paramKind: 'EtcdPolicy'";

/** Counts the requests until the wait ends. The API server rejects the first ones with these messages. */
const countRequests = async (...rejections: string[]): Promise<number> => {
  let requests = 0;
  await waitForAdmission({
    kubectl: async (args) => {
      assert.ok(args.includes('--dry-run=server'));
      const rejection = rejections[requests++];
      if (rejection !== undefined) throw new Error(rejection);
      return 'created (server dry run)';
    },
  });
  return requests;
};

test('the wait lasts until the API server knows the EtcdPolicy kind', async () => {
  assert.equal(await countRequests(), 1);
  assert.equal(await countRequests(STARTING, STARTING), 3);
});

test('a policy that forbids the probe ends the wait without an error', async () => {
  assert.equal(await countRequests(STARTING, 'EtcdPolicy gold requires TLS'), 2);
});
