/**
 * Crossplane's function protocol for grpc-js. The official SDK decodes and encodes the messages, and this file converts
 * them to and from the plain values that the steps use. `listener.ts` serves them, because the SDK's own server also
 * accepts clients without a certificate.
 */

import {
  FunctionRunnerServiceService,
  Ready,
  type Resource as ResourceMessage,
  RunFunctionRequest as RunFunctionRequestMessage,
  RunFunctionResponse as RunFunctionResponseMessage,
  Severity,
  type State as StateMessage,
  Status,
} from '@crossplane-org/function-sdk-typescript';
import type { ServiceDefinition } from '@grpc/grpc-js';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { plainStatus } from '../../api/util/plain-status.ts';
import type {
  Requirements,
  Resource,
  ResourceSelector,
  RunFunctionRequest,
  RunFunctionResponse,
  State,
} from '../composing/protocol.ts';
import { skipUnread } from './skip-unread.ts';

const readiness = { True: Ready.READY_TRUE, False: Ready.READY_FALSE };
const severities = {
  Fatal: Severity.SEVERITY_FATAL,
  Warning: Severity.SEVERITY_WARNING,
  Normal: Severity.SEVERITY_NORMAL,
};
const statuses = {
  True: Status.STATUS_CONDITION_TRUE,
  False: Status.STATUS_CONDITION_FALSE,
  Unknown: Status.STATUS_CONDITION_UNKNOWN,
};

const mapValues = <T, U>(map: { readonly [key: string]: T }, change: (value: T) => U): { [key: string]: U } =>
  Object.fromEntries(Object.entries(map).map(([key, value]) => [key, change(value)]));

/** Throws if the bytes are not a RunFunctionRequest. */
export const decodeRequest = (bytes: Buffer): RunFunctionRequest => {
  skipUnread(bytes);
  const { meta, observed, desired, input, context, requiredResources } = RunFunctionRequestMessage.decode(bytes);
  return omitUndefined({
    tag: meta?.tag,
    observed: observed && readState(observed),
    desired: desired && readState(desired),
    input,
    context,
    requiredResources: mapValues(requiredResources, ({ items }) => items.map(readResource)),
  });
};

const readState = ({ composite, resources }: StateMessage): State =>
  omitUndefined({ composite: composite && readResource(composite), resources: mapValues(resources, readResource) });

const readResource = ({ resource, connectionDetails, ready }: ResourceMessage): Resource => ({
  ...omitUndefined({ resource }),
  connectionDetails,
  ...(ready === Ready.READY_TRUE ? { ready: 'True' } : ready === Ready.READY_FALSE ? { ready: 'False' } : {}),
});

export const encodeResponse = (response: RunFunctionResponse): Buffer => {
  const { tag = '', ttlSeconds, desired, results = [], context, requirements, conditions = [] } = response;
  const message = RunFunctionResponseMessage.fromPartial({
    meta: { tag, ...omitUndefined({ ttl: ttlSeconds === undefined ? undefined : { seconds: ttlSeconds } }) },
    results: plainStatus(results).map((result) => ({ ...result, severity: severities[result.severity] })),
    conditions: plainStatus(conditions).map((condition) => ({ ...condition, status: statuses[condition.status] })),
    ...omitUndefined({
      desired: desired && writeState(desired),
      context,
      requirements: requirements && writeRequirements(requirements),
    }),
  });
  return Buffer.from(RunFunctionResponseMessage.encode(message).finish());
};

const writeState = ({ composite, resources = {} }: State) =>
  omitUndefined({ composite: composite && writeResource(composite), resources: mapValues(resources, writeResource) });

const writeResource = ({ resource, connectionDetails = {}, ready }: Resource) =>
  omitUndefined({
    resource: resource && 'status' in resource ? { ...resource, status: plainStatus(resource.status) } : resource,
    connectionDetails: mapValues(connectionDetails, (detail) => Buffer.from(detail)),
    ready: ready && readiness[ready],
  });

const writeRequirements = ({ resources = {}, schemas = {} }: Requirements) => ({
  resources: mapValues(resources, writeSelector),
  schemas,
});

const writeSelector = ({ matchLabels, ...selector }: ResourceSelector) => ({
  ...selector,
  ...omitUndefined({ matchLabels: matchLabels && { labels: matchLabels } }),
});

/** A request that was not decoded because doing so could exhaust the process's memory. */
export type Oversized = { readonly requestBytes: number };

/**
 * Decoding a request with many small values takes many times its size in memory. The longest valid spec produces 3 MiB
 * requests.
 */
export const MAX_REQUEST = 4 * 1024 * 1024;

const read = (bytes: Buffer): RunFunctionRequest | Oversized =>
  bytes.length > MAX_REQUEST ? { requestBytes: bytes.length } : decodeRequest(bytes);

/** The gRPC service for one protocol version. Crossplane falls back to v1beta1, with the same messages, without v1. */
export const runFunctionService = (version: 'v1' | 'v1beta1'): ServiceDefinition => ({
  RunFunction: {
    ...FunctionRunnerServiceService.runFunction,
    path: `/apiextensions.fn.proto.${version}.FunctionRunnerService/RunFunction`,
    requestDeserialize: read,
    // The handler encodes the response itself, because an encoding error here would end the call without a result.
    responseSerialize: (bytes: Buffer) => bytes,
  },
});
