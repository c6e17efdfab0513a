import { describe } from 'node:test';
import { testInWorker } from '../../../tools/in-worker.ts';

describe('a bad commit', () => testInWorker(new URL('table.ts', import.meta.url)));
