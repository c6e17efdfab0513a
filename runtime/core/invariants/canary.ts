/** The invariant that keeps a bad change of settings from stopping more than one member. */
import { isVerifiedStart } from '../pods/member-predicates.ts';
import { forSteps, type Invariant } from './invariant.ts';

export const oneMemberTries: Invariant = {
  name: 'at most one member starts with settings that have not served, unless the others were down without them',
  check: forSteps({
    BringUp: ({ quorum, rollout, occupied, observed }, { placements }) => {
      const { servedSettings, trial, operation, restoring } = quorum?.status ?? {};
      // All of these members are down with the current revision if its Pod is rejected.
      if (observed.rejected?.current !== undefined) return undefined;
      if (
        rollout === undefined ||
        rollout.state === 'Irreversible' ||
        restoring !== undefined ||
        operation?.kind === 'RecoverQuorum'
      )
        return undefined;
      const wasDown = (name: string): boolean =>
        trial?.members.some(
          (trialMember) => trialMember.name === name && (trialMember.was === 'Down' || trialMember.was === 'Failing'),
        ) === true;
      const candidates = occupied.filter(({ member }) => !wasDown(member.name));
      const added = candidates.filter(
        ({ member }) =>
          member.restartHash !== servedSettings?.restartHash &&
          placements.some((placement) => placement.member.uid === member.uid),
      );
      const starting = candidates.filter(
        ({ pod, serving }) =>
          pod?.deleting === false &&
          pod.restartHash === rollout.update.restartHash &&
          !serving &&
          !isVerifiedStart(pod),
      );
      const names = [...added, ...starting].map(({ member }) => member.name);
      return added.length > 0 && names.length > 1 ? `${names.join(', ')} would all start with new settings` : undefined;
    },
  }),
};
