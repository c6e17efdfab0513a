import { describe } from 'node:test';
import { testInWorker } from '../../../tools/in-worker.ts';

describe('a sequence of commits and events ends well', () => testInWorker(new URL('cases.ts', import.meta.url)));
