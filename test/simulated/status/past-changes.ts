/**
 * Checks on every EtcdQuorum write that an operation is appended to `pastChanges` by the write that ends it, and by no
 * other.
 */
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import type { Change } from '../../tools/fakes/fake-kube-store.ts';

/** Calls back with a description whenever a write loses or duplicates an entry. */
export const watchPastChanges =
  (onViolation: (what: string) => void) =>
  ({ object, before }: Change): void => {
    const was = (before as unknown as EtcdQuorum | undefined)?.status;
    const is = (object as unknown as EtcdQuorum).status;
    // The status of a previous cluster is cleared entirely before a new one bootstraps.
    if (object.kind !== 'EtcdQuorum' || is?.phase === undefined) return;
    const { operation, pastChanges = [] } = was ?? {};
    const hasEnded = operation !== undefined && operation.id !== is.operation?.id;
    const expected = [...pastChanges.map(({ id }) => id), ...(hasEnded ? [operation.id] : [])].slice(-20).join();
    const found = (is.pastChanges ?? []).map(({ id }) => id).join();
    if (found !== expected) onViolation(`status.pastChanges is ${found}, expected ${expected}`);
  };
