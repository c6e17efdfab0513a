import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('a change that is judged by what it does', () => testInWorker(new URL('blame.ts', import.meta.url)));
