/**
 * Builds the result of `restore`: what a running cluster would lose by restoring a snapshot, and the progress of a
 * restore. All state is read from the cluster, so the user can exit and anyone can resume.
 */
import type { EtcdQuorum, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { passwordClientsAdvice } from '../../../api/password-clients.ts';
import type { Reason } from '../../../api/reasons.ts';
import { type Action, type Kubectl, startRecovery } from '../../advice/actions.ts';
import type { Refusal, TaskProgress, TaskStage } from '../../advice/progress.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { since } from '../../util/terminal.ts';
import { describeSource, isFileURI, parseFileURI, type Source } from './file-source.ts';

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
  return `${BigInt(last) === first ? `revision ${last}` : `revisions ${first} to ${last}`}, ${recent}`;
};

const isFinished = ({ status }: EtcdRestore): boolean => status?.phase === 'Complete' || status?.phase === 'Failed';

const isForCluster =
  (name: string) =>
  ({ spec }: EtcdRestore): boolean =>
    spec.clusterRef.name === name;

/** The restore in progress, if any. */
export const findActiveRestore = (restores: readonly EtcdRestore[], cluster: string): EtcdRestore | undefined =>
  restores.filter(isForCluster(cluster)).find((one) => !isFinished(one));

/** What each phase means for clients. The condition's message only repeats this unless the restore is blocked. */
const PHASES: Readonly<Record<string, string>> = {
  Pending: 'The restore has not started. The cluster is serving clients',
  Verifying: 'Step 1 of 3: verifying the snapshot on a new volume. The cluster is serving clients',
  Switching: 'Step 2 of 3: replacing the data. The cluster is unavailable for a few seconds',
  Joining: 'Step 3 of 3: adding the other members. The cluster is serving the restored data',
};
const PROGRESS_REASONS = new Set<string>(['RestoreVerifying', 'Restoring', 'RestoreWaiting'] satisfies Reason[]);

type ClusterRef = Pick<ObservedCluster, 'name' | 'namespace' | 'now' | 'quorum'>;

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

/** Reports the progress of a restore. */
export const followRestore = (cluster: ClusterRef, restore: EtcdRestore, kubectl: Kubectl): ClusterRestore => {
  const { metadata, status = {} } = restore;
  const { phase = 'Pending', conditions = [], lost } = status;
  const { reason = '', message = '' } = conditions.find(({ type }) => type === 'Ready') ?? {};
  const command = kubectl(`delete etcdrestore ${metadata.name}`);
  const rest = { manifest: restore, phase };
  if (phase === 'Complete') {
    const says = [
      `${cluster.name} is serving the restored data. Lost: ${lost ?? 'unknown'}.`,
      ...clientAdvice(cluster),
      'The replaced data is still on its volumes.',
    ].join(' ');
    const purpose = 'once you are sure that you no longer need it, delete it';
    return { ...buildReport(cluster, 'Done', says, { purpose, command }), ...rest };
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
  const blockedText = reason === '' || PROGRESS_REASONS.has(reason) ? '' : ` ${reason}: ${message}.`;
  const back = phase === 'Verifying' ? [{ purpose: 'to cancel the restore and keep the current data', command }] : [];
  return { ...buildReport(cluster, 'Running', `${PHASES[phase] ?? phase}.${blockedText}`, ...back), ...rest };
};

const buildRestore = (
  { name: cluster, namespace }: ClusterRef,
  source: Source,
  clusterID: string,
  name: string,
): EtcdRestore => ({
  apiVersion: API_VERSION,
  kind: 'EtcdRestore',
  metadata: { name, namespace },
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

const repeatWarning = (restores: readonly EtcdRestore[], snapshot: string, { name, now }: ClusterRef): string[] => {
  const last = restores
    .filter(isForCluster(name))
    .filter(({ spec, status }) => describeSource(spec.source) === snapshot && status?.phase === 'Complete')
    .map(({ status }) => status?.completionTime ?? '')
    .toSorted()
    .at(-1);
  return last === undefined
    ? []
    : [
        `${name} was already restored from this snapshot ${since(now, last)} ago. Restoring it again would lose everything written since.`,
      ];
};

const WITHOUT_HASH =
  "A copy of member/snap/db may lack the member's last writes, and without a hash, damage to it can go undetected.";

type RestoreRequest = {
  /** The name of an EtcdSnapshot or the URI of a file, or undefined to list the snapshots. */
  readonly snapshot: string | undefined;
  readonly skipHashCheck: boolean;
  readonly restores: readonly EtcdRestore[];
  /** The cluster's current revision, if a member could be queried. */
  readonly revision: string | undefined;
  /** The name for the new EtcdRestore. */
  readonly restoreName: string;
  readonly keptBy: string | undefined;
};

/**
 * What a restore would do, or why it is refused. `snapshots` are all those in the namespace, including other clusters'.
 */
export const planRestore = (
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  { snapshot: wanted, skipHashCheck, restores, revision, restoreName, keptBy }: RestoreRequest,
  kubectl: Kubectl,
): ClusterRestore => {
  const { name, now } = observed;
  const open = findActiveRestore(restores, name);
  if (open !== undefined) {
    const from = describeSource(open.spec.source);
    if (wanted === undefined || from === wanted) return followRestore(observed, open, kubectl);
    const other = `${name} is already being restored, from ${from ?? 'a store'}.`;
    return buildReport(observed, 'Refused', other, {
      purpose: 'watch its progress',
      command: kubectl(`etcd restore ${name}`),
    });
  }
  const quorum = ifKnown(observed.quorum);
  const clusterID = quorum?.status?.clusterID;
  const toChoice = (one: EtcdSnapshot): Choice => ({
    snapshot: one.metadata.name ?? '',
    ...omitUndefined({ takenAt: one.status?.completionTime, revision: one.status?.revision }),
    loses: describeLoss(one, quorum?.status ?? {}, revision, now),
  });
  const refusal = findClusterBlocker(name, quorum, kubectl);
  if (refusal !== undefined || clusterID === undefined) return buildReport(observed, 'Refused', ...(refusal ?? ['']));
  if (wanted === undefined) {
    const choices = snapshots
      .filter((one) => one.spec.clusterRef.name === name && findSnapshotBlocker(one) === undefined)
      .map(toChoice)
      .toSorted((a, b) => (b.takenAt ?? '').localeCompare(a.takenAt ?? ''));
    const says: Refusal =
      choices.length === 0
        ? [`${name} has no snapshot that can be restored.`]
        : [
            'Nothing was changed.',
            { purpose: 'restore one of them', command: kubectl(`etcd restore ${name} SNAPSHOT`) },
          ];
    return { ...buildReport(observed, 'Refused', ...says), ...omitUndefined({ revision }), choices };
  }
  const ready = (choice: Choice, source: Source): ClusterRestore => ({
    ...buildReport(observed, 'Ready', `${name} would lose ${choice.loses}.`),
    ...omitUndefined({ revision }),
    choices: [choice],
    remarks: [
      ...repeatWarning(restores, wanted, observed),
      ...(skipHashCheck ? [WITHOUT_HASH] : []),
      ...clientAdvice(observed),
      ...(keptBy === undefined
        ? []
        : [
            `${keptBy} manages the EtcdCluster, but the restore is a separate object, so nothing needs to change in Git.`,
          ]),
    ],
    manifest: buildRestore(observed, source, clusterID, restoreName),
  });
  if (isFileURI(wanted)) {
    const file = parseFileURI(wanted, ifKnown(observed.etcdCluster)?.spec.backup);
    if ('refusal' in file) return buildReport(observed, 'Refused', ...file.refusal);
    const choice = { snapshot: wanted, loses: 'everything that is not in this file (amount unknown)' };
    return ready(choice, { ...file.source, ...(skipHashCheck ? { skipHashCheck } : {}) });
  }
  if (skipHashCheck) {
    return buildReport(
      observed,
      'Refused',
      '--skip-hash-check applies only to a file, because every EtcdSnapshot has a hash.',
    );
  }
  const chosen = snapshots.find(({ metadata }) => metadata.name === wanted);
  if (chosen === undefined) {
    const see = { purpose: 'list the available snapshots', command: kubectl(`etcd restore ${name}`) };
    return buildReport(observed, 'Refused', `There is no EtcdSnapshot ${wanted}.`, see);
  }
  const snapshotBlocker = findSnapshotBlocker(chosen);
  if (snapshotBlocker !== undefined) return buildReport(observed, 'Refused', ...snapshotBlocker);
  return ready(toChoice(chosen), { snapshotRef: { name: wanted } });
};
