// Generated from runtime/crds/etcddefragpolicy.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Whether an EtcdDefrag is made while the last one has not ended. Forbid when absent. With Allow, the new one waits for the end of the other.
 */
export type EtcdDefragPolicyConcurrencyPolicy = 'Forbid' | 'Allow';
/**
 * True, False or Unknown.
 */
export type EtcdDefragPolicyConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdDefragPolicy makes EtcdDefrags for an EtcdCluster in its namespace by a cron schedule. You write it. The EtcdDefrags belong to it, so they are deleted together with it.
 */
export interface EtcdDefragPolicy {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdDefragPolicy';
  metadata: ObjectMeta;
  /**
   * When to defragment which members.
   */
  spec: EtcdDefragPolicySpec;
  /**
   * What became of the runs.
   */
  status?: EtcdDefragPolicyStatus;
}
/**
 * The EtcdCluster, in the same namespace.
 */
export interface EtcdDefragPolicyClusterRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Which members are worth it. Each one does not answer while it works. When absent, those with more than 200Mi of free space in their database file.
 */
export interface EtcdDefragPolicyRule {
  /**
   * While true, every member is defragmented, however little space that gives back.
   */
  all?: boolean;
  /**
   * Defragments a member with more free space than this in its database file. 200Mi when absent.
   */
  freeSpaceAbove?: number | string;
  /**
   * Defragments a member also for less free space, from minReclaim on, if its database file fills more of the quota than this. In percent, such as 80%.
   */
  quotaUsageAbove?: string;
  /**
   * The least free space for which quotaUsageAbove defragments a member. 32Mi when absent.
   */
  minReclaim?: number | string;
}
/**
 * When to defragment which members.
 */
export interface EtcdDefragPolicySpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdDefragPolicyClusterRef;
  /**
   * When runs begin: a cron expression with five fields, in UTC. "0 3 * * 0" means 03:00 each Sunday. With "CRON_TZ=Europe/Berlin " before it, in that time zone.
   */
  schedule: string;
  /**
   * While true, no run begins. One that has begun goes on. Times that pass meanwhile are not made up for.
   */
  suspend?: boolean;
  /**
   * Whether an EtcdDefrag is made while the last one has not ended. Forbid when absent. With Allow, the new one waits for the end of the other.
   */
  concurrencyPolicy?: EtcdDefragPolicyConcurrencyPolicy;
  /**
   * How many seconds late a run may begin, if the runtime was unavailable or the last run had not ended at its time. Less than 10 counts as 10. When absent, until the next time of the schedule.
   */
  startingDeadlineSeconds?: number;
  /**
   * How many EtcdDefrags stay after their end. Older ones are deleted. All stay when absent.
   */
  historyLimit?: number;
  /**
   * Which members are worth it. Each one does not answer while it works. When absent, those with more than 200Mi of free space in their database file.
   */
  rule?: EtcdDefragPolicyRule;
  /**
   * Deletes each EtcdDefrag so many seconds after its end. When absent, historyLimit decides alone.
   */
  ttlSecondsAfterFinished?: number;
}
export interface EtcdDefragPolicyActive {
  /**
   * Its name.
   */
  name?: string;
}
export interface EtcdDefragPolicyCondition {
  /**
   * Active or Ready.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdDefragPolicyConditionStatus;
  /**
   * The reason in one word. Events, logs and metrics use the same word.
   */
  reason: string;
  /**
   * What happens or was found, and what to do.
   */
  message?: string;
  /**
   * When the status last changed.
   */
  lastTransitionTime: string;
  /**
   * The metadata.generation that the condition describes.
   */
  observedGeneration?: number;
}
/**
 * What became of the runs.
 */
export interface EtcdDefragPolicyStatus {
  /**
   * The last time of the schedule for which a run was made, or that was left out.
   */
  lastScheduleTime?: string;
  /**
   * When a run was last complete.
   */
  lastSuccessfulTime?: string;
  /**
   * EtcdDefrags that have not ended.
   */
  active?: EtcdDefragPolicyActive[];
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Active, and Ready with the same value.
   */
  conditions?: EtcdDefragPolicyCondition[];
}
