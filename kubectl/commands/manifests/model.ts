/**
 * Builds plain manifests that keep a cluster running without the operator: one ReplicaSet per member, the Services and
 * the NetworkPolicy.
 *
 * A ReplicaSet adopts a running Pod that matches its selector and has no owner, without restarting it. If that Pod is
 * lost, it is recreated with the same etcd member name and volume.
 */

import type { ReplicaSet } from 'kubernetes-types/apps/v1.js';
import type { Pod, Service, Volume } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, GATEWAY_TLS_VOLUME, GROUP, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { withoutDefaultIDs } from '../../../api/user-ids.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { buildStatus } from '../../cluster/status.ts';

/** The annotations from which the container reads etcd's configuration and trusted CAs. */
const REQUIRED_ANNOTATIONS: readonly string[] = [ANNOTATIONS.config, ANNOTATIONS.clientCA, ANNOTATIONS.peerCA];

const isNeeded = ([key]: readonly [string, string]): boolean =>
  !key.startsWith(`${GROUP}/`) || REQUIRED_ANNOTATIONS.includes(key);

/**
 * The running Pod mounts the operator's copies of the certificates. Those are never renewed without the operator, so a
 * recreated Pod mounts the Secrets that the spec references.
 */
const withOriginalSecret =
  (templates: readonly Volume[], gatewaySecret: string | undefined) =>
  (volume: Volume): Volume =>
    // The controller adds the gateway's volume, so no template has it.
    volume.name === GATEWAY_TLS_VOLUME && gatewaySecret !== undefined
      ? { ...volume, secret: { ...volume.secret, secretName: gatewaySecret } }
      : (templates.find(({ name, secret }) => name === volume.name && secret !== undefined) ?? volume);

const buildReplicaSet = ({ metadata, spec }: EtcdMember, pod: Pod, gatewaySecret: string | undefined): ReplicaSet => {
  const { name = '', namespace } = metadata;
  const template = withoutDefaultIDs(spec.template.spec, pod.spec);
  const annotations = Object.entries(pod.metadata?.annotations ?? {}).filter(isNeeded);
  const matchLabels = { [LABELS.cluster]: spec.clusterName, [LABELS.member]: name };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name, ...omitUndefined({ namespace }), labels: matchLabels },
    spec: {
      replicas: 1,
      selector: { matchLabels },
      template: {
        metadata: {
          // The client Service selects this role, which the operator sets only after verifying a member.
          labels: { ...pod.metadata?.labels, [LABELS.role]: ROLE_VOTER },
          annotations: Object.fromEntries(annotations),
        },
        spec: {
          ...template,
          // Peers address this member by its hostname.
          hostname: pod.spec?.hostname ?? name,
          volumes: (pod.spec?.volumes ?? []).map(withOriginalSecret(template.volumes ?? [], gatewaySecret)),
        },
      },
    },
  };
};

const plainMetadata = ({ name, namespace, labels = {} }: ObjectMeta = {}): ObjectMeta => ({
  ...omitUndefined({ name, namespace }),
  labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !key.startsWith('crossplane.io/'))),
});

/**
 * Recreates a Service if it is garbage-collected with the EtcdCluster, which can happen if Crossplane is reconciling at
 * that moment (docs/design/deletion.md#orphaning).
 */
const buildService = ({ metadata, spec = {} }: Service): Service => {
  const { clusterIP, clusterIPs: _, ipFamilies: __, ipFamilyPolicy: ___, ...others } = spec;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: plainMetadata(metadata),
    spec: { ...(clusterIP === 'None' ? { clusterIP } : {}), ...others },
  };
};

/** The policy can be lost like a Service, and may be all that keeps other namespaces from the data. */
const buildPolicy = ({ metadata, spec }: NetworkPolicy): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: plainMetadata(metadata),
  ...omitUndefined({ spec }),
});

/** Returns the manifests, or why they cannot be generated now. */
export const buildPlainManifests = (
  observed: ObservedCluster,
  services: readonly Service[],
  policies: readonly NetworkPolicy[],
): readonly (ReplicaSet | Service | NetworkPolicy)[] | { readonly refused: string } => {
  const { name } = observed;
  const [members, pods] = [ifKnown(observed.members), ifKnown(observed.pods)];
  if (members === undefined || pods === undefined) return { refused: `The members of ${name} cannot be read.` };
  if (members.some(({ spec }) => spec.storage.medium === 'Memory')) {
    return {
      refused: `${name} stores its data in memory, so it would be lost with the Pods. Migrate it with a snapshot instead: see docs/guides/migrating-away.md`,
    };
  }
  const status = buildStatus(observed);
  const gatewaySecret = ifKnown(observed.quorum)?.spec.tls?.client?.gatewayClientSecretName;
  const sets = members.flatMap((member) => {
    const one = status.members?.find(({ name, adopted }) => name === member.metadata.name && adopted !== true);
    const pod = pods.find(({ metadata }) => metadata?.name === one?.pod);
    return one?.serving === true && pod !== undefined ? [buildReplicaSet(member, pod, gatewaySecret)] : [];
  });
  // A member without a ReplicaSet would be lost with its Pod.
  if (sets.length === 0 || sets.length < members.length || status.change !== undefined) {
    return {
      refused: `Every member of ${name} must be serving, with no change in progress. ${status.sentence}`,
    };
  }
  return [...policies.map(buildPolicy), ...services.map(buildService), ...sets];
};
