/**
 * Injects each fault that docs/runbooks describes into the local cluster and checks that an alert would detect it. Prints the output
 * of `kubectl etcd explain` for review.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { eventually } from '../../e2e/support/eventually.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { waitForAlertCondition } from './faults/alarms.ts';
import { type Fault, TIMEOUT } from './faults/context.ts';
import { concurrentFaults, serialFaults } from './faults/table.ts';
import { openTerminal } from './terminal.ts';

const testFault = ([name, fault]: readonly [string, Fault]): void => {
  test(
    name,
    inNamespace('explain', async (ns, t) => {
      const terminal = await openTerminal(ns, t);
      await using history = await recordHistory(ns.kube, allKinds.etcdquorums, ns);
      let output = '';
      const explain = async (expected: RegExp): Promise<void> => {
        ({ output } = await terminal.run('kubectl etcd explain demo'));
        assert.ok(expected.test(output), `it printed:\n${output}`);
      };
      await fault({
        ns,
        t,
        terminal,
        expectExplanation: (expected, timeout) =>
          eventually(`the output of explain matches ${expected}`, () => explain(expected), {
            ...TIMEOUT,
            everyMs: 4_000,
            ...timeout,
          }),
      });
      console.log(`=== ${name}\n${output}`);
      t.diagnostic(await waitForAlertCondition(name, history));
    }),
  );
};

describe('persistent faults that affect no other cluster', { concurrency: 6 }, () => {
  Object.entries(concurrentFaults).forEach(testFault);
});

describe('faults that are short-lived or need the whole Kubernetes cluster', () => {
  Object.entries(serialFaults).forEach(testFault);
});
