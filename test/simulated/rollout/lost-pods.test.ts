import { describe } from 'node:test';
import { testInWorker } from '../../tools/in-worker.ts';

describe('a Pod that is lost after a mistake', () => testInWorker(new URL('lost-pods.ts', import.meta.url)));
