import { describe } from 'node:test';
import { testApart } from '../apart.ts';

describe('the runtime, with the same end if its process dies at any write,', () =>
  testApart(new URL('run-scenarios.ts', import.meta.url), 1, 2));
