/**
 * A revision is everything that a member's Pod is made from. The current revision is the one with which all members
 * last served, and the update revision is the one in the spec. Here, a revision is a member that has its spec and hashes.
 */

import type { EtcdMemberSpec } from '../../../../api/generated/etcdmember.gen.ts';
import { CONTAINER } from '../../../../api/names.ts';
import type { ServedSettings } from '../../../../api/served-settings.ts';
import { servedMetadata, withServedSettings } from '../../../../api/served-settings.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import type { Observed, ObservedMember, ObservedPod } from '../../cluster/observed.ts';
import { lacksNewCertificate } from './inputs.ts';

/** The part of a slot that decides about its revision. */
export type RevisionSlot = {
  readonly member: ObservedMember;
  readonly incarnation: string | undefined;
  readonly pod: ObservedPod | undefined;
  readonly serving: boolean;
};

export const etcdContainer = ({ template }: EtcdMemberSpec) =>
  template.spec.containers.find(({ name }) => name === CONTAINER);

export const otherContainers = ({ template: { spec } }: EtcdMemberSpec) =>
  [...(spec.initContainers ?? []), ...spec.containers].filter(({ name }) => name !== CONTAINER);

export const usesTlsAlike = ({ tls: a }: EtcdMemberSpec, { tls: b }: EtcdMemberSpec): boolean =>
  (a?.client === undefined) === (b?.client === undefined) && (a?.peer === undefined) === (b?.peer === undefined);

/** Whether the slot's Pod was created with this revision, or resized to it. */
export const runsRevision = ({ pod }: RevisionSlot, { restartHash }: Pick<ObservedMember, 'restartHash'>): boolean =>
  pod?.deleting === false && pod.restartHash === restartHash;

/** The member's spec with the recorded settings. */
const withRecordedHash = ({ member, pod }: RevisionSlot, served: ServedSettings): ObservedMember => {
  const { restartHash, fixedHash } = served;
  const spec = withServedSettings(member.spec, served);
  return {
    ...member,
    // Whether TLS is mutual is not part of the hash, so that switch goes on while the update revision cannot.
    spec: usesTlsAlike(spec, member.spec) ? { ...spec, ...omitUndefined({ tls: member.spec.tls }) } : spec,
    // That hash covers the member's labels, so it cannot be recorded for all members at once.
    templateHash: (pod?.restartHash === restartHash ? pod.templateHash : undefined) ?? restartHash,
    restartHash,
    ...omitUndefined({ fixedHash }),
  };
};

/** The slot's member with the current revision. */
export const withCurrentRevision = (observed: Observed, slot: RevisionSlot, served: ServedSettings): ObservedMember => {
  const { template } = slot.member.spec;
  const member = slot.member.restartHash === served.restartHash ? slot.member : withRecordedHash(slot, served);
  const { spec } = member;
  // If the API server no longer accepts what ran before, a new label may be what it asks for.
  const metadata = observed.rejected?.current === undefined ? servedMetadata(template, served) : template.metadata;
  const { client } = spec.tls ?? {};
  const tls =
    client?.mutual === true && lacksNewCertificate(observed, 'client')
      ? { tls: { ...spec.tls, client: { ...client, mutual: false } } }
      : {};
  return { ...member, spec: { ...spec, ...tls, template: { ...spec.template, metadata } } };
};

/**
 * Whether a member needs a new Pod because its template, options or version changed. Changes that can be applied in
 * place do not count.
 */
export const isOutdated = ({ pod, member }: RevisionSlot): boolean =>
  pod !== undefined &&
  !pod.deleting &&
  pod.templateHash !== member.templateHash &&
  pod.restartHash !== member.restartHash;

/** A tag or digest can hide any version. Undefined unless the member runs another one than its Pod was created for. */
export const describeWrongVersion = (slot: RevisionSlot): string | undefined => {
  const { pod, member } = slot;
  if (isOutdated(slot) || pod?.etcd.known !== true) return undefined;
  // As in the image check, a build's own suffix does not count.
  const [version = member.spec.version] = /^\d+\.\d+\.\d+/.exec(pod.etcd.value.version) ?? [];
  return version === member.spec.version
    ? undefined
    : `${etcdContainer(member.spec)?.image} runs etcd ${version}, but spec.version is ${member.spec.version}; correct the image or the version`;
};
