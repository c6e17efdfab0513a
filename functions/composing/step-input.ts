import { asRecord, formatValue, RenderError } from './cluster.ts';
import type { RunFunctionRequest, Struct } from './protocol.ts';

export const INPUT_API_VERSION = 'functions.etcd-operator.cozystack.io/v1alpha1';

/**
 * Increment this when a Composition needs behaviour that older functions lack. Pod templates are versioned separately,
 * per cluster.
 */
const NEWEST_RENDER_VERSION = 1;

/**
 * The version of the contract between the Composition and this function. An unknown version is rejected, because
 * rendering differently than the Composition expects could restart members.
 */
export const checkRenderVersion = (request: RunFunctionRequest): number => {
  const version = stepInput(request).renderVersion ?? 1;
  if (typeof version === 'number' && Number.isInteger(version) && version >= 1 && version <= NEWEST_RENDER_VERSION) {
    return version;
  }
  throw new RenderError(
    `the step's input.renderVersion is ${formatValue(version)}, but this function only supports 1 to ${NEWEST_RENDER_VERSION}; ` +
      'install the function package that matches this Composition',
  );
};

export const stepInput = (request: RunFunctionRequest): Struct => asRecord(request.input);
