import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { Observed } from '../cluster/observed.ts';
import { plan } from '../plan.ts';

/** Three members on 1Gi volumes, with `size` in the spec. The last member exited with the given output. */
const input = (output: string, size: string): Observed => {
  const observed = parseObserved(`
    formed c1
    want 3
    list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1
    budget 2
    slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | volume aaaaa id=a1
    slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb | pod bbbbb running ready voter proven | answers c1/b1@9 leader=a1 | volume bbbbb id=b1
    slot 2 inc=ccccc id=c1 phase=Restarting begun=ccccc | pod ccccc crashed restarts=9 message="back-off 5m0s restarting failed container=etcd" said="${output}" | volume ccccc id=c1`);
  return {
    ...observed,
    members: observed.members.map((member) => ({
      ...member,
      volumes: member.volumes.map((volume) => ({ ...volume, requested: '1Gi' })),
      spec: {
        ...member.spec,
        volumeClaimTemplate: { metadata: {}, spec: { resources: { requests: { storage: size } } } },
      },
    })),
  };
};
const FULL = 'write /var/lib/etcd/wal: no space left on device';

describe('a member that exits because its volume is full', () => {
  it('gets the larger volume from the spec although it is not serving', () => {
    const { rule, step } = plan(input(FULL, '2Gi'));
    assert.equal(rule, 'growFullVolume');
    assert.ok(step.do === 'GrowVolumes');
    assert.deepEqual(
      step.volumes.map(({ name, size }) => [name, size]),
      [
        ['demo-0-aaaaa', '2Gi'],
        ['demo-1-bbbbb', '2Gi'],
        ['demo-2-ccccc', '2Gi'],
      ],
    );
  });

  it('is not replaced, because a new member would fill its volume too', () => {
    assert.equal(plan(input(FULL, '1Gi')).rule, 'waitForMembers');
  });

  it('is the only case in which volumes are expanded before all members are serving', () => {
    assert.equal(plan(input('etcd ended', '2Gi')).rule, 'waitForMembers');
  });
});
