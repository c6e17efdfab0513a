import { describe } from 'node:test';
import { testEach } from '../../tools/cases.ts';
import { cases } from '../support/run-crash-tests.ts';

describe('the controller, even if it crashes at any write,', () => testEach(cases, 0, 2));
