import { describe } from 'node:test';
import { testInWorker } from '../../../tools/in-worker.ts';

describe('a cluster that loses all its Pods during a hold', () => testInWorker(new URL('cases.ts', import.meta.url)));
