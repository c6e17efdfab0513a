import { unknown } from '../../cluster/fact.ts';
import type { ObservedSigningKey } from '../../cluster/observed.ts';
import {
  ago,
  all,
  certificate,
  clientTls,
  failure,
  lastSlot,
  type Member,
  PASSED,
  PEER_TLS,
  quota,
  type Setup,
  soakOf,
  table,
  UPDATED,
} from '../rollout.fixture.ts';
import { etcdContainer, otherContainers } from './revision.ts';
import { isHalted, isUnderWay } from './rollout.ts';

const FAILURE = failure('CrashLooping');
const REJECTED: Setup = { observed: { rejected: { update: { reason: 'PodRefused', message: '' } } } };
const soaked = (seconds: number, last: Member = {}, setup: Setup = {}): Setup => ({
  last: { ...UPDATED, ...last },
  ...setup,
  trial: { soak: soakOf(2, seconds), ...setup.trial },
});
const slowWindow = (milliseconds: number | undefined): Setup => {
  const fsync = { slow: milliseconds && { cause: 'Fsync', milliseconds }, at: ago(1), streak: 1 };
  return { observed: { latencies: { trends: { 'demo-2-ccccc': { fsync } } } as never } };
};
const upgrading = (last: Member): Setup => {
  const upgraded = { ...UPDATED, etcd: { version: '3.7.3' } };
  return { update: { version: '3.7.3' }, members: [upgraded, upgraded, last], trial: PASSED };
};

table('the state of a rollout', ({ rollout }) => rollout?.state, {
  'none for a deleted EtcdMember': [
    { update: 'none', last: { member: { restartHash: 'earlier', deleting: true } } },
    undefined,
  ],
  'Pending at first': [{}, 'Pending'],
  'Canary once one is chosen': [{ trial: { members: [{ name: 'demo-2', was: 'Serving' }] } }, 'Canary'],
  'Canary while it starts': [{ last: { ...UPDATED, is: 'unready' } }, 'Canary'],
  'Soaking once it serves': [soaked(29), 'Soaking'],
  'Promoted after 30 seconds': [soaked(30), 'Promoted'],
  'Promoted from then on': [{ members: [{}, UPDATED, {}], trial: PASSED }, 'Promoted'],
  'Soaking if it was unready in between': [soaked(60, { pod: { readySince: ago(29) } }), 'Soaking'],
  'Soaking while it does not serve': [soaked(60, { pod: { voterRole: false } }), 'Soaking'],
  'Soaking while it does not respond': [soaked(60, { pod: { etcd: unknown('timeout') } }), 'Soaking'],
  'Soaking after a pause': [
    { last: UPDATED, trial: { soak: { ...soakOf(2, 0), since: undefined as never } } },
    'Soaking',
  ],
  'Soaking while it may turn out slow': [soaked(60, {}, slowWindow(200)), 'Soaking'],
  'Promoted if it is as fast as the others': [soaked(60, {}, slowWindow(undefined)), 'Promoted'],
  'Promoted if it was slow before': [
    soaked(60, {}, { ...slowWindow(200), trial: { problemsBefore: ['MemberSlow'] } }),
    'Promoted',
  ],
  'Promoted at once in a simulation': [{ last: { ...UPDATED, pod: { readySince: undefined } } }, 'Promoted'],
  'Comparing after a suspicion': [{ trial: { suspicion: FAILURE } }, 'Comparing'],
  'RolledBack after a failure': [{ trial: { failure: FAILURE } }, 'RolledBack'],

  'Blocked by a rejected Pod': [REJECTED, 'Blocked'],
  'Blocked by a quota that the data does not fit': [
    { update: quota(1_000), members: [{ is: 'silent' }, {}, { etcd: { dbSize: 800n } }] },
    'Blocked',
  ],
  'Pending with a quota that it fits': [{ update: quota(1_000), ...all({ etcd: { dbSize: 799n } }) }, 'Pending'],
  'Pending with a higher quota, however full': [
    { current: quota(900), update: quota(1_000), ...all({ etcd: { dbSize: 900n } }) },
    'Pending',
  ],

  'Pending before a member has TLS': [{ update: PEER_TLS }, 'Pending'],
  'Irreversible once one serves with peer TLS': [{ update: PEER_TLS, last: UPDATED }, 'Irreversible'],
  'Irreversible once one serves with client TLS': [{ update: clientTls(false), last: UPDATED }, 'Irreversible'],
  'Soaking if another change came with TLS': [
    { update: { ...PEER_TLS, options: { maxTxnOps: 256 } }, last: UPDATED },
    'Soaking',
  ],
  'Promoted while a member runs the previous minor version': [upgrading({}), 'Promoted'],
  'Promoted while that member does not respond': [upgrading({ is: 'silent' }), 'Promoted'],
  'Promoted until its new container has started': [upgrading({ is: 'creating', ...UPDATED }), 'Promoted'],
  'Irreversible from then on': [upgrading({ is: 'silent', ...UPDATED }), 'Irreversible'],
  'Irreversible once it reports the new version': [upgrading({ etcd: { version: '3.7.3' } }), 'Irreversible'],
  'Irreversible if its version is that of a former cluster': [
    upgrading({ is: 'podless', status: { clusterID: 'c0' } }),
    'Irreversible',
  ],
});

table(
  'whether a rollout is under way, and whether it is halted',
  ({ rollout }) => [isUnderWay(rollout), isHalted(rollout)],
  {
    Pending: [{}, [true, false]],
    Blocked: [REJECTED, [false, true]],
    RolledBack: [{ trial: { failure: FAILURE } }, [false, true]],
  },
);

const missing = (role: 'server' | 'client' | 'peer', setup: Setup): Setup => ({
  ...setup,
  observed: { certificates: [certificate(role, 'missing')] },
});
const usedBy = (pod: NonNullable<Member['pod']>) => ({ last: { is: 'creating', pod } }) as const;
const key = (more: Partial<ObservedSigningKey>): Setup => {
  const problem = { reason: 'SecretMissing', message: '' } as const;
  return {
    observed: { signingKeys: { keys: [{ id: 'a', isInSpec: true, problem, copy: 'missing', ...more }], copy: 'tidy' } },
  };
};
const renamed = (last: string): Setup => ({
  current: PEER_TLS,
  spec: { tls: { peer: { source: 'Secret', secretName: 'peer' } } },
  status: { certificateSecrets: { peer: last } },
  observed: { certificates: [{ ...certificate('peer'), secret: certificate('peer', 'missing').secret }] },
});

table('a Secret blocks a rollout', ({ rollout }) => rollout?.state === 'Blocked', {
  'if new peer TLS lacks it': [
    missing('peer', { current: clientTls(true), ...usedBy({ config: 'client-transport-security' }) }),
    true,
  ],
  'if new client TLS lacks it': [
    missing('server', { current: PEER_TLS, ...usedBy({ config: 'peer-transport-security' }) }),
    true,
  ],
  'if new mutual TLS lacks it': [
    missing('client', { current: clientTls(false), ...usedBy({ config: 'client-transport-security' }) }),
    true,
  ],
  'not if it is there': [{ observed: { certificates: [certificate('peer')] } }, false],
  'not if the members have served with client TLS': [missing('server', { current: clientTls(false) }), false],
  'not if they have served with peer TLS': [missing('peer', { current: PEER_TLS }), false],
  'not if a Pod has peer TLS': [missing('peer', usedBy({ config: 'peer-transport-security' })), false],
  'not if a Pod has client TLS': [missing('server', usedBy({ config: 'client-transport-security' })), false],
  'not if a Pod has mutual TLS': [missing('client', usedBy({ trust: { client: '<ca>' } })), false],
  'if the spec names another, which is missing': [renamed('former'), true],
  'not if the same one has gone missing': [renamed('peer'), false],
  'if a new signing key is missing': [key({}), true],
  'not if the key is no longer in the spec': [key({ isInSpec: false }), false],
  'not if the key has yet to be copied': [key({ problem: undefined }), false],
  'not if there is a copy': [key({ copy: 'usable' }), false],
});

const LOST: Member = { is: 'podless' };
const toMutual = (is: 'valid' | 'missing'): Setup => ({
  current: clientTls(false),
  update: { ...clientTls(true), version: '3.6.17' },
  last: LOST,
  observed: { certificates: [certificate('client', is)] },
});

table('the TLS of the current revision', (s) => lastSlot(s).member.spec.tls, {
  'is not what the update adds': [{ update: PEER_TLS, last: LOST }, undefined],
  'becomes mutual without the update': [toMutual('valid'), clientTls(true).tls],
  "does not without the operator's certificate": [toMutual('missing'), clientTls(false).tls],
  'does not come with a missing client certificate': [missing('client', { update: 'none' }), undefined],
});

const GOLD = { tier: 'gold' };

table('the labels of the current revision', (s) => lastSlot(s).member.spec.template.metadata.labels, {
  'are the served ones': [{ labels: GOLD, last: LOST }, {}],
  "are the spec's if the API server rejects those": [
    { labels: GOLD, update: 'none', observed: { rejected: { current: { reason: 'PodRefused', message: '' } } } },
    GOLD,
  ],
});

table('the template hash of the current revision', (s) => lastSlot(s).member.templateHash, {
  "is the spec's without a rollout": [
    { update: 'none', last: { member: { templateHash: 'of the spec' } } },
    'of the spec',
  ],
  "is the Pod's during one": [{ ...REJECTED, last: { pod: { templateHash: 'of the Pod' } } }, 'of the Pod'],
});

table(
  "etcd's container is told from the others",
  ({ rollout }) => rollout && [etcdContainer(rollout.update.spec), otherContainers(rollout.update.spec)],
  {
    'by its name': [
      { update: { pod: { containers: [{ name: 'agent' }, { name: 'etcd' }] } } },
      [{ name: 'etcd' }, [{ name: 'agent' }]],
    ],
  },
);
