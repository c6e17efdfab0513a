/** Builds the status of an EtcdUser, and decides when a change is worth a write or an Event. */
import type { EtcdUserStatus } from '../../../api/generated/etcduser.gen.ts';
import { etcdUserName } from '../../../api/users.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { sortedJson } from '../../../api/util/sorted-json.ts';
import { buildConditions, type Condition, type ConditionValue } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import { type Cause, nameOfUser, type Permission, type User } from './admission.ts';

export type UserReport = {
  readonly ready: ConditionValue;
  readonly accepted: ConditionValue;
  /** Replaces these fields of the status. The others keep their values. */
  readonly inForce?: {
    readonly grants?: readonly Permission[] | undefined;
    readonly secretName?: string;
    readonly certificateNotAfter?: string | undefined;
  };
  /** Set for a problem that usually passes by itself. */
  readonly isTransient?: boolean;
};

/**
 * How long a transient problem must last before it is reported for an unchanged EtcdUser. Otherwise each leader
 * election or restart of a single member would rewrite the status of every user twice.
 */
export const GRACE_MS = 60_000;

export const ACCEPTED: ConditionValue = { status: 'True', reason: 'Accepted', message: 'the cluster allows the spec' };

export const userCondition = (status: EtcdUserStatus | undefined, type: 'Ready' | 'Accepted'): Condition | undefined =>
  status?.conditions?.find((condition) => condition.type === type);

export const isSpecReported = ({ metadata, status }: User): boolean =>
  status !== undefined && status.observedGeneration === (metadata.generation ?? 0);

export const refusedReport = (refusal: Cause): UserReport => ({
  ready: { status: 'False', ...refusal },
  accepted: { status: 'False', ...refusal },
});

/** The report for a user that cannot be compared with etcd. Only an acceptance of the same spec still holds. */
export const waitingReport = (user: User, ready: ConditionValue, isTransient: boolean): UserReport => {
  const wasAccepted = isSpecReported(user) && userCondition(user.status, 'Accepted')?.status === 'True';
  return { ready, accepted: wasAccepted ? ACCEPTED : { ...ready, status: 'Unknown' }, isTransient };
};

export const buildUserStatus = (user: User, { ready, accepted, inForce }: UserReport, now: Instant): EtcdUserStatus => {
  const generation = user.metadata.generation ?? 0;
  const { grants, secretName, certificateNotAfter } = { ...user.status, ...inForce };
  return {
    username: etcdUserName(nameOfUser(user)),
    ...omitUndefined({ grants: grants && [...grants], secretName, certificateNotAfter }),
    observedGeneration: generation,
    conditions: buildConditions(user.status?.conditions, now, generation, { Ready: ready, Accepted: accepted }),
  };
};

export const changesStatus = (user: User, report: UserReport, now: Instant): boolean =>
  sortedJson(buildUserStatus(user, report, now)) !== sortedJson(user.status ?? {});

/**
 * Whether a report gets an Event, which is so for a new or changed spec and when a refusal begins or ends. An outage
 * gets none, because the cluster reports it, and one for each user would crowd out the cluster's Events.
 */
export const deservesEvent = (user: User, { accepted, isTransient }: UserReport): boolean => {
  const before = userCondition(user.status, 'Accepted');
  return (
    isTransient !== true &&
    accepted.status !== 'Unknown' &&
    (!isSpecReported(user) || before?.reason !== accepted.reason)
  );
};
