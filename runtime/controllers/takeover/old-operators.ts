import { type Fact, known, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedOldOperator, ObservedQuorum } from '../../core/cluster/observed.ts';
import { OLD_OPERATOR_LEASES } from '../../core/takeover/old-operators.ts';
import { isBeforeTakeover } from '../../core/takeover/state/old-members.ts';
import { resources } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';

/** Finds the operators that may have created the old members. Returns undefined unless a takeover is about to start. */
export const observeOldOperators = async (
  { kube }: ControllerContext,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly ObservedOldOperator[]> | undefined> => {
  if (!isBeforeTakeover(quorum)) return undefined;
  try {
    // RBAC allows the controller to list only the Leases with these names.
    const lists = await Promise.all(
      OLD_OPERATOR_LEASES.map((name) =>
        kube.list(resources.leases, { fieldSelector: `metadata.name=${name}`, signal }),
      ),
    );
    return known(
      lists.flatMap(({ items }) =>
        items.flatMap(({ metadata: { namespace = '', name }, spec }) =>
          // An operator that shuts down cleanly clears the Lease's holder.
          spec?.holderIdentity && spec.renewTime !== undefined
            ? [{ namespace, lease: name, renewedAt: Date.parse(spec.renewTime) }]
            : [],
        ),
      ),
    );
  } catch (error) {
    return unknownFromError(error);
  }
};
