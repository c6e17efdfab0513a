import { describe } from 'node:test';
import { testInWorker } from '../../in-worker.ts';

describe('a cluster that gets a bad commit', () => testInWorker(new URL('bad-commits.ts', import.meta.url)));
