/** Summarizes EtcdUsers. They never affect a cluster's state, because any namespace can create one that names it. */

import type { EtcdUser, EtcdUserGrant, EtcdUserLogin } from '../../api/generated/etcduser.gen.ts';
import type { Reason } from '../../api/reasons.ts';
import { etcdUserName } from '../../api/users.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import { type Cause, causeOf } from './health.ts';

export type UserStatus = {
  readonly name: string;
  readonly namespace: string;
  readonly login: EtcdUserLogin;
  /** Whether the current spec is in force. The credentials of an earlier spec may work even if it is not. */
  readonly ready: boolean;
  readonly secretName?: string;
  /** The permissions in force, which differ from the spec while that is rejected. */
  readonly grants: readonly EtcdUserGrant[];
  /** Why the user is not ready, or a warning about a ready one. */
  readonly problem?: Cause;
};

const UNREPORTED: Cause = {
  reason: 'NotReported' satisfies Reason,
  message: 'the operator has not reported on the current spec yet',
};

const evaluateUser = ({ metadata, status }: EtcdUser): Pick<UserStatus, 'ready' | 'problem'> => {
  const [accepted, ready] = ['Accepted', 'Ready'].map((type) =>
    status?.conditions?.find((condition) => condition.type === type),
  );
  if (ready === undefined || status?.observedGeneration !== metadata.generation)
    return { ready: false, problem: UNREPORTED };
  if (accepted?.status === 'False') return { ready: false, problem: causeOf(accepted) };
  if (ready.status !== 'True') return { ready: false, problem: causeOf(ready) };
  return ready.reason === ('UserReady' satisfies Reason) ? { ready: true } : { ready: true, problem: causeOf(ready) };
};

export const buildUserStatus = (user: EtcdUser): UserStatus => ({
  name: user.metadata.name ?? '',
  namespace: user.metadata.namespace ?? '',
  login: user.spec.login ?? 'Password',
  ...evaluateUser(user),
  ...omitUndefined({ secretName: user.status?.secretName }),
  grants: user.status?.grants ?? [],
});

const urgency = ({ ready, problem }: UserStatus): number => (ready ? (problem === undefined ? 0 : 1) : 2);

/** Users that are not ready come first, then those with a warning. */
export const buildUserStatuses = (users: readonly EtcdUser[]): UserStatus[] =>
  users.map(buildUserStatus).sort((a, b) => urgency(b) - urgency(a) || etcdUserName(a).localeCompare(etcdUserName(b)));

/** The number of users that the text output and the web UI list. JSON has all of them. */
export const MAX_LISTED_USERS = 10;

/** Such as `497 of 500 EtcdUsers ready; 2 PrefixNotAllowed, 1 SecretTaken`. */
export const summarizeUsers = (users: readonly UserStatus[]): string => {
  const byReason = Map.groupBy(
    users.flatMap(({ problem }) => problem?.reason ?? []),
    (reason) => reason,
  );
  const problems = [...byReason].map(([reason, { length }]) => `${length} ${reason}`).join(', ');
  const ready = `${users.filter((user) => user.ready).length.toLocaleString('en')} of ${pluralize(users.length, 'EtcdUser')} ready`;
  return problems === '' ? ready : `${ready}; ${problems}`;
};

export const formatGrants = (grants: readonly EtcdUserGrant[]): string =>
  grants.map(({ prefix, access }) => (access === 'Read' ? `${prefix} (read)` : prefix)).join(', ') || 'none';
