import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('a cluster that gets a bad commit', () => testInWorker(new URL('bad-commits-and-faults.ts', import.meta.url)));
