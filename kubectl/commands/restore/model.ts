/**
 * Makes what `restore` answers: what a running cluster would lose by going back to a snapshot, and how far a restore is. All of it
 * is read from the cluster, so a person can leave, and another person can go on.
 */
import type { EtcdQuorum, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import { type Action, type Kubectl, recovery } from '../../advice/actions.ts';
import type { Refusal, Stage, Staged } from '../../advice/progress.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { since } from '../../util/terminal.ts';

export type Choice = {
  readonly snapshot: string;
  readonly takenAt?: string;
  readonly revision?: string;
  /** What the cluster would lose by going back to it. */
  readonly loses: string;
};

export type ClusterRestore = Staged & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterRestore';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /** The last revision of the running cluster. Absent if no member could be asked. */
  readonly revision?: string;
  /** The snapshots that can be restored, the newest first. Only the one that the person named, if there is one. */
  readonly choices: readonly Choice[];
  /** What the person should know besides. */
  readonly remarks: readonly string[];
  /** The object that asks the operator for the restore. */
  readonly manifest?: EtcdRestore;
  /** The phase of the EtcdRestore. */
  readonly phase?: string;
};

/** The highest revision that a member tells. etcdctl writes one header for each. */
export const lastRevision = (answer: string | undefined): string | undefined => {
  const found = [...(answer ?? '').matchAll(/"revision":\s*(\d{1,19})\b/g)].map(([, digits = '0']) => BigInt(digits));
  return found.toSorted((a, b) => Number(b - a))[0]?.toString();
};

/** A cluster has another ID after each restore and each recovery. */
const formerIDs = ({ pastRestores = [], recovered = [] }: EtcdQuorumStatus): (string | undefined)[] =>
  [...pastRestores, ...recovered].map(({ lostClusterID }) => lostClusterID);

const lossBy = (
  { status = {} }: EtcdSnapshot,
  quorum: EtcdQuorumStatus,
  last: string | undefined,
  now: number,
): string => {
  const { revision, completionTime, startTime } = status;
  // Writes during the snapshot may be missing in it.
  const recent = `what was written in the last ${since(now, startTime ?? completionTime) ?? 'time that is not known'}`;
  if (status.clusterID !== quorum.clusterID) {
    return formerIDs(quorum).includes(status.clusterID)
      ? `${recent}, and the cluster was restored or recovered in that time`
      : `all of its own data: the snapshot is of another cluster, ${status.clusterID ?? 'which is not known'}`;
  }
  if (revision === undefined || last === undefined) return `${recent}; it is not known how much that is`;
  const first = BigInt(revision) + 1n;
  if (BigInt(last) < first) return 'nothing: no key was written since';
  return `${BigInt(last) === first ? `revision ${last}` : `revisions ${first} to ${last}`}, ${recent}`;
};

const isOver = ({ status }: EtcdRestore): boolean => status?.phase === 'Complete' || status?.phase === 'Failed';

const ofCluster =
  (name: string) =>
  ({ spec }: EtcdRestore): boolean =>
    spec.clusterRef.name === name;

/** The restore that is under way, if there is one. */
export const openRestore = (restores: readonly EtcdRestore[], cluster: string): EtcdRestore | undefined =>
  restores.filter(ofCluster(cluster)).find((one) => !isOver(one));

/** What each phase means for clients. The message of the condition repeats that, unless the restore is held up. */
const PHASES: Readonly<Record<string, string>> = {
  Pending: 'The restore has not begun. Clients are served',
  Verifying: 'Step 1 of 3: the operator checks the snapshot on a new volume. Clients are served',
  Switching: 'Step 2 of 3: the operator replaces the data. Clients are not served for some seconds',
  Joining: 'Step 3 of 3: clients are served with the restored data. The other members join',
};
const USUAL = new Set<string>(['RestoreVerifying', 'Restoring', 'RestoreWaiting'] satisfies Reason[]);

type About = Pick<ObservedCluster, 'name' | 'namespace' | 'now'>;

const reportOn = (
  { name, namespace, now }: About,
  stage: Stage,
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

/** How far a restore is. */
export const followRestore = (about: About, restore: EtcdRestore, kubectl: Kubectl): ClusterRestore => {
  const { metadata, status = {} } = restore;
  const { phase = 'Pending', conditions = [], lost } = status;
  const { reason = '', message = '' } = conditions.find(({ type }) => type === 'Ready') ?? {};
  const command = kubectl(`delete etcdrestore ${metadata.name}`);
  const rest = { manifest: restore, phase };
  if (phase === 'Complete') {
    const says = `${about.name} serves the restored data. Lost: ${lost ?? 'not known'}. The replaced data is still on its volumes.`;
    const purpose = 'once you are sure that you do not need it any more, delete it';
    return { ...reportOn(about, 'Done', says, { purpose, command }), ...rest };
  }
  if (phase === 'Failed') {
    return {
      ...reportOn(about, 'Failed', `The restore has failed, and ${about.name} has its own data. ${reason}: ${message}`),
      ...rest,
    };
  }
  const heldUp = reason === '' || USUAL.has(reason) ? '' : ` ${reason}: ${message}.`;
  const back = phase === 'Verifying' ? [{ purpose: 'to stop this and keep the present data', command }] : [];
  return { ...reportOn(about, 'Running', `${PHASES[phase] ?? phase}.${heldUp}`, ...back), ...rest };
};

const manifestOf = (
  { name: cluster, namespace }: About,
  snapshot: string,
  clusterID: string,
  name: string,
): EtcdRestore => ({
  apiVersion: API_VERSION,
  kind: 'EtcdRestore',
  metadata: { name, namespace },
  spec: { clusterRef: { name: cluster }, source: { snapshotRef: { name: snapshot } }, clusterID, acceptDataLoss: true },
});

/** Why the cluster cannot go back now. The operator would refuse the same, or wait for it. */
const hindrance = (name: string, quorum: EtcdQuorum | undefined, kubectl: Kubectl): Refusal | undefined => {
  const { phase, clusterID } = quorum?.status ?? {};
  if (clusterID === undefined) return [`${name} has not formed yet, so it has no data to replace.`];
  if (phase === 'QuorumLost')
    return [
      `${name} has lost its quorum, and needs another way back.`,
      ...recovery({ cluster: name, serving: false }, kubectl),
    ];
  if (phase === 'Paused') return [`${name} is paused. Raise spec.replicas first.`];
  return undefined;
};

const hindranceBy = (snapshot: EtcdSnapshot): Refusal | undefined => {
  const { metadata, status } = snapshot;
  if (status?.phase !== 'Complete') return [`Snapshot ${metadata.name} is not complete, so it cannot be restored.`];
  return status.proof?.result === 'Failed'
    ? [`Snapshot ${metadata.name} has failed its proof. ${status.proof.reason}: ${status.proof.message ?? ''}`]
    : undefined;
};

const lastTo = (restores: readonly EtcdRestore[], snapshot: string, { name, now }: About): string[] => {
  const last = restores
    .filter(ofCluster(name))
    .filter(({ spec, status }) => spec.source.snapshotRef?.name === snapshot && status?.phase === 'Complete')
    .map(({ status }) => status?.completionTime ?? '')
    .toSorted()
    .at(-1);
  return last === undefined
    ? []
    : [
        `${name} went back to this snapshot ${since(now, last)} ago already. Once more would lose what was written since then.`,
      ];
};

type Wish = {
  /** Name of the snapshot. Absent: the person wants to see which there are. */
  readonly snapshot: string | undefined;
  readonly restores: readonly EtcdRestore[];
  /** The last revision of the cluster, if a member could be asked. */
  readonly revision: string | undefined;
  /** For the new EtcdRestore. */
  readonly restoreName: string;
  readonly keptBy: string | undefined;
};

/** What a restore would do, or why there is none. `snapshots` are those of this namespace: one may be of another cluster. */
export const planRestore = (
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  { snapshot: wanted, restores, revision, restoreName, keptBy }: Wish,
  kubectl: Kubectl,
): ClusterRestore => {
  const { name, now } = observed;
  const open = openRestore(restores, name);
  if (open !== undefined) {
    const { snapshotRef } = open.spec.source;
    if (wanted === undefined || snapshotRef?.name === wanted) return followRestore(observed, open, kubectl);
    const other = `${name} is already being restored, from ${snapshotRef?.name ?? 'a store'}.`;
    return reportOn(observed, 'Refused', other, { purpose: 'follow that', command: kubectl(`etcd restore ${name}`) });
  }
  const quorum = ifKnown(observed.quorum);
  const clusterID = quorum?.status?.clusterID;
  const choiceOf = (one: EtcdSnapshot): Choice => ({
    snapshot: one.metadata.name ?? '',
    ...present({ takenAt: one.status?.completionTime, revision: one.status?.revision }),
    loses: lossBy(one, quorum?.status ?? {}, revision, now),
  });
  const refusal = hindrance(name, quorum, kubectl);
  if (refusal !== undefined || clusterID === undefined) return reportOn(observed, 'Refused', ...(refusal ?? ['']));
  if (wanted === undefined) {
    const choices = snapshots
      .filter((one) => one.spec.clusterRef.name === name && hindranceBy(one) === undefined)
      .map(choiceOf)
      .toSorted((a, b) => (b.takenAt ?? '').localeCompare(a.takenAt ?? ''));
    const says: Refusal =
      choices.length === 0
        ? [`${name} has no snapshot that can be restored.`]
        : [
            'Nothing was changed.',
            { purpose: 'go back to one of them', command: kubectl(`etcd restore ${name} SNAPSHOT`) },
          ];
    return { ...reportOn(observed, 'Refused', ...says), ...present({ revision }), choices };
  }
  const chosen = snapshots.find(({ metadata }) => metadata.name === wanted);
  if (chosen === undefined) {
    const see = { purpose: 'see which there are', command: kubectl(`etcd restore ${name}`) };
    return reportOn(observed, 'Refused', `There is no EtcdSnapshot ${wanted}.`, see);
  }
  const unfit = hindranceBy(chosen);
  if (unfit !== undefined) return reportOn(observed, 'Refused', ...unfit);
  const choice = choiceOf(chosen);
  return {
    ...reportOn(observed, 'Ready', `${name} would lose ${choice.loses}.`),
    ...present({ revision }),
    choices: [choice],
    remarks: [
      ...lastTo(restores, wanted, observed),
      ...(keptBy === undefined
        ? []
        : [`${keptBy} keeps the claim. The restore is an object of its own, so nothing has to change in Git.`]),
    ],
    manifest: manifestOf(observed, wanted, clusterID, restoreName),
  };
};
