import type { ObjectName, Step } from '../cluster/steps.ts';

const namesPods = (step: Step): step is Extract<Step, { pod: unknown } | { pods: unknown }> =>
  'pod' in step || 'pods' in step;

/**
 * The Pods that a step stops although their members have to return with their data. The checks for quorum and data loss
 * apply to these, so the compiler asks for a case for every step that names a Pod.
 */
export const restartedPods = (step: Step): readonly ObjectName[] => {
  if (!namesPods(step)) return [];
  switch (step.do) {
    case 'DeletePods':
      return step.pods;
    // These leave the Pods running.
    case 'Configure':
    case 'OpenToClients':
    case 'CloseToClients':
    case 'DivertClients':
    case 'ResizePod':
    case 'LabelOldMember':
    case 'WriteMetadata':
    case 'Defragment':
    case 'DefragmentAsked':
    case 'FetchCertificates':
      return [];
    // These Pods are not, or no longer, members that the quorum may count on.
    case 'ClearAttempt':
    case 'ScaleDownStatefulSet':
    case 'StopWrongData':
    case 'DeleteEarly':
    case 'DeleteHelperPods':
    case 'Retire':
    case 'EndOperation':
    case 'AbandonRecovery':
    case 'EndSearch':
    case 'AbandonRestore':
    case 'GiveUpRestore':
      return [];
    // Recoveries, restores and deletions have their own invariants.
    case 'Fence':
    case 'StopReplaced':
    case 'Teardown':
      return [];
    default:
      return step satisfies never;
  }
};
