// Generated from runtime/crds/etcddefrag.yaml by npm run generate. Change that file, not this one.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';

/**
 * Pending: it waits for the cluster or for another EtcdDefrag. Complete: no member failed.
 */
export type EtcdDefragPhase = 'Pending' | 'Running' | 'Complete' | 'Failed';
/**
 * Its role when the run began. A leader hands over to another member first.
 */
export type EtcdDefragMemberRole = 'leader' | 'follower';
/**
 * What became of it.
 */
export type EtcdDefragMemberOutcome = 'Pending' | 'Skipped' | 'Defragmented' | 'Failed';
/**
 * True, False or Unknown.
 */
export type EtcdDefragConditionStatus = 'True' | 'False' | 'Unknown';

/**
 * EtcdDefrag returns the free space in the database files of an EtcdCluster in its namespace, one member after the other. You write it. It runs once: for another run, make another EtcdDefrag. If you delete it, the member in work is finished, and the others stay as they are.
 */
export interface EtcdDefrag {
  apiVersion: 'etcd-operator.cozystack.io/v1alpha2';
  kind: 'EtcdDefrag';
  metadata: ObjectMeta;
  /**
   * Which members to defragment.
   */
  spec: EtcdDefragSpec;
  /**
   * Progress and result.
   */
  status?: EtcdDefragStatus;
}
/**
 * The EtcdCluster, in the same namespace.
 */
export interface EtcdDefragClusterRef {
  /**
   * Its name.
   */
  name: string;
}
/**
 * Which members are worth it. Each one does not answer while it works. When absent, those with more than 200Mi of free space in their database file.
 */
export interface EtcdDefragRule {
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
 * Which members to defragment.
 */
export interface EtcdDefragSpec {
  /**
   * The EtcdCluster, in the same namespace.
   */
  clusterRef: EtcdDefragClusterRef;
  /**
   * Which members are worth it. Each one does not answer while it works. When absent, those with more than 200Mi of free space in their database file.
   */
  rule?: EtcdDefragRule;
  /**
   * Deletes this EtcdDefrag so many seconds after its end. When absent, it stays.
   */
  ttlSecondsAfterFinished?: number;
}
export interface EtcdDefragMember {
  /**
   * Name of the EtcdMember.
   */
  name: string;
  /**
   * Its role when the run began. A leader hands over to another member first.
   */
  role?: EtcdDefragMemberRole;
  /**
   * What became of it.
   */
  outcome?: EtcdDefragMemberOutcome;
  /**
   * More about the outcome in one word: InProgress, BelowThreshold, MemberGone, RunFailed, or why it failed.
   */
  reason?: string;
  /**
   * Size of its database file before.
   */
  dbSizeBefore?: number;
  /**
   * Size of its database file afterwards.
   */
  dbSizeAfter?: number;
  /**
   * How much smaller the file became.
   */
  reclaimedBytes?: number;
  /**
   * When the outcome was known.
   */
  finishedAt?: string;
}
export interface EtcdDefragCondition {
  /**
   * Ready.
   */
  type: string;
  /**
   * True, False or Unknown.
   */
  status: EtcdDefragConditionStatus;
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
 * Progress and result.
 */
export interface EtcdDefragStatus {
  /**
   * Pending: it waits for the cluster or for another EtcdDefrag. Complete: no member failed.
   */
  phase?: EtcdDefragPhase;
  /**
   * When the first member was looked at.
   */
  startedAt?: string;
  /**
   * When it ended, complete or failed.
   */
  completedAt?: string;
  /**
   * How many members were defragmented.
   */
  defragmented?: number;
  /**
   * Each member that the cluster had at the beginning. The leader comes last.
   */
  members?: EtcdDefragMember[];
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number;
  /**
   * Ready is True when every member is done.
   */
  conditions?: EtcdDefragCondition[];
}
