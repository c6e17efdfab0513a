import type { Rule } from '../cluster/rule.ts';
import { type ClusterState, type Listed, majority, type Slot, type Unlisted } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { metadataRecord } from '../rollout/state/template-metadata.ts';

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
 * Restarted voters count for the budget as soon as quorum returns, but join the client Service only once the controller
 * has verified them. If they alone satisfied the budget, a drain could evict every endpoint in between.
 */
export const protectLastEndpoint: Rule<Unlisted> = {
  isOptional: true,
  whileSuspended: 'skip',
  evaluate: ({ observed: { budget, budgetTaken }, occupied, quorum }) => {
    if (budget?.minAvailable === undefined || budget.deleting || budgetTaken === true) return undefined;
    const voters = occupied.filter(({ member }) => quorum.status.voters?.includes(member.name));
    const unverified = voters.filter(({ pod }) => pod?.voterRole === false).length;
    return unverified >= budget.minAvailable && voters.some(({ pod }) => pod?.voterRole === true)
      ? { do: 'SetBudget', minAvailable: unverified + 1 }
      : undefined;
  },
};
