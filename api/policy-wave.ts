/**
 * The annotation by which the controller lets a cluster receive the changes of EtcdPolicies with `existing: Change`.
 * It is on the EtcdQuorum, which users cannot write.
 */
import { ANNOTATIONS } from './names.ts';

/** A cluster's state when it joined a wave. Only one that was healthy can show that the change does harm. */
export type JoinedAs = 'Healthy' | 'Unhealthy';

/** By policy name. */
export type PolicyWaves = ReadonlyMap<string, JoinedAs>;

type Annotated = { readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> | undefined } };

export const readPolicyWaves = (quorum: Annotated | undefined): PolicyWaves => {
  const entries = String(quorum?.metadata?.annotations?.[ANNOTATIONS.policyWaves] ?? '').split(',');
  return new Map(
    entries.flatMap((entry) => {
      const [policy = '', state] = entry.split('=');
      return state === 'Healthy' || state === 'Unhealthy' ? [[policy, state] as const] : [];
    }),
  );
};

/** Such as `gold=Healthy,sidecar=Unhealthy`. */
export const formatPolicyWaves = (waves: PolicyWaves): string => [...waves].map((entry) => entry.join('=')).join();
