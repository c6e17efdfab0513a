/**
 * Builds the result of `restore`: what a running cluster would lose by restoring a backup, and the progress of a
 * restore. All state is read from the cluster, so the user can exit and anyone can resume.
 */

import type { ArchiveTarget, ArchiveWindow } from '../../../api/backup/archive.ts';
import { replacesAllData } from '../../../api/backup/keys.ts';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION, GROUP, isClusterID } from '../../../api/names.ts';
import { passwordClientsAdvice } from '../../../api/password-clients.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { revisionRange } from '../../../api/util/revision-range.ts';
import { type Action, type Kubectl, startRecovery } from '../../advice/actions.ts';
import type { Refusal, TaskProgress, TaskStage } from '../../advice/progress.ts';
import { ARCHIVING_SUSPENDED, isArchiveSuspended, observedArchive } from '../../cluster/archive.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { backupDestination, contentsOf, destinationOfURI, lacksKey, type StoreListing } from '../../cluster/stored.ts';
import { since } from '../../util/terminal.ts';
import {
  describeTargetLoss,
  findTargetBlocker,
  knownWindows,
  restoreAtCommand,
  storedWindows,
  suggestTargets,
} from './archive-target.ts';
import { describeLocation, describeSource, isFileURI, parseFileURI, type Source, sourceNoun } from './file-source.ts';

export type Choice = {
  readonly snapshot: string;
  readonly takenAt?: string;
  readonly revision?: string;
  /** What restoring it would lose. */
  readonly loses: string;
};

export type ClusterRestore = TaskProgress & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterRestore';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /** The current revision of the running cluster. Absent if no member could be queried. */
  readonly revision?: string;
  /** The restorable snapshots, newest first, or only the one that the user named. */
  readonly choices: readonly Choice[];
  /** The restorable windows of the archive as stored or else as last reported, oldest first. Only if the user named no source. */
  readonly windows?: readonly ArchiveWindow[];
  /** What the backup destination holds, or why that is unknown. Only if the user named no source, or a refused target. */
  readonly store?: StoreListing;
  /** What the planned restore would lose. */
  readonly loses?: string;
  /** Additional warnings. */
  readonly remarks: readonly string[];
  /** The object that requests the restore. */
  readonly manifest?: EtcdRestore;
  /** The phase of the EtcdRestore. */
  readonly phase?: string;
};

/** The highest revision in etcdctl's output, which has one header per member. */
export const parseLatestRevision = (output: string | undefined): string | undefined => {
  const found = [...(output ?? '').matchAll(/"revision":\s*(\d{1,19})\b/g)].map(([, digits = '0']) => BigInt(digits));
  return found.toSorted((a, b) => Number(b - a))[0]?.toString();
};

/** Every restore and recovery changes the cluster ID. */
const formerIDs = ({ pastRestores = [], recovered = [] }: EtcdQuorumStatus): (string | undefined)[] =>
  [...pastRestores, ...recovered].map(({ lostClusterID }) => lostClusterID);

const describeLoss = (
  { status = {} }: EtcdSnapshot,
  quorum: EtcdQuorumStatus,
  last: string | undefined,
  now: number,
): string => {
  const { revision, completionTime, startTime } = status;
  // Use the start time, because writes made during the snapshot may be missing from it.
  const recent = `everything written in the last ${since(now, startTime ?? completionTime) ?? '(unknown duration)'}`;
  if (status.clusterID !== quorum.clusterID) {
    return formerIDs(quorum).includes(status.clusterID)
      ? `${recent}, during which the cluster was restored or recovered`
      : `all of its own data: the snapshot is from another cluster (${status.clusterID ?? 'unknown ID'})`;
  }
  if (revision === undefined || last === undefined) return `${recent} (amount unknown)`;
  const first = BigInt(revision) + 1n;
  if (BigInt(last) < first) return 'nothing: no key has been written since the snapshot';
  return `${revisionRange(first, last)}, ${recent}`;
};

const isFinished = ({ status }: EtcdRestore): boolean => status?.phase === 'Complete' || status?.phase === 'Failed';

const isForCluster =
  (name: string) =>
  ({ spec }: EtcdRestore): boolean =>
    spec.clusterRef.name === name;

/** The restore in progress, if any. */
export const findActiveRestore = (restores: readonly EtcdRestore[], cluster: string): EtcdRestore | undefined =>
  restores
    .filter(replacesAllData)
    .filter(isForCluster(cluster))
    .find((restore) => !isFinished(restore));

/** What each phase means for clients. The condition's message only repeats this unless the restore is blocked. */
const describePhases = (source: Source): Readonly<Record<string, string>> => ({
  Pending: 'Waiting for the operator to start the restore',
  Verifying: `Step 1 of 3: verifying the ${sourceNoun(source)} on a new volume. No member has stopped`,
  Switching: 'Step 2 of 3: replacing the data. The cluster is unavailable for a few seconds',
  Joining: 'Step 3 of 3: adding the other members. The cluster is serving the restored data',
});

type ClusterRef = Pick<ObservedCluster, 'name' | 'namespace' | 'now' | 'quorum' | 'schedule' | 'etcdCluster'>;

const clientAdvice = ({ quorum }: ClusterRef): string[] => {
  const advice = passwordClientsAdvice(ifKnown(quorum));
  return advice === undefined ? [] : [`After the restore, ${advice}.`];
};

const buildReport = (
  { name, namespace, now }: ClusterRef,
  stage: TaskStage,
  says: string,
  ...actions: readonly Action[]
): ClusterRestore => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'ClusterRestore',
  name,
  namespace,
  at: new Date(now).toISOString(),
  stage,
  says,
  ...(actions.length === 0 ? {} : { actions }),
  choices: [],
  remarks: [],
});

/** Offers an undo, and the deletion of the replaced volumes, only if the archive is known to have their last revision. */
const describeReplacedData = (
  cluster: ClusterRef,
  { metadata, spec, status }: EtcdRestore,
  kubectl: Kubectl,
): Refusal => {
  const archive = observedArchive(cluster);
  const last = status?.before?.revision;
  const end = archive?.clusterID === spec.clusterID ? archive?.windows?.at(-1)?.toRevision : undefined;
  if (last !== undefined && end === last && isClusterID(spec.clusterID ?? '')) {
    return [
      'The replaced data is still on its volumes.',
      {
        purpose: 'once you are sure that you no longer need it, delete it',
        command: kubectl(`delete etcdrestore ${metadata.name}`),
      },
      {
        purpose: 'to undo this restore, return to the last archived state before it',
        command: kubectl(restoreAtCommand(cluster.name, 'latest', spec.clusterID)),
      },
    ];
  }
  const says = `The replaced data is still on its volumes, which may be the only copy. They are kept as long as EtcdRestore ${metadata.name}; see docs/guides/restore.md`;
  if (archive === undefined || isArchiveSuspended(cluster)) return [says];
  const purpose = `to undo this restore, first check that the archive of cluster ID ${spec.clusterID} reaches ${last === undefined ? 'its last write' : `revision ${last}`}`;
  return [says, { purpose, command: kubectl(`etcd restore ${cluster.name}`) }];
};

/** Reports the progress of a restore. */
export const followRestore = (cluster: ClusterRef, restore: EtcdRestore, kubectl: Kubectl): ClusterRestore => {
  const { metadata, status = {} } = restore;
  const { phase = 'Pending', conditions = [], lost } = status;
  const { reason = '', message = '' } = conditions.find(({ type }) => type === 'Ready') ?? {};
  const command = kubectl(`delete etcdrestore ${metadata.name}`);
  const rest = { manifest: restore, phase };
  if (phase === 'Complete') {
    const [replaced, ...actions] = describeReplacedData(cluster, restore, kubectl);
    const says = [`${cluster.name} is serving the restored data. Lost: ${lost ?? 'unknown'}.`, replaced].join(' ');
    return { ...buildReport(cluster, 'Done', says, ...actions), ...rest };
  }
  if (phase === 'Failed') {
    return {
      ...buildReport(
        cluster,
        'Failed',
        `The restore failed, and ${cluster.name} keeps its own data. ${reason}: ${message}`,
      ),
      ...rest,
    };
  }
  const blockedText = reason === '' || hasTrait(reason, 'restoreProgress') ? '' : ` ${reason}: ${message}.`;
  const back = phase === 'Verifying' ? [{ purpose: 'to cancel the restore and keep the current data', command }] : [];
  return {
    ...buildReport(
      cluster,
      'Running',
      `${describePhases(restore.spec.source)[phase] ?? phase}.${blockedText}`,
      ...back,
    ),
    ...rest,
  };
};

/** Records a relative `--at`, which means a different time when the command is run again to resume. */
const AGE_ANNOTATION = `${GROUP}/requested-age`;

const buildRestore = (
  { name: cluster, namespace }: ClusterRef,
  source: Source,
  clusterID: string,
  { restoreName: name, age }: RestoreRequest,
): EtcdRestore => ({
  apiVersion: API_VERSION,
  kind: 'EtcdRestore',
  metadata: { name, namespace, ...(age === undefined ? {} : { annotations: { [AGE_ANNOTATION]: age } }) },
  spec: { clusterRef: { name: cluster }, source, clusterID, acceptDataLoss: true },
});

/** Why the cluster cannot be restored now. In these cases the operator would also reject the restore or wait. */
const findClusterBlocker = (name: string, quorum: EtcdQuorum | undefined, kubectl: Kubectl): Refusal | undefined => {
  const { phase, clusterID } = quorum?.status ?? {};
  if (clusterID === undefined) return [`${name} has not bootstrapped yet, so it has no data to replace.`];
  if (phase === 'QuorumLost')
    return [
      `${name} has lost quorum, so it needs a recovery instead of a restore.`,
      ...startRecovery({ cluster: name, serving: false }, kubectl),
    ];
  if (quorum?.spec.medium === 'Memory')
    return [
      `${name} is an in-memory cluster, so it has no volume to restore to. Create a new EtcdCluster with the snapshot or archive in spec.bootstrap.restore.`,
    ];
  if (phase === 'Paused') return [`${name} is paused. Raise spec.replicas first.`];
  return undefined;
};

const findSnapshotBlocker = (snapshot: EtcdSnapshot): Refusal | undefined => {
  const { metadata, status } = snapshot;
  if (status?.phase !== 'Complete') return [`Snapshot ${metadata.name} is not complete, so it cannot be restored.`];
  return status.proof?.result === 'Failed'
    ? [`Snapshot ${metadata.name} failed its restore test. ${status.proof.reason}: ${status.proof.message ?? ''}`]
    : undefined;
};

const repeatWarning = (restores: readonly EtcdRestore[], source: Source, { name, now }: ClusterRef): string[] => {
  const last = restores
    .filter(replacesAllData)
    .filter(isForCluster(name))
    .filter(
      ({ spec, status }) => describeSource(spec.source) === describeSource(source) && status?.phase === 'Complete',
    )
    .map(({ status }) => status?.completionTime ?? '')
    .toSorted()
    .at(-1);
  return last === undefined
    ? []
    : [
        `${name} was already restored from ${source.archive === undefined ? 'this snapshot' : describeSource(source)} ${since(now, last)} ago. Restoring it again would lose everything written since.`,
      ];
};

const WITHOUT_HASH =
  "A copy of member/snap/db may lack the member's last writes, and without a hash, damage to it can go undetected.";

const LATEST_UNDOES_NOTHING =
  'The last archived revision includes any mistaken writes. To undo one, specify a time or revision before it.';

export type RestoreRequest = {
  /** The name of an EtcdSnapshot or the URI of a file or, with a target, of an archive. */
  readonly snapshot: string | undefined;
  readonly target: ArchiveTarget | undefined;
  /** The value of `--at`, if it is relative. */
  readonly age: string | undefined;
  readonly skipHashCheck: boolean;
  /** If unset, a file is taken as it is, and an archive is decrypted if the destination is encrypted. */
  readonly decrypt: boolean | undefined;
  readonly store: StoreListing | undefined;
  readonly restores: readonly EtcdRestore[];
  /** The cluster's current revision, if a member could be queried. */
  readonly revision: string | undefined;
  /** The name for the new EtcdRestore. */
  readonly restoreName: string;
  readonly keptBy: string | undefined;
};

const isSameRequest = (
  { metadata, spec: { source } }: EtcdRestore,
  { snapshot, target, age }: RestoreRequest,
): boolean => {
  const isSameAge = age !== undefined && metadata.annotations?.[AGE_ANNOTATION] === age;
  return (
    describeLocation(source) === snapshot &&
    equalJson(source.archive, isSameAge ? { ...target, time: source.archive?.time } : target)
  );
};

const toChoice = ({ quorum, now }: ClusterRef, snapshot: EtcdSnapshot, revision: string | undefined): Choice => ({
  snapshot: snapshot.metadata.name ?? '',
  ...omitUndefined({ takenAt: snapshot.status?.completionTime, revision: snapshot.status?.revision }),
  loses: describeLoss(snapshot, ifKnown(quorum)?.status ?? {}, revision, now),
});

const listSources = (
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  { revision, store }: RestoreRequest,
  kubectl: Kubectl,
): ClusterRestore => {
  const { name } = observed;
  const { missingSnapshots = [], histories = [] } = contentsOf(store) ?? {};
  const choices = snapshots
    .filter((snapshot) => snapshot.spec.clusterRef.name === name && findSnapshotBlocker(snapshot) === undefined)
    .filter(({ metadata }) => !missingSnapshots.includes(metadata.name ?? ''))
    .filter((snapshot) => !lacksKey(snapshot, observed, store))
    .map((snapshot) => toChoice(observed, snapshot, revision))
    .toSorted((a, b) => (b.takenAt ?? '').localeCompare(a.takenAt ?? ''));
  const decrypt = backupDestination(observed)?.encryption === undefined ? '' : ' --decrypt';
  const actions = [
    ...(choices.length === 0
      ? []
      : [{ purpose: 'restore a snapshot', command: kubectl(`etcd restore ${name} SNAPSHOT`) }]),
    ...(histories.some((history) => history.snapshots.length > 0)
      ? [{ purpose: 'restore any snapshot in the store', command: kubectl(`etcd restore ${name} URI${decrypt}`) }]
      : []),
    ...suggestTargets(observed, store, kubectl),
  ];
  const none = `${name} has no ${store === undefined ? 'snapshot' : 'EtcdSnapshot'} that can be restored.`;
  const says = actions.length === 0 ? none : 'Nothing was changed.';
  const windows = observedArchive(observed) && (storedWindows(observed, store) ?? knownWindows(observed));
  return {
    ...buildReport(observed, 'Refused', says, ...actions),
    ...omitUndefined({ revision, windows, store }),
    choices,
  };
};

export type SourceRequest = Pick<RestoreRequest, 'snapshot' | 'target' | 'skipHashCheck' | 'decrypt'> &
  Partial<Pick<RestoreRequest, 'store' | 'revision'>>;

type Selection =
  { readonly source: Source; readonly loses: string; readonly choice?: Choice } | { readonly refusal: Refusal };

const selectSnapshot = (
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  { snapshot: wanted = '', skipHashCheck, decrypt, revision }: SourceRequest,
  kubectl: Kubectl,
): Selection => {
  if (isFileURI(wanted)) {
    const destination = destinationOfURI(wanted, observed);
    const file = parseFileURI(wanted, destination);
    if ('refusal' in file) return file;
    const encryption = decrypt ? destination?.encryption : undefined;
    if (decrypt && encryption === undefined)
      return {
        refusal: [`--decrypt needs the keys in spec.backup.destination.encryption, which ${observed.name} lacks.`],
      };
    const loses = 'everything that is not in this file (amount unknown)';
    const source = { ...file.source, ...omitUndefined({ encryption }), ...(skipHashCheck ? { skipHashCheck } : {}) };
    return { source, loses, choice: { snapshot: wanted, loses } };
  }
  if (skipHashCheck)
    return { refusal: ['--skip-hash-check applies only to a file, because every EtcdSnapshot has a hash.'] };
  const chosen = snapshots.find(({ metadata }) => metadata.name === wanted);
  if (chosen === undefined) {
    const see = { purpose: 'list the available snapshots', command: kubectl(`etcd restore ${observed.name}`) };
    return { refusal: [`There is no EtcdSnapshot ${wanted}.`, see] };
  }
  const refusal = findSnapshotBlocker(chosen);
  if (refusal !== undefined) return { refusal };
  const choice = toChoice(observed, chosen, revision);
  return { source: { snapshotRef: { name: wanted } }, loses: choice.loses, choice };
};

const suspensionWarning = (observed: ObservedCluster): string[] => {
  if (!isArchiveSuspended(observed)) return [];
  const end = knownWindows(observed).at(-1);
  const reach = end === undefined ? '' : `The archive was last seen at revision ${end.toRevision}. `;
  return [`${reach}${ARCHIVING_SUSPENDED} To keep a copy of them, take a snapshot first.`];
};

const selectArchive = (
  observed: ObservedCluster,
  archive: ArchiveTarget,
  { snapshot: uri, revision, store, decrypt = true }: SourceRequest,
  kubectl: Kubectl,
): Selection => {
  if (uri === undefined) {
    const refusal = findTargetBlocker(observed, archive, store, kubectl);
    return refusal === undefined
      ? { source: { archive }, loses: describeTargetLoss(observed, archive, revision) }
      : { refusal };
  }
  const backup = destinationOfURI(uri, observed, observed.schedule && ifKnown(observed.schedule)?.spec.destination);
  const directory = parseFileURI(uri, backup);
  if ('refusal' in directory) return directory;
  return {
    source: {
      ...directory.source,
      ...omitUndefined({ encryption: decrypt ? backup?.encryption : undefined }),
      archive,
    },
    loses: 'everything that is not in this archive at that point (amount unknown)',
  };
};

export const selectSource = (
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  request: SourceRequest,
  kubectl: Kubectl,
): Selection =>
  request.target === undefined
    ? selectSnapshot(observed, snapshots, request, kubectl)
    : selectArchive(observed, request.target, request, kubectl);

/**
 * What a restore would do, or why it is refused. `snapshots` are all those in the namespace, including other clusters'.
 */
export const planRestore = (
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  request: RestoreRequest,
  kubectl: Kubectl,
): ClusterRestore => {
  const { name } = observed;
  const { snapshot, target, skipHashCheck, restores, revision, keptBy, store } = request;
  const hasSource = snapshot !== undefined || target !== undefined;
  const open = findActiveRestore(restores, name);
  if (open !== undefined) {
    if (!hasSource || isSameRequest(open, request)) return followRestore(observed, open, kubectl);
    const other = `${name} is already being restored, from ${describeSource(open.spec.source) ?? 'a store'}.`;
    return buildReport(observed, 'Refused', other, {
      purpose: 'watch its progress',
      command: kubectl(`etcd restore ${name}`),
    });
  }
  const quorum = ifKnown(observed.quorum);
  const clusterID = quorum?.status?.clusterID;
  const refusal = findClusterBlocker(name, quorum, kubectl);
  const refuse = (why: Refusal): ClusterRestore => ({
    ...buildReport(observed, 'Refused', ...why),
    ...omitUndefined({ store }),
  });
  if (quorum === undefined && observed.etcdCluster.known && observed.etcdCluster.value === undefined)
    return refuse([`Namespace ${observed.namespace} has no EtcdCluster ${name}. Nothing was changed.`]);
  if (clusterID === undefined && contentsOf(store) !== undefined)
    return refuse([`Nothing was changed. ${name} has not bootstrapped yet, so its spec chooses its data.`]);
  if (refusal !== undefined || clusterID === undefined) return refuse(refusal ?? ['']);
  if (!hasSource) return listSources(observed, snapshots, request, kubectl);
  const selection = selectSource(observed, snapshots, request, kubectl);
  if ('refusal' in selection) return refuse(selection.refusal);
  const { source, loses, choice } = selection;
  // The end of the current history is a different point each time.
  const isMoving = target?.latest === true && target.clusterID === undefined;
  return {
    ...buildReport(observed, 'Ready', `${name} would lose ${loses}.`),
    ...omitUndefined({ revision }),
    loses,
    choices: choice === undefined ? [] : [choice],
    remarks: [
      ...(target !== undefined && snapshot === undefined ? suspensionWarning(observed) : []),
      ...(isMoving ? [LATEST_UNDOES_NOTHING] : repeatWarning(restores, source, observed)),
      ...(skipHashCheck ? [WITHOUT_HASH] : []),
      ...clientAdvice(observed),
      ...(keptBy === undefined
        ? []
        : [
            `${keptBy} manages the EtcdCluster, but the restore is a separate object, so its manifest need not change.`,
          ]),
    ],
    manifest: buildRestore(observed, source, clusterID, request),
  };
};
