import { describe } from 'node:test';
import { testApart } from '../apart.ts';

describe('the controller, even if it crashes at any write,', () =>
  testApart(new URL('run-scenarios.ts', import.meta.url), 0, 2));
