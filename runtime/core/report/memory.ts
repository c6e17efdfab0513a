/** Compares a member's memory with its database, which etcd maps into memory. */
import { CONTAINER } from '../../../api/names.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import { spaceOf } from '../cluster/alarms.ts';
import type { Slot } from '../cluster/state.ts';

/** A warning stands until the data is clearly smaller, so that compactions do not toggle it. */
const CLEARS_AT = 0.8;

/** Only a limit is a problem for certain. A low request takes effect when the node runs short of memory. */
export const lowMemoryWarning = (slot: Slot): { readonly message: string; readonly isLimit: boolean } | undefined => {
  const { spec, status } = slot.member;
  const { requests, limits } =
    slot.pod?.resources?.actual ??
    spec.template.spec.containers.find(({ name }) => name === CONTAINER)?.resources ??
    {};
  const inUse = Number(spaceOf(slot)?.inUse ?? 0);
  const factor = status.conditions?.some(({ reason }) => reason === 'MemoryLow') === true ? CLEARS_AT : 1;
  const isBelow = (amount: string | undefined): boolean =>
    amount !== undefined && inUse > (quantityToNumber(amount) ?? inUse) * factor;
  if (isBelow(limits?.memory)) {
    const message = `its data has outgrown its memory limit of ${limits?.memory}, so reads wait for the disk: raise spec.resources.limits.memory`;
    return { message, isLimit: true };
  }
  if (!isBelow(requests?.memory)) return undefined;
  const message = `its data has outgrown its memory request of ${requests?.memory}, so it is among the first to suffer when its node runs short: raise spec.resources.requests.memory`;
  return { message, isLimit: false };
};
