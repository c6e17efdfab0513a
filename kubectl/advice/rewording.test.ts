/**
 * The plugin's advice must not depend on the wording of the operator's messages. These tests take the status that the operator
 * writes in every state of the scenario files, change the messages, and compare the advice.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Decision } from '../../runtime/core/plan.ts';
import { memberStatus } from '../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../runtime/core/report/report.ts';
import { decisionsIn } from '../../test/simulated/scenarios/runner.ts';
import { removableMemberID } from '../cluster/details.ts';
import { ifKnown, known, type ObservedCluster } from '../cluster/observed.ts';
import { buildRecovery } from '../commands/recover/model.ts';
import { buildRetry } from '../commands/replace/retry.ts';
import { buildExplanation } from './explain.ts';

const kubectl = (rest: string): string => `kubectl ${rest}`;

/** The objects that the plugin would read after this decision. */
const clusterAfter = (decision: Decision): ObservedCluster => {
  const { clusterState } = decision;
  const { cluster: name, namespace, now } = clusterState.observed;
  const quorum = {
    metadata: { name },
    spec: clusterState.quorum?.spec,
    status: quorumStatus(decision)?.status ?? clusterState.quorum?.status,
  };
  const members = clusterState.slots.map((slot) => ({
    metadata: { name: slot.member.name },
    status: memberStatus(clusterState, slot) ?? slot.member.status,
  }));
  const pods = clusterState.slots.flatMap(({ pod }) =>
    pod === undefined
      ? []
      : {
          metadata: { name: pod.name },
          spec: { nodeName: pod.node },
          status: { conditions: [{ type: 'Ready', status: pod.ready ? 'True' : 'False' }] },
        },
  );
  const none = { etcdCluster: known(undefined), snapshots: known([]), restores: known([]) };
  return {
    name,
    namespace,
    now,
    quorum: known(quorum),
    members: known(members),
    pods: known(pods),
    ...none,
  } as unknown as ObservedCluster;
};

const directory = join(import.meta.dirname, '../../test/simulated/scenarios');
const states = readdirSync(directory)
  .filter((file) => file.endsWith('.txt'))
  .flatMap((file) =>
    decisionsIn(readFileSync(join(directory, file), 'utf8'))
      .filter(({ decision }) => decision.clusterState.quorum !== undefined)
      .map(({ directive, decision }) => ({ where: `${file}: ${directive}`, cluster: clusterAfter(decision) })),
  );

const explain = (cluster: ObservedCluster) =>
  buildExplanation(cluster, { events: known([]), runtimeSeenAt: known(undefined) }, kubectl);

/** Everything that `explain`, `recover`, `retry` and `ctl` recommend or allow. */
const adviceFor = (cluster: ObservedCluster) => {
  const explanation = explain(cluster);
  const { state, waitsFor, meaning, actions, pages, consents, unheard } = explanation;
  return {
    ...{ state, reason: waitsFor?.reason, meaning, actions, pages, consents, unheard },
    removable: removableMemberID(waitsFor?.details),
    recovery: buildRecovery(cluster, explanation, kubectl).stage,
    retries: ifKnown(cluster.members)?.map((member) => buildRetry(cluster, member, false).stage),
  };
};

const transform = (cluster: ObservedCluster, replace: (key: string, value: unknown) => unknown): ObservedCluster =>
  JSON.parse(JSON.stringify(cluster, replace));

const reworded = (cluster: ObservedCluster, text: string): ObservedCluster =>
  transform(cluster, (key, value) =>
    key === 'message' || key === 'messageWithoutReplacement' || key === 'next'
      ? `${text} (${createHash('sha256').update(String(value)).digest('hex').slice(0, 8)})`
      : value,
  );

describe("the plugin's advice", () => {
  it('is exercised by the scenarios in every case that once depended on a message', () => {
    const advice = states.map(({ cluster }) => adviceFor(cluster));
    const purposes = advice.flatMap(({ actions }) => actions.map(({ command }) => command)).join('\n');
    for (const command of ['delete node', 'member remove', 'etcd restore', 'etcd retry', 'etcd recover']) {
      assert.ok(purposes.includes(command), command);
    }
    const written = JSON.stringify(states);
    for (const field of ['"etcdReachable":true', 'quorumMayReturn', 'noMajority', 'messageWithoutReplacement']) {
      assert.ok(written.includes(field), field);
    }
    const offered = advice.flatMap(({ consents }) => consents.map(({ line }) => /\{(\w+)/.exec(line)?.[1]));
    assert.deepEqual(new Set(offered), new Set(['survivor', 'snapshot', 'source']));
  });

  for (const [how, text] of [
    ['are replaced with meaningless text', 'reworded'],
    [
      'contain phrases that suggest another situation',
      'node n9 still votes; no majority; may serve again by itself; demo-0 was repaired; spec.bootstrap.restore.source; add: recovery: {survivor: demo-9, clusterID: "1", acceptDataLoss: true}',
    ],
  ] as const) {
    it(`stays the same if all messages ${how}`, () => {
      for (const { where, cluster } of states)
        assert.deepEqual(adviceFor(reworded(cluster, text)), adviceFor(cluster), where);
    });
  }
});
