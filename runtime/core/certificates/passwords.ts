/**
 * Enables and disables etcd authentication as the spec does, and keeps the root password in
 * sync with the Secret named in the spec.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedAuth } from '../cluster/observed.ts';
import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import {
  type Bootstrapped,
  type ClusterState,
  isBootstrapped,
  isHealthyVoter,
  isUnbootstrapped,
  type Listed,
  type Recorded,
} from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { openToClients, stopCopy } from '../members/identity.ts';
import { pause } from '../members/restart.ts';
import { allPods } from '../pods/member-predicates.ts';
import { formFromSnapshot } from '../restore/rules.ts';
import { isAdopted } from '../takeover/state/old-members.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';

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

const describeLockout = (
  s: ClusterState,
  auth: ObservedAuth,
): { readonly reason: Reason; readonly message: string } => {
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
}: ObservedAuth): { readonly reason: Reason; readonly message: string } | undefined => {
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
  if (problem === undefined) return undefined;
  const { reason, message } = problem;
  return reason === 'SecretMissing' || reason === 'SecretUnread'
    ? wait(reason, message, reason === 'SecretUnread' ? RETRY_MS : undefined)
    : { do: 'AskHuman', reason, message };
};

/**
 * Requires manual action if etcd rejects every password. The controller then cannot query the members, which must not
 * be mistaken for quorum loss.
 */
export const checkPassword: Rule<Recorded> = {
  whileSuspended: 'report',
  about: 'Certificates',
  // As long as the stored copy works, no repair has to wait for a new generated password.
  deferOnFailure: (s) => isBootstrapped(s) && s.observed.auth?.accepted !== 'none',
  evaluate: (s) => {
    const { auth } = s.observed;
    if (auth === undefined) return undefined;
    const isMissing = !auth.password.known && auth.password.reason === 'SecretMissing';
    if (isMissing && s.quorum.spec.auth?.generatePassword === true) return { do: 'KeepPassword', as: 'generated' };
    if (auth.accepted !== 'none') return holdNewCluster(s, auth);
    // The user may respond by restoring other data, or by allowing the restore to reset the password.
    const restart = isUnbootstrapped(s) ? formFromSnapshot.evaluate(s) : undefined;
    if (restart?.do === 'AbandonRestore') return restart;
    // A Pod that was restored with a copied volume still has the original's password.
    const meanwhile = isBootstrapped(s) ? (stopCopy(s) ?? pause.evaluate(s)) : undefined;
    return meanwhile ?? { do: 'AskHuman', ...describeLockout(s, auth) };
  },
};

/** Members with simple tokens accept guessable ones if others issue JWTs. */
const hasOtherTokenType = (s: Recorded): boolean =>
  s.occupied.some(
    ({ pod }) => pod?.config !== undefined && /^auth-token:/m.test(pod.config) !== (s.quorum.spec.auth?.jwt === true),
  );

const nextAuthStep = (s: Recorded, auth: ObservedAuth): Step | undefined => {
  const { quorum } = s;
  const wanted = quorum.spec.auth?.enabled === true;
  const recorded = quorum.status.authEnabled === true;
  if (!auth.enabled.known) {
    return wanted === recorded
      ? undefined
      : wait(
          'ConfiguringAuth',
          `cannot determine whether authentication is enabled in etcd: ${auth.enabled.why}`,
          RETRY_MS,
        );
  }
  const isEnabled = auth.enabled.value;
  if (!wanted) {
    if (isEnabled && quorum.spec.auth !== undefined) return { do: 'DisableAuth' };
    if (isEnabled) {
      return {
        do: 'AskHuman',
        reason: 'AuthRequiredNotConfigured',
        message: 'authentication is enabled in etcd, but the spec does not set auth: set auth.enabled to true or false',
      };
    }
    return recorded ? { do: 'RecordAuth', enabled: false } : undefined;
  }
  // According to the spec root has no password, and etcd has accepted the controller's certificate.
  if (isEnabled && quorum.spec.auth?.rootCredentialsSecretName === undefined)
    return recorded ? undefined : { do: 'RecordAuth', enabled: true };
  const inForce = isEnabled && auth.accepted === 'password';
  const problem = inForce && auth.password.known ? undefined : passwordProblem(auth);
  // Authentication was disabled outside the operator, and the controller cannot re-enable it.
  if (problem !== undefined && !isEnabled && recorded) return { do: 'RecordAuth', enabled: false };
  if (problem !== undefined) return { do: 'AskHuman', ...problem };
  if (!auth.kept.known) {
    return inForce && recorded
      ? undefined
      : wait('ConfiguringAuth', `cannot read the operator's copy of the root password: ${auth.kept.why}`, RETRY_MS);
  }
  // Save the new password in the controller's own Secret before setting it in etcd, so that it is still known after a
  // crash between the two steps, even if the source Secret changes.
  if (!inForce && auth.kept.value === 'missing') return { do: 'KeepPassword', as: 'next' };
  if (!isEnabled && hasOtherTokenType(s))
    return wait('ConfiguringAuth', 'not all members issue the type of token that the spec asks for yet', RETRY_MS);
  if (!isEnabled) return { do: 'EnableAuth', again: recorded };
  if (!inForce) return { do: 'ChangePassword' };
  if (auth.kept.value !== 'alone') return { do: 'KeepPassword', as: 'inForce' };
  return recorded ? undefined : { do: 'RecordAuth', enabled: true };
};

/** Runs after all repair rules, so that no repair waits for a password. */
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
export const secureNewCluster: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { auth } = s.observed;
    const { spec, status } = s.quorum;
    if (auth === undefined || spec.auth?.enabled !== true || status.authEnabled === true) return undefined;
    const isNew = status.phase === 'Bootstrapping' && !allPods(s).some(({ voterRole }) => voterRole);
    if (!isNew || withholdsPassword(s) || openToClients.evaluate(s) === undefined) return undefined;
    return nextAuthStep(s, auth);
  },
};
