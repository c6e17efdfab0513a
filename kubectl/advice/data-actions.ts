/** Commands to copy for a problem with the data or the members of etcd. Those that give data up ask first, or lack a word. */

import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { removableMemberID } from '../cluster/details.ts';
import { edit, type Offer, type Subject, snapshots, watch } from './actions.ts';

/** A Pod and its volume have the same name. */
export const volume: Offer = ({ pod }, kubectl) =>
  pod === undefined
    ? []
    : [
        {
          purpose: 'see which disk, node and StorageClass are behind its volume',
          command: kubectl(`describe pvc ${pod}`),
        },
      ];

export const pastRepairs: Offer = ({ cluster }, kubectl) => [
  {
    purpose:
      'see when it failed. For these times, look for disk errors in the log of its node, and for jobs that clean disks',
    command: kubectl(`etcd timeline ${cluster}`),
  },
];

export const replaceRefused: Offer = ({ member, serving }, kubectl) =>
  member === undefined || serving !== true
    ? []
    : [
        {
          purpose:
            'replace the member: the others have all data of this cluster. It asks, then deletes the refused volume. If another cluster may need that, first set the reclaim policy of its PersistentVolume to Retain',
          command: kubectl(`etcd replace ${member}`),
        },
      ];

/** An only member cannot be replaced, and the operator never lets revisions go back. */
export const backToSnapshot: Offer = ({ isOnlyMember, cluster }, kubectl) =>
  isOnlyMember === true
    ? [
        {
          purpose:
            'if the right volume is lost: return to a snapshot. This leads you through it, and asks before it changes anything',
          command: kubectl(`etcd recover ${cluster}`),
        },
      ]
    : [];

export const avoidNode: Offer = ({ node, serving }, kubectl) =>
  node === undefined || serving !== true
    ? []
    : [
        {
          purpose: 'if you find no cause: keep the next member off this node, then allow the repair',
          command: kubectl(`cordon ${node}`, null),
        },
      ];

export const beingRepaired: Offer = (subject, kubectl) =>
  watch(subject, kubectl).map(({ command }) => ({
    purpose:
      'delete nothing: this should pass by itself. The operator checks the other members, and replaces this one. If it has not begun in five minutes, ask explain again',
    command,
  }));

export const runningVersion: Offer = ({ cluster }, kubectl) => [
  { purpose: 'see which version the members run that serve', command: kubectl(`etcd status ${cluster}`) },
];

export const seeding: Offer = ({ cluster }, kubectl) => [
  {
    purpose: 'only if it fails again: see why the Pod ends that fills the volume',
    command: kubectl(`describe pod -l ${LABELS.cluster}=${cluster},${LABELS.role}=${SEED_ROLE}`),
  },
];

const sizeNow = ({ volumeSize }: Subject): string => (volumeSize === undefined ? '' : ` (now ${volumeSize})`);

export const growVolume: Offer = (subject, kubectl) =>
  edit(`storage.size${sizeNow(subject)}`, 'raise')(subject, kubectl);

export const stillWrites: Offer = ({ cluster }, kubectl) => [
  {
    purpose: `writes still work. See how full ${cluster} is and how fast it grows: if slowly, the rest can wait until morning`,
    command: kubectl('etcd ui'),
  },
];

/** The flags of kubectl have to stand before the two hyphens. */
export const makeRoom: Offer = (subject, kubectl) => {
  const { cluster } = subject;
  const [read, write] = ['', ' --write'].map((flag) => `${kubectl(`etcd ctl ${cluster}${flag}`)} --`);
  return [
    {
      purpose: `the way that loses nothing: raise options.quotaBackendBytes in the EtcdCluster, for example by half. Keep storage.size${sizeNow(subject)} above three times the quota`,
      command: kubectl(`edit etcdcluster ${cluster}`),
    },
    { purpose: 'or make room. First see which keys take it', command: kubectl(`etcd space ${cluster}`) },
    {
      purpose:
        'only if their application no longer needs them: delete keys. Take a snapshot first: nothing else can bring them back',
      command: `${write} del PREFIX --prefix`,
    },
    {
      purpose:
        'then drop deleted keys and old versions for good. Present values stay, and watches that lag behind begin anew',
      command: `${write} compact --physical "$(${read} get / -w fields | sed -n 's/^"Revision" : //p')"`,
    },
  ];
};

/** With a majority, the operator replaces the member that differs. Without one, hashes do not tell which data is right. */
export const chooseData: Offer = (subject, kubectl) => {
  const { cluster, details } = subject;
  return details?.noMajority === true
    ? [
        ...snapshots(subject, kubectl),
        {
          purpose:
            'hashes do not tell whose data is right, so the safe way is a snapshot. This command changes nothing: it lists what each one would lose',
          command: kubectl(`etcd restore ${cluster}`),
        },
      ]
    : watch({ ...subject, member: undefined }, kubectl);
};

export const inspectUnknownMember: Offer = ({ cluster, details }, kubectl) => {
  const id = removableMemberID(details);
  return [
    {
      purpose:
        'see whether that member is a learner. Then this can wait until morning. Otherwise it counts for the quorum, and fewer members may fail',
      command: `${kubectl(`etcd ctl ${cluster}`)} -- member list -w table`,
    },
    ...(id === undefined
      ? []
      : [
          {
            purpose: 'if no colleague is adding it on purpose: remove it. No data is lost, and it can be added again',
            command: `${kubectl(`etcd ctl ${cluster} --write`)} -- member remove ${id}`,
          },
        ]),
  ];
};

export const foreignObjects: Offer = ({ cluster }, kubectl) => [
  {
    purpose:
      'they may be left from an earlier etcd of this name. Their age and labels show who made them: ask that team, and change nothing until you know. If you remove their label, an empty cluster starts',
    command: kubectl(`describe pod,pvc -l ${LABELS.cluster}=${cluster}`),
  },
];

/** A new cluster has no EtcdSnapshot to look at: its claim names the store. */
export const store: Offer = (subject, kubectl) =>
  subject.isBootstrapRestore === true
    ? edit(
        'spec.bootstrap.restore.source',
        'if the message has the right address and name, repair the store: the restore goes on by itself. Otherwise correct',
      )(subject, kubectl)
    : snapshots(subject, kubectl);
