import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { GROUP, MAX_CLUSTER_NAME_LENGTH } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { RunFunctionRequest } from './exchange.ts';
import { withoutExtraArgs } from './extra-args.ts';

/**
 * Key of the pipeline context under which a policy step stores the effective claim (`{spec}`): the user's spec with the
 * platform team's defaults, limits and patches. Later steps render from it. Without it they render from the claim itself.
 */
export const EFFECTIVE_CLUSTER = `${GROUP}/effective-claim`;

/** Key under which the step `Policy` stores what it refuses, and what the EtcdQuorum has to remember. */
export const POLICY_VERDICT = `${GROUP}/policy`;

/** What a policy refuses. The claim keeps what was accepted before. */
export type PolicyVerdict = {
  /** Crossplane has not yet delivered everything that the evaluation needs. */
  readonly pending?: true;
  /** The refused cluster is new, so there is no accepted spec to render instead. */
  readonly blocked?: true;
  readonly refusal?: { readonly reason: Reason; readonly message: string };
  readonly accepted?: NonNullable<EtcdQuorum['spec']['policy']>;
};

export const policyVerdict = (request: RunFunctionRequest): PolicyVerdict =>
  record(request.context?.[POLICY_VERDICT]) as PolicyVerdict;

/** What every step needs from the claim. A policy step can replace the spec, but not the name, namespace or UID. */
export type Cluster = {
  readonly name: string;
  readonly namespace: string;
  /** Empty in `crossplane composition render`, which runs without an API server. */
  readonly uid: string;
  readonly generation: number | undefined;
  /** Value of the annotation with which a person asks Crossplane to reconcile the claim again. */
  readonly reconcileRequest: string | undefined;
  readonly version: string;
  readonly replicas: number;
  readonly spec: EtcdClusterSpec;
  readonly status: NonNullable<EtcdCluster['status']>;
};

/** Thrown when nothing can be rendered from a request. The message names the field, what is wrong, and what to do. */
export class Unrenderable extends Error {
  override readonly name = 'Unrenderable';
}

/** Thrown when a policy refuses a new cluster. Then no step makes anything for it. */
export class NotBegun extends Error {
  override readonly name = 'NotBegun';
}

const DEFAULT_REPLICAS = 3;
/** The size of a member's volume if neither the claim nor a policy has one. */
export const DEFAULT_VOLUME_SIZE = '1Gi';

/**
 * The spec is copied into the objects of each member, and Crossplane accepts no response above 4 MiB. The definition limits
 * each field, but all of them together can still be too much.
 */
const MAX_SPEC_LENGTH = 65_536;

/** Throws {@link Unrenderable} if the spec is too long. Names its longest field, which a person has to shorten. */
const checkLength = (spec: { readonly [key: string]: unknown }): void => {
  const lengths = Object.entries(spec).map(([key, value]) => ({ key, length: JSON.stringify(value)?.length ?? 0 }));
  const total = lengths.reduce((sum, { length }) => sum + length, 0);
  if (total <= MAX_SPEC_LENGTH) return;
  const [longest] = lengths.toSorted((a, b) => b.length - a.length);
  throw new Unrenderable(
    `spec has ${total} characters as JSON, and only ${MAX_SPEC_LENGTH} can be copied to every member; shorten spec.${longest?.key}, which has ${longest?.length}`,
  );
};

/** The claim as the steps render it. Throws {@link Unrenderable} and {@link NotBegun}. */
export const parseCluster = (request: RunFunctionRequest): Cluster => {
  // An empty response would make Crossplane delete the objects of a running cluster. A fatal result changes nothing.
  if (policyVerdict(request).pending === true) {
    throw new Unrenderable(
      'the spec has not been evaluated against the EtcdPolicies, because the step Policy did not get the resources that it requires; use Crossplane 2.4 or later',
    );
  }
  if (isNotBegun(request)) throw new NotBegun();
  return clusterWith(request, effectiveSpec(request));
};

const effectiveSpec = (request: RunFunctionRequest): unknown => record(request.context?.[EFFECTIVE_CLUSTER]).spec;

/** Whether a policy refuses a new cluster. An effective spec that a custom function supplies does not override this. */
export const isNotBegun = (request: RunFunctionRequest): boolean => policyVerdict(request).blocked === true;

/** The claim without what policies gave it. Throws {@link Unrenderable}. */
export const clusterAsWritten = (request: RunFunctionRequest): Cluster => clusterWith(request, undefined);

const clusterWith = (request: RunFunctionRequest, effective: unknown): Cluster => {
  const cluster = record(request.observed?.composite?.resource);
  const metadata = record(cluster.metadata);
  const name = metadata.name;
  if (typeof name !== 'string' || name === '') {
    throw new Unrenderable(
      'the composite resource has no metadata.name; run this step in a Composition for EtcdCluster',
    );
  }
  if (name.length > MAX_CLUSTER_NAME_LENGTH) {
    throw new Unrenderable(
      `metadata.name has ${name.length} characters, and the names of Pods would be too long for DNS; choose a name of at most ${MAX_CLUSTER_NAME_LENGTH}`,
    );
  }
  const wanted = record(effective ?? cluster.spec);
  checkLength(wanted);
  const { spec, refused } = withoutExtraArgs(
    shaped(wanted, effective === undefined ? 'spec' : 'spec of the effective claim'),
  );
  if (refused.length > 0) {
    throw new Unrenderable(
      `spec.extraArgs has ${refused.join(', ')}, which cannot be set there; see docs/getting-started/installation.md`,
    );
  }
  const version: unknown = spec.version;
  if (typeof version !== 'string' || !/^\d+\.\d+\.\d+$/.test(version)) {
    throw new Unrenderable(`spec.version is ${quoted(version)}; set it to an etcd version such as 3.6.1`);
  }
  const replicas: unknown = spec.replicas ?? DEFAULT_REPLICAS;
  if (typeof replicas !== 'number' || !Number.isInteger(replicas) || replicas < 0 || replicas > MAX_REPLICAS) {
    throw new Unrenderable(`spec.replicas is ${quoted(replicas)}; set it to a whole number from 0 to ${MAX_REPLICAS}`);
  }
  const namespace = metadata.namespace;
  const uid = metadata.uid;
  const generation = metadata.generation;
  const asked = record(metadata.annotations)['crossplane.io/reconcile-requested-at'];
  return {
    name,
    namespace: typeof namespace === 'string' ? namespace : '',
    uid: typeof uid === 'string' ? uid : '',
    generation: typeof generation === 'number' ? generation : undefined,
    reconcileRequest: typeof asked === 'string' ? asked : undefined,
    version,
    replicas,
    spec,
    status: record(cluster.status) as Cluster['status'],
  };
};

type Shape =
  | 'an object'
  | 'an object of texts'
  | 'a list of objects'
  | 'a list of texts'
  | 'text'
  | 'a quantity'
  | 'a whole number';

/** The types that the rendering needs. The schema in the XRD checks everything else. */
const SHAPES: { readonly [path: string]: Shape } = {
  storage: 'an object',
  'storage.size': 'a quantity',
  'storage.medium': 'text',
  'storage.storageClassName': 'text',
  'storage.retention': 'text',
  'storage.retainFor': 'text',
  resources: 'an object',
  'resources.requests': 'an object',
  'resources.requests.memory': 'a quantity',
  'resources.limits': 'an object',
  'resources.limits.memory': 'a quantity',
  affinity: 'an object',
  topologySpreadConstraints: 'a list of objects',
  tolerations: 'a list of objects',
  nodeSelector: 'an object',
  priorityClassName: 'text',
  additionalMetadata: 'an object',
  options: 'an object',
  extraArgs: 'an object of texts',
  clientService: 'an object',
  imagePullSecrets: 'a list of objects',
  tls: 'an object',
  'tls.client': 'an object',
  'tls.client.serverSecretRef': 'an object',
  'tls.client.serverSecretRef.name': 'text',
  'tls.client.operatorClientSecretRef': 'an object',
  'tls.client.operatorClientSecretRef.name': 'text',
  'tls.client.certManager': 'an object',
  'tls.client.certManager.serverIssuerRef': 'an object',
  'tls.client.certManager.serverIssuerRef.name': 'text',
  'tls.client.certManager.operatorClientIssuerRef': 'an object',
  'tls.client.certManager.operatorClientIssuerRef.name': 'text',
  'tls.client.certManager.dnsNames': 'a list of texts',
  'tls.client.certManager.ipAddresses': 'a list of texts',
  'tls.client.certManager.privateKey': 'an object',
  'tls.client.certManager.consumer': 'an object',
  'tls.peer': 'an object',
  'tls.peer.secretRef': 'an object',
  'tls.peer.secretRef.name': 'text',
  'tls.peer.certManager': 'an object',
  'tls.peer.certManager.issuerRef': 'an object',
  'tls.peer.certManager.issuerRef.name': 'text',
  'tls.peer.certManager.privateKey': 'an object',
  auth: 'an object',
  'auth.rootCredentialsSecretRef': 'an object',
  'auth.rootCredentialsSecretRef.name': 'text',
  defragmentation: 'an object',
  'defragmentation.schedule': 'text',
  networkPolicy: 'an object',
  'networkPolicy.clients': 'a list of objects',
  'networkPolicy.metrics': 'a list of objects',
  bootstrap: 'an object',
  'bootstrap.restore': 'an object',
  'bootstrap.restore.source': 'an object',
  backup: 'an object',
  'backup.destination': 'an object',
  image: 'an object',
  'image.repository': 'text',
  progressDeadlineSeconds: 'a whole number',
  recovery: 'an object',
  'recovery.survivor': 'text',
  'recovery.snapshot': 'text',
  'recovery.source': 'an object',
  'recovery.clusterID': 'text',
  takeover: 'an object',
  'takeover.service': 'text',
  'takeover.clusterID': 'text',
  'takeover.operatorNamespace': 'text',
};

/** Splits the paths only once, because each step of each reconcile needs them. */
const PATHS = Object.entries(SHAPES).map(([path, shape]) => {
  const keys = path.split('.');
  // A reference without a name refers to nothing, and cert-manager issues nothing without an issuer.
  const required = /Ref\.name$|certManager\.(serverIssuerRef|issuerRef)$/.test(path);
  return { path, shape, parents: keys.slice(0, -1), key: keys.at(-1) ?? '', required };
});

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

const has: Record<Shape, (value: unknown) => boolean> = {
  'an object': isObject,
  'an object of texts': (value) =>
    isObject(value) && Object.values(value ?? {}).every((each) => typeof each === 'string'),
  'a list of objects': (value) => Array.isArray(value) && value.every(isObject),
  'a list of texts': (value) => Array.isArray(value) && value.every((each) => typeof each === 'string'),
  text: (value) => typeof value === 'string',
  'a quantity': (value) => typeof value === 'string' || typeof value === 'number',
  'a whole number': (value) => Number.isInteger(value),
};

/** The API server checks the claim. A policy step can change the spec afterwards, so its types are checked here. */
const shaped = (spec: { readonly [key: string]: unknown }, what: string): EtcdClusterSpec => {
  for (const { path, shape, parents, key, required } of PATHS) {
    const parent = parents.reduce((at: unknown, name) => record(at)[name], spec as unknown);
    const value = record(parent)[key];
    if (value === undefined ? parent === undefined || !required : has[shape](value)) continue;
    const [head, ...tail] = what.split(' ');
    throw new Unrenderable(`${[`${head}.${path}`, ...tail].join(' ')} is ${quoted(value)}; it has to be ${shape}`);
  }
  return spec as unknown as EtcdClusterSpec;
};

/** The XRD has this limit too. But a policy step can set more replicas after that check, and etcd would not run well with them. */
const MAX_REPLICAS = 9;

/** The value if it is an object, otherwise an empty object. So an unexpected value in a request cannot crash a step. */
export const record = (value: unknown): { readonly [key: string]: unknown } =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as { readonly [key: string]: unknown })
    : {};

/** Any value as text for a message: JSON of at most 80 characters. */
export const quoted = (value: unknown): string => {
  const text = value === undefined ? 'absent' : JSON.stringify(value);
  return text.length > 80 ? `${text.slice(0, 80)}…` : text;
};
