/** Decides what a cluster allows each of its EtcdUsers, from `spec.auth.allowUsers` and the limit per namespace. */

import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdUser, EtcdUserStatus } from '../../../api/generated/etcduser.gen.ts';
import { MAX_COMMON_NAME_LENGTH } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { DEFAULT_MAX_USERS_PER_NAMESPACE, etcdUserName, type NamespacedName } from '../../../api/users.ts';
import type { Stored } from '../../ports/kube.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { type Fact, type Instant, known, unknown } from '../cluster/fact.ts';

export type User = Stored<EtcdUser>;
export type Permission = NonNullable<EtcdUserStatus['grants']>[number];
export type Cause = Pick<ConditionValue, 'reason' | 'message'>;
export type UserCluster = NamespacedName & { readonly spec: Pick<EtcdQuorumSpec, 'auth' | 'tls'> };
type Labels = Readonly<Record<string, string>>;

export type Admission = {
  /** Why the spec is not applied. */
  readonly refusal: Cause | undefined;
  /**
   * The permissions in force that the cluster still allows, which apply for as long as the spec cannot. Undefined if
   * the user was never created, or if its namespace is no longer allowed.
   */
  readonly kept: readonly Permission[] | undefined;
};

const EVERYTHING: readonly Permission[] = [{ prefix: '', access: 'ReadWrite' }];

export const nameOfUser = ({ metadata: { namespace = '', name } }: User): NamespacedName => ({ namespace, name });

export const requestedPermissions = ({ spec }: User): readonly Permission[] =>
  spec.permissions.map(({ prefix, access = 'ReadWrite' }) => ({ prefix, access }));

/** What the users of a namespace may ask for. Empty if the cluster does not allow the namespace. */
const allowedPermissions = (
  cluster: UserCluster,
  namespace: string,
  labels: Labels | undefined,
): Fact<readonly Permission[]> => {
  if (namespace === cluster.namespace) return known(EVERYTHING);
  if (labels === undefined) return unknown(`the operator has not read the labels of namespace ${namespace} yet`);
  return known(
    (cluster.spec.auth?.allowUsers ?? [])
      .filter(({ namespaceSelector }) => matchesSelector(labels, namespaceSelector))
      .flatMap(({ prefixes, access = 'ReadWrite' }) =>
        prefixes.map((prefix) => ({ prefix: prefix.replaceAll('{namespace}', namespace), access })),
      ),
  );
};

/** Reduces a permission to the access that is allowed for its prefix. Undefined if there is none. */
const limitTo = (allowed: readonly Permission[], { prefix, access }: Permission): Permission | undefined => {
  const covering = allowed.filter((permission) => prefix.startsWith(permission.prefix));
  if (covering.length === 0) return undefined;
  return { prefix, access: covering.some((permission) => permission.access === 'ReadWrite') ? access : 'Read' };
};

const refusePermissions = (user: User, allowed: readonly Permission[]): Cause | undefined => {
  const { namespace } = nameOfUser(user);
  for (const [index, requested] of requestedPermissions(user).entries()) {
    const limited = limitTo(allowed, requested);
    if (limited?.access === requested.access) continue;
    const message =
      limited === undefined
        ? `spec.permissions[${index}].prefix is ${requested.prefix}, but the cluster allows namespace ${namespace} only prefixes that start with ${allowed.map(({ prefix }) => prefix).join(' or ')}`
        : `spec.permissions[${index}].access is ReadWrite, but the cluster allows namespace ${namespace} only to read ${requested.prefix}; set it to Read`;
    return { reason: 'PrefixNotAllowed', message };
  }
  return undefined;
};

const refuseLogin = (user: User, cluster: UserCluster): Cause | undefined => {
  if (user.spec.login !== 'Certificate') return undefined;
  const username = etcdUserName(nameOfUser(user));
  const why =
    cluster.spec.tls?.client?.operatorClientSecretName === undefined
      ? 'the cluster does not use mutual TLS'
      : username.length > MAX_COMMON_NAME_LENGTH
        ? `the common name ${username} is longer than ${MAX_COMMON_NAME_LENGTH} characters`
        : undefined;
  return why === undefined
    ? undefined
    : { reason: 'LoginUnsupported', message: `spec.login is Certificate, but ${why}` };
};

const admitUser = (user: User, cluster: UserCluster, allowed: readonly Permission[]): Admission => {
  if (allowed.length === 0) {
    const message = `spec.clusterRef names EtcdCluster ${cluster.namespace}/${cluster.name}, whose spec.auth.allowUsers does not select namespace ${user.metadata.namespace}`;
    return { refusal: { reason: 'NamespaceNotAllowed', message }, kept: undefined };
  }
  return {
    refusal: refuseLogin(user, cluster) ?? refusePermissions(user, allowed),
    kept: user.status?.grants?.flatMap((permission) => limitTo(allowed, permission) ?? []),
  };
};

/** Expiry depends on nothing else, so it also applies while the namespace's labels are unknown. */
const expire = ({ spec: { validUntil } }: User, now: Instant): Admission | undefined =>
  validUntil === undefined || now < Date.parse(validUntil)
    ? undefined
    : { refusal: { reason: 'UserExpired', message: `spec.validUntil was ${validUntil}` }, kept: undefined };

const isInForce = ({ status }: User): boolean => status?.grants !== undefined;

const byAge = ({ metadata: a }: User, { metadata: b }: User): number =>
  `${a.creationTimestamp} ${a.name}` < `${b.creationTimestamp} ${b.name}` ? -1 : 1;

/**
 * Admits all EtcdUsers of one cluster. Like a ResourceQuota, a lowered limit refuses new users but removes none.
 * `labelsOf` returns undefined for a namespace that has not been read.
 */
export const admitUsers = (
  cluster: UserCluster,
  users: readonly User[],
  labelsOf: (namespace: string) => Labels | undefined,
  now: Instant,
): ReadonlyMap<User, Fact<Admission>> => {
  const limit = cluster.spec.auth?.maxUsersPerNamespace ?? DEFAULT_MAX_USERS_PER_NAMESPACE;
  const admissions = new Map<User, Fact<Admission>>();
  for (const [namespace, own] of Map.groupBy(users, (user) => nameOfUser(user).namespace)) {
    const allowed = allowedPermissions(cluster, namespace, labelsOf(namespace));
    const tooMany: Cause = {
      reason: 'TooManyUsers',
      message: `spec.clusterRef names a cluster for which namespace ${namespace} has reached its limit of ${limit} EtcdUsers`,
    };
    let free = limit - own.filter(isInForce).length;
    for (const user of own.toSorted(byAge)) {
      const expired = expire(user, now);
      if (expired !== undefined) {
        admissions.set(user, known(expired));
        continue;
      }
      if (!allowed.known) {
        admissions.set(user, allowed);
        continue;
      }
      const admission = admitUser(user, cluster, allowed.value);
      const isNew = admission.refusal === undefined && !isInForce(user);
      admissions.set(user, known(isNew && free <= 0 ? { ...admission, refusal: tooMany } : admission));
      if (isNew) free -= 1;
    }
  }
  return admissions;
};
