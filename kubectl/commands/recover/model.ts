/**
 * Builds the result of `recover`: the progress of a recovery from quorum loss. All state is read from the cluster, so
 * the user can exit at any point and anyone can resume.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { revisionRange } from '../../../api/util/revision-range.ts';
import { type Kubectl, patchSpec, type Suggestion } from '../../advice/actions.ts';
import type { ClusterExplanation, MemberProblem } from '../../advice/explain.ts';
import type { RecoveryChoice } from '../../cluster/details.ts';
import type { Cause, State } from '../../cluster/health.ts';
import type { NotShown, ObservedCluster } from '../../cluster/observed.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { membersToWaitFor, unresponsiveMembers } from '../../cluster/unreachable.ts';

/**
 * - `NotLost`: the cluster has quorum and no recovery is in progress.
 * - `Returning`: the members may still come back, so the operator offers no recovery yet.
 * - `Undecided`: the operator offers recovery options, also if the chosen one has failed.
 * - `Consented`: the user has confirmed one, but it has not started.
 * - `Recovering`: the operator is building a new cluster.
 * - `Joining`: the data is available again, and members are still being added.
 */
export type RecoveryStage = 'NotLost' | 'Returning' | 'Undecided' | 'Consented' | 'Recovering' | 'Joining';

/** A source that the cluster could be recovered from. */
export type RecoverySource = {
  readonly kind: 'Member' | 'Snapshot' | 'Archive';
  readonly name: string;
  /** Absent if the member did not report it. For the archive, a lower bound. */
  readonly revision?: string;
  readonly takenAt?: string;
  /** What recovering from it would lose, or why it is unusable. */
  readonly loses: string;
};

export type ClusterRecovery = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterRecovery';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  readonly state: State;
  readonly sentence: string;
  readonly stage: RecoveryStage;
  readonly waitsFor?: Cause;
  readonly runtimeProblem?: string;
  /** The members that are not serving, and the actions that may bring them back. */
  readonly troubles: readonly MemberProblem[];
  readonly actions: readonly Suggestion[];
  /** Highest revision first. */
  readonly data: readonly RecoverySource[];
  /** The recovery options, best first. */
  readonly consents: readonly RecoveryChoice[];
  readonly keptBy?: string;
  /**
   * Members that are running but unresponsive while the operator offers only a snapshot. They may have more data and
   * respond a moment later, so the user has to name the snapshot explicitly.
   */
  readonly unheard: readonly string[];
  /** The ID of the cluster that would be abandoned. */
  readonly clusterID?: string;
  /** What the operator is doing now. */
  readonly progress?: string;
  /** What the last recovery lost. */
  readonly lost?: string;
  readonly notShown: readonly NotShown[];
};

/** The steps of the RecoverQuorum operation, as described in docs/runbooks/quorum-loss.md. */
const STEPS: Readonly<Record<string, string>> = {
  filling: 'is restoring the backup to a new volume and verifying it; the old cluster is untouched',
  fencing: 'is terminating every Pod of the old cluster and waiting until each is confirmed stopped',
  seeding: "is copying the survivor's data to a new volume and verifying it",
  starting: 'is starting the new member with the restored data',
};

const RECOVERY = 'RecoverQuorum';

/**
 * Describes what recovering to `revision` would lose. The operator does not record every revision, so `last` is a lower
 * bound.
 */
const describeLoss = (revision: string, last: string | undefined): string => {
  if (last === undefined) return `everything after revision ${revision} (amount unknown)`;
  return BigInt(last) > BigInt(revision)
    ? `${revisionRange(BigInt(revision) + 1n, last)}, and any later ones`
    : `only writes after revision ${revision} (none were observed)`;
};

/** The archiver may have stored more since it was last observed, and a recovery uses all of it. */
const archiveSource = (
  { revision, time }: NonNullable<EtcdQuorumStatus['archive']>,
  last: string | undefined,
): RecoverySource & { readonly revision: string } => ({
  kind: 'Archive',
  name: 'archive',
  revision,
  takenAt: time,
  loses: `at worst ${describeLoss(revision, last)}`,
});

const listSources = (
  { survivors = [], snapshots = [], archive, loss }: Partial<EtcdQuorumStatus>,
  unresponsive: readonly string[],
): RecoverySource[] => [
  ...unresponsive.map((name) => ({
    kind: 'Member' as const,
    name,
    loses: 'unknown: it is running but not responding, and may have the most data',
  })),
  // The revision in a copied volume's annotation is only a lower bound.
  ...survivors
    .filter(({ source }) => source === 'volume')
    .map(({ member }) => ({ kind: 'Member' as const, name: member, loses: 'writes after this volume was backed up' })),
  ...[
    ...survivors
      .filter(({ source }) => source !== 'volume')
      .map(({ member, revision, learner }) => ({
        kind: 'Member' as const,
        name: member,
        revision,
        loses: learner ? 'unusable for recovery: it is a learner' : describeLoss(revision, loss?.lastRevision),
      })),
    ...(archive === undefined ? [] : [archiveSource(archive, loss?.lastRevision)]),
    ...snapshots.map(({ name, revision, takenAt }) => ({
      kind: 'Snapshot' as const,
      name,
      revision,
      loses: describeLoss(revision, loss?.lastRevision),
      ...omitUndefined({ takenAt }),
    })),
  ].sort((a, b) => Number(BigInt(b.revision) - BigInt(a.revision))),
];

/** The reason that the operator reports when it rejects spec.recovery. */
const REFUSED: Reason = 'RecoveryRefused';

/** The reasons with which the operator asks for another option than the chosen one. */
export const CHOICE_FAILED: readonly string[] = [REFUSED, 'SeedingFailed'] satisfies Reason[];

const recoveryStage = (observed: ObservedCluster, { state, waitsFor, consents }: ClusterExplanation): RecoveryStage => {
  const { phase, operation, clusterID, recovered = [] } = ifKnown(observed.quorum)?.status ?? {};
  const needsDecision = consents.length > 0 || waitsFor?.reason === REFUSED;
  if (operation?.kind === RECOVERY) return needsDecision ? 'Undecided' : 'Recovering';
  if (phase === 'QuorumLost') {
    const confirmation = ifKnown(observed.etcdCluster)?.spec.recovery;
    const isConfirmed = confirmation?.acceptDataLoss === true && confirmation.clusterID === clusterID;
    if (isConfirmed && waitsFor?.reason !== REFUSED) return 'Consented';
    return needsDecision ? 'Undecided' : 'Returning';
  }
  const last = recovered.at(-1);
  const isComplete = last === undefined || last.verifiedAt !== undefined || last.clusterID !== clusterID;
  return isComplete || state === 'Healthy' ? 'NotLost' : 'Joining';
};

const describeProgress = (
  stage: RecoveryStage,
  { operation, members }: Partial<EtcdQuorumStatus>,
  waitsFor: Cause | undefined,
): string | undefined => {
  if (stage === 'Consented') return 'The recovery is confirmed in the spec, and the operator will start it shortly';
  if (stage === 'Joining')
    return `The data is available again. The operator is adding the other members: ${members} serving`;
  if (stage !== 'Recovering') return undefined;
  const step = operation?.step ?? '';
  const activity = STEPS[step] ?? `is at step ${step}`;
  // `Recovering` only repeats the step, whereas any other reason explains what is blocking it.
  const isBlocked = waitsFor !== undefined && !['Recovering', 'QuorumLost'].includes(waitsFor.reason);
  return `The operator ${activity}${isBlocked ? `. ${waitsFor.reason}: ${waitsFor.message}` : ''}`;
};

/** A confirmation that predates the quorum loss is ignored, and must be removed before a new one is accepted. */
const removeConfirmation = patchSpec(
  'correctRecovery',
  'remove the old spec.recovery, which does not apply to this quorum loss, then run this command again',
  { recovery: null },
);

/** `explain` recommends `recover`, which would be circular here. */
const isNotRecoverCommand = ({ id }: Suggestion): boolean => id !== 'recover';

export const buildRecovery = (
  observed: ObservedCluster,
  explanation: ClusterExplanation,
  kubectl: Kubectl,
): ClusterRecovery => {
  const { name, namespace, at, state, sentence, waitsFor, runtimeProblem, troubles, keptBy, notShown } = explanation;
  const status = ifKnown(observed.quorum)?.status ?? {};
  const stage = recoveryStage(observed, explanation);
  const isOpen = stage === 'Undecided' || stage === 'Returning';
  const unresponsive = isOpen ? unresponsiveMembers(observed, troubles) : [];
  const consents = stage === 'Undecided' ? explanation.consents : [];
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterRecovery',
    name,
    namespace,
    at,
    state,
    sentence,
    stage,
    ...omitUndefined({ waitsFor, runtimeProblem }),
    troubles: isOpen ? troubles : [],
    actions: isOpen
      ? [
          ...(status.loss?.priorConsent === undefined
            ? []
            : removeConfirmation({ cluster: name, serving: false }, kubectl)),
          ...explanation.actions.filter(isNotRecoverCommand),
        ]
      : [],
    data: isOpen ? listSources(status, unresponsive) : [],
    consents,
    unheard: membersToWaitFor(observed, troubles, consents),
    ...omitUndefined({
      keptBy,
      clusterID: status.clusterID,
      progress: describeProgress(stage, status, waitsFor),
      lost: stage === 'NotLost' || stage === 'Joining' ? status.recovered?.at(-1)?.lost?.message : undefined,
    }),
    notShown,
  };
};
