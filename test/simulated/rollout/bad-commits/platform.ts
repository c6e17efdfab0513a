/** What the API server, the scheduler, the kubelets and a cloud do with the objects of a bad commit. */
import type { Pod, Service } from 'kubernetes-types/core/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import { ANNOTATIONS, CONTAINER } from '../../../../api/names.ts';
import { quantityToNumber } from '../../../../api/util/quantity.ts';
import { POLICY_CRD } from '../../../../functions/policy/pipeline.ts';
import { type KubeObject, type Resource, resources } from '../../../../runtime/ports/kube.ts';
import { PRIVATE_REPOSITORY, SECRETS, type SecretName } from '../../../tools/bad-commits/clusters.ts';
import { INJECT, NOT_ETCD, OLDER_DIGEST } from '../../../tools/bad-commits/members.ts';
import type { PolicyPatch } from '../../../tools/bad-commits/row.ts';
import { StatusError } from '../../../tools/fakes/fake-kube-store.ts';
import type { PodFailure } from '../../../tools/fakes/fake-kubelet.ts';
import { reportCpuUse } from '../../support/cpu-use.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';

export const CRDS: Resource = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  plural: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
};

export const OUT_OF_MEMORY = { exit: { exitCode: 137, reason: 'OOMKilled', terminationMessage: '' } };
const UNPULLABLE = { waiting: { reason: 'ImagePullBackOff', message: 'not found' } };
const UNAUTHORIZED = { waiting: { reason: 'ImagePullBackOff', message: '401 Unauthorized' } };

const NO_ETCD = 'exec: "/usr/local/bin/etcd": stat /usr/local/bin/etcd: no such file or directory: unknown';

const MEBIBYTE = 2 ** 20;
const NODE_LABELS = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'];

const etcdOf = ({ spec }: Pod) => spec?.containers.find(({ name }) => name === CONTAINER);
const amount = (quantity: string | undefined, unset: number): number => quantityToNumber(quantity ?? unset) ?? unset;
const limitOf = (pod: Pod, name: string): number => amount(etcdOf(pod)?.resources?.limits?.[name], Infinity);

export const fitsNoNode = ({ spec }: Pod): boolean =>
  spec?.containers.some(
    ({ resources: { requests } = {} }) => amount(requests?.cpu, 0) > 16 || amount(requests?.memory, 0) > 2 ** 36,
  ) === true ||
  spec?.nodeSelector !== undefined ||
  JSON.stringify(spec?.affinity?.nodeAffinity ?? {}).includes('"pool"') ||
  spec?.topologySpreadConstraints?.some(({ topologyKey }) => !NODE_LABELS.includes(topologyKey)) === true;

/** The function adds the size of an in-memory volume to the limit in the spec. */
const memoryOfEtcd = (pod: Pod): number =>
  limitOf(pod, 'memory') - amount(pod.spec?.volumes?.find(({ emptyDir }) => emptyDir?.medium)?.emptyDir?.sizeLimit, 0);

export const failureOf = (pod: Pod): PodFailure | undefined => {
  const image = etcdOf(pod)?.image ?? '';
  if (/\.99$|\.invalid\/|-fisp$/.test(image)) return UNPULLABLE;
  if (image.endsWith(OLDER_DIGEST)) return { version: '3.5.24' };
  if (image.startsWith(NOT_ETCD)) return { exit: { exitCode: 128, reason: 'StartError', terminationMessage: NO_ETCD } };
  if (fitsNoNode(pod)) return { unschedulable: true };
  if (memoryOfEtcd(pod) < 16 * MEBIBYTE) return OUT_OF_MEMORY;
  if (/9999999999999h/.test(pod.metadata?.annotations?.[ANNOTATIONS.config] ?? ''))
    return { exit: { exitCode: 1, terminationMessage: '{"level":"warn","msg":"failed to verify flags"}' } };
  return pod.spec?.containers.some(({ name }) => name === 'agent') ? { sidecar: true } : undefined;
};

const IDLE_CORES = 0.01;

/** Stands for a setting with which etcd runs but cannot reach its peers, such as a TLS version that they refuse. */
export const ISOLATING_OPTIONS = { maxTxnOps: 777 };
const isIsolated = (config = ''): boolean => /^max-txn-ops: 777$/m.test(config);

/** Whether a mistake keeps this Pod from serving, now or soon. The fake kubelet evicts it for its ephemeral storage. */
export const isHarmed = (pod: Pod): boolean =>
  failureOf(pod) !== undefined ||
  isIsolated(pod.metadata?.annotations?.[ANNOTATIONS.config]) ||
  limitOf(pod, 'cpu') < IDLE_CORES ||
  limitOf(pod, 'ephemeral-storage') < MEBIBYTE;

const invalidPod = ({ metadata, spec }: Pod): string | undefined => {
  if (Object.keys(metadata?.annotations ?? {}).some((key) => key.endsWith('apparmor.security.beta.kubernetes.io/app')))
    return 'metadata.annotations[container.apparmor.security.beta.kubernetes.io/app]: Invalid value: "app": container not found';
  return spec?.tolerations?.some(({ operator, value }) => operator === 'Exists' && value)
    ? 'spec.tolerations[0].operator: Invalid value: "etcd": value must be empty when `operator` is \'Exists\''
    : undefined;
};

const invalidService = ({ spec }: Service): string | undefined => {
  const nodePort = spec?.ports?.[0]?.nodePort ?? 30_000;
  if (nodePort < 30_000)
    return `spec.ports[0].nodePort: Invalid value: ${nodePort}: provided port is not in the valid range. The range of valid ports is 30000-32767`;
  return spec?.ipFamilyPolicy === 'RequireDualStack'
    ? 'spec.ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not configured for dual-stack services'
    : undefined;
};

const invalidNetworkPolicy = ({ spec }: NetworkPolicy): string | undefined => {
  const peers = spec?.ingress?.flatMap(({ from = [] }) => from) ?? [];
  if (peers.some(({ ipBlock }) => ipBlock?.except?.some((range) => !range.startsWith(ipBlock.cidr.slice(0, 5)))))
    return 'spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: "10.1.0.0/24": must be a strict subset of `cidr`';
  return peers.some(({ namespaceSelector }) => Object.values(namespaceSelector?.matchLabels ?? {}).includes('*'))
    ? 'spec.ingress[0].from[0].namespaceSelector.matchLabels: Invalid value: "*": a valid label must be an empty string or consist of alphanumeric characters'
    : undefined;
};

const INVALID: Readonly<Record<string, (object: never) => string | undefined>> = {
  Pod: invalidPod,
  Service: invalidService,
  NetworkPolicy: invalidNetworkPolicy,
};

const validate = (object: KubeObject): void => {
  const { kind = '', metadata: { name } = {} } = object;
  const cause = INVALID[kind]?.(object as never);
  if (cause !== undefined) throw new StatusError(422, 'Invalid', `${kind} "${name}" is invalid: ${cause}`);
};

/** Admission plugins and webhooks act only on new Pods. */
const admitPod = ({ metadata, spec }: Pod): void => {
  if (spec?.priorityClassName !== undefined)
    throw new StatusError(
      403,
      'Forbidden',
      `pods "${metadata?.name}" is forbidden: no PriorityClass with name ${spec.priorityClassName} was found`,
    );
  if (metadata?.annotations?.[INJECT] === 'true') spec?.containers.push({ name: 'agent', image: 'vault' });
};

const SECRET_TYPES: Partial<Record<string, string>> = { registry: 'kubernetes.io/dockerconfigjson' };

export const putSecret = (
  harness: Harness,
  name: SecretName,
  changes: Readonly<Record<string, string | null>> = {},
) => {
  const entries = Object.entries({ ...SECRETS[name], ...changes });
  const data = Object.fromEntries(entries.flatMap(([key, text]) => (text === null ? [] : [[key, btoa(text)]])));
  const type = SECRET_TYPES[name] ?? 'Opaque';
  harness.store.put(resources.secrets, { metadata: { name, namespace: NAMESPACE }, type, data });
};

export const putPolicy = (harness: Harness, patch: PolicyPatch | undefined): void => {
  const spec = { mode: 'Enforce', existing: 'Change', patches: patch === undefined ? [] : [patch] };
  harness.store.put(resources.etcdpolicies, { metadata: { name: 'bad' }, spec } as never);
  // The harness does not run the controller that admits clusters to a policy's wave.
  harness.change(resources.etcdquorums, CLUSTER, ({ metadata }) => {
    metadata.annotations = { ...metadata.annotations, [ANNOTATIONS.policyWaves]: 'bad=Healthy' };
  });
};

export const STORAGE_CLASSES = ['standard', 'fast'];

/** How the platform has turned against the Pods that ran so far. */
export type PlatformChanges = { demandsMemoryLimits?: true; hasOnlyMirror?: true };

export const MIRROR = 'mirror.example.org/etcd';

/** Sets the fakes up, and returns the work that has to be done as time passes. */
export const startPlatform = (harness: Harness, changes: Readonly<PlatformChanges> = {}): (() => void) => {
  const { store, kubelet, etcd } = harness;
  const isolated: string[][] = [];
  const { start } = etcd;
  etcd.start = (request) => {
    if (isIsolated(request.configFile)) {
      isolated.push([request.clientURL ?? '']);
      etcd.partition(...isolated);
    }
    return start(request);
  };
  store.put(CRDS, POLICY_CRD);
  store.put(resources.etcdpolicies, { metadata: { name: 'default' }, spec: { mode: 'Enforce' } });
  for (const name of Object.keys(SECRETS) as SecretName[]) putSecret(harness, name);
  for (const name of STORAGE_CLASSES) {
    const annotations = { 'storageclass.kubernetes.io/is-default-class': String(name === 'standard') };
    store.put(resources.storageclasses, { metadata: { name, annotations }, provisioner: 'example.org/disks' });
  }

  store.setAdmission((object) => {
    if (object.kind === 'Pod') admitPod(object as never);
    if (
      object.kind === 'Pod' &&
      changes.demandsMemoryLimits &&
      etcdOf(object as never) &&
      limitOf(object as never, 'memory') === Infinity
    )
      throw new StatusError(403, 'Forbidden', 'failed quota: must specify limits.memory');
    validate(object as never);
  });

  // The store's admission does not see applies and patches.
  const { write: unchecked } = store;
  store.write = (key, request, subresource) => {
    if (request.kind !== 'json' && subresource === undefined)
      validate({
        ...request.body,
        kind: key.resource.kind,
        metadata: { ...(request.body.metadata as object), name: key.name },
      });
    return unchecked(key, request, subresource);
  };

  // A member's Pod has the name of its volume.
  store.onChange(({ object }) => {
    if (object.kind !== 'PersistentVolumeClaim') return;
    const unknown = harness.volumes.filter(
      ({ spec }) => !STORAGE_CLASSES.includes(spec?.storageClassName ?? 'standard'),
    );
    kubelet.leaveUnbound(new RegExp(`^(${unknown.map(({ metadata }) => metadata.name).join('|')})$`));
  });

  const isLoginCurrent = () =>
    harness.get(resources.secrets, 'registry')?.data?.['.dockerconfigjson'] ===
    btoa(SECRETS.registry['.dockerconfigjson']);
  kubelet.failPods((pod) => {
    // The nodes have the image that the members run.
    if (etcdOf(pod)?.image?.startsWith(`${PRIVATE_REPOSITORY}-`) && !isLoginCurrent()) return UNAUTHORIZED;
    const isGone = changes.hasOnlyMirror && etcdOf(pod)?.image?.startsWith(MIRROR) === false;
    return isGone && pod.status?.containerStatuses?.[0]?.containerID === undefined ? UNPULLABLE : failureOf(pod);
  });

  // The fake Crossplane neither watches these kinds nor calls the functions again after their TTL.
  const { crossplane, clock } = harness;
  let calledAt = 0;
  const callFunctions = (): void => {
    calledAt = clock.elapsed();
    crossplane.start();
  };
  store.onChange(({ object: { kind } }) => {
    if (['EtcdCertificateSet', 'EtcdSnapshotSchedule', 'EtcdDefragPolicy'].includes(kind)) callFunctions();
  });

  reportCpuUse(harness, IDLE_CORES);
  return () => {
    if (clock.elapsed() - calledAt >= Math.max(60_000, crossplane.ttlMs())) callFunctions();
    const write = (resource: Resource, name: string, status: object) =>
      store.write(
        { resource, namespace: NAMESPACE, name },
        { kind: 'merge', body: { status } as never, manager: 'cloud' },
        'status',
      );
    for (const { metadata, spec, status } of store.list(resources.services) as unknown as Service[])
      if (spec?.type === 'LoadBalancer' && status?.loadBalancer === undefined)
        write(resources.services, metadata?.name ?? '', { loadBalancer: { ingress: [{ ip: '203.0.113.10' }] } });
    // A volume reports the size with which it was provisioned, and never grows.
    for (const { metadata, spec, status } of harness.volumes)
      if (status?.phase === 'Bound' && status.capacity === undefined)
        write(resources.persistentvolumeclaims, metadata.name, { capacity: spec?.resources?.requests });
  };
};
