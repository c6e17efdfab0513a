import { limits, PASSED, table } from '../rollout.fixture.ts';
import { untriedCpuLimit } from './cpu-limit.ts';

const update = limits({ cpu: '500m' });

table('the CPU limit that is compared with the use', ({ observed }) => untriedCpuLimit(observed)?.toString(), {
  'is a new one': [{ update }, /^0.5$/],
  'is a lower one': [{ update, current: limits({ cpu: '1' }) }, /^0.5$/],
  'is none before the members have served': [{ update, served: 'none' }, undefined],
  'is none without a change': [{ update: 'none', current: update }, undefined],
  'is not that of an EtcdMember which Crossplane has yet to update': [
    { update, trial: PASSED, members: [{ member: { restartHash: 'current' } }, {}, {}] },
    undefined,
  ],
  'is not that of an EtcdMember which is being deleted': [
    { update, trial: PASSED, members: [{ member: { restartHash: 'earlier', deleting: true } }, {}, {}] },
    undefined,
  ],
});
