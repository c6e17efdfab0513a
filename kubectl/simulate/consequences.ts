/**
 * Says what clients have to change for an edit, and what a plain revert will not undo. The API server warns about the
 * same (deploy/runtime/change-policy.yaml), but it does not see what EtcdPolicies add to a spec.
 */

import type { EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumSpec } from '../../api/generated/etcdquorum.gen.ts';
import { compareMinors } from '../../api/upgrade-path.ts';
import { compare } from '../../api/util/quantity.ts';
import { tmpfsSize } from '../../functions/composing/preserve-storage.ts';

/** What is rendered from a spec: the EtcdQuorum, and any one of the EtcdMembers. */
export type Settings = { readonly quorum: EtcdQuorumSpec; readonly member: EtcdMemberSpec };

type Applies = (before: Settings, after: Settings) => boolean;

const adds =
  (has: (settings: Settings) => boolean): Applies =>
  (before, after) =>
    !has(before) && has(after);

const hasClientTls = ({ member }: Settings): boolean => member.tls?.client !== undefined;

const storageSize = ({ member: { volumeClaimTemplate, template } }: Settings): string =>
  volumeClaimTemplate?.spec.resources?.requests?.storage ?? tmpfsSize(template.spec) ?? '0';

const storageClass = ({ member }: Settings): string | undefined => member.volumeClaimTemplate?.spec.storageClassName;

const addsGrowth = adds(({ quorum }) => quorum.growUpTo !== undefined);

const CONSEQUENCES: readonly (readonly [Applies, string])[] = [
  [
    adds(hasClientTls),
    "clients must switch to https and trust the cluster's CA. Once members serve TLS, a revert is rejected; the way back is spec.tls.plaintextClients",
  ],
  [
    adds(({ member }) => member.tls?.client?.mutual === true),
    'clients must present a certificate, such as that of an EtcdUser',
  ],
  [
    adds((settings) => !hasClientTls(settings)),
    'clients must switch to http, and their data is no longer encrypted. EtcdUsers need TLS',
  ],
  [
    adds(({ member }) => member.tls?.peer !== undefined && member.storage.medium === 'Memory'),
    'the switch to peer TLS replaces each in-memory member a second time',
  ],
  [
    adds(({ quorum }) => quorum.auth?.enabled === true),
    'clients must log in. Removing spec.auth.enabled again leaves authentication on; the way back is to set it to false',
  ],
  [
    (before, after) => compare(storageSize(after), storageSize(before)) > 0 || addsGrowth(before, after),
    'storage that has grown does not shrink with a revert; the way back is spec.storage.replaceVolumes, or a new cluster if the data is in memory',
  ],
  [
    (before, after) => storageClass(before) !== storageClass(after) && after.quorum.replaceVolumes === true,
    'once a member has moved to the new storage class, going back needs spec.storage.replaceVolumes too',
  ],
  [
    (before, after) => compareMinors(after.quorum.version, before.quorum.version) > 0,
    'etcd migrates its data once all members run the new minor version. A revert is then a downgrade, which not every version allows',
  ],
  [
    adds(({ quorum }) => quorum.restore === undefined),
    'spec.bootstrap.restore cannot be added again, so a revert of this edit must leave it out',
  ],
];

export const describeConsequences = (before: Settings, after: Settings): readonly string[] =>
  CONSEQUENCES.flatMap(([applies, remark]) => (applies(before, after) ? [remark] : []));
