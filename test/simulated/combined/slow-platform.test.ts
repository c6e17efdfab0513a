import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('on the slow platform,', () => testInWorker(new URL('slow-platform.ts', import.meta.url)));
