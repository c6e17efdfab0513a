import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('the way back from a change', () => testInWorker(new URL('reverts.ts', import.meta.url)));
