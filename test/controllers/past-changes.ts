/** Checks each write of an EtcdQuorum: an operation that ends is added to the past changes by the same write, and only then. */
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { Change } from '../fakes/fake-kube-store.ts';

/** `wrong` is called with what a write has lost or told twice. */
export const watchPastChanges =
  (wrong: (what: string) => void) =>
  ({ object, before }: Change): void => {
    const was = (before as unknown as EtcdQuorum | undefined)?.status;
    const is = (object as unknown as EtcdQuorum).status;
    // The record of a former cluster is emptied as a whole, before another one forms.
    if (object.kind !== 'EtcdQuorum' || is?.phase === undefined) return;
    const { operation, pastChanges = [] } = was ?? {};
    const hasEnded = operation !== undefined && operation.id !== is.operation?.id;
    const expected = [...pastChanges.map(({ id }) => id), ...(hasEnded ? [operation.id] : [])].slice(-20).join();
    const found = (is.pastChanges ?? []).map(({ id }) => id).join();
    if (found !== expected) wrong(`status.pastChanges has ${found} and not ${expected}`);
  };
