import { describe } from 'node:test';
import { testInWorker } from '../in-worker.ts';

describe('the controller, even if it crashes at any write,', () =>
  testInWorker(new URL('run-scenarios.ts', import.meta.url), 1, 2));
