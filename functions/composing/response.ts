import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { BlockedByPolicyError, RenderError } from './cluster.ts';
import type { Compose, Resource, RunFunctionRequest, RunFunctionResponse } from './protocol.ts';

/** What a step adds to the response. */
export type Contribution = Omit<RunFunctionResponse, 'tag' | 'desired' | 'context'> & {
  readonly composite?: Resource;
  readonly resources?: { readonly [key: string]: Resource };
};

/**
 * Merges a step's contribution into the request's desired state and context. Objects from other steps are kept, and
 * only the fields that this step sets on the composite resource are replaced.
 */
export const respond = (
  request: RunFunctionRequest,
  { composite, resources, ...rest }: Contribution,
): RunFunctionResponse => {
  const before = request.desired;
  return {
    ...omitUndefined({ tag: request.tag }),
    desired: {
      ...(before?.composite === undefined && composite === undefined
        ? {}
        : { composite: { ...before?.composite, ...composite } }),
      resources: { ...before?.resources, ...resources },
    },
    ...omitUndefined({ context: request.context }),
    ...rest,
  };
};

/**
 * A fatal result stops the pipeline: Crossplane applies and deletes nothing, and no longer updates Ready or the status.
 * Use it only for a request that cannot be rendered at all.
 */
export const respondFatal = (request: RunFunctionRequest, reason: string, message: string): RunFunctionResponse =>
  respond(request, { results: [{ severity: 'Fatal', message, reason }] });

/**
 * Turns {@link RenderError} into a fatal result and {@link BlockedByPolicyError} into a response that adds nothing. Any other
 * error is a bug and is rethrown.
 */
export const handleRenderErrors =
  (compose: Compose): Compose =>
  (request) => {
    try {
      return compose(request);
    } catch (error) {
      if (error instanceof BlockedByPolicyError) return respond(request, {});
      if (error instanceof RenderError) return respondFatal(request, 'Unrenderable', error.message);
      throw error;
    }
  };
