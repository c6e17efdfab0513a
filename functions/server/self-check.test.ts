import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compose } from '../steps.ts';
import { selfCheck } from './self-check.ts';

test('every step handles a sample request', () => {
  selfCheck(compose);
});

test('a build with a broken step fails before it starts serving', () => {
  const throwing = (): never => {
    throw new TypeError('x is not a function');
  };
  assert.throws(() => selfCheck(throwing), TypeError);
  const refusing = () => ({ results: [{ severity: 'Fatal', message: 'no' }] as const });
  assert.throws(() => selfCheck(refusing), /step Policy failed on a sample request: no/);
  const circular: { self?: object } = {};
  circular.self = circular;
  assert.throws(() => selfCheck(() => ({ context: circular })), RangeError);
});
