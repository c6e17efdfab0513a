import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('the controller, even if it crashes at any write,', () =>
  testInWorker(new URL('../support/run-crash-tests.ts', import.meta.url), 1, 2));
