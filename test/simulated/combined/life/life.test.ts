import { describe } from 'node:test';
import { testInWorker } from '../../../tools/in-worker.ts';

describe('an event during an operation:', () => testInWorker(new URL('cases.ts', import.meta.url)));
