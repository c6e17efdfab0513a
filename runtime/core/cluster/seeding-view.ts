/**
 * A read-only view of the restore at bootstrap, restore in place or quorum recovery that is in progress. They stop the
 * members at different points and keep their own records, which this decodes for other features. The invariants do not
 * use it.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';

type Seeding = {
  readonly kind: 'Restore' | 'RestoreInPlace' | 'RecoverQuorum';
  /** The slot that gets the seeded volume. */
  readonly target: string | undefined;
  /** The token of the seeded member. */
  readonly incarnation: string | undefined;
  /** Whether the seeded member has become the slot's member. */
  readonly ownsSlot: boolean;
  /** The token of the slot's member until then, if the record names it. */
  readonly replaces?: string | undefined;
};

/** The token of the incarnation that occupied the slot in which a recovery creates its new member. */
export const replacedIncarnation = ({
  target = '',
  recovery,
}: NonNullable<EtcdQuorumStatus['operation']>): string | undefined => {
  const name = recovery?.location === undefined ? recovery?.source : recovery.replaces;
  return name?.slice(target.length + 1);
};

/** Undefined while a restore in place only prepares its volume beside the serving members. */
export const currentSeeding = ({ operation }: EtcdQuorumStatus = {}): Seeding | undefined => {
  if (operation === undefined) return undefined;
  const { kind, step, target, incarnation } = operation;
  switch (kind) {
    case 'Restore':
      return { kind, target, incarnation, ownsSlot: true };
    case 'RestoreInPlace':
      return { kind, target, incarnation, ownsSlot: step === 'starting' };
    case 'RecoverQuorum':
      return {
        kind,
        target,
        incarnation,
        ownsSlot: step !== 'fencing' && step !== 'filling',
        replaces: replacedIncarnation(operation),
      };
    default:
      return undefined;
  }
};

/** Whether a restore or recovery is replacing the data, including etcd's users and whether it requires a login. */
export const isReplacingData = (status: EtcdQuorumStatus | undefined): boolean => currentSeeding(status) !== undefined;
