import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('after many random faults, a cluster converges to the same state as without them', () =>
  testInWorker(new URL('random-faults.ts', import.meta.url)));
