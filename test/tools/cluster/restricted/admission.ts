/** What the webhook of the restricted profile does to a new Pod. */
import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { pauseImage } from '../images.ts';
import { dnsCacheAddress, idRange, mirrored, restrictedNamespace, sidecarName } from './settings.ts';

export type Admission = { readonly pod: Pod } | { readonly rejection: string };

/** Pods outside the restricted namespace, which are the operator's own, only get their IDs checked and assigned. */
export function admit(namespace: string, pod: Pod & { spec: PodSpec }): Admission {
  const outside = requestedIds(pod.spec).filter(({ id }) => id < idRange.first || id > idRange.last);
  if (outside.length > 0) {
    const fields = outside.map(({ field, id }) => `${field} ${id}`).join(', ');
    return { rejection: `${fields}: must be in the range [${idRange.first}, ${idRange.last}]` };
  }
  if (namespace !== restrictedNamespace) return { pod: { ...pod, spec: assignIds(pod.spec) } };
  // Istio sets this annotation too, so that `kubectl logs` and `kubectl exec` skip its proxy.
  const annotations = {
    'kubectl.kubernetes.io/default-container': pod.spec.containers[0]?.name ?? '',
    ...pod.metadata?.annotations,
  };
  const spec = assignIds(injectSidecar(useDnsCache(usePrivateRegistry(pod.spec), namespace)));
  return { pod: { ...pod, metadata: { ...pod.metadata, annotations }, spec } };
}

/** The IDs that OpenShift's `restricted-v2` constrains. It allows any `runAsGroup`. */
function requestedIds({ securityContext, initContainers = [], containers }: PodSpec): { field: string; id: number }[] {
  return [
    { field: 'runAsUser', id: securityContext?.runAsUser },
    { field: 'fsGroup', id: securityContext?.fsGroup },
    ...[...initContainers, ...containers].map((container) => ({
      field: `${container.name}: runAsUser`,
      id: container.securityContext?.runAsUser,
    })),
  ].flatMap(({ field, id }) => (id === undefined ? [] : [{ field, id }]));
}

function mapContainers(spec: PodSpec, change: (container: Container) => Container): PodSpec {
  return { ...spec, initContainers: (spec.initContainers ?? []).map(change), containers: spec.containers.map(change) };
}

/** Like `restricted-v2`, this sets the user on each container and assigns no primary group. */
function assignIds(spec: PodSpec): PodSpec {
  const runAsUser = spec.securityContext?.runAsUser ?? idRange.first;
  return mapContainers(
    { ...spec, securityContext: { fsGroup: idRange.first, ...spec.securityContext } },
    (container) => ({
      ...container,
      securityContext: { runAsUser, ...container.securityContext },
    }),
  );
}

/** With `Always`, every container start needs the login, even if the node has the image. */
function usePrivateRegistry(spec: PodSpec): PodSpec {
  return mapContainers(spec, (container) => ({
    ...container,
    image: mirrored(container.image ?? ''),
    imagePullPolicy: 'Always',
  }));
}

function useDnsCache(spec: PodSpec, namespace: string): PodSpec {
  const dnsConfig = {
    nameservers: [dnsCacheAddress],
    searches: [`${namespace}.svc.cluster.local`, 'svc.cluster.local', 'cluster.local'],
    options: [{ name: 'ndots', value: '5' }],
  };
  return { ...spec, dnsPolicy: 'None', dnsConfig };
}

/** Adds an ordinary container that never exits. It goes first, as a proxy does that must start before the application. */
function injectSidecar(spec: PodSpec): PodSpec {
  const sidecar: Container = {
    name: sidecarName,
    image: pauseImage,
    imagePullPolicy: 'IfNotPresent',
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '100m', memory: '32Mi' } },
    securityContext: {
      runAsNonRoot: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
  };
  return { ...spec, containers: [sidecar, ...spec.containers] };
}
