import type { PodDisruptionBudgetSpec } from 'kubernetes-types/policy/v1.js';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import {
  adoptedVoterSelector,
  LABELS,
  ROLE_DIVERTED,
  ROLE_UNVERIFIED,
  ROLE_VOTER,
  voterSelector,
} from '../../../api/names.ts';
import type { Rule } from '../cluster/rule.ts';
import { type ClusterState, type Listed, majority, type Slot, type Unlisted } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { metadataRecord } from '../rollout/state/template-metadata.ts';

export const budgetSpec = (
  cluster: string,
  status: EtcdQuorumStatus | undefined,
  minAvailable: number,
): PodDisruptionBudgetSpec => {
  const selector = status?.takingOver?.statefulSet === undefined ? voterSelector : adoptedVoterSelector;
  const { [LABELS.role]: _role, ...matchLabels } = selector(cluster);
  return {
    // Must be an integer. With a percentage or maxUnavailable, Kubernetes reads the expected number of Pods from their
    // controller's /scale subresource, which would have to count only voters.
    minAvailable,
    // A voter that restarts during a quorum loss cannot be verified until quorum returns, which may depend on it.
    selector: {
      matchLabels,
      matchExpressions: [{ key: LABELS.role, operator: 'In', values: [ROLE_VOTER, ROLE_UNVERIFIED, ROLE_DIVERTED] }],
    },
    // Without quorum no member is ready, so AlwaysAllow would let a drain evict all of them.
    unhealthyPodEvictionPolicy: 'IfHealthyBudget',
  };
};

/**
 * Some platforms refuse to upgrade nodes while a budget cannot be satisfied. The budget of a paused cluster is not
 * deleted, because its owner reference shows whether the cluster was orphaned.
 */
export const releaseBudget = ({ observed: { budget } }: ClusterState): Step | undefined =>
  budget === undefined || budget.deleting || (budget.minAvailable === 0 && budget.outdated !== true)
    ? undefined
    : { do: 'SetBudget', minAvailable: 0 };

const lowerOnly = (step: Step | undefined, { observed }: ClusterState): Step | undefined =>
  step?.do === 'SetBudget' && (step.minAvailable ?? 0) < (observed.budget?.minAvailable ?? 0) ? step : undefined;

/**
 * Whether Kubernetes counts a voter towards the budget although it does not respond. The Pods of a failed node stay ready
 * until the node is NotReady, 40 to 50 seconds later.
 */
const isReadyButUnreachable = ({ entry, pod }: Slot): boolean =>
  entry.known && entry.value?.isLearner === false && pod?.ready === true && !pod.deleting && !pod.etcd.known;

export const setBudget: Rule<Listed> = {
  whileSuspended: lowerOnly,
  evaluate: (s) => {
    const { membership, budget: present } = s.observed;
    if (s.observed.budgetTaken === true) return undefined;
    const voters = membership.value.members.filter(({ isLearner }) => !isLearner).length;
    // A single member gets no budget, because it would block every drain without protecting quorum.
    const minAvailable = voters > 1 ? majority(voters) + s.occupied.filter(isReadyButUnreachable).length : undefined;
    const extra = s.quorum.spec.additionalMetadata;
    const metadata = extra === undefined ? undefined : metadataRecord(extra);
    if (present?.deleting === true) return undefined;
    const isUpToDate =
      present === undefined
        ? minAvailable === undefined
        : present.minAvailable === minAvailable &&
          present.outdated !== true &&
          (minAvailable === undefined || present.metadata === metadata);
    // A new EtcdQuorum does not reference the PodDisruptionBudget yet, and `crossplane resource trace` shows only
    // referenced objects.
    const isReferenced = (s.quorum.spec.resourceRefs ?? []).length > 0 === (minAvailable !== undefined);
    return isUpToDate && isReferenced ? undefined : { do: 'SetBudget', minAvailable };
  },
};

/**
 * Keeps the budget in force without a member list, after an edit or a pause.
 *
 * Restarted voters count for the budget as soon as quorum returns, but join the client Service only once the controller
 * has verified them. If they alone satisfied the budget, a drain could evict every endpoint in between.
 */
export const protectLastEndpoint: Rule<Unlisted> = {
  isOptional: true,
  whileSuspended: 'skip',
  evaluate: ({ observed: { budget }, occupied, quorum }) => {
    const recorded = quorum.status.voters ?? [];
    if (budget === undefined || budget.deleting || recorded.length < 2) return undefined;
    const voters = occupied.filter(({ member }) => recorded.includes(member.name));
    const unverified = voters.filter(({ pod }) => pod?.voterRole === false).length;
    const hasEndpoint = voters.some(({ pod }) => pod?.voterRole === true);
    const minAvailable = Math.max(
      budget.minAvailable ?? 0,
      majority(recorded.length),
      hasEndpoint ? unverified + 1 : 0,
    );
    return minAvailable === budget.minAvailable && budget.outdated !== true
      ? undefined
      : { do: 'SetBudget', minAvailable };
  },
};
