import { describe } from 'node:test';
import { testInWorker } from '../../../tools/in-worker.ts';

describe('following the advice', () => testInWorker(new URL('table.ts', import.meta.url)));
