/**
 * Documents why each rule precedes the next one in its phase. `both` builds a state in which both rules return a step
 * and the first must win. If the order does not matter, `free` gives the reason.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RetainedVolume } from '../../api/retained-volume.ts';
import { fingerprint } from '../../api/util/fingerprint.ts';
import { parseObserved } from '../../test/simulated/scenarios/notation.ts';
import { known, unknown } from './cluster/fact.ts';
import type { Observed, ObservedMember, ObservedPod, ObservedQuorum } from './cluster/observed.ts';
import { classify } from './cluster/state.ts';
import type { ObservedCertificate, ObservedSecret } from './cluster/trust.ts';
import { PHASES, plan } from './plan.ts';
import { restartConfig } from './pods/member-config.ts';

/** Slot `i` of a healthy cluster. `pod` describes the state of its Pod. */
const voter = (i: number, pod = 'running ready voter proven'): string => {
  const id = 'abcde'.charAt(i);
  const token = id.repeat(5);
  return `slot ${i} inc=${token} id=${id}1 phase=Voter begun=${token} | pod ${token} ${pod} | answers c1/${id}1@9 leader=a1 | volume ${token} id=${id}1`;
};
const UNRESPONSIVE = 'slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc running | volume ccccc id=c1';
const DEAD = 'slot 2 inc=ccccc id=c1 phase=Voter';
const LIST = 'list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1';
const BOOTSTRAPPED = ['formed c1', 'want 3', LIST, 'budget 2'];

const observed = (...lines: readonly string[]): Observed => parseObserved(lines.join('\n'));

const withQuorum = (
  of: Observed,
  change: { readonly spec?: Partial<ObservedQuorum['spec']>; readonly status?: Partial<ObservedQuorum['status']> },
): Observed => {
  const { quorum } = of;
  assert.ok(quorum);
  const spec = { ...quorum.spec, ...change.spec };
  return { ...of, quorum: { ...quorum, spec, status: { ...quorum.status, ...change.status } } };
};

const withPod = (of: Observed, member: number, change: Partial<ObservedPod>): Observed => ({
  ...of,
  members: of.members.map((existing) =>
    existing.ordinal === member ? { ...existing, pods: existing.pods.map((pod) => ({ ...pod, ...change })) } : existing,
  ),
});

const withSpec = (of: Observed, change: Partial<ObservedMember['spec']>): Observed => ({
  ...of,
  members: of.members.map((member) => ({ ...member, spec: { ...member.spec, ...change } })),
});

/** Gives each Pod the locked configuration for its next start. */
const locked = (of: Observed): Observed => {
  const s = classify(of);
  const configOf = (name: string, { incarnation }: ObservedPod): string | undefined => {
    const slot = s.slots.find(({ member }) => member.name === name);
    return slot === undefined ? undefined : restartConfig(s, slot, incarnation)?.text;
  };
  return {
    ...of,
    members: of.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => ({ ...pod, config: configOf(member.name, pod) })),
    })),
  };
};

/** Makes the settings of the Pods that are `outdated` those that last served. */
const withChange = (of: Observed): Observed =>
  withQuorum(of, {
    status: { servedSettings: { restartHash: 'older', version: '3.6.16', pod: { containers: [{ name: 'etcd' }] } } },
  });

const unpullable = (i: number): string =>
  voter(i, 'waiting=ErrImagePull host=ready age=120').replace(/ \| answers [^|]*/, ' ');

const since = new Date(0).toISOString();

const unreadable: ObservedCertificate = {
  role: 'server',
  secretName: 'server',
  version: undefined,
  secret: unknown('the API server timed out'),
  inUse: known(undefined),
};

const signed: ObservedSecret = {
  type: 'Opaque',
  missing: [],
  unreadable: undefined,
  leaf: {
    fingerprint: 'leaf',
    subject: 'CN=leaf',
    issuer: 'CN=ca',
    notBefore: 0,
    notAfter: Number.MAX_SAFE_INTEGER,
    names: [],
    usages: undefined,
    keyMatches: true,
    trustedBy: 'ca',
  },
  authorities: [{ fingerprint: 'ca', subject: 'CN=ca', notAfter: Number.MAX_SAFE_INTEGER, pem: '<ca>\n' }],
};

const changedCA = (now: number): ObservedCertificate => ({
  role: 'client',
  secretName: 'clients',
  version: '1',
  secret: known(signed),
  inUse: known({ name: 'demo-client-in-use', version: '1', ours: true, changedAt: now, secret: signed }),
});

const pendingRestores: NonNullable<Observed['restores']> = [
  {
    name: 'back',
    uid: 'r1',
    createdAt: 0,
    deleting: false,
    phase: undefined,
    clusterID: 'c1',
    source: {
      is: 'known',
      location: { kind: 'pvc', claimName: 'backups', subPath: 'last.db' },
      uri: 'pvc://backups/last.db',
    },
  },
];

const foreignPods: Observed['foreign'] = [{ kind: 'Pod', name: 'demo-x', serving: true, slot: undefined }];

/** A retained volume of a deleted cluster. Without `until`, it never expires. */
const retained = (until: number | undefined): RetainedVolume => ({
  name: 'demo-0-aaaaa',
  uid: 'v',
  member: 'demo-0',
  deleting: false,
  until,
  of: { clusterID: 'c1', memberID: 'a1', version: '3.6.16', peerTls: false, deletedAt: 0 },
});

const withRestore = (of: Observed): Observed => ({ ...of, agentImage: 'runtime:test', restores: pendingRestores });

const backup = { destination: { pvc: { claimName: 'backups' } } };

/** Gives a cluster backups, and volumes that a backup tool has recreated. */
const recreated = (of: Observed): Observed => ({
  ...withQuorum(of, { spec: { backup } }),
  members: of.members.map((member) => ({
    ...member,
    volumes: member.volumes.map((volume) => ({ ...volume, clusterID: 'c1', unserved: 'recreated' })),
  })),
});

const behindBackups = (): Observed => {
  const request = fingerprint([backup, ['volume-demo-0-aaaaa']]);
  const backupSearch = { request, at: since, reason: 'BackupExists', message: '' };
  return withQuorum(recreated(locked(observed(...SINGLE_MEMBER, voter(0, 'running ready')))), {
    status: { backupSearch },
  });
};

type Order = { readonly both: () => Observed } | { readonly free: string };

const ORDER: Readonly<Record<string, Order>> = {
  'deleteUnusedEarly, closeArchive': { free: 'closeArchive waits for a minute at most' },
  'closeArchive, deleteCluster': {
    both: () => {
      const of = observed(...BOOTSTRAPPED, voter(0), voter(1), voter(2));
      assert.ok(of.quorum);
      return {
        ...of,
        quorum: { ...of.quorum, closeRequested: true },
        etcdCluster: known({ exists: true, uid: 'claim-1', deleting: true, clusterID: 'c1' }),
        archive: {
          location: { kind: 'pvc', claimName: 'backups' },
          status: { uri: 'pvc://backups/a', clusterID: 'c1', lagSeconds: 0 },
        },
      };
    },
  },
  'deleteCluster, closeToClients': { free: 'the Pods of a deleted cluster terminate either way' },
  'closeToClients, returnToClients': {
    both: () => observed(...BOOTSTRAPPED, voter(0, 'running ready voter diverted'), voter(1), voter(2)),
  },
  'returnToClients, keepLostVolumes': {
    both: () =>
      observed(
        ...BOOTSTRAPPED,
        voter(0, 'running ready voter proven diverted'),
        voter(1),
        'slot 2 deleting inc=ccccc | volume ddddd cluster=c0',
      ),
  },
  'keepLostVolumes, dropFinalizer': {
    free: 'a member that still has such volumes keeps its finalizer, so they act on different members',
  },
  'dropFinalizer, deleteExpired': {
    free: 'retained volumes belong to no member, so the rules act on different objects',
  },
  'deleteExpired, adoptRecords': {
    both: () => ({
      ...observed('record missing'),
      etcdCluster: known({ exists: false }),
      retained: known([retained(0)]),
    }),
  },

  'labelAgain, deleteCopiedSecrets': { free: 'a copy keeps the labels of its volumes' },
  'deleteCopiedSecrets, labelOldPods': { both: () => ({ ...withRemovedOldPod(), secretsCopiedFrom: 'production' }) },
  'labelOldPods, takeOver': { both: () => withQuorum(withRemovedOldPod(), { spec: { takeover: {} } }) },
  'takeOver, foreignMembers': {
    both: () => ({ ...withQuorum(observed('want 1', 'slot 0'), { spec: { takeover: {} } }), foreign: foreignPods }),
  },
  'foreignMembers, bringBack': {
    both: () => ({ ...observed('want 1', 'slot 0'), foreign: foreignPods, retained: known([retained(undefined)]) }),
  },
  'bringBack, restoreInPlace': { free: 'a cluster that resumes from retained volumes has no restore yet' },
  'restoreInPlace, useCertificates': {
    both: () => ({
      ...withQuorum(observed(...BOOTSTRAPPED, voter(0), voter(1), voter(2)), {
        status: { operation: { id: 'op', kind: 'RestoreInPlace', target: 'demo-0', step: 'stopping', since } },
      }),
      certificates: [unreadable],
    }),
  },
  'useCertificates, checkPassword': {
    both: () => ({
      ...observed(...BOOTSTRAPPED, voter(0), voter(1), voter(2)),
      certificates: [unreadable],
      auth: { password: { known: true }, kept: known('missing'), accepted: 'none', enabled: known(true) },
    }),
  },

  'checkPassword, copySigningKeys': { free: 'each reads other Secrets' },
  'copySigningKeys, checkSigningKey': { free: 'the second only reports' },

  'growForRestore, formFromSnapshot': {
    both: () =>
      withQuorum(observed('want 1', 'operation Restore demo-0', 'slot 0'), {
        spec: { restore: { source: { pvc: { claimName: 'backups', subPath: 'last.db' } } }, growUpTo: '8Gi' },
        status: { growth: { size: '2Gi' } },
      }),
  },
  'formFromSnapshot, formCluster': {
    both: () =>
      withQuorum(observed('want 1', 'slot 0'), {
        spec: { restore: { source: { pvc: { claimName: 'backups', subPath: 'last.db' } } } },
      }),
  },

  'rememberGrowth, recoverQuorum': {
    both: () =>
      withQuorum(observed('formed c1', 'want 1', 'slot 0 inc=aaaaa id=a1 | volume aaaaa id=a1'), {
        spec: { growUpTo: '8Gi' },
        status: {
          growth: { quotaBackendBytes: 1 },
          operation: { id: 'op', kind: 'RecoverQuorum', target: 'demo-0', step: 'fencing', since },
        },
      }),
  },
  'recoverQuorum, stopWrongData': {
    both: () =>
      withQuorum(
        observed('formed c1', 'want 1', 'slot 0 inc=aaaaa id=a1 | pod aaaaa running | answers c9/a1@9 leader=a1'),
        {
          status: { operation: { id: 'op', kind: 'RecoverQuorum', target: 'demo-1', step: 'starting', since } },
        },
      ),
  },
  'stopWrongData, revertFailedChange': { free: 'each makes one call, and both finish within a second' },
  'revertFailedChange, chooseCanaries': {
    both: () =>
      withPod(withChange(observed(...BOOTSTRAPPED, voter(0), unpullable(1), unpullable(2))), 1, {
        restartHash: 'older',
      }),
  },
  'chooseCanaries, abandonSurge': { free: 'each makes one call, and both finish within a second' },
  'abandonSurge, commitEntry': { free: 'each makes one call, and both finish within a second' },
  'commitEntry, continueChange': {
    both: () =>
      withPod(
        observed(
          ...BOOTSTRAPPED,
          'list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1/learner',
          'operation AddMember demo-2 inc=ccccc',
          voter(0),
          voter(1),
          UNRESPONSIVE,
        ),
        2,
        { metrics: known({ revision: 1n, isLearner: true, hasLeader: true }) },
      ),
  },

  'endImageChecks, pause': { free: 'deleting a check takes one step, and stops no member' },
  'pause, waitForFiles': {
    both: () => observed('formed c1', 'want 0', 'slot 0 inc=aaaaa id=a1 | pod aaaaa filling | volume aaaaa id=a1'),
  },
  'waitForFiles, compareWithBackups': {
    both: () =>
      recreated(observed('formed c1', 'want 1', 'slot 0 inc=aaaaa id=a1 | pod aaaaa filling | volume aaaaa id=a1')),
  },
  'compareWithBackups, searchNewerBackups': { both: () => recreated(observed(...SINGLE_MEMBER, voter(0, 'running'))) },
  'searchNewerBackups, stopOlderData': { free: 'no member starts until both have nothing to do' },
  'stopOlderData, waitForPeerProtocol': { free: 'no member starts until both have nothing to do' },
  'waitForPeerProtocol, replaceOutdatedPods': {
    both: () => {
      const of = observed(
        'formed c1',
        'want 1',
        'slot 0 inc=aaaaa id=a1 | pod aaaaa crashed outdated | volume aaaaa id=a1',
      );
      const members = of.members.map((member) => ({
        ...member,
        volumes: member.volumes.map((volume) => ({ ...volume, peerTls: true })),
      }));
      return { ...of, members };
    },
  },
  'replaceOutdatedPods, recreatePods': { free: 'they act on different Pods, and both finish within a second' },
  'recreatePods, lockConfig': { free: 'they act on different Pods, and both finish within a second' },
  'lockConfig, openToClients': { free: 'the second waits for a member whose configuration is locked' },

  'protectLastEndpoint, dataLost': { free: 'a cluster that has lost its data has no endpoint to protect' },
  'dataLost, quorumLost': { both: () => observed('formed c1', 'want 1', 'slot 0 inc=aaaaa id=a1 phase=Voter') },
  'quorumLost, waitForMemberList': {
    both: () => observed('formed c1', 'want 3', voter(0, 'running').replace(' leader=a1', ''), UNRESPONSIVE),
  },

  'setBudget, prepareRestore': {
    both: () => withRestore(observed('formed c1', 'want 3', LIST, voter(0), voter(1), voter(2))),
  },
  'prepareRestore, awaitRestore': { both: () => withRestore(behindBackups()) },
  'awaitRestore, reopenArchive': {
    both: () =>
      withQuorum(behindBackups(), {
        spec: { recovery: { survivor: 'demo-0', clusterID: 'c1', acceptDataLoss: false } },
        status: { writesBlockedAt: since },
      }),
  },
  'reopenArchive, clearCorruptAlarm': { free: 'reopenArchive waits for half a minute at most' },
  'clearCorruptAlarm, compactHistory': { free: 'compactHistory does nothing during a CORRUPT alarm' },
  'compactHistory, clearSpaceAlarm': {
    both: () => ({
      ...observed(
        ...BOOTSTRAPPED,
        'alarm NOSPACE b1',
        ...[0, 1, 2].map((i) => voter(i).replace(' | volume', ' | space 16/13/16 | volume')),
      ),
      history: { compacted: 0n, recentFrom: 8n },
    }),
  },

  'deleteLeftovers, unknownMembers': { free: 'leftovers belong to no member that etcd lists' },
  'unknownMembers, scaleDownStatefulSet': {
    both: () => ({
      ...withQuorum(withRemovedOldPod(), { spec: { takeover: { clusterID: 'c1', statefulSet: 'mydb' } } }),
      oldPods: [],
      membership: observed('formed c1', 'list 7-zzzzz=f1').membership,
    }),
  },
  'scaleDownStatefulSet, removeFailedOldMember': { free: 'the first affects only members that have already left' },
  'removeFailedOldMember, replaceMember': { free: 'each removes a failed voter only if the others keep quorum' },
  'replaceMember, scale': { both: () => observed(...BOOTSTRAPPED, 'want 5', voter(0), voter(1), DEAD) },
  'scale, removeStandIn': { free: 'both remove a surplus member, one at a time' },
  'removeStandIn, removeOldMembers': {
    free: 'there is no stand-in during a takeover',
  },

  'moveLeaderOffNode, avoidSlowMembers': { free: 'both choose the same leader' },

  'annotateForAutoscalers, replacementBlocked': {
    both: () =>
      withPod(
        {
          ...observed(
            ...SINGLE_MEMBER,
            voter(0)
              .replace(/ \| answers [^|]*/, ' ')
              .replace('slot 0', 'slot 0 deleting'),
          ),
          hasLocalVolume: known(true),
        },
        0,
        { eviction: {} },
      ),
  },
  'replacementBlocked, downgrade': {
    free: 'a replacement is only blocked while a member is unavailable, which stops both',
  },
  'downgrade, updatePeerAddress': { free: 'a peer URL is updated in one call, and neither depends on the other' },
  'updatePeerAddress, collectCaChanges': {
    free: 'a peer URL is updated in one call, and neither depends on the other',
  },
  'collectCaChanges, checkImage': { free: 'an image check restarts nobody' },
  'checkImage, waitForCanary': { free: 'mutually exclusive: the check ends before the first member gets the image' },
  'waitForCanary, resizeInPlace': {
    both: () => {
      const input = withChange(
        withOtherCPU(observed(...BOOTSTRAPPED, voter(0, 'running ready voter proven outdated'), voter(1), voter(2))),
      );
      const soaking = { readySince: input.now, fixedHash: 'same' };
      return withPod(withPod(input, 1, soaking), 2, soaking);
    },
  },
  'resizeInPlace, rollOut': { both: () => withOtherCPU() },

  'growFullVolume, configureAuth': {
    free: 'mutually exclusive: the first needs a member that is down, the second needs all members serving',
  },
  'configureAuth, waitForMembers': {
    free: 'mutually exclusive: the first needs all members serving, the second one that is not',
  },
  'waitForMembers, waitForAdoptedMembers': { free: 'both only wait' },
  'waitForAdoptedMembers, deleteLostVolumes': {
    free: 'mutually exclusive: adopted members have left before a recovery',
  },
  'deleteLostVolumes, defragment': { free: 'one deletes volumes of a former cluster, the other changes no volume' },
  'defragment, defragmentCompacted': { both: () => compactedWithLeadRequest('defrag now all') },
  'defragmentCompacted, moveLeaderOnRequest': { both: () => compactedWithLeadRequest() },
  'moveLeaderOnRequest, growStorage': {
    free: 'leadership is transferred in one call, and neither depends on the other',
  },
  'growStorage, growVolumes': { free: 'the first does nothing while a volume is smaller than its spec' },
  'growVolumes, spaceExhausted': {
    both: () => {
      const full = observed(
        ...BOOTSTRAPPED,
        'alarm NOSPACE b1',
        ...[0, 1, 2].map((i) => voter(i).replace(' | volume', ' | space 16/15/16 | volume')),
      );
      return {
        ...full,
        members: full.members.map((member) => ({
          ...member,
          spec: {
            ...member.spec,
            volumeClaimTemplate: { metadata: {}, spec: { resources: { requests: { storage: '1Gi' } } } },
          },
          volumes: member.volumes.map((volume) => ({ ...volume, requested: '1Mi' })),
        })),
      };
    },
  },
  'spaceExhausted, copyGatewayCertificate': { free: 'the first only reports, and no member uses the copy yet' },
  'copyGatewayCertificate, returnUnusedSlot': { free: 'the second only waits, for at most five seconds' },
  'returnUnusedSlot, waitForNewCertificates': { free: 'both only wait' },
  'waitForNewCertificates, waitForVolumes': { free: 'the second only reports' },
  'waitForVolumes, moveMembers': { free: 'the first ignores volumes that the second replaces' },
};

const HOSTED = 'running ready voter proven host=ready';
const compactedWithLeadRequest = (...more: readonly string[]): Observed => ({
  ...observed(
    ...BOOTSTRAPPED,
    ...more,
    ...[0, 1, 2].map((i) =>
      voter(i, HOSTED).replace(' | volume', ' | space 14/3/16 | volume').replace('slot 1', 'slot 1 lead'),
    ),
  ),
  history: { compacted: 5n, recentFrom: 8n },
});

/** A takeover whose StatefulSet still has a labelled Pod for a member that has left. */
const withRemovedOldPod = (): Observed => {
  const statefulSet = { name: 'mydb', replicas: 2 };
  const takingOver = { clusterID: 'c1', since, size: 2, statefulSet, oldMembers: [{ id: 'e1', name: 'mydb-0' }] };
  const pod = {
    name: 'mydb-1',
    uid: 'p',
    ordinal: 1,
    ips: [],
    subdomain: 'mydb',
    cluster: 'demo',
    role: 'voter',
  };
  return {
    ...withQuorum(observed('formed c1', 'want 1', 'slot 0'), { status: { takingOver } }),
    oldPods: [{ ...pod, deleting: false, ready: false, hasVolume: true, containers: [] }],
  };
};

const withOtherCPU = (one = observed(...SINGLE_MEMBER, voter(0, 'running ready voter proven outdated'))): Observed => {
  const containers = [{ name: 'etcd', resources: { requests: { cpu: '2' } } }];
  const { members } = withSpec(one, { template: { metadata: {}, spec: { containers } } });
  const before = { requests: { cpu: '1' } };
  return withPod({ ...one, members: members.map((member) => ({ ...member, fixedHash: 'same' })) }, 0, {
    fixedHash: 'same',
    resources: { requested: before, actual: before, isInfeasible: false },
  });
};

const SINGLE_MEMBER = ['formed c1', 'want 1', 'list 0-aaaaa=a1'];

const neighbours = PHASES.flatMap(({ rules }) =>
  rules.flatMap(({ name: above }, i) => {
    const below = rules[i + 1];
    return below === undefined ? [] : [{ pair: `${above}, ${below.name}`, above, below }];
  }),
);

const hasWork = (input: Observed, name: string): boolean =>
  PHASES.flatMap(({ rules }) => rules)
    .find((rule) => rule.name === name)
    ?.evaluate(classify(input)) !== undefined;

describe('rule order', () => {
  for (const { pair, above, below } of neighbours) {
    const order = ORDER[pair];
    if (order !== undefined && 'free' in order) continue;
    it(pair, () => {
      assert.ok(order, 'plan.order.test.ts has neither an example for this order nor a reason why it does not matter');
      const input = order.both();
      const { holds, rule } = plan(input);
      assert.equal(holds[0]?.rule ?? rule, above);
      assert.ok(hasWork(input, below.name), `${below.name} returns no step in this state`);
    });
  }

  it('prepares a restore while a CORRUPT alarm is raised', () => {
    const voters = [0, 1, 2].map((i) => voter(i).replace(' | volume', ` | hash ${i}/9/1 | volume`));
    const input = withRestore(observed(...BOOTSTRAPPED, 'alarm CORRUPT b1', ...voters));
    assert.deepEqual([plan(input).rule, hasWork(input, 'clearCorruptAlarm')], ['prepareRestore', true]);
  });

  it('collects changes of the CAs before any member restarts for them', () => {
    const client = { secretName: 'server', mutual: true };
    const healthy = withSpec(observed(...BOOTSTRAPPED, voter(0), voter(1), voter(2)), { tls: { client } });
    const input = locked({
      ...withPod(healthy, 1, { trust: { client: '<old>\n' } }),
      certificates: [changedCA(healthy.now)],
    });
    assert.deepEqual([plan(input).rule, hasWork(input, 'rollOut')], ['collectCaChanges', true]);
  });

  it('checks a new image before any member restarts for it', () => {
    const outdated = [0, 1, 2].map((i) => voter(i, 'running ready voter proven outdated'));
    const input = { ...withChange(observed(...BOOTSTRAPPED, ...outdated)), imageChecks: [] };
    assert.deepEqual([plan(input).rule, hasWork(input, 'rollOut')], ['checkImage', true]);
  });

  const guarded: Record<string, () => Observed> = {
    waitForPreviousVolumes: () =>
      withQuorum(
        { ...observed('want 1', 'slot 0'), previousVolumes: known(['data-demo-0']) },
        { spec: { ifVolumesExist: 'Wait', backup: { destination: { pvc: { claimName: 'backups' } } } } },
      ),
    secureNewCluster: () => {
      const started = locked(observed(...SINGLE_MEMBER, voter(0, 'running ready')));
      const config = started.members[0]?.pods[0]?.config?.replaceAll('http:', 'https:');
      const spec = { auth: { enabled: true, rootCredentialsSecretName: 'root' } };
      return {
        ...withQuorum(withPod(started, 0, { config, templateHash: 'other', restartHash: 'other' }), {
          spec,
          status: { phase: 'Bootstrapping' },
        }),
        auth: { password: { known: true }, kept: known('missing'), accepted: 'password', enabled: known(false) },
      };
    },
  };
  for (const [guard, input] of Object.entries(guarded))
    it(`lets ${guard} replace the step of the rule that it guards`, () => assert.equal(plan(input()).rule, guard));

  it('moves clients off a slow member before it writes metadata', () => {
    const input = withPod(
      observed(
        ...BOOTSTRAPPED,
        voter(0).replace('slot 0', 'slot 0 slow=Fsync/200/2'),
        ...[1, 2].map((i) => voter(i, HOSTED)),
      ),
      1,
      { metadata: undefined, templateHash: 'older' },
    );
    assert.deepEqual([plan(input).rule, hasWork(input, 'writeMetadata')], ['avoidSlowMembers', true]);
  });

  it('is documented for exactly the pairs of adjacent rules', () => {
    assert.deepEqual(
      Object.keys(ORDER),
      neighbours.map(({ pair }) => pair),
    );
  });
});
