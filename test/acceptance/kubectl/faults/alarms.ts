/** Checks that each fault sets the condition that an alert is based on. calm.test.ts checks that planned changes do not. */
import assert from 'node:assert/strict';
import type { EtcdQuorum } from '../../../../api/generated/etcdquorum.gen.ts';
import { conditionOf } from '../../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import type { History } from '../../../e2e/support/history.ts';

type AlertCondition = 'Degraded' | 'Stalled';

/** The faults that need not set `Degraded`, with the condition that they set instead. */
const EXCEPTIONS: Readonly<Record<string, AlertCondition | 'none'>> = {
  // This cluster is compared only once a day. silent-corruption.test.ts covers the detection.
  'A value is corrupted while the member runs': 'none',
  // The controller resolves these within seconds, and all members keep serving.
  'etcd lists an orphaned member': 'none',
  'A new member is unresponsive in an idle cluster': 'none',
  // The controller replaces the member immediately, and it serves until then.
  'A volume is deleted': 'none',
  // All members are healthy, but the user has to decide.
  'A change has failed': 'Stalled',
  'etcd lists an unknown member': 'Stalled',
  "Another operator's Pods or volumes have the cluster's label": 'Stalled',
  // A stopped controller writes no conditions; EtcdOperatorAbsent covers this case.
  'The operator restarts during a restore': 'none',
};

const reasonsOf = ({ events: happenings }: History<EtcdQuorum>, type: AlertCondition): string[] => {
  const conditions = happenings
    .filter(({ object }) => object.metadata.name === 'demo')
    .map(({ object }) => conditionOf(object, type));
  return [...new Set(conditions.flatMap((condition) => (condition?.status === 'True' ? [condition.reason] : [])))];
};

/** Returns a line with the reasons that both conditions have had. */
export const waitForAlertCondition = (fault: string, history: History<EtcdQuorum>): Promise<string> =>
  eventually(
    'the fault has set its condition',
    () => {
      const observed = { Degraded: reasonsOf(history, 'Degraded'), Stalled: reasonsOf(history, 'Stalled') };
      const wanted = EXCEPTIONS[fault] ?? 'Degraded';
      const line = JSON.stringify(observed);
      assert.ok(wanted === 'none' || observed[wanted].length > 0, `${wanted} was never True: ${line}`);
      return line;
    },
    { deadlineMs: 30_000 },
  );
