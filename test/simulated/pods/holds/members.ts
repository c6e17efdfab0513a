/** Holds of membership changes and repairs. */
import { LABELS, peerURL } from '../../../../api/names.ts';
import type { HoldReason } from '../../../../runtime/core/cluster/hold-reasons.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { interruptWhen } from '../../combined/life/events.ts';
import { addLearnerManually, writeForeignData } from '../../support/by-hand.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { type Case, ONE, SERVING, type Situation, serving, THREE, TWO, WITHOUT_DATA } from './case.ts';
import {
  alterStatus,
  annotateVolume,
  etcdError,
  failCalls,
  forbidden,
  hideFromController,
  loseVolume,
  memberID,
  podName,
  unavailable,
  whileStopped,
} from './causes.ts';

/** One of three members starts on data that is not its own, so the other two have to serve without it. */
const wrongData = (when: string, change: (harness: Harness, name: string) => unknown): Situation => ({
  when,
  running: THREE,
  cause: (harness) => whileStopped(harness, 1, (name) => change(harness, name)),
  outcome: serving(2),
});

const additionFails = (reason: Parameters<typeof etcdError>[0]): Situation => ({
  when: `adding a member fails with ${reason}`,
  running: ONE,
  cause: (harness) => {
    failCalls(harness, /^memberAddLearner$/, () => etcdError(reason));
    harness.edit(TWO);
  },
  outcome: SERVING,
});

/** The alarm returns after each repair, until the controller has disarmed it this many times. */
const alarmReturns = (repairs: number): Situation => ({
  when: `a NOSPACE alarm returns after ${repairs} of the repairs`,
  running: ONE,
  cause: async (harness) => {
    for (let count = 1; count <= repairs; count += 1) {
      harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE');
      await harness.until(({ steps }) => steps.get('Disarm') === count, 'the alarm is disarmed');
    }
    harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE');
  },
  outcome: SERVING,
});

export const MEMBER_CASES = {
  Settled: {
    when: 'a scale-up is undone before it begins',
    running: ONE,
    cause: async (harness) => {
      harness.crashFor(1_000);
      harness.edit(TWO);
      await harness.until(({ members }) => members.length === 2, 'the next EtcdMember exists');
      harness.edit(ONE);
    },
    endsBecause: 'it lasts for five seconds',
    outcome: SERVING,
  },
  Starting: {
    when: 'one of three members finds no node',
    running: THREE,
    cause: (harness) => whileStopped(harness, 1, () => harness.kubelet.makeUnschedulable(/^demo-1-/)),
    outcome: serving(2),
  },
  Adding: {
    when: 'the learner finds no node',
    running: ONE,
    cause: (harness) => {
      harness.kubelet.makeUnschedulable(/^demo-1-/);
      harness.edit(TWO);
    },
    outcome: serving(1),
  },
  Removing: {
    when: 'the controller reaches only one of three members',
    running: THREE,
    cause: (harness) => {
      hideFromController(harness, 1, 2);
      harness.edit(TWO);
    },
    outcome: serving(1),
  },
  Replacing: {
    when: 'a stand-in found no node, and Crossplane does not delete its EtcdMember',
    running: THREE,
    cause: async (harness) => {
      harness.kubelet.makeUnschedulable(/^demo-3-/);
      harness.remove(resources.etcdmembers, 'demo-1');
      await interruptWhen(harness, ({ quorum }) => quorum?.status?.surge?.noRoom !== undefined);
      harness.crossplane.stop();
    },
    endsBecause: 'the replacement goes on after a timeout',
    outcome: SERVING,
  },
  ReplacementHeld: {
    when: 'the data does not fit on the smaller volume that the spec asks for',
    running: { ...ONE, storage: { size: '8Gi' } },
    cause: (harness) => {
      harness.etcd.fragment(harness.kubelet.diskOf(podName(harness, 0)), 90n << 20n);
      harness.edit({ storage: { size: '1Gi', replaceVolumes: true }, options: { quotaBackendBytes: 100 << 20 } });
    },
    outcome: SERVING,
  },
  VolumeLost: {
    when: 'a volume is lost while the controller cannot reach another member',
    running: THREE,
    cause: (harness) => {
      hideFromController(harness, 1);
      loseVolume(harness, 2);
    },
    outcome: serving(1),
  },
  MemoryLost: {
    when: 'a Pod is lost while the controller cannot reach another member',
    running: { ...THREE, storage: { medium: 'Memory', size: '256Mi' } },
    cause: (harness) => {
      hideFromController(harness, 1);
      harness.remove(resources.pods, podName(harness, 2));
    },
    endsBecause: 'all data is lost with the Pods',
    outcome: WITHOUT_DATA,
  },
  RepairDelayed: alarmReturns(2),
  RepairExhausted: alarmReturns(3),
  MemberListUnknownMember: {
    when: 'a learner was added by hand',
    running: ONE,
    cause: (harness) => addLearnerManually(harness, 'http://elsewhere:2380'),
    outcome: SERVING,
  },
  MemberListOrphan: {
    when: 'the Pod and volume of a member without an EtcdMember cannot be read',
    running: ONE,
    cause: (harness) => {
      failCalls(harness, /^list /, unavailable);
      return addLearnerManually(harness, peerURL(CLUSTER, NAMESPACE, 'demo-7-aaaaa', 'http'));
    },
    outcome: SERVING,
  },
  ReadFailed: {
    when: "one member's volume has lost its labels and cannot be read",
    running: THREE,
    cause: (harness) => {
      const name = podName(harness, 1);
      failCalls(harness, ({ what }) => what === `get persistentvolumeclaims ${name}`, unavailable);
      harness.change(
        resources.persistentvolumeclaims,
        name,
        ({ metadata }) => delete metadata.labels?.[LABELS.cluster],
      );
    },
    outcome: serving(2),
  },
  ForeignData: wrongData("a volume has another cluster's data", writeForeignData),
  ForeignIdentity: wrongData('a member reports another member ID', (harness) =>
    alterStatus(harness, [1], (status) => ({ ...status, memberId: 'abcdef' })),
  ),
  RevisionTooLow: [
    wrongData('a member starts below its recorded revision', (harness, name) =>
      annotateVolume(harness, name, 'revisionFloor', '1000'),
    ),
    {
      when: 'the records contradict a member that was verified',
      running: THREE,
      cause: (harness) => annotateVolume(harness, podName(harness, 1), 'revisionFloor', '1000'),
      endsBecause: 'the new Pod is not verified, so only that member is stopped',
      outcome: { is: 'serving', members: 2, by: 'ForeignData' },
    },
  ],
  EtcdRefused: additionFails('PermissionDenied'),
  ClusterUnreachable: [
    additionFails('TlsRefused'),
    {
      when: 'the member list cannot be read',
      running: ONE,
      cause: (harness) => failCalls(harness, /^memberList$/, () => etcdError('Timeout')),
      outcome: { is: 'closed', because: 'only a member that etcd lists as a voter is opened' },
    },
  ],
  WriteRefused: {
    when: 'the PodDisruptionBudget may not be written',
    running: THREE,
    cause: (harness) => {
      failCalls(harness, ({ what, writes }) => writes && what.includes('poddisruptionbudgets'), forbidden);
      harness.remove(resources.poddisruptionbudgets, CLUSTER);
    },
    outcome: SERVING,
  },
} satisfies Partial<Record<HoldReason, Case>>;
