/**
 * Turns etcd's authentication on once all members serve, and off when the claim says so. Gives root the password from the
 * claim's Secret.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedAuth } from '../cluster/observed.ts';
import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isBootstrapped, isHealthyVoter, type Listed, type Recorded } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { pause } from '../members/restart.ts';
import { allPods } from '../pods/member-predicates.ts';

/** Whether members serve without TLS. Then the runtime sends no password. */
const isWithoutTls = (s: ClusterState): boolean =>
  s.occupied.some(({ pod }) => /^advertise-client-urls: "http:/m.test(pod?.config ?? ''));

/**
 * The snapshot from which the data comes, while the cluster is not complete after a restore or recovery. In that data root has
 * the password from the time of the snapshot.
 */
const restoredFrom = ({ operation, recovered = [], restored, authEnabled }: EtcdQuorumStatus): string | undefined => {
  const { kind, recovery } = operation ?? {};
  if (recovery?.location !== undefined || kind === 'Restore') return recovery?.source;
  const last = recovered.at(-1);
  if (last !== undefined && last.verifiedAt === undefined) return last.uri;
  return authEnabled === true ? undefined : restored?.uri;
};

const lockedOut = (s: ClusterState, auth: ObservedAuth): { readonly reason: Reason; readonly message: string } => {
  const { enabled, rootCredentialsSecretName: secret } = s.quorum?.spec.auth ?? {};
  const from = restoredFrom(s.quorum?.status ?? {});
  if (isWithoutTls(s)) {
    return {
      reason: 'AuthRequiredNotConfigured',
      message:
        'etcd asks for a password, but members serve without TLS, so the runtime sends none: run etcdctl auth disable as root, then set tls.client and auth',
    };
  }
  if (enabled !== true && secret === undefined) {
    return {
      reason: 'AuthRequiredNotConfigured',
      message: 'etcd asks for a password, and the claim names none: set auth.rootCredentialsSecretRef',
    };
  }
  return auth.password.known
    ? {
        reason: 'AuthCredentialsRejected',
        message: `etcd refuses root's password from Secret ${secret}, and every other one that the runtime knows${
          from === undefined
            ? ''
            : `; the data comes from ${from}: put the password that root had then into the Secret, and change it again when the cluster serves`
        }`,
      }
    : { reason: auth.password.reason, message: `${auth.password.why}, and etcd asks for root's password` };
};

/** Why root cannot be given the password in the Secret. */
const passwordProblem = ({
  password,
}: ObservedAuth): { readonly reason: Reason; readonly message: string } | undefined => {
  if (!password.known) return { reason: password.reason, message: password.why };
  return password.tooLong === undefined ? undefined : { reason: 'SecretTooLarge', message: password.tooLong };
};

/**
 * Keeps a new, empty cluster from starting while authentication could not be turned on, because it would serve everyone. Restored
 * data may have its password already.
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
 * Asks a person if etcd refuses every password. Members do not answer the runtime then, and that must not look like a lost
 * quorum.
 */
export const checkPassword: Rule<Recorded> = {
  about: 'Certificates',
  answer: (s) => {
    const { auth } = s.observed;
    if (auth === undefined) return undefined;
    if (auth.accepted !== 'none') return holdNewCluster(s, auth);
    return (isBootstrapped(s) ? pause.answer(s) : undefined) ?? { do: 'AskHuman', ...lockedOut(s, auth) };
  },
};

/** Comes after all repairs of members, so that no repair waits for a password. */
export const configureAuth: Rule<Listed> = {
  answer: (s) => {
    const { auth } = s.observed;
    const { quorum } = s;
    if (auth === undefined) return undefined;
    if (quorum.status.operation !== undefined || s.occupied.length === 0) return undefined;
    if (!s.occupied.every((slot) => slot.serving && isHealthyVoter(slot))) return undefined;
    const wanted = quorum.spec.auth?.enabled === true;
    const recorded = quorum.status.authEnabled === true;
    if (!auth.enabled.known) {
      return wanted === recorded
        ? undefined
        : wait(
            'ConfiguringAuth',
            `the runtime cannot tell whether etcd asks for passwords: ${auth.enabled.why}`,
            RETRY_MS,
          );
    }
    const on = auth.enabled.value;
    if (!wanted) {
      if (on && quorum.spec.auth !== undefined) return { do: 'DisableAuth' };
      if (on) {
        return {
          do: 'AskHuman',
          reason: 'AuthRequiredNotConfigured',
          message: 'etcd asks for passwords, but the claim does not set auth: set auth.enabled to true or to false',
        };
      }
      return recorded ? { do: 'RecordAuth', enabled: false } : undefined;
    }
    // The claim says that root has no password, and etcd has accepted the runtime's certificate.
    if (on && quorum.spec.auth?.rootCredentialsSecretName === undefined)
      return recorded ? undefined : { do: 'RecordAuth', enabled: true };
    const inForce = on && auth.accepted === 'password';
    const problem = inForce && auth.password.known ? undefined : passwordProblem(auth);
    // Someone has turned authentication off outside the operator, and the runtime cannot turn it on again.
    if (problem !== undefined && !on && recorded) return { do: 'RecordAuth', enabled: false };
    if (problem !== undefined) return { do: 'AskHuman', ...problem };
    if (!auth.kept.known) {
      return inForce && recorded
        ? undefined
        : wait(
            'ConfiguringAuth',
            `the runtime cannot read the Secret in which it keeps root's password: ${auth.kept.why}`,
            RETRY_MS,
          );
    }
    // Write the new password into the runtime's own Secret before etcd gets it. If the runtime dies between the two steps, the
    // password is still known, even if the claim's Secret changes.
    if (!inForce && auth.kept.value === 'missing') return { do: 'KeepPassword', as: 'next' };
    if (!on) return { do: 'EnableAuth', again: recorded };
    if (!inForce) return { do: 'ChangePassword' };
    if (auth.kept.value !== 'alone') return { do: 'KeepPassword', as: 'inForce' };
    return recorded ? undefined : { do: 'RecordAuth', enabled: true };
  },
};
