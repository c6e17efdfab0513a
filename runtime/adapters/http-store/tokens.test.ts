import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreError } from '../../ports/snapshot-store.ts';
import { cacheTokens } from './tokens.ts';

test('a token is renewed before it expires, and outlasts an outage of its issuer until then', async (t) => {
  t.mock.timers.enable({ apis: ['Date'] });
  let [issued, isDown] = [0, false];
  const tokens = cacheTokens(async () => {
    if (isDown) throw new StoreError('Unavailable', 'get a token', 'HTTP 503');
    return { value: `token-${++issued}`, expiresAt: Date.now() + 3_600_000 };
  });
  const after = (minutes: number): Promise<string> => {
    t.mock.timers.tick(minutes * 60_000);
    return tokens.get(undefined);
  };
  assert.deepEqual([await after(0), await after(54), await after(2)], ['token-1', 'token-1', 'token-2']);
  tokens.forget();
  assert.equal(await after(0), 'token-3');
  isDown = true;
  assert.equal(await after(56), 'token-3');
  await assert.rejects(after(5), { reason: 'Unavailable' });
});
