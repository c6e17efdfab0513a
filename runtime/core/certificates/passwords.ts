/**
 * Enables and disables etcd authentication as the spec does, and keeps the root password in
 * sync with the Secret named in the spec.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Hold } from '../cluster/hold.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedAuth } from '../cluster/observed.ts';
import type { Guard } from '../cluster/rule.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import {
  type Bootstrapped,
  type ClusterState,
  isBootstrapped,
  isHealthyVoter,
  type Listed,
  type Recorded,
} from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods } from '../pods/member-predicates.ts';
import { isAdopted } from '../takeover/state/old-members.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';
import { holdForSecret } from './secret-hold.ts';

/** Whether the controller sends no password, because members serve plaintext and the spec does not allow that. */
const withholdsPassword = (s: ClusterState): boolean =>
  s.quorum?.spec.auth?.allowPlaintext !== true &&
  s.occupied.some(({ pod }) => /^advertise-client-urls: "http:/m.test(pod?.config ?? ''));

/**
 * The snapshot that the data came from, while a restore or recovery is still incomplete. That data has the root
 * password from when the snapshot was taken.
 */
const restoredFrom = ({ operation, recovered = [], restored, authEnabled }: EtcdQuorumStatus): string | undefined => {
  const { kind, recovery } = operation ?? {};
  if (recovery?.location !== undefined || kind === 'Restore') return recovery?.source;
  const last = recovered.at(-1);
  if (last !== undefined && last.verifiedAt === undefined) return last.uri;
  return authEnabled === true ? undefined : restored?.uri;
};

const describeLockout = (s: ClusterState, auth: ObservedAuth): Pick<Hold, 'reason' | 'message'> => {
  const { enabled, rootCredentialsSecretName: secret } = s.quorum?.spec.auth ?? {};
  const from = restoredFrom(s.quorum?.status ?? {});
  const reset = isBootstrapped(s) ? '' : '. If it is lost, set spec.auth.resetRootPasswordOnRestore';
  if (withholdsPassword(s)) {
    return {
      reason: 'AuthRequiredNotConfigured',
      message:
        'etcd requires a password, but the operator sends none because members serve without TLS: set auth with allowPlaintext, or run etcdctl auth disable as root and then set tls.client and auth',
    };
  }
  if (enabled !== true && secret === undefined) {
    return {
      reason: 'AuthRequiredNotConfigured',
      message: 'etcd requires a password, but the spec has none: set auth.rootCredentialsSecretRef',
    };
  }
  return auth.password.known
    ? {
        reason: 'AuthCredentialsRejected',
        message: `etcd rejects the root password from Secret ${secret} and all others that the operator has stored${
          from === undefined
            ? ''
            : `; the data comes from ${from}: put the root password from that time into the Secret, and change it again once the cluster is serving${reset}`
        }`,
      }
    : { reason: auth.password.reason, message: `${auth.password.why}, and etcd requires the root password` };
};

/** Why the password in the Secret cannot be set for root. */
const passwordProblem = ({
  password,
  kept,
  isCopyTaken,
}: ObservedAuth): Pick<Hold, 'reason' | 'message'> | undefined => {
  if (!password.known) return { reason: password.reason, message: password.why };
  if (isCopyTaken && !kept.known) return { reason: 'SecretTaken', message: kept.why };
  return password.tooLong === undefined ? undefined : { reason: 'SecretTooLarge', message: password.tooLong };
};

/**
 * Keeps a new, empty cluster from starting while authentication cannot be enabled, because it would be open to
 * everyone. Restored data is exempt, because it may already have a password.
 */
const holdNewCluster = (s: Recorded, auth: ObservedAuth): Step | undefined => {
  const { spec, status } = s.quorum;
  const isNew = !isBootstrapped(s) && status.bootstrap === undefined && allPods(s).length === 0;
  const isEmpty = spec.restore === undefined && spec.takeover === undefined;
  if (!isNew || !isEmpty || spec.auth?.enabled !== true || spec.replicas === 0) return undefined;
  const problem = passwordProblem(auth);
  return problem && holdForSecret(s, problem);
};

/**
 * Requires manual action if etcd rejects every password. The controller then cannot query the members, which must not
 * be mistaken for quorum loss.
 */
export const checkPassword: Rule<Recorded> = {
  traits: () => ({ report: 'Cause' }),
  whileSuspended: 'report',
  evaluate: (s) => {
    const { auth } = s.observed;
    if (auth === undefined) return undefined;
    const isMissing = !auth.password.known && auth.password.reason === 'SecretMissing';
    if (isMissing && s.quorum.spec.auth?.generatePassword === true) return { do: 'KeepPassword', as: 'generated' };
    if (auth.accepted !== 'none') return holdNewCluster(s, auth);
    const { reason, message } = describeLockout(s, auth);
    const effect =
      isBootstrapped(s) && reason === 'AuthRequiredNotConfigured'
        ? '. Until then, a member that restarts gets no clients, because it cannot be verified'
        : '';
    return { do: 'AskHuman', reason, message: `${message}${effect}` };
  },
};

/** Members with simple tokens accept guessable ones if others issue JWTs. */
const hasOtherTokenType = (s: Recorded): boolean =>
  s.occupied.some(
    ({ pod }) => pod?.config !== undefined && /^auth-token:/m.test(pod.config) !== (s.quorum.spec.auth?.jwt === true),
  );

const disableAuth = ({ quorum: { spec, status } }: Recorded, isEnabled: boolean): Step | undefined => {
  if (!isEnabled) return status.authEnabled === true ? { do: 'RecordAuth', enabled: false } : undefined;
  // A line that is lost in a merge or a revert must not open the cluster to everyone.
  if (spec.auth?.enabled === false) return { do: 'DisableAuth' };
  return {
    do: 'AskHuman',
    reason: 'AuthRequiredNotConfigured',
    message:
      'authentication stays enabled, because the spec does not set auth.enabled: set it to false to let clients in without a login, or to true',
  };
};

/**
 * Saves a new password in the controller's own Secret before it is set in etcd, so that it is still known after a crash
 * between the two steps, even if the source Secret changes.
 */
const storeNewPassword = (auth: ObservedAuth): Step | undefined => {
  const problem = passwordProblem(auth);
  if (problem !== undefined) return { do: 'AskHuman', ...problem };
  if (!auth.kept.known) return waitForStoredPassword(auth.kept.why);
  return auth.kept.value === 'missing' ? { do: 'KeepPassword', as: 'next' } : undefined;
};

const waitForStoredPassword = (why: string): Step =>
  wait('ConfiguringAuth', `cannot read the operator's copy of the root password: ${why}`, RETRY_MS);

const enableAuth = (s: Recorded, auth: ObservedAuth): Step | undefined => {
  const again = s.quorum.status.authEnabled === true;
  // Authentication was disabled outside the operator, and the controller cannot re-enable it.
  if (again && passwordProblem(auth) !== undefined) return { do: 'RecordAuth', enabled: false };
  const stored = storeNewPassword(auth);
  if (stored !== undefined) return stored;
  // The rollout that comes with these settings may be held back or rolled back.
  if (withholdsPassword(s)) return wait('ConfiguringAuth', 'not all members serve clients with TLS yet', RETRY_MS);
  if (hasOtherTokenType(s))
    return wait('ConfiguringAuth', 'not all members issue the type of token that the spec asks for yet', RETRY_MS);
  return { do: 'EnableAuth', again };
};

const keepAuthEnabled = ({ quorum: { spec, status } }: Recorded, auth: ObservedAuth): Step | undefined => {
  const record: Step | undefined = status.authEnabled === true ? undefined : { do: 'RecordAuth', enabled: true };
  // According to the spec root has no password, and etcd has accepted the controller's certificate.
  if (spec.auth?.rootCredentialsSecretName === undefined) return record;
  if (auth.accepted !== 'password' || !auth.password.known) return storeNewPassword(auth) ?? { do: 'ChangePassword' };
  if (!auth.kept.known) return record && waitForStoredPassword(auth.kept.why);
  return auth.kept.value === 'alone' ? record : { do: 'KeepPassword', as: 'inForce' };
};

const nextAuthStep = (s: Recorded, auth: ObservedAuth): Step | undefined => {
  const { spec, status } = s.quorum;
  const isWanted = spec.auth?.enabled === true;
  if (!auth.enabled.known) {
    const message = `cannot determine whether authentication is enabled in etcd: ${auth.enabled.why}`;
    return isWanted === (status.authEnabled === true) ? undefined : wait('ConfiguringAuth', message, RETRY_MS);
  }
  if (!isWanted) return disableAuth(s, auth.enabled.value);
  return auth.enabled.value ? keepAuthEnabled(s, auth) : enableAuth(s, auth);
};

export const configureAuth: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { auth } = s.observed;
    const { quorum } = s;
    if (auth === undefined) return undefined;
    const hasMembers = isAdopted(s) ? statefulSetMembers(s).every(({ healthy }) => healthy) : s.occupied.length > 0;
    if (quorum.status.operation !== undefined || !hasMembers) return undefined;
    if (!s.occupied.every((slot) => slot.serving && isHealthyVoter(slot))) return undefined;
    return nextAuthStep(s, auth);
  },
};

/** Enables authentication in a new cluster before its first member joins the client Service. */
export const secureNewCluster: Guard<Bootstrapped> = {
  before: (s) => {
    const { auth } = s.observed;
    const { spec, status } = s.quorum;
    if (auth === undefined || spec.auth?.enabled !== true || status.authEnabled === true) return undefined;
    const isNew = status.phase === 'Bootstrapping' && !allPods(s).some(({ voterRole }) => voterRole);
    return isNew && !withholdsPassword(s) ? nextAuthStep(s, auth) : undefined;
  },
};
