import { describe } from 'node:test';
import { testApart } from '../apart.ts';

describe('after many random faults, a cluster converges to the same state as without them', () =>
  testApart(new URL('bad-days.ts', import.meta.url)));
