/**
 * Decides which revision each member's next Pod gets. `classify` puts the result into the slots, so the rules for
 * restarts, replacements and scaling see one spec for each member and need not know about revisions.
 */

import { quotaOf } from '../../../../api/default-quota.ts';
import type { Observed, ObservedMember } from '../../cluster/observed.ts';
import { type MetadataChange, previousMetadataOf, returnsToPrevious } from './metadata-change.ts';
import type { RevisionSlot } from './revision.ts';
import { runsRevision, withCurrentRevision } from './revision.ts';
import type { Rollout } from './rollout.ts';
import { canaryState } from './rollout.ts';

type Choice = 'current' | 'update';

/** Whether the member serves, or did so until the cluster lost its quorum. */
const isUp = ({ pod }: RevisionSlot): boolean =>
  pod?.container.state === 'running' && pod.container.id === pod.verifiedContainer && pod.unreadyOther === undefined;

/**
 * The one member without a Pod that starts with the update revision now. There is none while another is starting with
 * it, because even a promoted revision may fail on the next node.
 */
const nextToStart = (rollout: Rollout, slots: readonly RevisionSlot[]): RevisionSlot | undefined => {
  if (slots.some((slot) => runsRevision(slot, rollout.update) && !isUp(slot))) return undefined;
  const podless = slots.filter(({ incarnation, pod }) => incarnation !== undefined && pod === undefined);
  const canary = podless.find((slot) => canaryState(rollout, slot) !== undefined);
  return canary ?? (rollout.state === 'Promoted' ? podless[0] : undefined);
};

/**
 * Restored data is verified with the spec's version and quota, and may need them. Otherwise a restore in place keeps the
 * current revision, because its member is the only one that runs. A recovery has no service to lose.
 */
const isBeingRestored = ({ quorum }: Observed, { current, update }: Rollout, { member }: RevisionSlot): boolean => {
  const { operation, restoring } = quorum?.status ?? {};
  if (operation?.kind === 'RecoverQuorum') return member.name === operation.target;
  const mayNeedUpdate = update.spec.version !== current.spec.version || quotaOf(update.spec) > quotaOf(current.spec);
  return mayNeedUpdate && member.name === restoring?.target;
};

/** The update revision cannot make things worse for such a member, and may be meant to repair it. */
const isDownWithCurrent = (observed: Observed, rollout: Rollout, slot: RevisionSlot): boolean => {
  const was = canaryState(rollout, slot);
  return was === 'Down' || was === 'Failing' || (slot.pod === undefined && observed.rejected?.current !== undefined);
};

const getsUpdate = (observed: Observed, rollout: Rollout, slots: readonly RevisionSlot[], slot: RevisionSlot) => {
  const { pod, incarnation, member } = slot;
  if (isBeingRestored(observed, rollout, slot) || isDownWithCurrent(observed, rollout, slot)) return true;
  // A running member gets the update revision so that rollOut sees it as outdated. This alone restarts nothing. One whose
  // etcd is not running keeps its revision, because replaceOutdatedPods would replace its Pod at once.
  if (pod !== undefined) return pod.deleting || pod.container.state === 'running' || runsRevision(slot, member);
  return incarnation === undefined ? rollout.state === 'Promoted' : slot === nextToStart(rollout, slots);
};

const chooseRevision = (
  observed: Observed,
  rollout: Rollout | undefined,
  slots: readonly RevisionSlot[],
  slot: RevisionSlot,
): Choice => {
  // Crossplane updates the EtcdMembers one by one.
  if (rollout === undefined || slot.member.restartHash === rollout.current.restartHash) return 'current';
  switch (rollout.state) {
    case 'Irreversible':
      return 'update';
    case 'RolledBack':
      return 'current';
    case 'Comparing':
      // A second member that is down with the update revision could cost the quorum that the comparison needs.
      return runsRevision(slot, rollout.update) && isUp(slot) && slot.member.name !== rollout.failure.member
        ? 'update'
        : 'current';
    case 'Blocked':
      return runsRevision(slot, rollout.update) ? 'update' : 'current';
    default:
      return getsUpdate(observed, rollout, slots, slot) ? 'update' : 'current';
  }
};

/**
 * Labels and annotations are judged by themselves. The update revision does not bring back those that have failed, and
 * the current one has those that have passed.
 */
const assignMetadata = (
  change: MetadataChange | undefined,
  slot: RevisionSlot,
  assigned: ObservedMember,
): ObservedMember => {
  if (change === undefined) return assigned;
  const { spec } = assigned;
  const passed = change.state === 'Promoted' ? slot.member.spec.template.metadata : spec.template.metadata;
  const metadata =
    assigned === slot.member && returnsToPrevious(change, slot) ? previousMetadataOf(change, slot) : passed;
  return { ...assigned, spec: { ...spec, template: { ...spec.template, metadata } } } as ObservedMember;
};

/** Replaces the spec of each member whose next Pod gets the current revision. */
export const assignRevisions = <S extends RevisionSlot>(
  observed: Observed,
  rollout: Rollout | undefined,
  metadataChange: MetadataChange | undefined,
  slots: readonly S[],
): readonly S[] => {
  const served = observed.quorum?.status.servedSettings;
  if (served === undefined) return slots;
  return slots.map((slot) => {
    const isCurrent = chooseRevision(observed, rollout, slots, slot) === 'current';
    const assigned = isCurrent ? withCurrentRevision(observed, slot, served) : slot.member;
    return { ...slot, member: assignMetadata(metadataChange, slot, assigned) };
  });
};
