/** Checks that each fault sets the condition on which an alert waits. calm.test.ts checks that planned changes do not. */
import assert from 'node:assert/strict';
import type { EtcdQuorum } from '../../../../api/generated/etcdquorum.gen.ts';
import { conditionOf } from '../../../e2e/claim.ts';
import { eventually } from '../../../e2e/eventually.ts';
import type { History } from '../../../e2e/history.ts';

type Alarm = 'Degraded' | 'Stalled';

/** The faults that need not set `Degraded`, with the condition that they set instead. */
const EXCEPTIONS: Readonly<Record<string, Alarm | 'none'>> = {
  // No check compares the data of running members.
  'A value is damaged while the member runs': 'none',
  // The runtime ends these within seconds, and all members serve meanwhile.
  'etcd lists a member of which nothing is left': 'none',
  'A new member is silent while no client writes': 'none',
  // The runtime replaces the member at once, and the member serves until then.
  'A volume is deleted': 'none',
  // No member is in trouble, but a person has to decide.
  'etcd lists an unknown member': 'Stalled',
  'Pods or volumes of another operator have the label of the cluster': 'Stalled',
  // A runtime that does not run writes no condition. It has an alert of its own.
  'The runtime is killed during a restore': 'none',
};

const reasonsOf = ({ happenings }: History<EtcdQuorum>, type: Alarm): string[] => {
  const conditions = happenings
    .filter(({ object }) => object.metadata.name === 'demo')
    .map(({ object }) => conditionOf(object, type));
  return [...new Set(conditions.flatMap((condition) => (condition?.status === 'True' ? [condition.reason] : [])))];
};

/** Returns a line with the reasons that both conditions have had. */
export const hasAlarmed = (fault: string, history: History<EtcdQuorum>): Promise<string> =>
  eventually(
    'the fault has set its condition',
    () => {
      const seen = { Degraded: reasonsOf(history, 'Degraded'), Stalled: reasonsOf(history, 'Stalled') };
      const wanted = EXCEPTIONS[fault] ?? 'Degraded';
      const line = JSON.stringify(seen);
      assert.ok(wanted === 'none' || seen[wanted].length > 0, `${wanted} was never True: ${line}`);
      return line;
    },
    { deadlineMs: 30_000 },
  );
