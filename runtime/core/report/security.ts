/** Tells whether members enforce the TLS and the authentication that the spec asks for. */
import type { ConditionValue } from '../cluster/conditions.ts';
import { knownOr } from '../cluster/fact.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Cause } from './status-input.ts';

/** Why a client can do without the password in the Secret. Undefined if it cannot, or if the spec asks for no authentication. */
export const authGap = ({ quorum, observed: { auth } }: ClusterState): Cause | undefined => {
  const { enabled, rootCredentialsSecretName: secret } = quorum?.spec.auth ?? {};
  if (enabled !== true || quorum?.spec.replicas === 0) return undefined;
  const reason = 'AuthNotEnforced';
  if (!knownOr(auth?.enabled, quorum?.status.authEnabled === true)) {
    return { reason, message: 'spec.auth is enabled, but etcd does not require clients to log in yet' };
  }
  if (auth?.accepted === undefined || auth.accepted === 'password' || secret === undefined) return undefined;
  // A missing or empty Secret asks for no other password than the one in force.
  return auth.password.known || auth.password.reason === 'SecretTooLarge'
    ? { reason, message: `root has another password than the one in Secret ${secret}` }
    : undefined;
};

/** A Pod keeps its TLS settings for its whole life, so members enforce new ones only after a rollout. */
const tlsGap = ({ quorum, occupied }: ClusterState): Cause | undefined => {
  const { client, peer } = quorum?.spec.tls ?? {};
  const pods = occupied.flatMap(({ pod }) => (pod?.config === undefined ? [] : [pod]));
  const lacks = (section: string) => (pod: ObservedPod) =>
    pod.config?.includes(`${section}-transport-security`) !== true;
  const [gap] = [
    client !== undefined && pods.some(lacks('client')) && 'serve clients without TLS',
    client?.mutual === true &&
      pods.some(({ trust }) => trust?.client === undefined) &&
      'accept clients without a certificate',
    peer !== undefined && pods.some(lacks('peer')) && 'accept peers without TLS',
    peer !== undefined &&
      pods.some(({ trust }) => trust?.unchecked === 'everything') &&
      'accept peers with any certificate, for the sake of the old members of a takeover',
  ].filter((one) => one !== false);
  return gap === undefined ? undefined : { reason: 'TLSNotEnforced', message: `some members still ${gap}` };
};

/** The condition SecurityEnforced. Undefined if the spec asks for neither TLS nor authentication. */
export const securityCondition = (s: ClusterState): ConditionValue | undefined => {
  const { tls, auth } = s.quorum?.spec ?? {};
  if (tls?.client === undefined && tls?.peer === undefined && auth?.enabled !== true) return undefined;
  const gap = tlsGap(s) ?? authGap(s);
  return gap === undefined
    ? { status: 'True', reason: 'Settled', message: 'no member runs with less security than the spec asks for' }
    : { status: 'False', ...gap };
};
