/** Builds the result of `explain etcduser/NAME` from the EtcdUser alone, because its owner may not see the cluster. */

import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';
import { LABELS } from '../../api/names.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { etcdUserName, type NamespacedName, userClusterRef, userSecretName } from '../../api/users.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { State } from '../cluster/health.ts';
import { OUTPUT_VERSION } from '../cluster/status.ts';
import { buildUserStatus, type UserStatus } from '../cluster/users.ts';
import { checkOperator, inspect, type Kubectl, type Suggestion, withWarning } from './actions.ts';
import { describeReason, safeName } from './advice.ts';

export const USERS_PAGE = 'docs/guides/users.md';

export type UserExplanation = UserStatus & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'UserExplanation';
  readonly at: string;
  readonly state: State;
  readonly sentence: string;
  readonly cluster: NamespacedName;
  /** What the reason means. */
  readonly meaning?: string;
  readonly actions: readonly Suggestion[];
};

/**
 * Several reasons also occur on an EtcdCluster, where they have another remedy. Any reason that is not listed here is a
 * problem of the cluster.
 */
const suggestActions = (user: EtcdUser, reason: string, kubectl: Kubectl): readonly Suggestion[] => {
  const { name, namespace } = user.metadata;
  const ref = userClusterRef(user);
  const cluster = safeName(ref.name) ?? 'CLUSTER';
  const password = safeName(user.spec.passwordSecretRef?.name) ?? 'SECRET';
  const own = (id: Suggestion['id'], purpose: string, command: string): Suggestion => ({
    id,
    purpose,
    command: kubectl(command),
  });
  const atCluster = (id: Suggestion['id'], purpose: string, command: string): Suggestion => ({
    id,
    purpose,
    command: kubectl(command, safeName(ref.namespace) ?? 'NAMESPACE'),
  });
  const editUser = (purpose: string): Suggestion => own('correctUser', purpose, `edit etcduser ${name}`);
  const editCluster = (id: Suggestion['id'], what: string): Suggestion =>
    atCluster(id, `as the cluster's owner, ${what}`, `edit etcdcluster ${cluster}`);
  const labelPassword = own(
    'labelPassword',
    'let this EtcdUser use the password',
    `label secret ${password} ${LABELS.passwordFor}=${name}`,
  );
  switch (reason as Reason) {
    case 'UserPending':
      return [own('wait', 'watch the progress', `etcd explain etcduser/${name} --watch`)];
    case 'NotReported':
    case 'SecretUnread':
      return checkOperator({ cluster, serving: undefined }, kubectl);
    case 'ClusterNotFound':
      return [
        inspect(
          'find the cluster, then recreate the EtcdUser with its name and namespace in spec.clusterRef',
          kubectl('get etcdclusters --all-namespaces', null),
        ),
      ];
    case 'AuthNotEnabled':
      return [editCluster('enableAuth', 'enable spec.auth or client TLS, whichever the message names')];
    case 'NamespaceNotAllowed':
      return [
        inspect(
          "compare this namespace's labels with the selectors in the cluster's spec.auth.allowUsers",
          kubectl(`get namespace ${safeName(namespace) ?? 'NAMESPACE'} --show-labels`, null),
        ),
        editCluster('allowUser', 'add a rule for this namespace if none is meant to select it'),
      ];
    case 'UserExpired':
      return [editUser('set a later spec.validUntil if the access is still needed')];
    case 'PrefixNotAllowed':
      return [
        editUser('correct spec.permissions'),
        editCluster('allowUser', 'allow the prefix in spec.auth.allowUsers'),
      ];
    case 'TooManyUsers':
      return [own('inspect', 'find an EtcdUser that is no longer needed', 'get etcdusers')];
    case 'WriteRefused':
      return [own('inspect', 'check whether a quota limits the Secrets in this namespace', 'describe resourcequotas')];
    case 'NameTaken':
      return [
        atCluster(
          'inspect',
          "as the cluster's owner, inspect the existing etcd user",
          `etcd ctl ${cluster} -- user get ${etcdUserName(buildUserStatus(user))}`,
        ),
      ];
    case 'SecretTaken':
      return [
        own('inspect', 'inspect the existing Secret', `describe secret ${safeName(userSecretName(user)) ?? 'SECRET'}`),
        editUser('choose another spec.secret.name'),
      ];
    case 'SecretNotLabelled':
      return [labelPassword];
    case 'SecretMissing':
      return [
        own(
          'createPassword',
          'create the Secret with the password',
          `create secret generic ${password} --from-file=password=FILE`,
        ),
        labelPassword,
      ];
    case 'SecretIncomplete':
    case 'SecretTooLarge':
      return [
        own('inspect', 'inspect the Secret with the password', `describe secret ${password}`),
        editUser('correct or remove spec.passwordSecretRef'),
      ];
    // The message says what to do, and no single command does it.
    case 'LoginUnsupported':
    case 'OwnCertificateNeeded':
      return [];
    default:
      return [atCluster('inspect', 'check the cluster', `etcd explain ${cluster}`)];
  }
};

const stateOf = ({ ready, problem }: UserStatus): State => {
  if (ready) return 'Healthy';
  return hasTrait(problem?.reason ?? '', 'blocksUser') ? 'NeedsAction' : 'Changing';
};

/** A rejected spec either leaves the application working or means that it has lost its access. */
const describeRejection = ({ status }: EtcdUser): string => {
  const isRejected =
    status?.conditions?.some((condition) => condition.type === 'Accepted' && condition.status === 'False') === true;
  if (!isRejected || status?.secretName === undefined) return '';
  return status.grants === undefined || status.grants.length === 0
    ? ' Its access is revoked.'
    : ' Its earlier credentials and the prefixes below stay in force.';
};

export const buildUserExplanation = (user: EtcdUser, now: number, kubectl: Kubectl): UserExplanation => {
  const status = buildUserStatus(user);
  const reason = status.problem?.reason;
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'UserExplanation',
    ...status,
    at: new Date(now).toISOString(),
    state: stateOf(status),
    sentence: `EtcdUser ${status.name} is ${status.ready ? 'ready' : 'not ready'}.${describeRejection(user)}`,
    cluster: userClusterRef(user),
    ...omitUndefined({ meaning: reason === undefined ? undefined : describeReason(reason, undefined) }),
    actions:
      reason === undefined
        ? []
        : suggestActions(user, reason, kubectl).map((action) =>
            withWarning(action, { cluster: userClusterRef(user).name, serving: undefined }),
          ),
  };
};
