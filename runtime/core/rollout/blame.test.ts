import { evidenceFor } from './blame.ts';
import { limits, rolloutOf, table } from './rollout.fixture.ts';

table('one unready member is enough to blame', (s) => evidenceFor('NotReady').isEnough(rolloutOf(s)), {
  'a first CPU limit': [{ update: limits({ cpu: '1' }) }, true],
  'a lower CPU limit': [{ current: limits({ cpu: '2' }), update: limits({ cpu: '1500m' }) }, true],
  'no higher CPU limit': [{ current: limits({ cpu: '1500m' }), update: limits({ cpu: '2' }) }, false],
  'no option': [{}, false],
});

table(
  'one container that is not created is enough to blame',
  (s) => evidenceFor('ContainerNotCreated').isEnough(rolloutOf(s)),
  {
    'a new volume': [{ update: { pod: { volumes: [{ name: 'extra' }] } } }, true],
    'a memory limit': [{ update: limits({ memory: '1Mi' }) }, true],
    'no toleration': [{ update: { pod: { tolerations: [{ operator: 'Exists' }] } } }, false],
  },
);
