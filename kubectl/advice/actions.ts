/** Commands to copy, made for the member, Pod or node that has the problem. None of them deletes data that is not elsewhere. */

import { LABELS } from '../../api/names.ts';
import type { Details } from '../cluster/details.ts';
import type { State } from '../cluster/health.ts';

/** The object that a reason is about. */
export type Subject = {
  readonly cluster: string;
  /** Whether clients are served. Undefined if that is not known. */
  readonly serving: boolean | undefined;
  /** The version that the cluster runs, if the claim asks for another one. */
  readonly formerVersion?: string | undefined;
  /** What the operator reports about the problem. Advice never depends on the wording of a message. */
  readonly details?: Details | undefined;
  /** Whether the cluster is still being created from `spec.bootstrap.restore`. */
  readonly isBootstrapRestore?: boolean | undefined;
  /** The size of each volume, as the claim has it. */
  readonly volumeSize?: string | number | undefined;
  readonly state?: State | undefined;
  /** Whether most members have lost their data. Then no node that returns brings the quorum back. */
  readonly mostLostData?: boolean | undefined;
  readonly isOnlyMember?: boolean | undefined;
  readonly member?: string | undefined;
  readonly pod?: string | undefined;
  readonly node?: string | undefined;
};

export type Action = {
  /** What the command is for, or when it is right. */
  readonly purpose: string;
  readonly command: string;
};

/** Completes a kubectl command with the person's context and namespace. */
export type Kubectl = (rest: string, namespace?: string | null) => string;

export const SYSTEM_NAMESPACE = 'etcd-operator-system';
/** Name of the runtime's Deployment, of its account and of its Lease. */
export const RUNTIME = 'etcd-operator-runtime';
/** All Pods of the runtime have this label. */
export const RUNTIME_LABEL = `app.kubernetes.io/name=${RUNTIME}`;
/** For a Deployment, kubectl shows the log of a single Pod, and that may be one that only stands by. */
export const RUNTIME_PODS = `-l ${RUNTIME_LABEL} --prefix`;

export type Offer = (subject: Subject, kubectl: Kubectl) => readonly Action[];

export const edit =
  (what: string, verb = 'correct'): Offer =>
  ({ cluster }, kubectl) => [
    { purpose: `${verb} ${what} in the EtcdCluster`, command: kubectl(`edit etcdcluster ${cluster}`) },
  ];

/** A person who is in a hurry returns to the image that is known to work. */
export const image: Offer = ({ cluster, formerVersion }, kubectl) => {
  const correct = 'correct version, image.repository or imagePullSecrets in the EtcdCluster';
  return [
    {
      purpose:
        formerVersion === undefined
          ? correct
          : `${correct}, or return to version ${formerVersion}, which the cluster runs`,
      command: kubectl(`edit etcdcluster ${cluster}`),
    },
  ];
};

/** Of the only action that is no help on a page, since a page watches by itself. */
export const WATCH = 'watch it: this should pass by itself. If nothing changes in five minutes, ask explain again';

export const watch: Offer = ({ cluster, member, serving, state }, kubectl) =>
  // Without a quorum no member is replaced, so the trouble of a member does not pass. Nor does what waits for a person.
  (member !== undefined && serving === false) || state === 'NeedsAction'
    ? []
    : [{ purpose: WATCH, command: kubectl(`etcd status ${cluster} --watch`) }];

/** Describes the Pod of the member if it is known, otherwise all Pods of the cluster. */
export const describe: Offer = ({ cluster, pod }, kubectl) => [
  {
    purpose: 'see what Kubernetes says about the Pod',
    command: kubectl(pod === undefined ? `describe pod -l ${LABELS.cluster}=${cluster}` : `describe pod ${pod}`),
  },
];

export const logs =
  (options: string): Offer =>
  ({ pod }, kubectl) =>
    pod === undefined
      ? []
      : [{ purpose: 'read what etcd said last', command: kubectl(`logs ${pod} --tail=50${options}`) }];

/** A hanging process and a stalled disk look the same from outside. */
export const silent: Offer = (subject, kubectl) => [
  ...watch(subject, kubectl).map(({ command }) => ({ purpose: 'wait two minutes, and delete nothing', command })),
  ...logs('')(subject, kubectl).map(({ command }) => ({
    purpose:
      'if it lasts or repeats, read what etcd says. "slow fdatasync" or "took too long" means: take other load off the disk of its node, or raise the CPU limit',
    command,
  })),
];

export const runtime: Offer = (_, kubectl) => [
  { purpose: 'see whether the runtime runs', command: kubectl(`get deployment/${RUNTIME}`, SYSTEM_NAMESPACE) },
  { purpose: 'read what it says', command: kubectl(`logs ${RUNTIME_PODS} --tail=50`, SYSTEM_NAMESPACE) },
];

export const nodeAway: Offer = ({ node: name, serving, state, details }, kubectl) => [
  {
    purpose:
      details?.etcdReachable === true
        ? 'the machine is on, so do not delete its Node. Find out why its kubelet is silent, and start it again'
        : `${state === 'Deleting' ? 'the deletion waits for this node, usually for ten minutes, and then ends by itself. Or ' : ''}find out why the node is unavailable, and bring it back`,
    command: kubectl(name === undefined ? 'get nodes' : `describe node ${name}`, null),
  },
  // Without a quorum nothing is replaced. The node may have the only copy of the last writes, so it should rather come back.
  // If it is unknown whether etcd still runs there, deleting the Node counts as unsafe.
  ...(name === undefined || serving !== true || details?.etcdReachable !== false
    ? []
    : [
        {
          purpose: `only if your provider or its console shows that the machine is off, and it stays off: ${state === 'Deleting' ? 'finish the deletion' : 'replace the member'} at once`,
          command: kubectl(`delete node ${name}`, null),
        },
      ]),
];

export const nodes =
  (purpose: string): Offer =>
  (_, kubectl) => [{ purpose, command: kubectl('get nodes', null) }];
/** The message about each lost node tells of its replacement. That needs a quorum. */
export const nodesBack: Offer = (subject, kubectl) =>
  subject.mostLostData === true
    ? []
    : nodes(
        'find the nodes that are not ready, and bring them back. Do not delete them: without a quorum, no member is replaced',
      )(subject, kubectl);

/** Members that restart together look like a lost quorum for some seconds. */
export const mayReturn: Offer = ({ cluster, details }, kubectl) =>
  details?.quorumMayReturn === true
    ? [
        {
          purpose: 'first wait a minute: the members may only be starting',
          command: kubectl(`etcd status ${cluster} --watch`),
        },
      ]
    : [];

export const recovery: Offer = ({ cluster }, kubectl) => [
  { purpose: 'be led through the lost quorum, step by step', command: kubectl(`etcd recover ${cluster}`) },
];

export const retry =
  (purpose: string): Offer =>
  ({ member }, kubectl) =>
    member === undefined ? [] : [{ purpose, command: kubectl(`etcd retry ${member}`) }];

export const snapshots: Offer = ({ cluster }, kubectl) => [
  { purpose: 'see the snapshots, and whether they are good', command: kubectl(`etcd snapshot list ${cluster}`) },
];

export const policies: Offer = ({ cluster }, kubectl) => [
  { purpose: 'see what the platform team gives and allows', command: kubectl(`etcd policy ${cluster}`) },
];

/** Only a policy or a webhook can put something into the Pod of a member that the EtcdCluster has no field for. */
export const changedPod: Offer = ({ cluster }, kubectl) => [
  {
    purpose:
      'if the message or an event names something that does not exist, create it. Otherwise see which EtcdPolicy changes the Pods, and ask its owner to take the change back. If none does, a webhook or the node is the cause',
    command: kubectl(`etcd policy ${cluster}`),
  },
];

export const secrets: Offer = ({ cluster }, kubectl) => [
  { purpose: 'see which Secrets the EtcdCluster names', command: kubectl(`get etcdcluster ${cluster} -o yaml`) },
];

export const issuance: Offer = (_, kubectl) => [
  { purpose: 'see what cert-manager says', command: kubectl('describe certificates,certificaterequests') },
];

export const all =
  (...offers: readonly Offer[]): Offer =>
  (subject, kubectl) =>
    offers.flatMap((offer) => offer(subject, kubectl));

export const storage: Offer = (_, kubectl) => [
  {
    purpose: 'see which StorageClasses there are, and whether they allow expansion',
    command: kubectl('get storageclasses', null),
  },
];

export const restores: Offer = (_, kubectl) => [
  { purpose: 'see how far the restore is', command: kubectl('describe etcdrestores') },
];

export const defrags: Offer = (_, kubectl) => [
  { purpose: 'see how far the defragmentation is', command: kubectl('describe etcddefrags') },
];
