import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { Observed, ObservedQuorum } from '../cluster/observed.ts';
import { classify, isListed } from '../cluster/state.ts';
import { growStorage } from './growth.ts';

const MIB = 2 ** 20;

type Case = {
  /** The file, the part in use and the quota, in MiB. */
  readonly space: string;
  readonly size?: string;
  readonly capacity?: string;
  readonly growUpTo?: string;
  readonly growth?: ObservedQuorum['status']['growth'];
  readonly history?: Observed['history'];
};

const decide = ({ space, size = '1Gi', capacity = size, growUpTo = '8Gi', growth, history }: Case): unknown => {
  const observed = parseObserved(
    `formed c1\nwant 1\nlist 0-aaaaa=a1
    slot 0 inc=aaaaa id=a1 phase=Voter | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | space ${space} | volume aaaaa id=a1`,
  );
  const { quorum } = observed;
  assert.ok(quorum);
  const s = classify({
    ...observed,
    history,
    quorum: { ...quorum, spec: { ...quorum.spec, growUpTo }, status: { ...quorum.status, ...(growth && { growth }) } },
    members: observed.members.map((member) => ({
      ...member,
      spec: {
        ...member.spec,
        options: { quotaBackendBytes: Number(space.split('/')[2]) * MIB },
        volumeClaimTemplate: { metadata: {}, spec: { resources: { requests: { storage: size } } } },
      },
      volumes: member.volumes.map((volume) => ({ ...volume, requested: size, capacity })),
    })),
  });
  assert.ok(isListed(s));
  const step = growStorage.evaluate(s);
  return step?.do === 'RecordGrowth' ? step.growth : step?.do;
};

it('grows the volume first, and raises the quota only once it has its capacity', () => {
  const [space, growth] = ['180/180/283', { size: '2Gi' }];
  assert.equal(decide({ space: '160/160/283' }), undefined);
  assert.deepEqual(decide({ space }), growth);
  assert.equal(decide({ space, growth }), undefined);
  assert.equal(decide({ space, growth, size: '2Gi', capacity: '1Gi' }), undefined);
  const raised = { ...growth, quotaBackendBytes: 566 * MIB };
  assert.deepEqual(decide({ space, growth, size: '2Gi' }), raised);
  assert.equal(decide({ space, growth: raised, size: '2Gi' }), undefined);
});

it('stops at the ceiling, and at the largest quota that etcd recommends', () => {
  assert.deepEqual(decide({ space: '180/180/283', growUpTo: '1500Mi' }), { size: '1500Mi' });
  assert.equal(decide({ space: '270/270/283', growUpTo: '1Gi' }), undefined);
  assert.deepEqual(decide({ space: '5000/5000/6000', size: '19Gi', growUpTo: '1Ti' }), { size: '26Gi' });
  assert.equal(decide({ space: '8000/8000/8192', size: '26Gi', growUpTo: '1Ti' }), undefined);
});

it('uses a volume that is large enough already, and protects a quota that exceeds its volume', () => {
  assert.deepEqual(decide({ space: '1500/1500/2048', size: '50Gi', growUpTo: '50Gi' }), { quotaBackendBytes: 2 ** 32 });
  assert.deepEqual(decide({ space: '200/200/2048' }), { size: '3Gi' });
});

it('defragments free space instead', () => assert.equal(decide({ space: '220/100/283' }), 'Defragment'));

it('grows only once old revisions have been compacted', () => {
  assert.equal(decide({ space: '200/200/283', history: { compacted: 0n, recentFrom: 8n } }), undefined);
  assert.deepEqual(decide({ space: '200/200/283', history: { compacted: 8n, recentFrom: 8n } }), { size: '2Gi' });
});
