/** Points to the EtcdPolicy if that is where the value behind a stall comes from. */
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { Cause } from '../cluster/health.ts';
import { type Action, isObjectName, type Kubectl } from './actions.ts';
import type { Remedy } from './advice.ts';

/** Puts the policies first, and drops the advice to correct fields that the EtcdCluster does not have. */
export const withPolicyRemedy = (
  etcdCluster: EtcdCluster | undefined,
  cause: Cause | undefined,
  remedies: Remedy[],
  kubectl: Kubectl,
): Remedy[] => {
  const { reason, sources = [] } = etcdCluster?.status?.stalledBy ?? {};
  const policies = [...new Set(sources.flatMap(({ policy }) => policy ?? []))].filter(isObjectName);
  if (policies.length === 0 || reason !== cause?.reason) return remedies;
  const edit = kubectl(`edit etcdcluster ${etcdCluster?.metadata.name}`);
  const defaulted = sources.flatMap(({ field, policy, patchTarget }) =>
    policy !== undefined && patchTarget === undefined ? (field ?? []) : [],
  );
  const actions: Action[] = [
    ...policies.map((policy) => ({
      purpose:
        "if the policy's value is the cause, have its owner correct it. Without existing: Change, this cluster gets the correction at its next edit",
      command: kubectl(`edit etcdpolicy ${policy}`, null),
    })),
    ...(defaulted.length === 0
      ? []
      : [{ purpose: `or override the default by adding ${defaulted.join(', ')} to the EtcdCluster`, command: edit }]),
  ];
  const hasOwnField = sources.some(({ policy }) => policy === undefined);
  const isUseful = ({ command }: Action): boolean => hasOwnField || command !== edit;
  return [
    { actions, page: 'docs/guides/policies.md#changing-a-policy' },
    ...remedies.map((remedy) => ({ ...remedy, actions: remedy.actions.filter(isUseful) })),
  ];
};
