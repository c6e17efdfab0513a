/** The tests of each cell. With `EVERY_MOMENT=1`, a cell's operations are interrupted at all of their moments. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe } from 'node:test';
import type { Event } from '../../../soak/life/table.ts';
import type { Cases } from '../../../tools/cases.ts';
import { testEach } from '../../../tools/cases.ts';
import { HAPPENINGS } from './events.ts';
import { type Moment, OPERATIONS, type Operation } from './operations.ts';
import { runCell } from './run-cell.ts';
import { type Cell, SIMULATED_FEATURES } from './table.ts';

type Case = readonly [title: string, run: () => Promise<void>];

const everyMoment = ([name]: Moment): (readonly [Moment[0], string])[] =>
  [...Object.keys(OPERATIONS[name].moments), 'end'].map((moment) => [name, moment]);

const casesOf = (feature: string, event: Event, cell: Cell): readonly Case[] => {
  if ('cannotOccur' in cell) return [];
  if ('testedIn' in cell) {
    const source = (): string => readFileSync(new URL(`../../../${cell.testedIn}`, import.meta.url), 'utf8');
    return [
      [`${feature}+${event} is tested in ${cell.testedIn}`, async () => assert.ok(source().includes(cell.title))],
    ];
  }
  const moments = process.env.EVERY_MOMENT === '1' ? cell.at.flatMap(everyMoment) : cell.at;
  return moments.map(([name, moment]) => [
    `${feature}+${event} ${cell.outcome} (${name}, ${moment})`,
    async () => {
      const operation: Operation = OPERATIONS[name];
      const hasAsked = await runCell(operation, HAPPENINGS[event], operation.moments[moment]);
      // The outcome is stated only for the moments in the table.
      const isListed = cell.at.some((point) => point[0] === name && point[1] === moment);
      assert.ok(!hasAsked || !isListed || cell.outcome === 'asks', 'the operation needs no decision');
    },
  ]);
};

const cases: Cases = new Map(
  Object.entries(SIMULATED_FEATURES).flatMap(([feature, { after }]) =>
    Object.entries(after).flatMap(([event, cell]) => casesOf(feature, event as Event, cell)),
  ),
);

describe('an event during an operation:', () => testEach(cases));
