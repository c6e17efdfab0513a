/** Suggested commands for problems with continuous backup. */
import { archiverSelector } from '../cluster/archive.ts';
import {
  type Action,
  type ActionBuilder,
  combine,
  editField,
  fix,
  inspect,
  type Kubectl,
  listSnapshots,
  type Suggestion,
} from './actions.ts';

export const showArchiverLogs: ActionBuilder = ({ cluster }, kubectl) => [
  inspect(
    "check the archiver's log for errors of etcd or the store",
    kubectl(`logs -l ${archiverSelector(cluster)} --tail=50`),
  ),
];

export const describeArchiver: ActionBuilder = ({ cluster }, kubectl) => [
  inspect('check that the archiver is running', kubectl(`describe pod -l ${archiverSelector(cluster)}`)),
];

export const takeSnapshot: ActionBuilder = ({ cluster, serving }, kubectl) =>
  serving === true
    ? [fix('takeSnapshot', 'meanwhile, protect the current data', kubectl(`etcd snapshot take ${cluster}`))]
    : [];

export const compareMemberHashes: ActionBuilder = ({ cluster }, kubectl) => [
  inspect(
    'check that members at the same revision have the same hash',
    `${kubectl(`etcd ctl ${cluster}`)} -- endpoint hashkv --cluster -w table`,
  ),
];

export const showHistory = (cluster: string, kubectl: Kubectl): Action => ({
  purpose: 'find the revision before a mistake',
  command: kubectl(`etcd history ${cluster}`),
});

/** The target is in `spec.bootstrap` for a new cluster, in `spec.recovery` without quorum, or in an EtcdRestore. */
export const chooseAnotherTarget: ActionBuilder = (subject, kubectl) => {
  const edit = (field: string): readonly Suggestion[] =>
    editField('correctSource', `${field}.source.archive`, 'set a target that can be restored as')(subject, kubectl);
  if (subject.isBootstrapRestore === true) return edit('spec.bootstrap.restore');
  if (subject.serving === false) return [...edit('spec.recovery'), ...listSnapshots(subject, kubectl)];
  return [
    inspect(
      'list the windows and snapshots that can be restored. This command changes nothing',
      kubectl(`etcd restore ${subject.cluster}`),
    ),
  ];
};

const listStore =
  (purpose: string): ActionBuilder =>
  ({ cluster }, kubectl) => [inspect(`${purpose}. This command changes nothing`, kubectl(`etcd restore ${cluster}`))];

const fixDestination: ActionBuilder = editField(
  'correctDestination',
  'spec.backup.destination',
  'if its address, credentials and encryption keys are those of the earlier cluster, fix the store or Secret and the cluster continues automatically. Otherwise, correct',
);

const keepVolumes: ActionBuilder = editField(
  'ignoreBackups',
  'spec.backup.ifExists to Ignore',
  'only to keep the existing data and give up any later writes in the backups, set',
);

/** A cluster that starts from its own backups has no source in its spec that could be corrected. */
export const unlessStartingFromBackups =
  (otherwise: ActionBuilder): ActionBuilder =>
  (subject, kubectl) => {
    if (subject.isComparingVolumes === true) return combine(fixDestination, keepVolumes)(subject, kubectl);
    const chooseOtherData = listStore('list what the destination holds, with the edits that choose other data');
    return (subject.startsFromBackups === true ? combine(fixDestination, chooseOtherData) : otherwise)(
      subject,
      kubectl,
    );
  };

export const decideAboutBackups: ActionBuilder = (subject, kubectl) =>
  combine(
    listStore('list what the destination holds, with the command or edit that restores it'),
    subject.isComparingVolumes === true
      ? keepVolumes
      : editField(
          'ignoreBackups',
          'spec.backup.ifExists to Ignore',
          subject.startsFromBackups === true
            ? 'only to start without that data, set'
            : 'only to give up that data, set',
        ),
  )(subject, kubectl);

export const closeOriginal: ActionBuilder = listStore(
  'pause the cluster that still writes to the archive with replicas: 0, or delete it; this one then continues automatically. If it no longer exists or runs etcd 3.5, and the source has closed: true, use latest: true instead, which may lack its last writes. To see whether a history in the backup destination is closed, list them',
);

export const resetRootPassword: ActionBuilder = editField(
  'resetRootPassword',
  'spec.auth.resetRootPasswordOnRestore: true',
  'if the root password of the restored data is lost, give root the one from the Secret: set',
);
