/** Implements the Kubernetes port with JSON over HTTP/1.1. */

import { plainStatus } from '../../../api/util/plain-status.ts';
import {
  apiVersionOf,
  type CallOptions,
  isKubeError,
  type Kube,
  type KubeObject,
  type PatchOptions,
  type Ref,
  type Resource,
  type Stored,
} from '../../ports/kube.ts';
import { type Call, createKubeError, requireStored } from './call.ts';
import { list } from './paged-list.ts';
import { type KubeClientConfig, send } from './request.ts';
import { watch } from './watch-stream.ts';

const SSA = 'application/apply-patch+yaml';
const MERGE_PATCH = 'application/merge-patch+json';
const JSON_PATCH = 'application/json-patch+json';

const withTypeMeta = <O extends KubeObject>(of: Resource, object: O): O => ({
  apiVersion: apiVersionOf(of),
  kind: of.kind,
  ...object,
});

const buildCreateCall = (of: Resource, object: KubeObject, query: NonNullable<Call['query']>): Call => ({
  verb: 'create',
  method: 'POST',
  resource: of,
  namespace: object.metadata?.namespace,
  query,
  body: withTypeMeta(of, object),
});

export const createKube = (config: KubeClientConfig): Kube => {
  const sendForObject = async <T extends KubeObject>(call: Call, options: CallOptions = {}): Promise<Stored<T>> => {
    const sent = call.subresource === 'status' ? { ...call, body: plainStatus(call.body) } : call;
    const object = requireStored<T>(call, await send(config, sent, options));
    const expectedUid = call.method === 'PATCH' ? (call.body as KubeObject).metadata?.uid : undefined;
    // The status subresource of a custom resource ignores the UID, so this write hit a recreated object with the same
    // name. It cannot be undone, only reported.
    if (expectedUid !== undefined && expectedUid !== object.metadata.uid) {
      throw createKubeError(call, 'Conflict', `expected uid ${expectedUid}, but wrote to ${object.metadata.uid}`);
    }
    return object;
  };

  const patched = async <T extends KubeObject>(
    ref: Ref<T>,
    contentType: string,
    body: unknown,
    options: PatchOptions,
  ): Promise<Stored<T>> =>
    await sendForObject<T>(
      {
        ...ref,
        verb: 'patch',
        method: 'PATCH',
        subresource: options.subresource,
        query: { fieldManager: options.fieldManager },
        contentType,
        body,
      },
      options,
    );

  return {
    get: async <T extends KubeObject>(ref: Ref<T>, options: CallOptions = {}) => {
      try {
        return await sendForObject<T>({ ...ref, verb: 'get', method: 'GET' }, options);
      } catch (error) {
        if (isKubeError(error, 'NotFound')) return undefined;
        throw error;
      }
    },

    list: (of, options) => list(config, of, options),

    create: async (of, object, options = {}) =>
      await sendForObject(buildCreateCall(of, object, { fieldManager: options.fieldManager }), options),

    dryRunCreate: async (of, object, options = {}) =>
      (await send(config, buildCreateCall(of, object, { dryRun: 'All' }), options)) as typeof object,

    apply: async (of, object, options) =>
      await sendForObject(
        {
          verb: 'apply',
          method: 'PATCH',
          resource: of,
          namespace: object.metadata?.namespace,
          name: object.metadata?.name ?? '',
          subresource: options.subresource,
          query: { fieldManager: options.fieldManager, force: options.force },
          contentType: SSA,
          body: withTypeMeta(of, object),
        },
        options,
      ),

    mergePatch: async (ref, patch, options = {}) => await patched(ref, MERGE_PATCH, patch, options),

    jsonPatch: async (ref, operations, options = {}) => await patched(ref, JSON_PATCH, operations, options),

    delete: async (ref, options = {}) => {
      const { uid, resourceVersion, gracePeriodSeconds, propagationPolicy } = options;
      try {
        await send(
          config,
          {
            ...ref,
            verb: 'delete',
            method: 'DELETE',
            body: {
              apiVersion: 'v1',
              kind: 'DeleteOptions',
              gracePeriodSeconds,
              propagationPolicy,
              preconditions: uid === undefined && resourceVersion === undefined ? undefined : { uid, resourceVersion },
            },
          },
          options,
        );
        return 'deleted';
      } catch (error) {
        if (isKubeError(error, 'NotFound')) return 'absent';
        if (isKubeError(error, 'Conflict')) return 'conflict';
        throw error;
      }
    },

    watch: (of, options) => watch(config, of, options),
  };
};
