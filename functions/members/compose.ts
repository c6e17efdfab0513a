/** The `Members` step composes the EtcdQuorum, one EtcdMember per slot, and the EtcdDefragPolicy. */

import { secondDestination } from '../../api/backup/second.ts';
import { ETCD_DEFAULT_QUOTA } from '../../api/default-quota.ts';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumSpec } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, LABELS } from '../../api/names.ts';
import { fingerprint } from '../../api/util/fingerprint.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { acceptSpec } from '../composing/accepted.ts';
import { additionalMetadataOf, buildMetadata } from '../composing/additional-metadata.ts';
import { asRecord, type Cluster, getPolicyResult, parseCluster } from '../composing/cluster.ts';
import {
  hasFinishedBootstrap,
  hasObservedGeneration,
  isSettled,
  observedQuorum,
  QUORUM_KEY,
  returningOrdinals,
  ttlSeconds,
} from '../composing/cluster-state.ts';
import { isConditionTrue } from '../composing/conditions.ts';
import { authUntilClosed } from '../composing/external-access.ts';
import { growthCeiling } from '../composing/grown-storage.ts';
import { areMembersUpToDate } from '../composing/members-up-to-date.ts';
import { withMemberTls } from '../composing/plaintext-clients.ts';
import type { Compose, Ready, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import {
  existingSlots,
  foreignOrdinals,
  isDeleting,
  MEMBERS_REQUIRED,
  memberKey,
  membersRequirement,
  ordinalsWithStandIn,
  type Slot,
  slotName,
} from '../composing/slots.ts';
import { checkRenderVersion, stepInput } from '../composing/step-input.ts';
import { resolveAuth, resolveTls } from '../composing/transport-security.ts';
import { composeDefragmentation } from './defragmentation.ts';
import { isMemory, memberTemplate, volumeClaimTemplate } from './member-pod.ts';
import { reportPendingChanges } from './pending-changes.ts';
import {
  chooseRendering,
  effectiveRendering,
  hasStartedEmpty,
  type Rendering,
  renderingAnnotation,
} from './rendering.ts';

export const composeMembers: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const accepted = acceptSpec(request, parseCluster(request));
  const { etcdCluster: cluster, memberVersion } = accepted;
  const rendered = { ...withRecordedMedium(request, withMemberTls(cluster)), version: memberVersion };
  const { imageRepository } = stepInput(request);
  const renderSpec = (ordinal: number, rendering: Rendering): EtcdMemberSpec =>
    memberSpec(rendered, ordinal, typeof imageRepository === 'string' ? imageRepository : undefined, rendering);
  const chosen = chooseRendering(request, rendered, (rendering) => renderSpec(0, rendering));
  const { current } = chosen;
  const effective = effectiveRendering(request, current);
  const slots = existingSlots(request, cluster);
  const members: Record<string, Resource> = {};
  const ordinals = ordinalsWithStandIn(
    slots,
    cluster,
    returningOrdinals(request, cluster),
    observedQuorum(request)?.status,
    foreignOrdinals(request, cluster),
  );
  for (const ordinal of ordinals) {
    // Only recorded on the first member, because each write uses up Crossplane's circuit-breaker budget.
    const startedEmpty = ordinal === ordinals[0] && hasStartedEmpty(request, cluster);
    members[memberKey(ordinal)] = {
      resource: member(
        rendered,
        ordinal,
        renderSpec(ordinal, effective),
        renderingAnnotation({ current }, startedEmpty),
      ),
      ready: memberReady(
        request,
        cluster,
        slots.find((slot) => slot.ordinal === ordinal),
      ),
    };
  }
  const isRolledOut =
    isSettled(request, cluster) && areMembersUpToDate({ ...request, desired: { resources: members } });
  const annotations = renderingAnnotation(isRolledOut ? { current } : chosen);
  const resources = { [QUORUM_KEY]: quorum(request, cluster, annotations), ...members };
  const defrag = composeDefragmentation(request, cluster);
  return respond(request, {
    ...defrag,
    ...reportPendingChanges(request, accepted),
    resources: { ...resources, ...defrag.resources },
    requirements: { resources: { [MEMBERS_REQUIRED]: membersRequirement(cluster) } },
    ttlSeconds: ttlSeconds(request, cluster),
  });
});

/**
 * Members use the medium recorded in the EtcdQuorum, so a change takes two calls. The first one updates the EtcdQuorum,
 * which the API server rejects if the cluster was bootstrapped in the meantime. Otherwise a bootstrapped member could
 * restart without its data.
 */
const withRecordedMedium = (request: RunFunctionRequest, cluster: Cluster): Cluster => {
  const medium = observedQuorum(request)?.spec?.medium;
  return medium === undefined || medium === (cluster.spec.storage?.medium ?? '')
    ? cluster
    : { ...cluster, spec: { ...cluster.spec, storage: { ...cluster.spec.storage, medium } } };
};

/** An AWS Network Load Balancer takes up to three minutes to send clients to a new target. */
const LOAD_BALANCER_READY_SECONDS = 180;

const minReadySeconds = ({ spec }: Cluster): number | undefined =>
  spec.minReadySeconds ?? (spec.externalService?.type === 'LoadBalancer' ? LOAD_BALANCER_READY_SECONDS : undefined);

const quorum = (request: RunFunctionRequest, cluster: Cluster, annotations: Record<string, string>): Resource => {
  const metadata = buildMetadata(cluster, clusterLabels(cluster.name));
  const additionalMetadata = additionalMetadataOf(cluster);
  const observed = observedQuorum(request);
  return {
    resource: {
      apiVersion: API_VERSION,
      kind: 'EtcdQuorum',
      metadata: {
        name: cluster.name,
        namespace: cluster.namespace,
        ...metadata,
        annotations: { ...metadata.annotations, ...annotations },
      },
      spec: {
        replicas: cluster.replicas,
        version: cluster.version,
        medium: isMemory(cluster) ? 'Memory' : '',
        ...omitUndefined({ progressDeadlineSeconds: cluster.spec.progressDeadlineSeconds }),
        ...omitUndefined({ minReadySeconds: minReadySeconds(cluster) }),
        ...omitUndefined({ suspend: cluster.spec.suspend }),
        ...omitUndefined({ rebalance: cluster.spec.rebalance, replaceVolumes: cluster.spec.storage?.replaceVolumes }),
        ...omitUndefined({ growUpTo: growthCeiling(cluster), slowMembers: cluster.spec.slowMembers }),
        ...tlsAndAuth(request, cluster),
        ...omitUndefined({ externalNames: cluster.spec.externalService?.names }),
        ...omitUndefined({ additionalMetadata, policy: getPolicyResult(request).accepted ?? observed?.spec.policy }),
        ...(cluster.spec.bootstrap?.restore === undefined ? {} : { restore: cluster.spec.bootstrap.restore }),
        ...omitUndefined({
          ifVolumesExist: cluster.spec.storage?.ifExists,
          backup: backupSpec(cluster),
          recovery: cluster.spec.recovery,
          takeover: takeoverSpec(cluster) ?? pendingTakeover(request, cluster),
        }),
      },
    } satisfies EtcdQuorum,
    ready: isConditionTrue(observed, 'Ready') && !isDeleting(observed) ? 'True' : 'False',
  };
};

/** The controller still has to log in to members without TLS in order to restart them with it, or to disable auth. */
const needsPlaintextLogin = (request: RunFunctionRequest): boolean => {
  const quorum = observedQuorum(request);
  const isOverTls =
    quorum?.spec.tls?.client !== undefined &&
    quorum.spec.tls.plaintextClients !== true &&
    isConditionTrue(quorum, 'SecurityEnforced') &&
    hasObservedGeneration(quorum);
  return quorum?.spec.auth?.allowPlaintext === true && quorum.status?.authEnabled === true && !isOverTls;
};

const tlsAndAuth = (request: RunFunctionRequest, cluster: Cluster): Pick<EtcdQuorumSpec, 'tls' | 'auth'> => {
  const tls = resolveTls(cluster);
  const { maxUsersPerNamespace } = getPolicyResult(request);
  const allowPlaintext = needsPlaintextLogin(request) || undefined;
  const auth = authUntilClosed(request, cluster) ?? resolveAuth(cluster) ?? (allowPlaintext && {});
  return omitUndefined({ tls, auth: auth && { ...auth, ...omitUndefined({ maxUsersPerNamespace, allowPlaintext }) } });
};

const memberTls = (cluster: Cluster): Pick<EtcdMemberSpec, 'tls'> => {
  const { client, peer } = resolveTls(cluster) ?? {};
  if (client === undefined && peer === undefined) return {};
  return {
    tls: {
      ...(client === undefined
        ? {}
        : {
            client: {
              secretName: client.serverSecretName,
              mutual: client.mutual,
              ...omitUndefined({ clientCASecretName: client.clientCASecretName }),
            },
          }),
      ...(peer === undefined ? {} : { peer: { secretName: peer.secretName } }),
    },
  };
};

/** How long volumes outlive their final snapshot by default: long enough to undo a Friday mistake on Monday. */
const DEFAULT_RETAIN_FOR = '3d';

const retentionSettings = (cluster: Cluster): Omit<EtcdMemberSpec['storage'], 'medium'> => {
  const { storage = {} } = cluster.spec;
  const { retention, retainFor = retention === undefined ? DEFAULT_RETAIN_FOR : undefined } = storage;
  const alwaysExpires = (retention === 'Delete' && retainFor !== undefined) || undefined;
  return {
    retention: retention ?? 'Delete',
    ...(isMemory(cluster) ? {} : omitUndefined({ retainFor, alwaysExpires })),
  };
};

const memberSpec = (
  cluster: Cluster,
  ordinal: number,
  imageRepository: string | undefined,
  rendering: Rendering,
): EtcdMemberSpec => {
  const name = slotName(cluster, ordinal);
  const { jwt } = cluster.spec.auth ?? {};
  return {
    clusterName: cluster.name,
    version: cluster.version,
    storage: { medium: isMemory(cluster) ? 'Memory' : '', ...retentionSettings(cluster) },
    ...memberOptions(cluster, rendering),
    ...memberTls(cluster),
    ...(jwt && { jwt: { signMethod: jwt.signMethod ?? 'RS256', ...omitUndefined({ ttl: jwt.ttl }) } }),
    template: memberTemplate(cluster, name, imageRepository, rendering),
    ...omitUndefined({ volumeClaimTemplate: volumeClaimTemplate(cluster, name), helperPods: cluster.spec.helperPods }),
  };
};

/** The extra flags are part of a member's options, so that they are rolled out and back like them. */
const memberOptions = (
  { spec }: Cluster,
  { quota = ETCD_DEFAULT_QUOTA }: Rendering,
): Pick<EtcdMemberSpec, 'options' | 'derivedQuota'> => {
  const options = spec.extraArgs === undefined ? spec.options : { ...spec.options, extraArgs: spec.extraArgs };
  return options?.quotaBackendBytes !== undefined || quota === ETCD_DEFAULT_QUOTA
    ? omitUndefined({ options })
    : { options: { ...options, quotaBackendBytes: quota }, derivedQuota: true };
};

const member = (
  cluster: Cluster,
  ordinal: number,
  spec: EtcdMemberSpec,
  annotations: Record<string, string>,
): EtcdMember => {
  const name = slotName(cluster, ordinal);
  const metadata = buildMetadata(cluster, { ...clusterLabels(cluster.name), [LABELS.member]: name });
  return {
    apiVersion: API_VERSION,
    kind: 'EtcdMember',
    metadata: {
      name,
      namespace: cluster.namespace,
      ...metadata,
      annotations: { ...metadata.annotations, ...annotations, [ANNOTATIONS.specHash]: fingerprint(spec) },
    },
    spec,
  };
};

/**
 * No member counts as ready during bootstrap. Otherwise each new member would change the message of the EtcdCluster's
 * Ready condition and use up circuit-breaker budget just when the cluster needs it.
 */
const memberReady = (request: RunFunctionRequest, cluster: Cluster, slot: Slot | undefined): Ready => {
  // The slots stay empty while members that are adopted in place stand in for them.
  if (observedQuorum(request)?.status?.takingOver?.inPlace === true) return 'True';
  const observed = slot?.observed;
  const isServing =
    observed !== undefined &&
    hasFinishedBootstrap(observedQuorum(request), cluster) &&
    isConditionTrue(observed, 'Ready') &&
    asRecord(observed.status).phase === 'Voter' &&
    !isDeleting(observed) &&
    !isDeleting(slot?.required);
  return isServing ? 'True' : 'False';
};

/**
 * Crossplane may create the EtcdSnapshotSchedule after the EtcdQuorum, so the controller cannot rely on it to detect
 * that there is a store.
 */
const takeoverSpec = ({ spec: { takeover, backup } }: Cluster): EtcdQuorum['spec']['takeover'] =>
  takeover === undefined || backup === undefined ? takeover : { ...takeover, snapshotFirst: true };

/** Without the takeover, the cluster would start empty, with Pods that the old Service of its name may select. */
const pendingTakeover = (request: RunFunctionRequest, { name, status }: Cluster): EtcdQuorum['spec']['takeover'] =>
  status.clusterID === undefined && status.takenNames?.includes(`Service/${name}`)
    ? observedQuorum(request)?.spec.takeover
    : undefined;

/** For the same reason as `snapshotFirst`, the EtcdQuorum names the stores to read before the cluster starts. */
const backupSpec = ({ spec: { backup } }: Cluster): EtcdQuorum['spec']['backup'] =>
  backup === undefined
    ? undefined
    : {
        destination: backup.destination,
        ...omitUndefined({ ifExists: backup.ifExists, second: secondDestination(backup) }),
      };
