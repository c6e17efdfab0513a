/**
 * Suggested commands for problems with etcd's data or membership. Those that discard data either prompt for
 * confirmation or contain a placeholder.
 */

import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { removableMemberID } from '../cluster/details.ts';
import { type ActionBuilder, editField, isObjectName, listSnapshots, type Subject, watch } from './actions.ts';

/** A Pod and its volume have the same name. */
export const describeVolume: ActionBuilder = ({ pod }, kubectl) =>
  pod === undefined
    ? []
    : [
        {
          purpose: 'check which disk, node and StorageClass back its volume',
          command: kubectl(`describe pvc ${pod}`),
        },
      ];

/** Describes the member's volume if it is known, otherwise all volumes of the cluster. */
export const describeVolumes: ActionBuilder = ({ cluster, pod }, kubectl) => [
  {
    purpose: 'check the status and events of the volume',
    command: kubectl(`describe pvc ${pod ?? `-l ${LABELS.cluster}=${cluster}`}`),
  },
];

/** An operator that does not report the smallest volume also rejects a smaller size. */
export const revertExpansion: ActionBuilder = (subject, kubectl) =>
  subject.smallestVolumeSize === undefined
    ? []
    : editField(`storage.size back to ${subject.smallestVolumeSize}`, 'to give up the expansion, set')(
        subject,
        kubectl,
      );

export const showPastRepairs: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose: "see when it failed, then check the node's logs at those times for disk errors and for disk cleanup jobs",
    command: kubectl(`etcd timeline ${cluster}`),
  },
];

export const replaceRejectedMember: ActionBuilder = ({ member, serving }, kubectl) =>
  member === undefined || serving !== true
    ? []
    : [
        {
          purpose:
            "replace the member, since the others have all of this cluster's data. After confirmation, this deletes the rejected volume. If another cluster may need that volume, first set the reclaim policy of its PersistentVolume to Retain",
          command: kubectl(`etcd replace ${member}`),
        },
      ];

/** The only member of a cluster cannot be replaced, and the operator never lets the revision decrease. */
export const recoverFromSnapshot: ActionBuilder = ({ isOnlyMember, cluster }, kubectl) =>
  isOnlyMember === true
    ? [
        {
          purpose:
            'if the correct volume is lost, recover from a snapshot. This command guides you and asks for confirmation before changing anything',
          command: kubectl(`etcd recover ${cluster}`),
        },
      ]
    : [];

export const cordonNode: ActionBuilder = ({ node, serving }, kubectl) =>
  node === undefined || serving !== true
    ? []
    : [
        {
          purpose: 'if you find no cause, keep the replacement off this node, then allow the repair',
          command: kubectl(`cordon ${node}`, null),
        },
      ];

export const waitForRepair: ActionBuilder = (subject, kubectl) =>
  watch(subject, kubectl).map(({ command }) => ({
    purpose:
      'do not delete anything: this should resolve automatically. The operator checks the other members and then replaces this one. If that has not started within five minutes, run explain again',
    command,
  }));

export const showRunningVersion: ActionBuilder = ({ cluster }, kubectl) => [
  { purpose: 'check which version the serving members run', command: kubectl(`etcd status ${cluster}`) },
];

/** The operator retries a failed seed Pod, and offers other data only if that is unlikely to help. */
export const watchOrChooseOtherData: ActionBuilder = (subject, kubectl) =>
  subject.details?.recoveryOptions === undefined
    ? watch(subject, kubectl)
    : [{ purpose: 'recover from other data instead', command: kubectl(`etcd recover ${subject.cluster}`) }];

export const describeSeedPod: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose: 'only if it fails again: check why the seed Pod, which restores the data, exits',
    command: kubectl(`describe pod -l ${LABELS.cluster}=${cluster},${LABELS.role}=${SEED_ROLE}`),
  },
];

const currentSizeText = ({ volumeSize }: Subject): string => (volumeSize === undefined ? '' : ` (now ${volumeSize})`);

export const expandVolume: ActionBuilder = (subject, kubectl) =>
  editField(`storage.size${currentSizeText(subject)}`, 'raise')(subject, kubectl);

export const checkGrowth: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose: `writes still work. Check how full ${cluster} is and how fast it is growing; if it grows slowly, the remaining steps are not urgent`,
    command: kubectl('etcd ui'),
  },
];

/** The kubectl flags must come before `--`. */
export const freeUpSpace: ActionBuilder = (subject, kubectl) => {
  const { cluster } = subject;
  const [read, write] = ['', ' --write'].map((flag) => `${kubectl(`etcd ctl ${cluster}${flag}`)} --`);
  return [
    {
      purpose: `to keep all data, raise options.quotaBackendBytes in the EtcdCluster, for example to twice its value. Keep storage.size${currentSizeText(subject)} above 3.2 times the quota`,
      command: kubectl(`edit etcdcluster ${cluster}`),
    },
    { purpose: 'or free up space. First check which keys use it', command: kubectl(`etcd space ${cluster}`) },
    {
      purpose: `only if the application no longer needs them, delete keys. Take a snapshot first, ${subject.hasArchive === true ? 'to keep them for longer than the continuous backup does' : 'because there is no other way to get them back'}`,
      command: `${write} del PREFIX --prefix`,
    },
    {
      purpose:
        'then compact to permanently discard deleted keys and old revisions. Current values are kept, and watches that lag behind must restart',
      command: `${write} compact --physical "$(${read} get / -w fields | sed -n 's/^"Revision" : //p')"`,
    },
    ...(subject.hasArchive === true
      ? [
          {
            purpose: `or, if the data was written by mistake, find the revision before it and restore that with kubectl etcd restore ${cluster} --at REVISION, which loses all later writes`,
            command: kubectl(`etcd history ${cluster}`),
          },
        ]
      : []),
  ];
};

/**
 * If a majority agrees, the operator replaces the member that differs. Otherwise, hashes cannot show which data is
 * correct.
 */
export const resolveCorruption: ActionBuilder = (subject, kubectl) => {
  const { cluster, details } = subject;
  return details?.noMajority === true
    ? [
        ...listSnapshots(subject, kubectl),
        {
          purpose:
            'hashes cannot show which member has the correct data, so the safe option is to restore a snapshot. This command changes nothing and lists what each snapshot would lose',
          command: kubectl(`etcd restore ${cluster}`),
        },
      ]
    : watch({ ...subject, member: undefined }, kubectl);
};

export const inspectUnknownMember: ActionBuilder = ({ cluster, details }, kubectl) => {
  const id = removableMemberID(details);
  return [
    {
      purpose:
        'check whether that member is a learner, in which case this is not urgent. A voter counts towards quorum, so the cluster tolerates fewer failures',
      command: `${kubectl(`etcd ctl ${cluster}`)} -- member list -w table`,
    },
    ...(id === undefined
      ? []
      : [
          {
            purpose: 'if nobody is adding it deliberately, remove it. No data is lost, and it can be added again',
            command: `${kubectl(`etcd ctl ${cluster} --write`)} -- member remove ${id}`,
          },
        ]),
  ];
};

export const inspectForeignObjects: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose:
      'they may be left over from an earlier etcd cluster with this name. Use their age and labels to find the owner, and change nothing until you have asked. If you remove their label, an empty cluster is bootstrapped',
    command: kubectl(`describe pod,pvc -l ${LABELS.cluster}=${cluster}`),
  },
];

/** A new cluster has no EtcdSnapshot to inspect, because its spec references the store directly. */
export const checkStore: ActionBuilder = (subject, kubectl) =>
  subject.isBootstrapRestore === true
    ? editField(
        'spec.bootstrap.restore.source',
        'if the address and name in the message are correct, fix the store and the restore continues automatically. Otherwise, correct',
      )(subject, kubectl)
    : listSnapshots(subject, kubectl);

/** Where etcd.aenix.io keeps the database. Bitnami's chart uses `data` in place of `default.etcd`. */
const DATABASE_PATH = 'default.etcd/member/snap/db';

export const decideAboutVolumes: ActionBuilder = (subject, kubectl) => {
  const { cluster, previousVolumes = [], isBootstrapped } = subject;
  const volumes = previousVolumes.filter(isObjectName);
  const [claimName] = volumes;
  const giveUp = editField('spec.storage.ifExists to Ignore', 'only to do without that data, set')(subject, kubectl);
  if (claimName === undefined) return giveUp;
  const source = { pvc: { claimName, subPath: DATABASE_PATH }, skipHashCheck: true };
  const patch = JSON.stringify({ spec: { bootstrap: { restore: { source } } } });
  return [
    {
      purpose: 'check that no Pod uses the volumes; if the previous etcd still runs, migrate it instead',
      command: kubectl(`describe pvc ${volumes.join(' ')}`),
    },
    {
      purpose:
        "restore from the member that stopped last, with the path data/member/snap/db if Bitnami's chart created it. If access is denied, make the files readable as the docs show",
      command: kubectl(
        isBootstrapped === true
          ? `etcd restore ${cluster} pvc://${claimName}/${DATABASE_PATH} --skip-hash-check`
          : `patch etcdcluster ${cluster} --type=merge -p '${patch}'`,
      ),
    },
    ...giveUp,
  ];
};
