/**
 * Reports what the function needs to know before it routes external clients to the members. SecurityEnforced is too
 * coarse for that: it is also False during a password change, which must not disconnect anyone.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { isAddress, urlHost } from '../../../api/hosts.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { knownOr } from '../cluster/fact.ts';
import { isReplacingData } from '../cluster/seeding-view.ts';
import type { ClusterState } from '../cluster/state.ts';
import { covers, inUseOf, type ObservedLeaf } from '../cluster/trust.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';

const isValidFor = ({ names, addresses = [] }: ObservedLeaf, host: string): boolean =>
  isAddress(host) ? addresses.map(urlHost).includes(urlHost(host)) : names.some((pattern) => covers(pattern, host));

/** Undefined without `spec.externalNames`. While no member can be observed, the last observation stands. */
export const externalAccessStatus = (s: ClusterState): EtcdQuorumStatus['externalAccess'] => {
  const { quorum, occupied, observed } = s;
  if (quorum?.spec.externalNames === undefined) return undefined;
  // The Service could select the Pods of an adopted StatefulSet, whose certificates and settings are not verified.
  if (statefulSetMembers(s).length > 0) return { mutualTLS: false, auth: false };
  const { tls, auth, externalNames } = quorum.spec;
  const { externalAccess: before = {} } = quorum.status;
  const pods = occupied.flatMap(({ pod }) => (pod?.config === undefined ? [] : [pod]));
  const requiresCertificate =
    pods.length === 0 ? before.mutualTLS === true : pods.every(({ trust }) => trust?.client !== undefined);
  const requiresLogin = !isReplacingData(quorum.status) && knownOr(observed.auth?.enabled, before.auth === true);
  const usesTls =
    pods.length === 0
      ? before.auth === true
      : pods.every(({ config }) => config?.includes('client-transport-security'));
  const server = observed.certificates?.find(({ role }) => role === 'server');
  const leaf = server && inUseOf(server)?.leaf;
  return {
    mutualTLS: tls?.client?.mutual === true && requiresCertificate,
    auth: auth?.enabled === true && requiresLogin && usesTls,
    ...omitUndefined({ missingNames: leaf && externalNames.filter((host) => !isValidFor(leaf, host)) }),
  };
};
