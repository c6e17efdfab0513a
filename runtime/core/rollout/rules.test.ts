import type { Hold } from '../cluster/hold.ts';
import {
  ago,
  all,
  certificate,
  clientTls,
  limits,
  MEMORY,
  type Member,
  NODE_DOWN,
  operation,
  PASSED,
  quota,
  type Setup,
  SIDECAR,
  soakOf,
  summarize,
  table,
  UPDATED,
} from './rollout.fixture.ts';
import { rollOut, waitForCanary, waitForMembers } from './rules.ts';

const OLD_CA: Member = { pod: { trust: { client: '<old>' } } };
const newCA = (seconds: number, more: Member = {}): Member => ({
  ...more,
  pod: { trust: { client: '<ca>' }, readySince: ago(seconds) },
});
const rotating = (last: Member, setup: Setup = {}): Setup => ({
  update: 'none',
  current: clientTls(true),
  members: [OLD_CA, OLD_CA, last],
  observed: { certificates: [certificate('server'), certificate('client')] },
  ...setup,
});
const SOAKING = { trial: { soak: soakOf(2, 5) } };
const ALL_CHANGES = ['Rollout', 'Maintenance'];

table('the wait for the canary holds back', (s) => (waitForCanary.evaluate(s) as Hold | undefined)?.holdsBack, {
  'all changes during the soak': [{ ...SOAKING, last: UPDATED }, ALL_CHANGES],
  'no maintenance while the canary is down': [{ ...SOAKING, last: { ...UPDATED, is: 'unready' } }, ['Rollout']],
  'all changes while the first member has a new CA': [rotating(newCA(29)), ALL_CHANGES],
  'nothing after 30 seconds': [rotating(newCA(30)), undefined],
  'nothing before a member has it': [rotating(OLD_CA), undefined],
  'nothing before that member serves': [rotating(newCA(5, { is: 'unready' })), undefined],
  'nothing for a member that is outdated anyway': [rotating(newCA(5, { runs: 'earlier' })), undefined],
  'nothing once all have it': [rotating({}, { members: [newCA(5), newCA(5), newCA(5)] }), undefined],
  'nothing during an alarm': [rotating(newCA(5), { alarm: 'NOSPACE a1' }), undefined],
});

const CHOSEN = { trial: { members: [{ name: 'demo-2', was: 'Serving' as const }] } };
const RESTARTS = /^DeletePods RollingOut demo-2-ccccc: demo-2 restarts with its new settings/;
const toVersion = (version: string, setup: Setup = {}): Setup => ({
  ...CHOSEN,
  update: { version },
  spec: { version },
  ...setup,
});
const usingCpu = (windows: number[], more: Setup = {}): Setup => ({
  update: limits({ cpu: '1500m' }),
  observed: { cpuUse: { at: 0, seconds: new Map(), windows } },
  ...more,
});
const LARGE = all({ etcd: { dbSize: 900_000_000n }, volume: { requested: '8Gi' } });
const smallerVolumes = { volumeClaimTemplate: { metadata: {}, spec: { resources: { requests: { storage: '1Gi' } } } } };
const shrinking = (setup: Setup): Setup => ({ spec: { replaceVolumes: true }, ...setup });
const MISSING_KEY = {
  signingKeys: {
    keys: [{ id: 'a', isInSpec: true, problem: { reason: 'SecretMissing', message: '' }, copy: 'missing' }],
    copy: 'tidy',
  },
} as const;

table('the rollout', (s) => summarize(rollOut.evaluate(s)), {
  'restarts the canary': [CHOSEN, RESTARTS],
  'waits for a membership change': [{ ...CHOSEN, status: operation('AddMember') }, undefined],
  'waits while a volume is being deleted': [
    { ...CHOSEN, members: [{ volume: { deleting: true } }, {}, {}] },
    undefined,
  ],
  'restarts a member whose sidecar needs the change': [
    { ...CHOSEN, last: { is: 'unready', container: { ready: true }, pod: { unreadyOther: SIDECAR } } },
    RESTARTS,
  ],
  'names a new CA as its reason': [rotating(OLD_CA), /demo-2 restarts to update its trusted CAs/],
  "does not blame a CA for the gateway's certificate": [
    rotating({ pod: { trust: { client: '<ca>', gateway: true } } }),
    RESTARTS,
  ],
  'upgrades etcd': [toVersion('3.7.3'), RESTARTS],
  'refuses to skip a minor version': [
    toVersion('3.7.3', all({ etcd: { version: '3.5.35' } })),
    /^AskHuman UpgradeRefused/,
  ],
  'waits for the previous upgrade': [
    toVersion('3.7.3', all({ etcd: { storageVersion: '3.5.0' } })),
    /has not finished the upgrade to 3.6/,
  ],
  'waits until the data is downgraded': [toVersion('3.5.35'), /^Wait Downgrading/],
  'restarts a member that needs no downgrade itself': [
    { update: 'none', members: [{ etcd: { version: '3.7.3', storageVersion: '3.7.0' } }, {}, { runs: 'earlier' }] },
    RESTARTS,
  ],
  'downgrades etcd once it is': [
    toVersion('3.5.35', all({ etcd: { storageVersion: '3.5.0', downgradeTarget: '3.5.0' } })),
    RESTARTS,
  ],
  'adds a stand-in for a member in memory': [{ update: MEMORY, trial: PASSED }, /^RecordSurge/],
  'refuses a quota that the data does not fit': [{ ...LARGE, update: quota(1e9) }, /^AskHuman OptionsRefused/],
  'refuses a CPU limit below the use': [usingCpu([3, 2, 2]), /^AskHuman RolloutFailed .*limit of 1500m/],
  'measures again before it refuses a CPU limit': [usingCpu([3, 2]), /^Wait RollingOut/],
  'accepts a CPU limit that only a burst exceeds': [usingCpu([3, 1.5, 2], { trial: {} }), /^RecordTrial/],
  'accepts a higher CPU limit whatever the use': [
    usingCpu([3, 2, 2], { current: limits({ cpu: '1' }) }),
    /^RecordTrial/,
  ],
  'leaves a CPU limit to the canary that has been chosen': [
    usingCpu([3, 2, 2], { trial: { members: [{ name: 'demo-2', was: 'Serving' }] } }),
    RESTARTS,
  ],
  'leaves a CPU limit that a member has tried to the soak': [usingCpu([3, 2, 2], { trial: PASSED }), /^RecordTrial/],
  'does not blame the quota for a missing Secret': [{ observed: MISSING_KEY }, undefined],
  'leaves a quota that comes with smaller volumes to their rule': [
    shrinking({ ...LARGE, update: { ...quota(1e9), ...smallerVolumes } }),
    undefined,
  ],
  'restarts for a CA although smaller volumes have to wait': [
    shrinking(
      rotating(
        {},
        { ...all({ ...LARGE.members?.[0], ...OLD_CA }), current: { ...clientTls(true), ...smallerVolumes } },
      ),
    ),
    /restarts to update its trusted CAs/,
  ],
});

const refused = (more: Member = {}): Member => ({
  is: 'podless',
  status: {
    phase: 'Failed',
    conditions: [{ type: 'Ready', status: 'False', reason: 'ForeignData', message: '', lastTransitionTime: '' }],
  },
  ...more,
});

table('the wait for members', (s) => summarize(waitForMembers.evaluate(s)), {
  'is short for one that runs': [{ last: { is: 'unready' } }, /^Wait Starting \d{3}: demo-2/],
  'is long for one whose node is down': [{ last: { is: 'silent', pod: NODE_DOWN } }, /^Wait Starting \d{4,}: demo-2/],
  'says if the operator cannot start one': [
    { current: { version: '3.4.30' }, last: { is: 'podless' } },
    /^AskHuman VersionUnsupported/,
  ],
  'has the reason for which data was refused': [{ members: [{}, { is: 'unready' }, refused()] }, /^Wait ForeignData/],
  'does not have it after a retry': [{ last: refused({ member: { requests: ['retry'] } }) }, /^Wait Starting/],
});
