import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formerPasswords, rootData } from './in-use-secret.ts';

test('the Secret keeps the last eight distinct former root passwords', () => {
  const inForce = (held: Parameters<typeof rootData>[0], password: string) => {
    const { former, ...rest } = rootData(held, { password });
    return { ...rest, former: formerPasswords(former) };
  };
  assert.deepEqual(rootData({}, { next: 'a' }), { next: 'a' }, 'there is no former password before the first one');
  assert.deepEqual(
    rootData({ password: 'b', former: ['a'] }, { password: 'a', next: 'b' }),
    { password: 'a', next: 'b' },
    'the data was restored from before the last change',
  );
  let held = inForce({}, 'p0');
  for (let n = 1; n < 12; n++) held = inForce(held, `p${n}`);
  assert.deepEqual(held, { password: 'p11', former: ['p10', 'p9', 'p8', 'p7', 'p6', 'p5', 'p4', 'p3'] });
  assert.deepEqual(
    inForce(held, 'p9').former,
    ['p11', 'p10', 'p8', 'p7', 'p6', 'p5', 'p4', 'p3'],
    'reverting to a former password',
  );
});

test('an entry that is not a list of passwords counts as empty', () => {
  for (const text of [undefined, '', 'secret', '{}', '[1, ""]']) assert.deepEqual(formerPasswords(text), []);
});

test('at most eight former passwords are read, because each one would be tried', () => {
  const many = JSON.stringify(Array.from({ length: 1_000 }, (_, n) => `p${n}`));
  assert.equal(formerPasswords(many).length, 8);
});
