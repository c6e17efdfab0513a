/** Pods whose configuration has a compaction retention but no mode, as earlier releases of the operator wrote it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdMemberOptions, EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { restartRelevantSpec } from '../../../api/restart-part.ts';
import { plan } from '../../../runtime/core/plan.ts';
import { parseObserved } from '../../simulated/scenarios/notation.ts';

const MODE = /^auto-compaction-mode: "periodic"\n/m;

const nextStep = (retention: string, lines: string) => {
  const observed = parseObserved(`formed c1\nwant 1\nshape version=3.5.35 retention=${retention}\n${lines}`);
  const members = observed.members.map((member) => ({
    ...member,
    pods: member.pods.map((pod) => ({ ...pod, config: pod.config?.replace(MODE, '') })),
  }));
  return plan({ ...observed, members }).step;
};

describe('a member of etcd 3.5 without a compaction mode', () => {
  const slot = 'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | volume aaaaa id=a1';

  test('gets the mode for its next start if it is crash-looping, even without a quorum', () => {
    const step = nextStep('5m', `${slot} | pod aaaaa crashed restarts=9 said="unsupported compaction mode"`);
    assert.equal(step.do, 'Configure');
    assert.match(step.pods[0]?.config ?? '', MODE);
  });

  test('gets the mode without a restart if it is running', () => {
    const step = nextStep(
      '1',
      `list 0-aaaaa=a1\n${slot} | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1`,
    );
    assert.equal(step.do, 'Configure');
    assert.match(step.pods[0]?.config ?? '', MODE);
  });

  test('restarts when a number of hours is rewritten as a duration, as docs/reference/older-objects.md advises', () => {
    const template = { metadata: {}, spec: { containers: [] } };
    const part = (options: EtcdMemberOptions) =>
      restartRelevantSpec({ version: '3.5.35', options, template } as unknown as EtcdMemberSpec);
    assert.notDeepEqual(part({ autoCompactionRetention: '1h' }), part({ autoCompactionRetention: '1' }));
  });
});
