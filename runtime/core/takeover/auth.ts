/**
 * Checks that the controller has root access to the old cluster, and that the spec would not change how its clients
 * authenticate.
 */
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { Recorded } from '../cluster/state.ts';

const ROOT_LOGIN_HINT =
  'set spec.auth.enabled, and reference the root password in spec.auth.rootCredentialsSecretRef. If root has no password, set spec.auth.rootWithoutPassword and give the operator a client certificate with the common name root';

export const loginProblem = ({ quorum: { spec }, observed: { auth } }: Recorded): string | undefined => {
  if (auth?.accepted !== 'none') return undefined;
  if (spec.tls?.client === undefined && spec.auth?.allowPlaintext !== true) {
    return 'the old members require a password, and the operator sends none without TLS; set spec.auth with allowPlaintext, or enable client TLS on them and set spec.tls.client and spec.auth';
  }
  return spec.auth?.rootCredentialsSecretName === undefined || auth.password.known
    ? `only root may add members, and the old members do not accept the operator as root; ${ROOT_LOGIN_HINT}`
    : auth.password.why;
};

export const authProblem = (
  { quorum: { spec }, observed: { auth } }: Recorded,
  versions: string,
): string | undefined => {
  if (auth === undefined) return undefined;
  if (!auth.enabled.known) {
    // etcd 3.4 has no AuthStatus call. If the controller is not root there, etcd rejects the first member addition.
    if (versions.startsWith('3.4.')) return undefined;
    return `cannot determine whether the old members require authentication: ${auth.enabled.why}`;
  }
  const { enabled = false, rootCredentialsSecretName: secret } = spec.auth ?? {};
  if (!auth.enabled.value) {
    return enabled
      ? 'the old members do not require authentication, so spec.auth would lock their clients out; remove it until the takeover is complete'
      : undefined;
  }
  if (!enabled) return `the old members require authentication, but the spec does not enable it; ${ROOT_LOGIN_HINT}`;
  // The controller is root through its certificate, and would overwrite the password that clients log in with.
  return secret === undefined || auth.accepted === 'password'
    ? undefined
    : `Secret ${secret} does not contain the root password; correct it. If root has no password, set spec.auth.rootWithoutPassword instead`;
};

/**
 * A login at a member that uses JWT writes no random part to the Raft log, but members that use simple tokens still
 * derive a token from that entry, which is then guessable.
 */
export const tokenProblem = (
  { quorum: { spec }, observed: { auth } }: Recorded,
  statuses: readonly EtcdMemberStatus[],
): string | undefined => {
  if (spec.auth?.jwt !== true) {
    return statuses.some(({ signsTokens }) => signsTokens)
      ? 'the old members issue JWTs. New members would reject these tokens and accept guessable ones instead; set spec.auth.jwt to their key, or start the old members with --auth-token=simple'
      : undefined;
  }
  // The type of token only shows in a login with a password.
  const isLoggedIn = auth?.accepted === 'password' && auth.enabled.known && auth.enabled.value;
  return isLoggedIn && statuses.some(({ signsTokens }) => !signsTokens)
    ? 'the old members issue simple tokens, and would accept guessable ones beside members that issue JWTs; remove spec.auth.jwt'
    : undefined;
};
