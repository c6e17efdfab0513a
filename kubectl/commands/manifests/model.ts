/**
 * Makes plain manifests with which a cluster goes on without the operator: a ReplicaSet for each member, and the Services. A ReplicaSet
 * takes over a running Pod that has its labels and no owner, and does not restart it. It makes the Pod again when that is lost, with the
 * same name in etcd and on the same volume.
 */
import type { ReplicaSet } from 'kubernetes-types/apps/v1.js';
import type { Pod, Service, Volume } from 'kubernetes-types/core/v1.js';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, GROUP, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { statusOf } from '../../cluster/status.ts';

/** etcd's configuration and the CAs that it trusts. The container reads them from these annotations. */
const NEEDED: readonly string[] = [ANNOTATIONS.config, ANNOTATIONS.clientCA, ANNOTATIONS.peerCA];

const isNeeded = ([key]: readonly [string, string]): boolean => !key.startsWith(`${GROUP}/`) || NEEDED.includes(key);

/**
 * The running Pod mounts the operator's copies of certificates. Without the operator these are never renewed, so the next Pod mounts the
 * Secrets that the claim names.
 */
const renewed =
  (templates: readonly Volume[]) =>
  (volume: Volume): Volume =>
    templates.find(({ name, secret }) => name === volume.name && secret !== undefined) ?? volume;

const replicaSetOf = ({ metadata, spec }: EtcdMember, pod: Pod): ReplicaSet => {
  const { name = '', namespace } = metadata;
  const template = spec.template.spec;
  const annotations = Object.entries(pod.metadata?.annotations ?? {}).filter(isNeeded);
  const matchLabels = { [LABELS.cluster]: spec.clusterName, [LABELS.member]: name };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name, ...present({ namespace }), labels: matchLabels },
    spec: {
      replicas: 1,
      selector: { matchLabels },
      template: {
        metadata: {
          // The client Service selects this role. The operator sets it only after it has checked a member.
          labels: { ...pod.metadata?.labels, [LABELS.role]: ROLE_VOTER },
          annotations: Object.fromEntries(annotations),
        },
        spec: {
          ...template,
          // The other members know this one by its host name.
          hostname: pod.spec?.hostname ?? name,
          volumes: (pod.spec?.volumes ?? []).map(renewed(template.volumes ?? [])),
        },
      },
    },
  };
};

/**
 * Kubernetes deletes a Service together with the claim if Crossplane works on the claim at that moment (docs/decisions/0009). Then this
 * manifest makes it again.
 */
const serviceOf = ({ metadata = {}, spec = {} }: Service): Service => {
  const { clusterIP, clusterIPs: _, ipFamilies: __, ipFamilyPolicy: ___, ...others } = spec;
  const { name, namespace, labels = {} } = metadata;
  const own = Object.entries(labels).filter(([key]) => !key.startsWith('crossplane.io/'));
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...present({ name, namespace }), labels: Object.fromEntries(own) },
    spec: { ...(clusterIP === 'None' ? { clusterIP } : {}), ...others },
  };
};

/** The manifests, or why there cannot be any now. */
export const plainManifests = (
  observed: ObservedCluster,
  services: readonly Service[],
): readonly (ReplicaSet | Service)[] | { readonly refused: string } => {
  const { name } = observed;
  const [members, pods] = [ifKnown(observed.members), ifKnown(observed.pods)];
  if (members === undefined || pods === undefined) return { refused: `The members of ${name} cannot be read.` };
  if (members.some(({ spec }) => spec.storage.medium === 'Memory')) {
    return {
      refused: `${name} has its data in memory, so it would be lost with the Pods. Move it by a snapshot: see docs/guides/migrating-away.md`,
    };
  }
  const status = statusOf(observed);
  const sets = members.flatMap((member) => {
    const one = status.members?.find(({ name }) => name === member.metadata.name);
    const pod = pods.find(({ metadata }) => metadata?.name === one?.pod);
    return one?.serving === true && pod !== undefined ? [replicaSetOf(member, pod)] : [];
  });
  // Without its ReplicaSet, a member would be lost with its Pod.
  if (sets.length === 0 || sets.length < members.length || status.change !== undefined) {
    return {
      refused: `Every member of ${name} has to serve first, and no change may be under way. ${status.sentence}`,
    };
  }
  return [...services.map(serviceOf), ...sets];
};
