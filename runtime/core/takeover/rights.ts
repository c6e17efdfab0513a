/** Checks that the runtime is root in the old cluster, and that the claim would not change how its clients log in. */
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { Recorded } from '../cluster/state.ts';

const AS_ROOT =
  "set spec.auth.enabled, and name root's password in spec.auth.rootCredentialsSecretRef. If root has none, set spec.auth.rootWithoutPassword, and give the operator a client certificate with the common name root";

export const loginProblem = ({ quorum: { spec }, observed: { auth } }: Recorded): string | undefined => {
  if (auth?.accepted !== 'none') return undefined;
  if (spec.tls?.client === undefined) {
    return 'the old members ask for a password, and the runtime sends none without TLS; give them TLS for clients and set spec.tls.client and spec.auth, or run "etcdctl auth disable"';
  }
  return spec.auth?.rootCredentialsSecretName === undefined || auth.password.known
    ? `only root may add members, and the old members do not accept the runtime as root; ${AS_ROOT}`
    : auth.password.why;
};

export const authProblem = (
  { quorum: { spec }, observed: { auth } }: Recorded,
  versions: string,
): string | undefined => {
  if (auth === undefined) return undefined;
  if (!auth.enabled.known) {
    // etcd 3.4 has no call for this question. If the runtime is not root there, etcd refuses to add the first member.
    if (versions.startsWith('3.4.')) return undefined;
    return `the runtime cannot tell whether the old members ask for passwords: ${auth.enabled.why}`;
  }
  const { enabled = false, rootCredentialsSecretName: secret } = spec.auth ?? {};
  if (!auth.enabled.value) {
    return enabled
      ? 'the old members ask for no passwords, so spec.auth would lock their clients out; remove it until the takeover is over'
      : undefined;
  }
  if (!enabled) return `clients of the old members have to log in, and the claim does not say so; ${AS_ROOT}`;
  // The runtime is root by its certificate. It would replace the password with which clients log in.
  return secret === undefined || auth.accepted === 'password'
    ? undefined
    : `Secret ${secret} does not have the password of root; correct it. If root has none, set spec.auth.rootWithoutPassword instead`;
};

/** A login at a member with JWT has no random part in etcd's log. Members with simple tokens make a token of that entry all the same. */
export const tokenProblem = (answers: readonly EtcdMemberStatus[]): string | undefined =>
  answers.some(({ signsTokens }) => signsTokens)
    ? 'the old members give out JWT. New members would refuse these tokens, and accept others that can be guessed; start the old members with --auth-token=simple'
    : undefined;
