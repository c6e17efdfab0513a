import { withImageRepository } from '../../api/etcd-image.ts';
import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { GROUP, MAX_CLUSTER_NAME_LENGTH } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { POD_SPEC_TYPES } from '../../api/spec-fields.ts';
import { convertExtraArgs } from './extra-args.ts';
import { withManagedTls } from './managed-tls.ts';
import type { RunFunctionRequest } from './protocol.ts';

/**
 * Pipeline context key under which a policy step stores the effective spec as `{spec}`: the user's spec after the
 * platform team's defaults, limits and patches. Later steps render from it, or from the EtcdCluster's own spec if it is
 * unset.
 */
export const EFFECTIVE_SPEC_KEY = `${GROUP}/effective-claim`;

/** Pipeline context key for the `Policy` step's result: any rejection, and what to persist in the EtcdQuorum. */
export const POLICY_RESULT_KEY = `${GROUP}/policy`;

/** The result of evaluating the policies. A rejected cluster keeps its last accepted spec. */
export type PolicyResult = {
  /** Crossplane has not yet delivered everything that the evaluation needs. */
  readonly pending?: true;
  /** The rejected cluster is new, so there is no accepted spec to render instead. */
  readonly blocked?: true;
  readonly refusal?: { readonly reason: Reason; readonly message: string };
  readonly accepted?: NonNullable<EtcdQuorum['spec']['policy']>;
  readonly maxUsersPerNamespace?: number;
};

export const getPolicyResult = (request: RunFunctionRequest): PolicyResult =>
  asRecord(request.context?.[POLICY_RESULT_KEY]) as PolicyResult;

/** The parts of an EtcdCluster that steps use. A policy step can replace the spec, but not the identity. */
export type Cluster = {
  readonly name: string;
  readonly namespace: string;
  /** Empty in `crossplane composition render`, which runs without an API server. */
  readonly uid: string;
  readonly generation: number | undefined;
  /** Value of the annotation that requests a reconcile from Crossplane. */
  readonly reconcileRequest: string | undefined;
  readonly version: string;
  readonly replicas: number;
  readonly spec: EtcdClusterSpec;
  readonly status: NonNullable<EtcdCluster['status']>;
};

/** Thrown when a request cannot be rendered. The message names the field, the problem and the fix. */
export class RenderError extends Error {
  override readonly name = 'RenderError';
}

/** Thrown when a policy rejects a new cluster, so that no step composes anything for it. */
export class BlockedByPolicyError extends Error {
  override readonly name = 'BlockedByPolicyError';
}

const DEFAULT_REPLICAS = 3;
/** The size of a member's volume if neither the user nor a policy sets one. */
export const DEFAULT_VOLUME_SIZE = '1Gi';

/**
 * The spec is copied into each member's objects, and Crossplane rejects responses above 4 MiB. The XRD limits each
 * field, but their total can still be too large.
 */
const MAX_SPEC_LENGTH = 65_536;

/** Throws {@link RenderError} if the spec is too long, naming its longest field as the one to shorten. */
const checkLength = (spec: { readonly [key: string]: unknown }): void => {
  const lengths = Object.entries(spec).map(([key, value]) => ({ key, length: JSON.stringify(value)?.length ?? 0 }));
  const total = lengths.reduce((sum, { length }) => sum + length, 0);
  if (total <= MAX_SPEC_LENGTH) return;
  const [longest] = lengths.toSorted((a, b) => b.length - a.length);
  throw new RenderError(
    `spec is ${total} characters long as JSON, but at most ${MAX_SPEC_LENGTH} can be copied to every member; shorten spec.${longest?.key} (${longest?.length} characters)`,
  );
};

/** The EtcdCluster with its effective spec. Throws {@link RenderError} or {@link BlockedByPolicyError}. */
export const parseCluster = (request: RunFunctionRequest): Cluster => {
  // An empty response would make Crossplane delete a running cluster's objects. A fatal result changes nothing.
  if (getPolicyResult(request).pending === true) {
    throw new RenderError(
      'the spec has not been evaluated against the EtcdPolicies because the Policy step did not receive its required resources; use Crossplane 2.4 or later',
    );
  }
  if (isBlockedByPolicy(request)) throw new BlockedByPolicyError();
  const cluster = parseClusterWith(request, effectiveSpec(request));
  return { ...cluster, spec: withManagedTls(cluster.name, cluster.spec) };
};

const effectiveSpec = (request: RunFunctionRequest): unknown => asRecord(request.context?.[EFFECTIVE_SPEC_KEY]).spec;

/** Whether a policy has rejected a new cluster. An effective spec from a custom function does not override this. */
export const isBlockedByPolicy = (request: RunFunctionRequest): boolean => getPolicyResult(request).blocked === true;

/** The EtcdCluster as the user wrote it, without policies applied. Throws {@link RenderError}. */
export const clusterAsWritten = (request: RunFunctionRequest): Cluster => parseClusterWith(request, undefined);

const parseClusterWith = (request: RunFunctionRequest, effective: unknown): Cluster => {
  const cluster = asRecord(request.observed?.composite?.resource);
  const metadata = asRecord(cluster.metadata);
  const name = metadata.name;
  if (typeof name !== 'string' || name === '') {
    throw new RenderError(
      'the composite resource has no metadata.name; run this step in a Composition for EtcdCluster',
    );
  }
  if (name.length > MAX_CLUSTER_NAME_LENGTH) {
    throw new RenderError(
      `metadata.name is ${name.length} characters long, which would make Pod names too long for DNS; use at most ${MAX_CLUSTER_NAME_LENGTH} characters`,
    );
  }
  const rawSpec = asRecord(effective ?? cluster.spec);
  checkLength(rawSpec);
  const { spec, problems } = convertExtraArgs(
    withImageRepository(checkFieldTypes(rawSpec, effective === undefined ? 'spec' : 'spec in the effective spec')),
  );
  if (problems.length > 0) throw new RenderError(`in spec.extraArgs, ${problems.join('; ')}`);
  const version: unknown = spec.version;
  if (typeof version !== 'string' || !/^\d+\.\d+\.\d+$/.test(version)) {
    throw new RenderError(`spec.version is ${formatValue(version)}; set it to an etcd version such as 3.6.1`);
  }
  const replicas: unknown = spec.replicas ?? DEFAULT_REPLICAS;
  if (typeof replicas !== 'number' || !Number.isInteger(replicas) || replicas < 0 || replicas > MAX_REPLICAS) {
    throw new RenderError(`spec.replicas is ${formatValue(replicas)}; set it to an integer from 0 to ${MAX_REPLICAS}`);
  }
  const namespace = metadata.namespace;
  const uid = metadata.uid;
  const generation = metadata.generation;
  const requestedAt = asRecord(metadata.annotations)['crossplane.io/reconcile-requested-at'];
  return {
    name,
    namespace: typeof namespace === 'string' ? namespace : '',
    uid: typeof uid === 'string' ? uid : '',
    generation: typeof generation === 'number' ? generation : undefined,
    reconcileRequest: typeof requestedAt === 'string' ? requestedAt : undefined,
    version,
    replicas,
    spec,
    status: asRecord(cluster.status) as Cluster['status'],
  };
};

type FieldType =
  | 'an object'
  | 'a map of strings'
  | 'a list of objects'
  | 'a list of strings'
  | 'a string'
  | 'a quantity'
  | 'an integer';

/** The field types that rendering relies on. The XRD's schema validates everything else. */
const FIELD_TYPES: { readonly [path: string]: FieldType } = {
  storage: 'an object',
  'storage.size': 'a quantity',
  'storage.medium': 'a string',
  'storage.storageClassName': 'a string',
  'storage.retention': 'a string',
  'storage.retainFor': 'a string',
  resources: 'an object',
  'resources.requests': 'an object',
  'resources.requests.memory': 'a quantity',
  'resources.limits': 'an object',
  'resources.limits.memory': 'a quantity',
  ...POD_SPEC_TYPES,
  additionalMetadata: 'an object',
  podMetadata: 'an object',
  options: 'an object',
  extraArgs: 'a map of strings',
  clientService: 'an object',
  externalService: 'an object',
  'externalService.type': 'a string',
  'externalService.names': 'a list of strings',
  'externalService.annotations': 'a map of strings',
  tls: 'an object',
  'tls.client': 'an object',
  'tls.client.serverSecretRef': 'an object',
  'tls.client.serverSecretRef.name': 'a string',
  'tls.client.operatorClientSecretRef': 'an object',
  'tls.client.operatorClientSecretRef.name': 'a string',
  'tls.client.gatewayClientSecretRef': 'an object',
  'tls.client.gatewayClientSecretRef.name': 'a string',
  'tls.client.certManager': 'an object',
  'tls.client.certManager.serverIssuerRef': 'an object',
  'tls.client.certManager.serverIssuerRef.name': 'a string',
  'tls.client.certManager.operatorClientIssuerRef': 'an object',
  'tls.client.certManager.operatorClientIssuerRef.name': 'a string',
  'tls.client.certManager.dnsNames': 'a list of strings',
  'tls.client.certManager.ipAddresses': 'a list of strings',
  'tls.client.certManager.privateKey': 'an object',
  'tls.client.certManager.consumer': 'an object',
  'tls.peer': 'an object',
  'tls.peer.secretRef': 'an object',
  'tls.peer.secretRef.name': 'a string',
  'tls.peer.certManager': 'an object',
  'tls.peer.certManager.issuerRef': 'an object',
  'tls.peer.certManager.issuerRef.name': 'a string',
  'tls.peer.certManager.privateKey': 'an object',
  auth: 'an object',
  'auth.rootCredentialsSecretRef': 'an object',
  'auth.rootCredentialsSecretRef.name': 'a string',
  defragmentation: 'an object',
  'defragmentation.schedule': 'a string',
  networkPolicy: 'an object',
  'networkPolicy.clients': 'a list of objects',
  'networkPolicy.metrics': 'a list of objects',
  bootstrap: 'an object',
  'bootstrap.restore': 'an object',
  'bootstrap.restore.source': 'an object',
  backup: 'an object',
  'backup.destination': 'an object',
  'backup.second': 'an object',
  'backup.second.destination': 'an object',
  image: 'an object',
  'image.repository': 'a string',
  'image.digests': 'a map of strings',
  imageRepository: 'a string',
  imageTagSuffix: 'a string',
  minReadySeconds: 'an integer',
  progressDeadlineSeconds: 'an integer',
  recovery: 'an object',
  'recovery.survivor': 'a string',
  'recovery.snapshot': 'a string',
  'recovery.source': 'an object',
  'recovery.clusterID': 'a string',
  takeover: 'an object',
  'takeover.mode': 'a string',
  'takeover.statefulSet': 'a string',
  'takeover.service': 'a string',
  'takeover.clusterID': 'a string',
  'takeover.operatorNamespace': 'a string',
};

/** Precomputed, because every step of every reconcile uses the split paths. */
const PATHS = Object.entries(FIELD_TYPES).map(([path, fieldType]) => {
  const keys = path.split('.');
  // A reference is useless without a name, and cert-manager cannot issue a certificate without an issuer.
  const required = /Ref\.name$|certManager\.(serverIssuerRef|issuerRef)$|^externalService\.(type|names)$/.test(path);
  return { path, shape: fieldType, parents: keys.slice(0, -1), key: keys.at(-1) ?? '', required };
});

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

const hasType: Record<FieldType, (value: unknown) => boolean> = {
  'an object': isObject,
  'a map of strings': (value) =>
    isObject(value) && Object.values(value ?? {}).every((each) => typeof each === 'string'),
  'a list of objects': (value) => Array.isArray(value) && value.every(isObject),
  'a list of strings': (value) => Array.isArray(value) && value.every((each) => typeof each === 'string'),
  'a string': (value) => typeof value === 'string',
  'a quantity': (value) => typeof value === 'string' || typeof value === 'number',
  'an integer': (value) => Number.isInteger(value),
};

/** Checks field types again, because a policy step can change the spec after the API server has validated it. */
const checkFieldTypes = (spec: { readonly [key: string]: unknown }, source: string): EtcdClusterSpec => {
  for (const { path, shape: fieldType, parents, key, required } of PATHS) {
    const parent = parents.reduce((at: unknown, name) => asRecord(at)[name], spec as unknown);
    const value = asRecord(parent)[key];
    if (value === undefined ? parent === undefined || !required : hasType[fieldType](value)) continue;
    const [head, ...tail] = source.split(' ');
    throw new RenderError(
      `${[`${head}.${path}`, ...tail].join(' ')} is ${formatValue(value)}; it must be ${fieldType}`,
    );
  }
  return spec as unknown as EtcdClusterSpec;
};

/** Repeats the XRD's limit, because a policy step can raise `replicas` later and larger clusters perform poorly. */
const MAX_REPLICAS = 9;

/** Returns the value if it is an object and `{}` otherwise, so that malformed input cannot crash a step. */
export const asRecord = (value: unknown): { readonly [key: string]: unknown } =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as { readonly [key: string]: unknown })
    : {};

export const annotationsOf = (object: unknown): { readonly [name: string]: unknown } =>
  asRecord(asRecord(asRecord(object).metadata).annotations);

/** Formats a value for a message, as JSON truncated to 80 characters. */
export const formatValue = (value: unknown): string => {
  const text = value === undefined ? 'unset' : JSON.stringify(value);
  return text.length > 80 ? `${text.slice(0, 80)}…` : text;
};
