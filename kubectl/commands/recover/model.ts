/**
 * Makes what `recover` answers: how far a cluster is on its way back from a lost quorum. All of it is read from the cluster, so a
 * person can leave at any point, and another person can go on.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import type { ClusterExplanation, Trouble } from '../../advice/explain.ts';
import type { Consent } from '../../cluster/details.ts';
import type { Cause, State } from '../../cluster/health.ts';
import type { NotShown, ObservedCluster } from '../../cluster/observed.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { silentMembers, unheardMembers } from '../../cluster/unreachable.ts';

/**
 * `NotLost`: there is a quorum, and no recovery to finish. `Returning`: the members may come back by themselves, so the operator does
 * not offer to give data up. `Undecided`: it offers that. `Consented`: it has not begun yet. `Recovering`: it makes a new cluster.
 * `Joining`: the data is there again, and members are still added.
 */
export type RecoveryStage = 'NotLost' | 'Returning' | 'Undecided' | 'Consented' | 'Recovering' | 'Joining';

/** Data with which the cluster can continue. */
export type DataLeft = {
  readonly kind: 'Member' | 'Snapshot';
  readonly name: string;
  /** Absent if the member did not say it. */
  readonly revision?: string;
  readonly takenAt?: string;
  /** What would be lost by continuing with it, or why that is not possible. */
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
  /** Members that do not serve, and what may bring them back. */
  readonly troubles: readonly Trouble[];
  readonly actions: readonly Action[];
  /** The data that goes furthest comes first. */
  readonly data: readonly DataLeft[];
  /** Ways to go on that give data up, the best first. */
  readonly consents: readonly Consent[];
  readonly keptBy?: string;
  /**
   * Members that run and do not answer, although the operator offers only a snapshot. They may have more data, and a slow member
   * answers a moment later. So a person has to name the snapshot.
   */
  readonly unheard: readonly string[];
  /** ID of the cluster that would be given up. */
  readonly clusterID?: string;
  /** What the operator does now. */
  readonly progress?: string;
  /** What was lost by the last recovery. */
  readonly lost?: string;
  readonly notShown: readonly NotShown[];
};

/** Steps of the operation RecoverQuorum, as docs/runbooks/quorum-loss.md has them. */
const STEPS: Readonly<Record<string, string>> = {
  filling: 'restores the snapshot onto a new volume and checks it; the lost cluster is not touched',
  fencing: 'ends every Pod of the lost cluster, and waits for proof that each has ended',
  seeding: "copies the survivor's data to a new volume, and checks it",
  starting: 'starts the new member on the restored data',
};

const RECOVERY = 'RecoverQuorum';

/** What is lost by continuing with data up to `revision`. The operator does not write each revision down. */
const lossAfter = (revision: string, last: string | undefined): string => {
  if (last === undefined) return `all after revision ${revision}; it is not known how much that is`;
  return BigInt(last) > BigInt(revision)
    ? `revisions ${BigInt(revision) + 1n} to ${last}, and any later ones`
    : `only writes after revision ${revision}, and the operator knows of none`;
};

const dataIn = (
  { survivors = [], snapshots = [], loss }: Partial<EtcdQuorumStatus>,
  silent: readonly string[],
): DataLeft[] => [
  ...silent.map((name) => ({
    kind: 'Member' as const,
    name,
    loses: 'not known: it runs and does not answer now. It may have the most data',
  })),
  // The revision noted on a copied volume is only a lower bound.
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
        loses: learner
          ? 'the cluster cannot continue with it: it is a learner'
          : lossAfter(revision, loss?.lastRevision),
      })),
    ...snapshots.map(({ name, revision, takenAt }) => ({
      kind: 'Snapshot' as const,
      name,
      revision,
      loses: lossAfter(revision, loss?.lastRevision),
      ...present({ takenAt }),
    })),
  ].sort((a, b) => Number(BigInt(b.revision) - BigInt(a.revision))),
];

/** The operator cannot follow a consent. */
export const REFUSED: Reason = 'RecoveryRefused';

const stageOf = (observed: ObservedCluster, { state, waitsFor, consents }: ClusterExplanation): RecoveryStage => {
  const { phase, operation, clusterID, recovered = [] } = ifKnown(observed.quorum)?.status ?? {};
  if (operation?.kind === RECOVERY) return 'Recovering';
  if (phase === 'QuorumLost') {
    const consent = ifKnown(observed.etcdCluster)?.spec.recovery;
    const isGiven = consent?.acceptDataLoss === true && consent.clusterID === clusterID;
    if (isGiven && waitsFor?.reason !== REFUSED) return 'Consented';
    return consents.length > 0 || waitsFor?.reason === REFUSED ? 'Undecided' : 'Returning';
  }
  const last = recovered.at(-1);
  const isWhole = last === undefined || last.verifiedAt !== undefined || last.clusterID !== clusterID;
  return isWhole || state === 'Healthy' ? 'NotLost' : 'Joining';
};

const progressOf = (
  stage: RecoveryStage,
  { operation, members }: Partial<EtcdQuorumStatus>,
  waitsFor: Cause | undefined,
): string | undefined => {
  if (stage === 'Consented') return 'The consent is in the claim. The operator begins in a moment';
  if (stage === 'Joining')
    return `The cluster has its data again. The operator adds the other members: ${members} serve`;
  if (stage !== 'Recovering') return undefined;
  const step = operation?.step ?? '';
  const does = STEPS[step] ?? `is at the step ${step}`;
  // `Recovering` only repeats the step. Any other reason says what holds it up.
  const isHeldUp = waitsFor !== undefined && !['Recovering', 'QuorumLost'].includes(waitsFor.reason);
  return `The operator ${does}${isHeldUp ? `. ${waitsFor.reason}: ${waitsFor.message}` : ''}`;
};

/** A consent that was there before the loss does not count. It has to go before another one does. */
const removal = ({ loss }: Partial<EtcdQuorumStatus>, name: string, kubectl: Kubectl): Action[] =>
  loss?.priorConsent === undefined
    ? []
    : [
        {
          purpose: 'remove the old consent from the claim, which does not count for this loss; then run this again',
          command: kubectl(`patch etcdcluster ${name} --type merge -p '{"spec":{"recovery":null}}'`),
        },
      ];

/** `explain` recommends `recover`. So here that line would send a person back to the same page. */
const isElsewhere = ({ command }: Action): boolean => !command.includes(' etcd recover ');

export const recoveryOf = (
  observed: ObservedCluster,
  explanation: ClusterExplanation,
  kubectl: Kubectl,
): ClusterRecovery => {
  const { name, namespace, at, state, sentence, waitsFor, runtimeProblem, troubles, keptBy, notShown } = explanation;
  const status = ifKnown(observed.quorum)?.status ?? {};
  const stage = stageOf(observed, explanation);
  const isOpen = stage === 'Undecided' || stage === 'Returning';
  const silent = isOpen ? silentMembers(observed, troubles) : [];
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
    ...present({ waitsFor, runtimeProblem }),
    troubles: isOpen ? troubles : [],
    actions: isOpen ? [...removal(status, name, kubectl), ...explanation.actions.filter(isElsewhere)] : [],
    data: isOpen ? dataIn(status, silent) : [],
    consents,
    unheard: unheardMembers(observed, troubles, consents),
    ...present({
      keptBy,
      clusterID: status.clusterID,
      progress: progressOf(stage, status, waitsFor),
      lost: stage === 'NotLost' || stage === 'Joining' ? status.recovered?.at(-1)?.lost?.message : undefined,
    }),
    notShown,
  };
};
