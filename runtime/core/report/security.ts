/** Reports whether the members enforce the TLS and authentication settings in the spec. */

import type { ConditionValue } from '../cluster/conditions.ts';
import { knownOr } from '../cluster/fact.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { membersWithoutGatewayCertificate, serverAsClient } from '../pods/json-gateway.ts';
import { isAdopted } from '../takeover/state/old-members.ts';
import { userExposure } from '../users/exposure.ts';
import type { Cause } from './status-input.ts';

/**
 * Why clients can connect without the password in the Secret. Undefined if they cannot, or if authentication is
 * disabled.
 */
export const authNotEnforced = ({ quorum, observed: { auth } }: ClusterState): Cause | undefined => {
  const { enabled, rootCredentialsSecretName: secret } = quorum?.spec.auth ?? {};
  if (enabled !== true || quorum?.spec.replicas === 0) return undefined;
  const reason = 'AuthNotEnforced';
  // A member that rejects every login cannot be asked, but evidently requires one.
  if (!knownOr(auth?.enabled, quorum?.status.authEnabled === true || auth?.accepted === 'none')) {
    return { reason, message: 'spec.auth is enabled, but etcd does not require clients to log in yet' };
  }
  if (auth?.accepted === undefined || auth.accepted === 'password' || secret === undefined) return undefined;
  // A missing or empty Secret does not request a password change.
  return auth.password.known || auth.password.reason === 'SecretTooLarge'
    ? { reason, message: `the root password differs from the one in Secret ${secret}` }
    : undefined;
};

export const passwordWarning = ({ quorum, observed: { auth } }: ClusterState): Cause | undefined =>
  quorum?.spec.auth?.enabled === true && auth?.password.known === true ? auth.password.warning : undefined;

/** A Pod's TLS settings are fixed at creation, so new settings are enforced only after a rollout. */
const tlsGap = (s: ClusterState): Cause | undefined => {
  const { quorum, occupied } = s;
  const { client: certificates, peer, plaintextClients } = quorum?.spec.tls ?? {};
  const client = plaintextClients === true ? undefined : certificates;
  const pods = occupied.flatMap(({ pod }) => (pod?.config === undefined ? [] : [pod]));
  const lacks = (section: string) => (pod: ObservedPod) =>
    pod.config?.includes(`${section}-transport-security`) !== true;
  const [gap] = [
    client !== undefined && pods.some(lacks('client')) && 'serve clients without TLS',
    client?.mutual === true &&
      pods.some(({ trust }) => trust?.client === undefined) &&
      'accept clients without a certificate',
    peer !== undefined &&
      pods.some((pod) => lacks('peer')(pod) || pod.trust?.unchecked === 'protocol') &&
      'accept peers without TLS',
    peer !== undefined &&
      pods.some(({ trust }) => trust?.unchecked === 'everything') &&
      'accept peers with any certificate, to allow the old members of a takeover to connect',
    quorum?.status.takingOver?.peerAutoTLS === true &&
      isAdopted(s) &&
      'accept peers with any certificate, because they were adopted with --peer-auto-tls',
  ].filter((problem) => problem !== false);
  return gap === undefined ? undefined : { reason: 'TLSNotEnforced', message: `some members still ${gap}` };
};

/** The message names no member, because each change of it would cost a status write. */
const permissionsNotEnforced = ({ occupied }: ClusterState): Cause | undefined => {
  const reason = 'UsersNotIsolated';
  const pods = occupied.flatMap(({ pod }) => pod ?? []);
  if (pods.some(({ checksPermissions }) => checksPermissions !== undefined && !knownOr(checksPermissions, false))) {
    const message =
      'since its alarm was raised, etcd 3.5 may let any client delete keys and change users, until the alarm is cleared or the members have restarted';
    return { reason, message };
  }
  const message =
    'watches that were opened without a login, or with permissions that were revoked since, continue until the members have restarted';
  return pods.some(({ restartAt }) => restartAt !== undefined) ? { reason, message } : undefined;
};

/** Any user with the certificate's name has this effect, but root is the only one that is known to exist. */
const gatewayGap = (s: ClusterState): Cause | undefined => {
  const isReplaced = s.occupied.length > 0 && membersWithoutGatewayCertificate(s).length === 0;
  const gateway = s.quorum?.spec.auth?.enabled === true && !isReplaced ? serverAsClient(s) : undefined;
  return gateway?.commonName === 'root' && gateway.rejected === undefined
    ? {
        reason: 'ServerCertificateIsRoot',
        message: `the server certificate from Secret ${gateway.secretName} has the common name root, so etcd's JSON gateway can give requests without a login full access: reissue it without a common name`,
      }
    : undefined;
};

/** The SecurityEnforced condition, or undefined if the spec enables neither TLS nor authentication. */
export const securityCondition = (s: ClusterState): ConditionValue | undefined => {
  const { tls, auth } = s.quorum?.spec ?? {};
  if (tls?.client === undefined && tls?.peer === undefined && auth?.enabled !== true) return undefined;
  const gap = tlsGap(s) ?? authNotEnforced(s) ?? gatewayGap(s) ?? userExposure(s.observed) ?? permissionsNotEnforced(s);
  if (gap === undefined && isAdopted(s)) {
    const message = 'the operator cannot verify which certificates the adopted members require';
    return { status: 'Unknown', reason: 'AdoptedInPlace', message };
  }
  return gap === undefined
    ? {
        status: 'True',
        reason: 'Settled',
        message: 'all members enforce the security settings in the spec',
        ...passwordWarning(s),
      }
    : { status: 'False', ...gap };
};
