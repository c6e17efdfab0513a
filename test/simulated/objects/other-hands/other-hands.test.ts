import { describe } from 'node:test';
import { testInWorker } from '../../../tools/in-worker.ts';

describe('an object that somebody else touches', () => testInWorker(new URL('cases.ts', import.meta.url)));
