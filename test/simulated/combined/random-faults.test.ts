import { describe } from 'node:test';
import { testEach } from '../../tools/cases.ts';
import { cases } from './random-faults.ts';

describe('after many random faults, a cluster converges to the same state as without them', () => testEach(cases));
