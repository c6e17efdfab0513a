/** How each fix that `explain` suggests is followed. */
import { describe } from 'node:test';
import { externalServiceName } from '../../../../api/names.ts';
import type { Fix } from '../../../../kubectl/advice/fixes.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { EXTERNAL_NAME } from '../../../tools/bad-commits/clusters.ts';
import type { Cases } from '../../../tools/cases.ts';
import { testEach } from '../../../tools/cases.ts';
import { loseVolume, memberID, podName, whileStopped } from '../../pods/holds/causes.ts';
import { failureOf, OUT_OF_MEMORY } from '../../rollout/bad-commits/platform.ts';
import { writeForeignData } from '../../support/by-hand.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { ALL, PASSWORDS, README, SINGLE, THREE_MEMBERS } from './clusters.ts';
import { type Case, follow } from './follow.ts';

type Row =
  | readonly [Case, ...Case[]]
  /** Another test makes the same change, but on one kind of cluster and mostly without asking `explain`. */
  | { readonly by: string };

const memoryLimit = (memory: string) => ({ resources: { limits: { memory } } });
const LOW_MEMORY = { resources: { requests: { memory: '64Mi' }, limits: { memory: '96Mi' } } };

/** The data has outgrown the limit, so the spec has not changed and there is nothing to roll back. */
const outgrowMemory = ({ kubelet, pods }: Harness): void => {
  kubelet.failPods((pod) =>
    pod.spec?.containers[0]?.resources?.limits?.memory === '96Mi' ? OUT_OF_MEMORY : failureOf(pod),
  );
  for (const { metadata, spec } of pods) if (spec?.nodeName !== 'jobs') kubelet.kill(metadata.name, OUT_OF_MEMORY.exit);
};

const nodeOf = (harness: Harness, ordinal: number): string => harness.kubelet.nodeOf(podName(harness, ordinal));
const loseNode = (harness: Harness): void => harness.kubelet.loseNode(nodeOf(harness, 0));
const restoreNodes = ({ kubelet }: Harness): void => {
  for (const node of ['node-0', 'node-1', 'node-2']) kubelet.restoreNode(node);
};

/** Two of the three members start on one node. */
const CROWDED = {
  when: 'two members share a node',
  on: PASSWORDS,
  with: { rebalance: false },
  prepare: ({ kubelet }) => kubelet.cordon('node-2'),
  cause: ({ kubelet }: Harness) => kubelet.cordon('node-2', 'back'),
  reason: 'SharedNode',
  offers: ['moveMember'],
} satisfies Case;

const HANGING = {
  when: 'every member hangs at its limit',
  with: LOW_MEMORY,
  cause: async ({ etcd, kubelet }: Harness, { memberPods, run }) => {
    for (const { metadata } of memberPods()) etcd.hang(kubelet.clientURL(metadata.name));
    await run(120_000);
  },
  reason: 'QuorumLost',
  edit: memoryLimit('1Gi'),
  afterwards: (harness, { memberPods }) => {
    for (const { metadata } of memberPods()) harness.remove(resources.pods, metadata.name);
  },
} satisfies Omit<Case, 'on'>;

const AUTH_REMOVED = {
  when: 'spec.auth.enabled is removed',
  cause: { auth: { enabled: null } },
  reason: 'AuthRequiredNotConfigured',
  offers: ['keepAuth', 'disableAuth'],
} as const;

const PLAINTEXT = {
  when: 'passwords are sent in plaintext',
  on: PASSWORDS,
  reason: 'PasswordsInPlaintext',
  offers: ['encryptClients'],
} as const;

const RUNBOOKS = { by: 'test/acceptance/combined/runbooks.test.ts' };
const REMEDIES = { by: 'test/acceptance/kubectl/remedies.test.ts' };
const USERS = { by: 'test/simulated/users/users.test.ts' };

export const TABLE: Readonly<Record<Fix, Row>> = {
  wait: [
    {
      when: 'a new member takes long to start',
      on: SINGLE,
      prepare: ({ kubelet }) => kubelet.pullSlowly(/^demo-1-/),
      cause: { replicas: 2 },
      reason: 'Adding',
      byHand: ({ kubelet }) => kubelet.pullSlowly(undefined),
    },
  ],

  correctField: [
    {
      when: 'the API server refuses the new Pods',
      on: SINGLE,
      cause: { priorityClassName: 'missing' },
      reason: 'PodRefused',
      edit: { priorityClassName: null },
    },
  ],
  correctChange: [
    {
      when: 'the new memory limit is too low',
      on: ALL,
      with: LOW_MEMORY,
      cause: { resources: { requests: { memory: '8Mi' }, limits: { memory: '8Mi' } } },
      reason: 'RolloutFailed',
      offers: ['correctChange', 'retryChange'],
      edit: LOW_MEMORY,
    },
  ],
  retryChange: [
    {
      when: 'a change failed for a passing cause',
      on: PASSWORDS,
      cause: async ({ kubelet }: Harness, cluster) => {
        kubelet.failPods(({ spec }) =>
          spec?.tolerations?.some(({ key }) => key === 'new') ? OUT_OF_MEMORY : undefined,
        );
        cluster.apply({ ...cluster.original, tolerations: [{ key: 'new', operator: 'Exists' }] });
        await cluster.until(
          () => cluster.condition('Stalled')?.status === 'True' && cluster.isWhole(),
          'it is rolled back',
        );
        kubelet.failPods(undefined);
      },
      reason: 'RolloutFailed',
      offers: ['correctChange', 'retryChange'],
    },
  ],
  correctVersion: [
    {
      when: 'the version is too old',
      on: SINGLE,
      with: { version: '3.7.3' },
      cause: { version: '3.5.35' },
      reason: 'UpgradeRefused',
      edit: { version: '3.7.3' },
    },
  ],
  correctImage: [
    {
      when: 'the registry starts to require a login',
      on: PASSWORDS,
      cause: (harness: Harness) => {
        const waiting = { reason: 'ImagePullBackOff', message: '401 Unauthorized' };
        harness.kubelet.failPods(({ spec }) => (spec?.imagePullSecrets === undefined ? { waiting } : undefined));
        harness.remove(resources.pods, podName(harness, 1));
      },
      reason: 'ImagePullFailed',
      edit: { imagePullSecrets: [{ name: 'registry' }] },
    },
  ],
  correctPlacement: [
    {
      when: 'no node matches',
      on: README,
      cause: { nodeSelector: { disk: 'ssd' } },
      reason: 'Unschedulable',
      edit: { nodeSelector: null },
    },
  ],
  raiseMemory: [
    {
      when: 'every member is killed at each start',
      on: ALL,
      with: LOW_MEMORY,
      cause: outgrowMemory,
      reason: 'OutOfMemory',
      edit: memoryLimit('1Gi'),
    },
    { ...HANGING, on: [...README, ...PASSWORDS, ...SINGLE], offers: ['bringNodeBack', 'raiseMemory', 'recover'] },
  ],
  addMembers: [
    {
      when: 'the only member is in memory',
      on: SINGLE,
      with: { storage: { medium: 'Memory', size: '256Mi' } },
      cause: { options: { snapshotCount: 5_000 } },
      reason: 'RolloutHeld',
    },
  ],
  unpause: [
    { when: 'it is paused', on: THREE_MEMBERS, cause: { replicas: 0 }, reason: 'Paused', edit: { replicas: 3 } },
  ],
  resume: [
    {
      when: 'it is suspended',
      on: SINGLE,
      cause: { suspend: true },
      reason: 'ClusterSuspended',
      edit: { suspend: null },
    },
  ],
  resumeCrossplane: REMEDIES,
  reapply: { by: 'test/simulated/deletion/undelete.crashes.ts' },
  correctPolicy: { by: 'test/simulated/rollout/bad-commits/table.test.ts' },
  overridePolicy: [
    {
      when: "a policy's memory limit is too low",
      on: SINGLE,
      prepare: ({ store }) =>
        store.put(resources.etcdpolicies, {
          metadata: { name: 'small' },
          spec: { mode: 'Enforce', defaults: LOW_MEMORY },
        }),
      cause: outgrowMemory,
      reason: 'OutOfMemory',
      offers: ['correctPolicy', 'overridePolicy'],
      edit: memoryLimit('1Gi'),
    },
  ],
  freeName: [
    {
      when: 'another Service has the name of the external one',
      on: README,
      prepare: ({ store }) =>
        store.put(resources.services, {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: externalServiceName(CLUSTER), namespace: NAMESPACE },
        }),
      cause: { networkPolicy: null, externalService: { type: 'NodePort', names: [EXTERNAL_NAME] } },
      reason: 'NameTaken',
    },
  ],

  encryptClients: [{ ...PLAINTEXT, edit: { tls: { managed: true } } }],
  restoreTls: { by: 'test/simulated/rollout/reverts.test.ts' },
  keepAuth: [{ ...AUTH_REMOVED, on: THREE_MEMBERS, edit: { auth: { enabled: true } } }],
  disableAuth: [{ ...AUTH_REMOVED, on: PASSWORDS, edit: { auth: { enabled: false } } }],
  enableAuth: USERS,
  resetRootPassword: { by: 'test/contract/users/root-password-reset.test.ts' },

  expandVolume: { by: 'test/simulated/updates/volume-expansion.test.ts' },
  revertExpansion: [
    {
      when: 'the volumes do not grow',
      on: SINGLE,
      cause: { storage: { size: '2Gi' } },
      reason: 'VolumeNotGrown',
      edit: { storage: { size: '1Gi' } },
    },
  ],
  raiseQuota: [
    {
      when: 'the database is full',
      on: ALL,
      // The fake etcd reports the quota of the spec only as 3.5.
      with: { version: '3.5.35', options: { quotaBackendBytes: 2 ** 20 } },
      cause: async (harness: Harness) => {
        await harness.put('large', 'x'.repeat(2 ** 20));
        harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE');
      },
      reason: 'SpaceExhausted',
      offers: ['raiseQuota', 'deleteKeys', 'compact'],
      edit: { options: { quotaBackendBytes: 2 ** 23 } },
    },
  ],
  defragment: [
    {
      when: 'a compaction has emptied most of the file',
      on: ALL,
      with: { version: '3.5.35', options: { quotaBackendBytes: 2 ** 24 } },
      cause: ({ etcd, kubelet }: Harness, { memberPods }) => {
        for (const { metadata } of memberPods()) etcd.fragment(kubelet.diskOf(metadata.name), 14n * 2n ** 20n);
      },
      reason: 'SpaceLow',
    },
  ],
  deleteKeys: RUNBOOKS,
  compact: RUNBOOKS,

  bringNodeBack: [{ when: 'its node is lost', on: SINGLE, cause: loseNode, reason: 'NodeLost', byHand: restoreNodes }],
  deleteNode: [
    {
      when: 'a node is lost',
      on: THREE_MEMBERS,
      cause: loseNode,
      reason: 'NodeLost',
      offers: ['bringNodeBack', 'deleteNode'],
    },
  ],
  cordonNode: RUNBOOKS,
  moveMember: [
    {
      ...CROWDED,
      // The fake scheduler ignores anti-affinity, so the cordons decide where the new member goes.
      cause: ({ kubelet }: Harness) => {
        kubelet.cordon('node-2', 'back');
        for (const node of ['node-0', 'node-1']) kubelet.cordon(node);
      },
    },
  ],
  replaceMember: [
    {
      when: "a volume has another cluster's data",
      on: PASSWORDS,
      cause: (harness: Harness) => whileStopped(harness, 1, (name) => writeForeignData(harness, name)),
      reason: 'ForeignData',
      offers: ['replaceMember', 'retryMember'],
    },
  ],
  retryMember: { by: 'test/e2e/repair/volume.test.ts' },
  resumeRepairs: [
    {
      when: 'an alarm has returned after three repairs',
      on: SINGLE,
      cause: async (harness: Harness) => {
        for (const repairs of [1, 2, 3]) {
          harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE');
          await harness.until(({ steps }) => steps.get('Disarm') === repairs, 'the alarm is disarmed');
        }
        harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE');
      },
      reason: 'RepairExhausted',
      offers: ['resumeRepairs', 'raiseQuota', 'deleteKeys', 'compact'],
    },
  ],
  removeUnknownMember: { by: 'test/acceptance/kubectl/plugin-go-commands.test.ts' },
  restoreSelector: { by: 'test/acceptance/lineage/previous-etcd.test.ts' },
  addPeerName: { by: 'test/acceptance/lineage/previous-etcd.test.ts' },

  saveSurvivor: RUNBOOKS,
  recover: [
    {
      when: 'two volumes are lost',
      on: THREE_MEMBERS,
      cause: async (harness: Harness) => {
        // The harness's snapshots claim revision 7.
        for (const key of 'abcdefg') await harness.put(key, '');
        for (const ordinal of [0, 1]) loseVolume(harness, ordinal);
      },
      reason: 'QuorumLost',
      offers: ['saveSurvivor', 'recover'],
    },
  ],
  correctRecovery: { by: 'test/simulated/deletion/recreated.test.ts' },
  takeSnapshot: RUNBOOKS,
  resumeBackups: [
    {
      when: 'backups are suspended',
      on: README,
      cause: { backup: { suspend: true } },
      reason: 'ScheduleSuspended',
      edit: { backup: { suspend: null } },
    },
  ],
  correctSource: { by: 'test/simulated/bootstrap/spec-correction.crashes.ts' },
  correctDestination: REMEDIES,
  startNewArchive: { by: 'test/acceptance/lineage/restored-volumes.test.ts' },
  cancelRestore: { by: 'test/simulated/pods/holds/restores.ts' },
  restoreVolume: { by: 'test/acceptance/lineage/previous-etcd.test.ts' },
  ignoreVolumes: { by: 'test/simulated/lineage/previous-volumes.test.ts' },
  ignoreBackups: { by: 'test/simulated/lineage/recreated-volume.crashes.ts' },

  allowUser: USERS,
  correctUser: USERS,
  createPassword: USERS,
  labelPassword: USERS,
};

const cases: Cases = new Map(
  (Object.entries(TABLE) as [Fix, Row][]).flatMap(([id, row]) =>
    (Array.isArray(row) ? (row as Case[]) : []).flatMap((given) =>
      given.on.map((kind) => [`${id}, if ${given.when}, on ${kind}`, () => follow(id, given, kind)] as const),
    ),
  ),
);

describe('following the advice', () => testEach(cases));
