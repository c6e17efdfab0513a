/**
 * Detects a spec change that members adopted in place cannot follow. Their Pods were not built from the spec, so it is
 * compared with the spec at the time of the adoption.
 */
import type { EtcdQuorumStatus } from '../../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import type { ObservedMember } from '../../cluster/observed.ts';
import type { ClusterState } from '../../cluster/state.ts';
import { volumeRecord } from '../../cluster/volume-record.ts';

export type TakeoverRecord = NonNullable<EtcdQuorumStatus['takingOver']>;
type AdoptedSpec = NonNullable<TakeoverRecord['adoptedSpec']>;

export const toAdoptedSpec = ({ name, templateHash, restartHash, spec }: ObservedMember): AdoptedSpec => ({
  member: name,
  templateHash,
  restartHash,
  ...omitUndefined({ volume: volumeRecord(spec) }),
});

/** Undefined while Crossplane is recreating the recorded EtcdMember. */
export const currentSpec = (s: ClusterState, { member }: AdoptedSpec): AdoptedSpec | undefined => {
  const found = s.observed.members.find(({ name }) => name === member);
  return found && toAdoptedSpec(found);
};

export const hasSpecChanged = (s: ClusterState, { size, adoptedSpec: adopted }: TakeoverRecord): boolean => {
  const replicas = s.quorum?.spec.replicas;
  // A request to pause is rejected, and must not start a replacement.
  if (adopted === undefined || (replicas !== size && replicas !== 0)) return true;
  const { templateHash, restartHash, volume } = currentSpec(s, adopted) ?? adopted;
  return volume !== adopted.volume || (templateHash !== adopted.templateHash && restartHash !== adopted.restartHash);
};
