import { present } from '../../api/present.ts';
import { NotBegun, Unrenderable } from './cluster.ts';
import type { Compose, Resource, RunFunctionRequest, RunFunctionResponse } from './exchange.ts';

/** What a step adds to the response. */
export type Contribution = Omit<RunFunctionResponse, 'tag' | 'desired' | 'context'> & {
  readonly composite?: Resource;
  readonly resources?: { readonly [key: string]: Resource };
};

/**
 * Adds a step's contribution to the desired state and context of the request. Objects of other steps stay unchanged. In the
 * composite only the fields that this step gives are replaced.
 */
export const respond = (
  request: RunFunctionRequest,
  { composite, resources, ...rest }: Contribution,
): RunFunctionResponse => {
  const before = request.desired;
  return {
    ...present({ tag: request.tag }),
    desired: {
      ...(before?.composite === undefined && composite === undefined
        ? {}
        : { composite: { ...before?.composite, ...composite } }),
      resources: { ...before?.resources, ...resources },
    },
    ...present({ context: request.context }),
    ...rest,
  };
};

/**
 * A FATAL result ends the pipeline: Crossplane applies nothing, deletes nothing, and no longer updates Ready and the status.
 * So use it only for a request from which nothing can be rendered.
 */
export const refuse = (request: RunFunctionRequest, reason: string, message: string): RunFunctionResponse =>
  respond(request, { results: [{ severity: 'Fatal', message, reason }] });

/**
 * Turns {@link Unrenderable} into a FATAL result. For {@link NotBegun} the step adds nothing. Any other error is a bug, and the caller
 * gets it.
 */
export const renderable =
  (compose: Compose): Compose =>
  (request) => {
    try {
      return compose(request);
    } catch (error) {
      if (error instanceof NotBegun) return respond(request, {});
      if (error instanceof Unrenderable) return refuse(request, 'Unrenderable', error.message);
      throw error;
    }
  };
