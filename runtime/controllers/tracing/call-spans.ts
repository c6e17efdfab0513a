/** Records each write to the API server or etcd as a span. A span holds the request's target, never its payload. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';
import { apiVersionOf, type Kube, KubeError, type Ref, type Resource } from '../../ports/kube.ts';
import type { FinishedSpan, SpanAttributes } from '../../ports/tracing.ts';
import type { ControllerContext } from '../context.ts';

/** The gRPC method name of each traced call. Reads are omitted because every reconcile makes many. */
const RPC: Readonly<Partial<Record<keyof EtcdMemberClient, string>>> = {
  memberAddLearner: 'etcdserverpb.Cluster/MemberAdd',
  memberPromote: 'etcdserverpb.Cluster/MemberPromote',
  memberRemove: 'etcdserverpb.Cluster/MemberRemove',
  moveLeader: 'etcdserverpb.Maintenance/MoveLeader',
  disarm: 'etcdserverpb.Maintenance/Alarm',
  defragment: 'etcdserverpb.Maintenance/Defragment',
  downgrade: 'etcdserverpb.Maintenance/Downgrade',
  compact: 'etcdserverpb.KV/Compact',
};

/** Calls whose first argument is a member ID. */
const MEMBER_ID_CALLS = new Set<string>(['memberPromote', 'memberRemove', 'moveLeader']);

/** Classifies an error for the `error.type` attribute. */
export const errorType = (error: unknown): string =>
  error instanceof KubeError || error instanceof EtcdError
    ? error.reason
    : error instanceof Error
      ? error.name
      : 'Unknown';

const pathOf = ({ resource, name }: Ref, subresource: string | undefined, collection: boolean): string =>
  [
    resource.group === '' ? '/api' : '/apis',
    apiVersionOf(resource),
    ...(resource.namespaced ? ['namespaces/{namespace}'] : []),
    resource.plural,
    ...(collection || name === '' ? [] : ['{name}']),
    ...(subresource === undefined ? [] : [subresource]),
  ].join('/');

const addressOf = (url: string): SpanAttributes => {
  const { hostname, port } = new URL(url);
  return {
    'server.address': hostname.replaceAll(/[[\]]/g, ''),
    ...(port === '' ? {} : { 'server.port': Number(port) }),
  };
};

/**
 * Wraps the context so that each write through it appends a span to `calls`. `now` returns milliseconds since the
 * epoch.
 */
export const withCallSpans = (ctx: ControllerContext, calls: FinishedSpan[], now: () => number): ControllerContext => {
  const { kube } = ctx;
  const traced = async <T>(name: string, attributes: SpanAttributes, call: () => Promise<T>): Promise<T> => {
    const startMs = now();
    const addSpan = (error?: unknown): void => {
      const status = error instanceof KubeError ? error.status : undefined;
      calls.push({
        name,
        kind: 'client',
        startMs,
        endMs: now(),
        attributes: { ...attributes, ...omitUndefined({ 'http.response.status_code': status }) },
        ...(error === undefined ? {} : { error: errorType(error) }),
      });
    };
    try {
      const result = await call();
      addSpan();
      return result;
    } catch (error) {
      addSpan(error);
      throw error;
    }
  };
  const write = <T>(
    method: string,
    ref: { resource: Resource; name?: string | undefined; namespace?: string | undefined },
    subresource: string | undefined,
    call: () => Promise<T>,
  ): Promise<T> => {
    const { resource, name = '', namespace } = ref;
    const path = pathOf({ resource, name }, subresource, method === 'POST');
    return traced(
      `${method} ${path}`,
      {
        'http.request.method': method,
        'url.template': path,
        ...(ctx.apiServer === undefined ? {} : addressOf(ctx.apiServer)),
        ...omitUndefined({ 'k8s.namespace.name': namespace }),
        ...(resource.plural === 'pods' ? { 'k8s.pod.name': name } : {}),
        'etcd_operator.object.kind': resource.kind,
        'etcd_operator.object.name': name,
      },
      call,
    );
  };
  const recordingKube: Kube = {
    get: (ref, o) => kube.get(ref, o),
    list: (resource, o) => kube.list(resource, o),
    dryRunCreate: (resource, object, o) => kube.dryRunCreate(resource, object, o),
    watch: (resource, o) => kube.watch(resource, o),
    create: (resource, object, o) =>
      write('POST', { resource, ...object.metadata }, undefined, () => kube.create(resource, object, o)),
    apply: (resource, object, o) =>
      write('PATCH', { resource, ...object.metadata }, o.subresource, () => kube.apply(resource, object, o)),
    mergePatch: (ref, patch, o) => write('PATCH', ref, o?.subresource, () => kube.mergePatch(ref, patch, o)),
    jsonPatch: (ref, operations, o) => write('PATCH', ref, o?.subresource, () => kube.jsonPatch(ref, operations, o)),
    delete: (ref, o) => write('DELETE', ref, undefined, () => kube.delete(ref, o)),
  };
  const client = (inner: EtcdMemberClient): EtcdMemberClient =>
    new Proxy(inner, {
      get: (target, method: keyof EtcdMemberClient) => {
        const own = target[method];
        const rpc = RPC[method];
        if (rpc === undefined || typeof own !== 'function') return own;
        return (...args: unknown[]) =>
          traced(
            rpc,
            {
              'rpc.system.name': 'grpc',
              'rpc.method': rpc,
              ...addressOf(inner.url),
              ...(MEMBER_ID_CALLS.has(method) ? { 'etcd_operator.member.id': String(args[0]) } : {}),
            },
            () => (own as (...args: unknown[]) => Promise<unknown>).apply(target, args),
          );
      },
    });
  return {
    ...ctx,
    kube: recordingKube,
    etcd: {
      at: (endpoint) => client(ctx.etcd.at(endpoint)),
      dial: (endpoint) => client(ctx.etcd.dial(endpoint)),
      forget: (url) => ctx.etcd.forget(url),
      close: () => ctx.etcd.close(),
    },
    clientFactory: { ...ctx.clientFactory, client: (cluster, pod) => client(ctx.clientFactory.client(cluster, pod)) },
  };
};
