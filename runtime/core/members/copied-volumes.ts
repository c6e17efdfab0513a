/**
 * Detects volumes that a backup tool has restored into another namespace. Their data still lists the peers of the
 * original cluster, so a member started on one would connect to those peers with the ID of a member that is running
 * there.
 */
import type { ClusterState, Slot } from '../cluster/state.ts';
import { isVerifiedStart } from '../pods/member-predicates.ts';

/**
 * The namespace of the original, or undefined if the volume is not a copy. Editing the annotation never stops a serving
 * member.
 */
export const copiedFrom = ({ observed }: ClusterState, { volume, pod }: Slot): string | undefined =>
  volume?.namespace === observed.namespace || (pod !== undefined && isVerifiedStart(pod))
    ? undefined
    : volume?.namespace;

export const copyWarning = (namespace: string): string =>
  `copied from namespace ${namespace}, and a member on a copy would disrupt the original cluster`;
