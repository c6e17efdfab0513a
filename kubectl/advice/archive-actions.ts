/** Suggested commands for problems with continuous backup. */
import { archiverSelector } from '../cluster/archive.ts';
import { type Action, type ActionBuilder, editField, type Kubectl, listSnapshots } from './actions.ts';

export const showArchiverLogs: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose: "check the archiver's log for errors of etcd or the store",
    command: kubectl(`logs -l ${archiverSelector(cluster)} --tail=50`),
  },
];

export const describeArchiver: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose: 'check that the archiver is running',
    command: kubectl(`describe pod -l ${archiverSelector(cluster)}`),
  },
];

export const takeSnapshot: ActionBuilder = ({ cluster, serving }, kubectl) =>
  serving === true
    ? [{ purpose: 'meanwhile, protect the current data', command: kubectl(`etcd snapshot take ${cluster}`) }]
    : [];

export const compareMemberHashes: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose: 'check that members at the same revision have the same hash',
    command: `${kubectl(`etcd ctl ${cluster}`)} -- endpoint hashkv --cluster -w table`,
  },
];

export const showHistory = (cluster: string, kubectl: Kubectl): Action => ({
  purpose: 'find the revision before a mistake',
  command: kubectl(`etcd history ${cluster}`),
});

/** The target is in `spec.bootstrap` for a new cluster, in `spec.recovery` without quorum, or in an EtcdRestore. */
export const chooseAnotherTarget: ActionBuilder = (subject, kubectl) => {
  const edit = (field: string): readonly Action[] =>
    editField(`${field}.source.archive`, 'set a target that can be restored as')(subject, kubectl);
  if (subject.isBootstrapRestore === true) return edit('spec.bootstrap.restore');
  if (subject.serving === false) return [...edit('spec.recovery'), ...listSnapshots(subject, kubectl)];
  return [
    {
      purpose: 'list the windows and snapshots that can be restored. This command changes nothing',
      command: kubectl(`etcd restore ${subject.cluster}`),
    },
  ];
};
