import { describe } from 'node:test';
import { testInWorker } from '../../in-worker.ts';

describe('a Pod that is lost after a mistake', () => testInWorker(new URL('lost-pods.ts', import.meta.url)));
