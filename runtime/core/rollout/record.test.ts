import { equalJson } from '../../../api/util/equal-json.ts';
import { rolloutRecords } from './record.ts';
import {
  all,
  certificate,
  clientTls,
  failure,
  type Member,
  PASSED,
  PEER_TLS,
  quota,
  type Setup,
  soakOf,
  table,
  UPDATED,
} from './rollout.fixture.ts';
import type { Trial } from './state/experiment.ts';
import type { Metadata } from './state/template-metadata.ts';

const BLOCKED = { rejected: { update: { reason: 'PodRefused', message: 'denied' } } } as const;
const FAILED = { failure: failure('CrashLooping') };
const NO_MEMBERS = { members: [] };

table('the current revision', (s) => rolloutRecords(s).servedSettings?.restartHash, {
  'becomes the update once all serve with it': [{ ...all(UPDATED), trial: PASSED }, 'update'],
  'stays during the soak': [all(UPDATED), 'current'],
  'stays after a failure': [{ ...all(UPDATED), trial: FAILED }, 'current'],
  'stays while a member has it': [{ members: [{}, UPDATED, UPDATED], trial: PASSED }, 'current'],
  'stays while a member does not serve': [
    { members: [{ ...UPDATED, is: 'unready' }, UPDATED, UPDATED], trial: PASSED },
    'current',
  ],
  'stays while no member exists': [all({ is: 'empty' }), 'current'],
  'is first recorded when all serve': [{ ...all(UPDATED), served: 'none' }, 'update'],
});

const GOLD = { tier: 'gold' };
const RELABELLED: Member = { labels: GOLD, pod: { wasRelabelled: true } };
const relabelled = (setup: Setup): Setup => ({ update: 'none', labels: GOLD, metadataTrial: PASSED, ...setup });
const PROMOTED = { servedLabels: GOLD, served: { previousMetadata: { labels: {}, annotations: {} } } };
/** The current revision has no record of its labels yet. */
const unrecorded = (setup: Setup): Setup => ({
  update: 'none',
  served: { metadata: undefined },
  servedLabels: GOLD,
  ...setup,
});

table(
  'the current and the previous labels',
  (s) => {
    const { metadata, previousMetadata } = rolloutRecords(s).servedSettings ?? {};
    return [metadata, previousMetadata].map((record) => (record as Metadata | undefined)?.labels);
  },
  {
    'stay during the soak': [relabelled({ ...all(RELABELLED), metadataTrial: {} }), [{}, undefined]],
    'stay while the Pods differ': [relabelled({ members: [RELABELLED, {}, {}] }), [{}, undefined]],
    'move on once all Pods have the new ones': [relabelled(all(RELABELLED)), [GOLD, {}]],
    'then stay': [relabelled({ ...all(RELABELLED), ...PROMOTED }), [GOLD, {}]],
    'stay while a new Pod does not serve': [
      relabelled({ members: [RELABELLED, RELABELLED, { is: 'unready' }], ...PROMOTED }),
      [GOLD, {}],
    ],
    'lose the previous ones once it does': [
      relabelled({ members: [RELABELLED, RELABELLED, {}], ...PROMOTED }),
      [GOLD, undefined],
    ],
    'are first taken from the Pods': [unrecorded({}), [GOLD, undefined]],
    'are not taken from a Pod that has never served': [
      unrecorded({ last: { is: 'creating', labels: {} } }),
      [GOLD, undefined],
    ],
    'are not taken from a Pod of another revision': [
      unrecorded({ last: { runs: 'earlier', labels: {} } }),
      [GOLD, undefined],
    ],
    'are not taken from a damaged record': [unrecorded(all({ pod: { metadata: '{' } })), [undefined, undefined]],
  },
);

const [OLD, NEW] = ['old', 'new'].map((priorityClassName) => ({
  helperTemplate: { spec: { priorityClassName } } as never,
}));

table("the helper Pods' template", (s) => rolloutRecords(s).servedSettings?.helperTemplate, {
  'follows a spec that needs no rollout': [
    { update: 'none', current: { ...NEW }, served: { ...OLD } },
    NEW?.helperTemplate,
  ],
  'stays during a rollout': [{ update: { ...NEW }, served: { ...OLD } }, OLD?.helperTemplate],
  'does not follow a deleted EtcdMember': [
    { update: 'none', current: { ...NEW }, served: { ...OLD }, ...all({ member: { deleting: true } }) },
    OLD?.helperTemplate,
  ],
  'is first taken from the spec': [unrecorded({ update: { ...NEW } }), NEW?.helperTemplate],
  'is not recorded without the labels': [unrecorded({ current: { ...NEW }, ...all({ is: 'podless' }) }), undefined],
});

const MUTUAL: Member = { pod: { trust: { client: '<ca>' } } };
const toMutual = (setup: Setup): Setup => ({
  update: 'none',
  current: clientTls(true),
  served: clientTls(false) as never,
  ...setup,
});

table('mutual TLS is recorded', (s) => equalJson(rolloutRecords(s).servedSettings?.tls, clientTls(true).tls), {
  'once all Pods have it': [toMutual(all(MUTUAL)), true],
  'not while one lacks it': [toMutual({ members: [MUTUAL, MUTUAL, {}] }), false],
  'not without Pods': [toMutual(all({ is: 'podless' })), false],
});

const { since: _, ...PAUSED } = soakOf(2, 0);
const soaking = (seconds: number, setup: Setup = {}): Setup => ({
  last: UPDATED,
  ...setup,
  trial: { soak: soakOf(2, seconds), ...setup.trial },
});

table("a rollout's soak", (s) => rolloutRecords(s).trial?.soak, {
  'begins when a member serves with the update': [{ last: UPDATED }, soakOf(2, 0)],
  'does not begin before that': [{ last: { ...UPDATED, is: 'unready' } }, undefined],
  'stays with its member if another gets the update': [soaking(10, { members: [{}, UPDATED, UPDATED] }), soakOf(2, 10)],
  'goes on': [soaking(29), soakOf(2, 29)],
  passes: [soaking(30), { ...soakOf(2, 30), passed: true }],
  'passes at once for a repair': [
    soaking(0, { update: quota(2 ** 33), alarm: 'NOSPACE a1' }),
    { ...soakOf(2, 0), passed: true },
  ],
  'stays passed without its Pod': [{ trial: PASSED }, PASSED.soak],
  'is dropped while the update is blocked': [soaking(10, { observed: BLOCKED }), undefined],
  'does not begin after a failure': [{ last: UPDATED, trial: FAILED }, undefined],
  'watches the failed member in a comparison': [
    { members: [{}, UPDATED, {}], trial: { suspicion: FAILED.failure } },
    soakOf(2, 0),
  ],
  'is paused while the others are down': [
    soaking(10, { hasQuorum: false, last: { ...UPDATED, is: 'unready' } }),
    PAUSED,
  ],
  'is not paused for a member that is down too': [
    soaking(10, { hasQuorum: false, last: { ...UPDATED, is: 'silent' } }),
    soakOf(2, 10),
  ],
});

const CANARY = { members: [{ name: 'demo-2', was: 'Serving' as const }] };

table("a rollout's record", (s) => rolloutRecords(s).trial?.restartHash, {
  'does not exist before there is anything to record': [{}, undefined],
  stays: [{ trial: CANARY }, 'update'],
  'stays while the EtcdMembers are missing': [{ trial: CANARY, observed: NO_MEMBERS }, 'update'],
  'stays while an EtcdMember still has its revision': [
    { trial: { restartHash: 'earlier' }, last: { member: { restartHash: 'earlier' } } },
    'earlier',
  ],
  'ends with a revert': [{ trial: CANARY, update: 'none' }, undefined],
  'ends with the rollout': [{ ...all(UPDATED), trial: PASSED }, undefined],
});

table("a rollout's record drops the soak", (s) => rolloutRecords(s).trial, {
  'of a Pod that is gone': [soaking(10, { last: { is: 'podless' } }), { restartHash: 'update', members: [] }],
});

const labelling = (soak: object): Setup => relabelled({ last: RELABELLED, metadataTrial: soak });

table(
  'the soak of new labels',
  (s) => {
    const trial = rolloutRecords(s).metadataTrial as Trial | undefined;
    return trial && (trial.soak ?? 'an empty record');
  },
  {
    'has no record before a Pod has them': [relabelled({ metadataTrial: {} }), undefined],
    'begins then': [labelling({}), soakOf(2, 0)],
    passes: [labelling({ soak: soakOf(2, 30) }), { ...soakOf(2, 30), passed: true }],
    'stays while the EtcdMembers are missing': [relabelled({ observed: NO_MEMBERS }), PASSED.soak],
    'ends with a revert': [relabelled({ labels: {} }), undefined],
  },
);

const addsTls = (setup: Setup = {}): Setup => ({
  update: PEER_TLS,
  spec: { tls: { peer: { source: 'CertManager', secretName: 'peer' } } },
  observed: { certificates: [certificate('peer')] },
  ...setup,
});

table('TLS is reported as pending', (s) => rolloutRecords(s).pendingTLS, {
  'before a canary is chosen': [addsTls(), ['Peer']],
  'not once a member is about to get it': [addsTls({ trial: CANARY }), undefined],
  'while it is blocked': [addsTls({ observed: BLOCKED }), ['Peer']],
  'after it has failed': [addsTls({ trial: FAILED }), ['Peer']],
  'not if the members have it': [addsTls({ current: PEER_TLS }), undefined],
});
