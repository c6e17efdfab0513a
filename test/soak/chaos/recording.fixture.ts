/** Builds small recordings for the tests of the checks. */
import type { ActionRecord, Operation, Recording, Sample, WatchEvent } from './records.ts';

/** A write of the value `v<revision>` that takes 10 ms. */
export const put = (revision: number, call: number, more: Partial<Operation> = {}): Operation => ({
  client: 0,
  kind: 'put',
  key: 'k',
  value: `v${revision}`,
  revision,
  call,
  return: call + 10,
  outcome: 'ok',
  ...more,
});
export const get = (revision: number, call: number): Operation => put(revision, call, { kind: 'get' });
export const event = (revision: number, at = 900): WatchEvent => ({ key: 'k', value: `v${revision}`, revision, at });

export const fault = (kind: ActionRecord['kind'], more: Partial<ActionRecord> = {}): ActionRecord => ({
  id: 0,
  kind,
  from: 900,
  to: 20_000,
  outcome: 'applied',
  ...more,
});

/** In `a1* b2 c3-`, voter a on node n1 leads, b follows, and c is down. `x` marks a deleted Pod, `e` an evicted one. */
export const sample = (at: number, text: string, term = 1): Sample => {
  const leader = /(\w)\d\*/.exec(text)?.[1];
  const members = text.split(' ').map(([pod = '', node, mark = '*']) => ({
    pod,
    uid: pod,
    node: `n${node}`,
    stopping: ({ x: 'deleted', e: 'evicted' } as const)[mark],
    ...(mark === '*' ? { etcd: { id: pod, leader, term, applied: 1 } } : {}),
  }));
  return { at, members, voters: members.map(({ pod }) => pod), endpoints: 3 };
};

export const passing: Recording = {
  run: {
    seed: 4,
    minutes: 1,
    staleReads: false,
    namespace: 'ns',
    from: 0,
    to: 1_000,
    wallOffset: 0,
    recoveryMs: 0,
    errors: [],
  },
  history: [put(2, 100), get(2, 200), put(3, 300, { kind: 'swap', expected: 2 })],
  watches: { n1: [event(2), event(3)], n2: [event(2), event(3)] },
  actions: [fault('kill-runtime', { pod: 'runtime' })],
  samples: [],
  exits: [],
  runtimeLog: [{ at: 900, pod: 'runtime', level: 30, msg: 'step', step: 'DeletePods', rule: 'rollout' }],
  data: ['a', 'b'].map((pod) => ({ pod, revision: 3, hash: 1, keys: [event(3)] })),
  snapshots: [],
};
