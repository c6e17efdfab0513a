/** Reads the inputs of `check`: the Kubernetes cluster, Crossplane and the operator's installed components. */

import type { Deployment } from 'kubernetes-types/apps/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import { API_VERSION, GROUP, LABELS, VERSION, ZONE_LABEL } from '../../../api/names.ts';
import { type KubeObject, type Ref, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import type { Connection } from '../../cli/command.ts';
import { type Reader, tryRead } from '../../cli/read.ts';
import { type Composition, compositions, operatorSteps } from '../../cli/read-installed.ts';
import { readLastRenewal } from '../../cli/read-lease.ts';
import type { Condition } from '../../cluster/health.ts';
import { ifKnown, known, type Read } from '../../cluster/observed.ts';
import type {
  ObservedDeployment,
  ObservedFunction,
  ObservedOperator,
  ObservedPermission,
  ObservedPrerequisites,
} from './installation.ts';
import type { InstalledCluster } from './upgrade.ts';

type Package = KubeObject & {
  readonly spec?: { readonly package?: string };
  readonly status?: { readonly conditions?: readonly Condition[] };
};
type AdmissionPolicy = KubeObject & {
  readonly spec?: { readonly matchConditions?: readonly { readonly expression: string }[] };
};

const clusterScoped = <T extends KubeObject>(group: string, plural: string, kind: string): Resource<T> => ({
  group,
  version: 'v1',
  plural,
  kind,
  namespaced: false,
});
const functions = clusterScoped<Package>('pkg.crossplane.io', 'functions', 'Function');
const admissionPolicies = clusterScoped<AdmissionPolicy>(
  'admissionregistration.k8s.io',
  'validatingadmissionpolicies',
  'ValidatingAdmissionPolicy',
);
export const deployments: Resource<Deployment> = {
  ...{ group: 'apps', version: 'v1', plural: 'deployments', kind: 'Deployment', namespaced: true },
};
export const certificateSets: Resource = {
  ...{ group: GROUP, version: VERSION, plural: 'etcdcertificatesets', kind: 'EtcdCertificateSet', namespaced: true },
};

export const networkPolicies: Resource<NetworkPolicy> = {
  ...{ group: 'networking.k8s.io', version: 'v1', plural: 'networkpolicies', kind: 'NetworkPolicy', namespaced: true },
};

/** Read helpers that report which permission is missing. */
const createReads = ({ kube, signal, deadlineMs }: Reader) => ({
  one: <T extends KubeObject, R>(ref: Ref<T>, extract: (object: Stored<T> | undefined) => R): Promise<Read<R>> => {
    const where = ref.namespace === undefined ? '' : ` in namespace ${ref.namespace}`;
    return tryRead('', `get ${ref.resource.plural}${where}`, kube.get(ref, { signal, deadlineMs }).then(extract));
  },
  all: <T extends KubeObject, R>(
    resource: Resource<T>,
    extract: (objects: readonly Stored<T>[]) => R,
    labelSelector?: string,
  ): Promise<Read<R>> => {
    const where = resource.namespaced ? ' in all namespaces' : '';
    const found = kube.list(resource, { labelSelector, signal, deadlineMs });
    return tryRead(
      '',
      `list ${resource.plural}${where}`,
      found.then(({ items }) => extract(items)),
    );
  },
});

/**
 * Reads a version or discovery endpoint, which every user may access. It goes through kubectl because the Kubernetes
 * port only reads objects.
 */
const readRaw = async <T>({ read }: Connection, path: string, extract: (answer: never) => T): Promise<Read<T>> => {
  const stdout = await read(['get', '--raw', path]);
  try {
    if (stdout !== undefined) return known(extract(JSON.parse(stdout) as never));
  } catch {
    // A proxy may have responded with its own error page.
  }
  return { known: false, missing: { what: '', why: `kubectl get --raw ${path} failed` } };
};

const observedDeployment = ({ metadata, spec, status }: Deployment): ObservedDeployment => ({
  namespace: metadata?.namespace ?? '',
  account: spec?.template.spec?.serviceAccountName ?? 'default',
  image: spec?.template.spec?.containers[0]?.image ?? '',
  wanted: spec?.replicas ?? 1,
  ready: status?.readyReplicas ?? 0,
});

type Groups = { readonly groups: readonly { readonly versions: readonly { readonly groupVersion: string }[] }[] };

const domainIn = (corefile: string): string | undefined =>
  /^\s*kubernetes\s+([^\s{]+)/m.exec(corefile)?.[1]?.replace(/\.$/, '');

const readIsAdmin = async ({ ask }: Connection): Promise<Read<boolean>> => {
  const { stdout } = await ask(['auth', 'can-i', '*', '*', '--all-namespaces'], '');
  const [answer] = /^(yes|no)\b/.exec(stdout) ?? [];
  return answer === undefined
    ? { known: false, missing: { what: '', why: 'kubectl auth can-i failed' } }
    : known(answer === 'yes');
};

export const readPrerequisites = async (
  connection: Connection,
  reader: Reader,
  client: string,
  now: number,
): Promise<ObservedPrerequisites> => {
  const { one, all } = createReads(reader);
  const coreDNS = { resource: resources.configmaps, namespace: 'kube-system', name: 'coredns' };
  const [kubernetes, served, crossplane, certManager, storageClasses, zones, domain, isAdmin] = await Promise.all([
    readRaw(connection, '/version', ({ gitVersion }: { gitVersion: string }) => gitVersion),
    readRaw(connection, '/apis', ({ groups }: Groups) => {
      const versions = groups.flatMap((group) => group.versions.map(({ groupVersion }) => groupVersion));
      return new Set(versions);
    }),
    all(deployments, (found) => found.map(observedDeployment), 'app=crossplane'),
    all(deployments, (found) => found.map(observedDeployment), 'app=cert-manager'),
    all(resources.storageclasses, (found) => found),
    all(resources.nodes, (found) => new Set(found.map(({ metadata }) => metadata.labels?.[ZONE_LABEL])).size),
    one(coreDNS, (found) => domainIn(found?.data?.Corefile ?? '')),
    readIsAdmin(connection),
  ]);
  return {
    now,
    client,
    kubernetes,
    served,
    crossplane,
    certManager,
    storageClasses,
    zones: ifKnown(zones),
    domain,
    isAdmin,
  };
};

/** Checks an account's permission with a SubjectAccessReview, which persists nothing. */
const reviewCreateAccess = async (
  { ask }: Connection,
  account: string,
  { group, plural }: Resource,
): Promise<Read<ObservedPermission>> => {
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: { user: account, resourceAttributes: { verb: 'create', group, resource: plural, namespace: 'default' } },
  };
  // To validate it, kubectl would fetch the OpenAPI document and all CRDs, which can take longer than its deadline.
  const { stdout } = await ask(['create', '--validate=false', '-f', '-', '-o', 'json'], JSON.stringify(review));
  if (stdout.trim() === '') {
    return { known: false, missing: { what: '', why: 'you lack permission to create subjectaccessreviews' } };
  }
  const { status } = JSON.parse(stdout) as { readonly status?: { readonly allowed?: boolean } };
  return known({ account, to: `create ${plural}`, allowed: status?.allowed === true });
};

const readPermissions = async (
  connection: Connection,
  { crossplane }: ObservedPrerequisites,
): Promise<Read<readonly ObservedPermission[]>> => {
  const [found] = ifKnown(crossplane) ?? [];
  const { namespace, account } = found ?? { namespace: 'crossplane-system', account: 'crossplane' };
  const [first, second] = await Promise.all([
    reviewCreateAccess(connection, `system:serviceaccount:${namespace}:${account}`, resources.etcdmembers),
    reviewCreateAccess(connection, `system:serviceaccount:${SYSTEM_NAMESPACE}:${RUNTIME}`, resources.pods),
  ]);
  if (!first.known) return first;
  return second.known ? known([first.value, second.value]) : second;
};

const KINDS = [certificateSets, ...Object.values(resources)].filter(({ group }) => group === GROUP);

const missingKinds = ({ resources: served }: { readonly resources: readonly { readonly name: string }[] }): string[] =>
  KINDS.flatMap(({ plural, kind }) => (served.some(({ name }) => name === plural) ? [] : [kind]));

const clusterComposition = (found: readonly Composition[]): { readonly clusterDomain?: string } | undefined => {
  const own = found.find(({ spec }) => spec.compositeTypeRef.kind === 'EtcdCluster');
  const tls = own === undefined ? undefined : operatorSteps(own)?.find(({ kind }) => kind === 'Tls');
  return own && (tls?.clusterDomain === undefined ? {} : { clusterDomain: String(tls.clusterDomain) });
};

/**
 * When installed as a dependency of the Configuration package, the Function's name is prefixed with its registry path.
 */
const observedFunction = (all: readonly Stored<Package>[]): ObservedFunction | undefined => {
  const found = all.find(({ metadata }) => metadata.name.endsWith('function-etcd'));
  return found === undefined
    ? undefined
    : { package: found.spec?.package ?? '', conditions: found.status?.conditions ?? [] };
};

const accountsIn = (found: AdmissionPolicy | undefined): string[] | undefined =>
  found?.spec?.matchConditions?.flatMap(
    ({ expression }) => expression.match(/system:serviceaccount:[\w.-]+:[\w.-]+/g) ?? [],
  );

export const readOperator = async (
  connection: Connection,
  reader: Reader,
  prerequisites: ObservedPrerequisites,
): Promise<ObservedOperator> => {
  const { one, all } = createReads(reader);
  const inSystem = { namespace: SYSTEM_NAMESPACE, name: RUNTIME };
  const [kinds, composition, found, runtime, runtimeSeenAt, guardFor, permissions, policies, sets] = await Promise.all([
    readRaw(connection, `/apis/${API_VERSION}`, missingKinds),
    all(compositions, clusterComposition),
    all(functions, observedFunction),
    one({ resource: deployments, ...inSystem }, (object) =>
      object === undefined ? undefined : observedDeployment(object),
    ),
    tryRead('', `get leases in namespace ${SYSTEM_NAMESPACE}`, readLastRenewal(reader)),
    one({ resource: admissionPolicies, name: 'etcd-operator-guard' }, accountsIn),
    readPermissions(connection, prerequisites),
    all(resources.etcdpolicies, ({ length }) => length),
    all(certificateSets, ({ length }) => length),
  ]);
  return {
    ...{ missingKinds: kinds, composition, function: found, runtime, runtimeSeenAt },
    ...{ guardFor, permissions, policies, certificateSets: sets },
  };
};

/** The clusters of all namespaces. */
export const readClusters = async (reader: Reader): Promise<Read<readonly InstalledCluster[]>> => {
  const { all } = createReads(reader);
  const byNamespace = <T extends KubeObject>(objects: readonly Stored<T>[]) =>
    Map.groupBy(objects, ({ metadata }) => metadata.namespace);
  const [quorums, members, policies] = await Promise.all([
    all(resources.etcdquorums, (found) => found),
    all(resources.etcdmembers, byNamespace),
    all(networkPolicies, byNamespace),
  ]);
  if (!quorums.known) return quorums;
  if (!members.known) return members;
  if (!policies.known) return policies;
  return known(
    quorums.value.map((quorum) => {
      const { name, namespace = '' } = quorum.metadata;
      const own = members.value
        .get(namespace)
        ?.filter(({ metadata: { labels } }) => labels?.[LABELS.cluster] === name && LABELS.member in labels);
      return { name, namespace, quorum, members: own ?? [], networkPolicies: policies.value.get(namespace) ?? [] };
    }),
  );
};
