/**
 * Suggested commands for problems with etcd's data or membership. Those that discard data either prompt for
 * confirmation or contain a placeholder.
 */

import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { removableMemberID } from '../cluster/details.ts';
import {
  type ActionBuilder,
  combine,
  describePod,
  editField,
  editSpec,
  fix,
  inspect,
  isObjectName,
  listSnapshots,
  makeSchedulable,
  patchSpec,
  watch,
} from './actions.ts';
import type { Situation } from './situation.ts';

/** A Pod and its volume have the same name. */
export const describeVolume: ActionBuilder = ({ pod }, kubectl) =>
  pod === undefined
    ? []
    : [inspect('check which disk, node and StorageClass back its volume', kubectl(`describe pvc ${pod}`))];

/** Describes the member's volume if it is known, otherwise all volumes of the cluster. */
export const describeVolumes: ActionBuilder = ({ cluster, pod }, kubectl) => [
  inspect(
    'check the status and events of the volume',
    kubectl(`describe pvc ${pod ?? `-l ${LABELS.cluster}=${cluster}`}`),
  ),
];

/** An operator that does not report the smallest volume also rejects a smaller size. */
export const revertExpansion: ActionBuilder = (subject, kubectl) =>
  subject.smallestVolumeSize === undefined
    ? []
    : editField(
        'revertExpansion',
        `storage.size back to ${subject.smallestVolumeSize}`,
        'to give up the expansion, set',
      )(subject, kubectl);

export const showPastRepairs: ActionBuilder = ({ cluster }, kubectl) => [
  inspect(
    "see when it failed, then check the node's logs at those times for disk errors and for disk cleanup jobs",
    kubectl(`etcd timeline ${cluster}`),
  ),
];

export const replaceRejectedMember: ActionBuilder = ({ member, serving }, kubectl) =>
  member === undefined || serving !== true
    ? []
    : [
        fix(
          'replaceMember',
          "replace the member, since the others have all of this cluster's data. If another cluster may need the rejected volume, first set the reclaim policy of its PersistentVolume to Retain",
          kubectl(`etcd replace ${member}`),
        ),
      ];

/** The only member of a cluster cannot be replaced, and the operator never lets the revision decrease. */
export const recoverFromSnapshot: ActionBuilder = ({ isOnlyMember, cluster }, kubectl) =>
  isOnlyMember === true
    ? [
        fix(
          'recover',
          'if the correct volume is lost, recover from a snapshot. This command guides you and asks for confirmation before changing anything',
          kubectl(`etcd recover ${cluster}`),
        ),
      ]
    : [];

export const cordonNode: ActionBuilder = ({ node, serving }, kubectl) =>
  node === undefined || serving !== true
    ? []
    : [
        fix(
          'cordonNode',
          'if you find no cause, keep the replacement off this node, then allow the repair',
          kubectl(`cordon ${node}`, null),
        ),
      ];

export const waitForRepair: ActionBuilder = (subject, kubectl) =>
  watch(subject, kubectl).map((action) => ({
    ...action,
    purpose:
      'do not delete anything: this should resolve automatically. The operator checks the other members and then replaces this one. If that has not started within five minutes, run explain again',
  }));

export const showRunningVersion: ActionBuilder = ({ cluster }, kubectl) => [
  inspect('check which version the serving members run', kubectl(`etcd status ${cluster}`)),
];

/** The operator retries a seed Pod that has failed, and offers other data only if that is unlikely to help. */
export const diagnoseSeedPod: ActionBuilder = (subject, kubectl) => {
  const { name = '', isUnschedulable } = subject.blockedSeedPod ?? {};
  // No retry helps one that has not even started.
  if (isObjectName(name))
    return (isUnschedulable === true ? makeSchedulable : describePod)({ ...subject, pod: name }, kubectl);
  const purpose = 'check why the seed Pod, which restores the data, exits';
  // The Pods that search for backups do not have the cluster's label.
  const describe = kubectl(`describe pod -l ${LABELS.role}=${SEED_ROLE}`);
  if (subject.details?.recoveryOptions === undefined)
    return [...watch(subject, kubectl), inspect(`only if it fails again: ${purpose}`, describe)];
  return [
    inspect(purpose, describe),
    fix('recover', 'recover from other data instead', kubectl(`etcd recover ${subject.cluster}`)),
  ];
};

const currentSizeText = ({ volumeSize }: Situation): string => (volumeSize === undefined ? '' : ` (now ${volumeSize})`);

export const expandVolume: ActionBuilder = (subject, kubectl) =>
  editField('expandVolume', `storage.size${currentSizeText(subject)}`, 'raise')(subject, kubectl);

const checkGrowth: ActionBuilder = ({ cluster }, kubectl) => [
  inspect(
    `writes still work. Check how full ${cluster} is, and again in a few minutes; if it grows slowly, the remaining steps are not urgent`,
    kubectl(`get etcdcluster ${cluster}`),
  ),
];

const raiseQuota: ActionBuilder = (subject, kubectl) =>
  editSpec(
    'raiseQuota',
    `to keep all data, raise options.quotaBackendBytes in the EtcdCluster, for example to twice its value. Keep storage.size${currentSizeText(subject)} above 3.2 times the quota`,
  )(subject, kubectl);

/** The kubectl flags must come before `--`. */
const deleteData: ActionBuilder = (subject, kubectl) => {
  const { cluster } = subject;
  const [read, write] = ['', ' --write'].map((flag) => `${kubectl(`etcd ctl ${cluster}${flag}`)} --`);
  return [
    inspect('or free up space. First check which keys use it', kubectl(`etcd space ${cluster}`)),
    fix(
      'deleteKeys',
      `only if the application no longer needs them, delete keys. Take a snapshot first, ${subject.hasArchive === true ? 'to keep them for longer than the continuous backup does' : 'because there is no other way to get them back'}`,
      `${write} del PREFIX --prefix`,
    ),
    fix(
      'compact',
      'then compact to permanently discard deleted keys and old revisions. Current values are kept',
      `${write} compact --physical "$(${read} get / -w fields | sed -n 's/^"Revision" : //p')"`,
    ),
    ...(subject.hasArchive === true
      ? [
          {
            id: 'inspect' as const,
            purpose: `or, if the data was written by mistake, find the revision before it and restore that with kubectl etcd restore ${cluster} --at REVISION, which loses all later writes`,
            command: kubectl(`etcd history ${cluster}`),
          },
        ]
      : []),
  ];
};

export const freeUpSpace: ActionBuilder = combine(raiseQuota, deleteData);

/** Without `--all`, the command would skip a small database. */
export const relieveLowSpace: ActionBuilder = (subject, kubectl) => {
  const { cluster, details } = subject;
  return details?.mostlyFree === true
    ? [fix('defragment', 'shrink the database file, which deletes no data', kubectl(`etcd defrag ${cluster} --all`))]
    : combine(checkGrowth, details?.volumeIsLimit === true ? expandVolume : raiseQuota, deleteData)(subject, kubectl);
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
        inspect(
          'hashes cannot show which member has the correct data, so the safe option is to restore a snapshot. This command changes nothing and lists what each snapshot would lose',
          kubectl(`etcd restore ${cluster}`),
        ),
      ]
    : watch({ ...subject, member: undefined }, kubectl);
};

export const inspectUnknownMember: ActionBuilder = ({ cluster, details }, kubectl) => {
  const id = removableMemberID(details);
  return [
    inspect(
      'check whether that member is a learner, in which case this is not urgent. A voter counts towards quorum, so the cluster tolerates fewer failures',
      `${kubectl(`etcd ctl ${cluster}`)} -- member list -w table`,
    ),
    ...(id === undefined
      ? []
      : [
          {
            id: 'removeUnknownMember' as const,
            purpose: 'if nobody is adding it deliberately, remove it. No data is lost, and it can be added again',
            command: `${kubectl(`etcd ctl ${cluster} --write`)} -- member remove ${id}`,
          },
        ]),
  ];
};

export const inspectForeignObjects: ActionBuilder = ({ cluster }, kubectl) => [
  inspect(
    'they may be left over from an earlier etcd cluster with this name. Use their age and labels to find the owner, and change nothing until you have asked. If you remove their label, an empty cluster is bootstrapped',
    kubectl(`describe pod,pvc -l ${LABELS.cluster}=${cluster}`),
  ),
];

/** A new cluster has no EtcdSnapshot to inspect, because its spec references the store directly. */
export const checkStore: ActionBuilder = (subject, kubectl) =>
  subject.isBootstrapRestore === true
    ? editField(
        'correctSource',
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
  const giveUp = editField(
    'ignoreVolumes',
    'spec.storage.ifExists to Ignore',
    'only to do without that data, set',
  )(subject, kubectl);
  if (claimName === undefined) return giveUp;
  const source = { pvc: { claimName, subPath: DATABASE_PATH }, skipHashCheck: true };
  const purpose =
    "restore from the member that stopped last, with the path data/member/snap/db if Bitnami's chart created it. If access is denied, make the files readable as the docs show";
  const restore = kubectl(`etcd restore ${cluster} pvc://${claimName}/${DATABASE_PATH} --skip-hash-check`);
  return [
    inspect(
      'check that no Pod uses the volumes; if the previous etcd still runs, migrate it instead',
      kubectl(`describe pvc ${volumes.join(' ')}`),
    ),
    ...(isBootstrapped === true
      ? [fix('restoreVolume', purpose, restore)]
      : patchSpec('restoreVolume', purpose, { bootstrap: { restore: { source } } })(subject, kubectl)),
    ...giveUp,
  ];
};
