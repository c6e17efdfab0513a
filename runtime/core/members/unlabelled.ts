/** Restores the labels of member Pods and volumes, by which the controller and the Services select them. */
import { wait } from '../cluster/hold.ts';
import type { ObservedUnlabelled } from '../cluster/observed.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';

const patchOf = ({ name, uid, labels }: ObservedUnlabelled) => ({ name, uid, labels, annotations: {} });

export const labelAgain: Rule = {
  traits: () => ({ report: 'Progress' }),
  whileSuspended: 'skip',
  evaluate: ({ observed: { unlabelled } }) => {
    if (unlabelled === undefined) return undefined;
    if (!unlabelled.known) {
      return wait(
        'ReadFailed',
        `cannot determine whether a missing volume still exists without its labels: ${unlabelled.why}`,
        RETRY_MS,
      );
    }
    return {
      do: 'WriteMetadata',
      pods: unlabelled.value.filter(({ kind }) => kind === 'Pod').map(patchOf),
      volumes: unlabelled.value.filter(({ kind }) => kind === 'volume').map(patchOf),
    };
  },
};
