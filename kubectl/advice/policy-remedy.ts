/** Points to the EtcdPolicy if that is where the value behind a stall comes from. */
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { Cause } from '../cluster/health.ts';
import { editSpec, fix, isObjectName, type Kubectl, type Suggestion } from './actions.ts';
import type { Remedy } from './advice.ts';
import type { Situation } from './situation.ts';

/** Puts the policies first, and drops the advice to correct fields that the EtcdCluster does not have. */
export const withPolicyRemedy = (
  etcdCluster: EtcdCluster | undefined,
  causes: readonly (Cause | undefined)[],
  remedies: Remedy[],
  situation: Situation,
  kubectl: Kubectl,
): Remedy[] => {
  const { reason, sources = [] } = etcdCluster?.status?.stalledBy ?? {};
  const policies = [...new Set(sources.flatMap(({ policy }) => policy ?? []))].filter(isObjectName);
  if (policies.length === 0 || !causes.some((cause) => cause?.reason === reason)) return remedies;
  const defaulted = sources.flatMap(({ field, policy, patchTarget }) =>
    policy !== undefined && patchTarget === undefined ? (field ?? []) : [],
  );
  const actions: Suggestion[] = [
    ...policies.map((policy) =>
      fix(
        'correctPolicy',
        "if the policy's value is the cause, have its owner correct it. Without existing: Change, this cluster gets the correction at its next edit",
        kubectl(`edit etcdpolicy ${policy}`, null),
      ),
    ),
    ...(defaulted.length === 0
      ? []
      : editSpec('overridePolicy', `or override the default by adding ${defaulted.join(', ')} to the EtcdCluster`)(
          situation,
          kubectl,
        )),
  ];
  const hasOwnField = sources.some(({ policy }) => policy === undefined);
  const isUseful = ({ editsSpec }: Suggestion): boolean => hasOwnField || editsSpec !== true;
  return [
    { actions, page: 'docs/guides/changing-policies.md' },
    ...remedies.map((remedy) => ({ ...remedy, actions: remedy.actions.filter(isUseful) })),
  ];
};
