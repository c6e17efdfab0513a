/** Keeps Crossplane from writing a status that was computed for an earlier version of a composite resource of any kind. */
import { asRecord } from '../composing/cluster.ts';
import type { Compose, RunFunctionRequest, Struct } from '../composing/protocol.ts';
import { respond } from '../composing/response.ts';

/**
 * The desired composite resource with the `resourceVersion` that the function has seen, so that Crossplane's write fails
 * with a conflict if it has changed. Otherwise Crossplane would write back stale conditions from its cache, and stamp
 * them with the generation of an edit that has arrived meanwhile. See docs/design/crossplane.md#stale-status-writes.
 */
export const withResourceVersion = ({ observed, desired }: RunFunctionRequest): Struct => {
  const before = asRecord(desired?.composite?.resource);
  const { apiVersion, kind, metadata } = asRecord(observed?.composite?.resource);
  const { resourceVersion } = asRecord(metadata);
  const guard = typeof resourceVersion === 'string' && { metadata: { ...asRecord(before.metadata), resourceVersion } };
  return { apiVersion, kind, ...before, ...guard };
};

/** The last step of a platform's own Composition. */
export const composeCurrentStatus: Compose = (request) =>
  respond(request, { composite: { resource: withResourceVersion(request) } });
