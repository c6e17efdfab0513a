import { describe, it } from 'node:test';
import { explore, WALK_PROFILES } from './explore.ts';

/** Kept small so that the unit tests stay fast. `npm run soak -- walks` runs as many seeds as time allows. */
const SEEDS = 12;

describe('random faults', () => {
  for (const [what, profile] of Object.entries(WALK_PROFILES)) {
    it(`do not break ${what}, even if the controller crashes between two writes`, () => {
      for (let seed = 1; seed <= SEEDS; seed += 1) explore(seed, profile);
    });
  }
});
