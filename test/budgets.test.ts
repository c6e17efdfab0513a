import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BUDGET_OF_ALL, besideBudget, budgets } from './budgets.ts';

test('the parts together keep the whole budget, if each keeps its own', () => {
  const { check, unit, bundles, e2e, faults, contract, schema, golden } = budgets;
  const together = check + unit + e2e + Math.max(faults, contract + schema + golden + bundles);
  assert.ok(together <= BUDGET_OF_ALL, `${together} s`);
});

test('a part that took longer than its budget is marked', () => {
  assert.equal(besideBudget(59.6, 60), '   60 s of   60 s');
  assert.equal(besideBudget(85.2, 60), '   85 s of   60 s  TOO SLOW');
});
