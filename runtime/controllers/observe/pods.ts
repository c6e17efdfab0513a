/** Observes a member's Pod: its container, node and annotations, and the status of etcd in it. */

import type { ContainerState, ContainerStatus, Pod } from 'kubernetes-types/core/v1.js';
import {
  ANNOTATIONS,
  CONTAINER,
  EVICTION_ANNOTATIONS,
  GATEWAY_TLS_VOLUME,
  LABELS,
  ROLE_DIVERTED,
  ROLE_VOTER,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { unknown } from '../../core/cluster/fact.ts';
import type { ObservedContainer, ObservedPod } from '../../core/cluster/observed.ts';
import { VELERO_CONTAINER } from '../../core/cluster/recreated.ts';
import { creationProblem } from '../../core/pods/container-problems.ts';
import { readResources } from '../../core/pods/pod-resources.ts';
import { isNodeUnavailable } from '../../core/repair/lost-nodes.ts';
import type { Stored } from '../../ports/kube.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { trackFailure } from '../process-state.ts';
import { probeMember } from './etcd-status.ts';
import { unschedulable } from './helper-pods.ts';
import { controllerUID, isDeleting, milliseconds } from './metadata.ts';
import { observeNodeByName, readZone } from './nodes.ts';
import { observeSeed, podPhase } from './seed-pods.ts';

const isTrue = ({ status }: Pod, conditionType: string): boolean =>
  status?.conditions?.some(({ type, status: value }) => type === conditionType && value === 'True') === true;

export const isReady = (pod: Pod): boolean => isTrue(pod, 'Ready');

/**
 * A load balancer opens its readiness gate only for a Pod that the Service selects. While the controller keeps the Pod out
 * of the Service, it must therefore not wait for the gate.
 */
const isReadyOrGated = (pod: Pod): boolean =>
  isReady(pod) ||
  (pod.metadata?.labels?.[LABELS.role] === ROLE_DIVERTED &&
    pod.spec?.readinessGates !== undefined &&
    isTrue(pod, 'ContainersReady'));

/** Whether the client Service routes to this Pod. */
export const isServing = (pod: Stored<Pod>): boolean =>
  pod.metadata.labels?.[LABELS.role] === ROLE_VOTER && isReady(pod);

const exitOf = (state: ContainerState | undefined): ObservedContainer['lastExit'] =>
  state?.terminated === undefined
    ? undefined
    : {
        code: state.terminated.exitCode,
        reason: state.terminated.reason ?? '',
        message: state.terminated.message ?? '',
        signal: state.terminated.signal,
      };

export const observedContainer = (status: ContainerStatus | undefined): ObservedContainer => {
  const { state, lastState, containerID, ready, restartCount } = status ?? {};
  return {
    id: containerID === undefined || containerID === '' ? undefined : containerID,
    state:
      state?.running !== undefined
        ? 'running'
        : state?.terminated !== undefined
          ? 'terminated'
          : state?.waiting !== undefined
            ? 'waiting'
            : 'unknown',
    ready: ready ?? false,
    restarts: restartCount ?? 0,
    waitingReason: state?.waiting?.reason,
    waitingMessage: state?.waiting?.message,
    startedAt: milliseconds(state?.running?.startedAt),
    lastExit: exitOf(state) ?? exitOf(lastState),
  };
};

export const unreadyOther = ({ status }: Pod): ObservedPod['unreadyOther'] => {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const found = all.find(({ name, ready }) => name !== CONTAINER && !ready);
  return found === undefined ? undefined : { name: found.name, ...observedContainer(found) };
};

/** What the kubelet has done to the Pod as a whole. */
export const observedFate = (
  ctx: ControllerContext,
  pod: Stored<Pod>,
): Pick<ObservedPod, 'failingSince' | 'endedBecause'> => {
  const { phase, reason, message, initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const isFailing = [...initContainerStatuses, ...containerStatuses].some(
    (status) => creationProblem(observedContainer(status)) !== undefined,
  );
  return omitUndefined({
    failingSince: trackFailure(ctx.state, pod.metadata.uid, { isFailing, now: ctx.clock.now() }),
    endedBecause: phase === 'Failed' && reason !== undefined ? (message ?? reason) : undefined,
  });
};

const awaitsFiles = ({ spec, status }: Pod): boolean =>
  spec?.initContainers?.some(({ name }) => name === VELERO_CONTAINER) === true &&
  status?.initContainerStatuses?.find(({ name }) => name === VELERO_CONTAINER)?.state?.terminated?.exitCode !== 0;

const readTrust = ({ metadata: { annotations = {} }, spec }: Stored<Pod>): ObservedPod['trust'] => {
  const {
    [ANNOTATIONS.clientCA]: client,
    [ANNOTATIONS.peerCA]: peer,
    [ANNOTATIONS.unchecked]: unchecked,
  } = annotations;
  const hasGateway = spec?.volumes?.some(({ name }) => name === GATEWAY_TLS_VOLUME) === true;
  const trust = { client, peer, ...(hasGateway ? { gateway: true as const } : {}) };
  if (unchecked === 'name' || unchecked === 'everything' || unchecked === 'protocol') return { ...trust, unchecked };
  return client === undefined && peer === undefined ? undefined : trust;
};

/**
 * Whether another etcd has answered at an address that the Pod no longer has. The API keeps showing the IP of a Pod that
 * is terminating or on an unavailable node, while the network may have given it to another Pod.
 */
const isAnsweredByOther = (
  { caches }: ControllerContext,
  { namespace }: ClusterName,
  { metadata }: Stored<Pod>,
  etcd: ObservedPod['etcd'],
): boolean => {
  const { incarnation, clusterID, memberID } =
    caches.members.get(namespace, metadata.labels?.[LABELS.member] ?? '')?.status ?? {};
  if (!etcd.known || incarnation !== metadata.labels?.[LABELS.incarnation]) return false;
  const { clusterId, memberId } = etcd.value;
  return (clusterID ?? clusterId) !== clusterId || (memberID ?? memberId) !== memberId;
};

const REUSED_ADDRESS = unknown('another etcd responds at its address');

export const observedPod = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pod: Stored<Pod>,
  signal: AbortSignal,
): Promise<ObservedPod> => {
  const { metadata, status } = pod;
  const container = observedContainer(status?.containerStatuses?.find(({ name }) => name === CONTAINER));
  const ip = status?.podIP;
  const config = metadata.annotations?.[ANNOTATIONS.config];
  const condition = (type: string) => status?.conditions?.find((entry) => entry.type === type);
  const role = metadata.labels?.[LABELS.role];
  const node = pod.spec?.nodeName;
  const host = node === undefined ? undefined : await observeNodeByName(ctx, node, signal);
  const deleting = isDeleting(ctx, pod);
  const member =
    container.state !== 'running' || container.id === undefined || ip === undefined
      ? { etcd: unknown('etcd is not running') }
      : await probeMember(
          ctx,
          cluster,
          {
            pod: { name: metadata.name, ip, config },
            container: container.id,
            deleting,
            ready: isReady(pod),
            node: node ?? '',
            isNodeUnavailable: isNodeUnavailable(host),
          },
          signal,
        );
  const verifiedContainer = metadata.annotations?.[ANNOTATIONS.verifiedContainer];
  // An unverified Pod may be terminating because it does run on foreign data, which must still be reported.
  const mayHaveLostIP = isNodeUnavailable(host) || (deleting && container.id === verifiedContainer);
  const isReused = mayHaveLostIP && isAnsweredByOther(ctx, cluster, pod, member.etcd);
  return {
    name: metadata.name,
    uid: metadata.uid,
    incarnation: metadata.labels?.[LABELS.incarnation] ?? '',
    deleting,
    phase: podPhase(pod),
    ...observedFate(ctx, pod),
    node,
    host,
    zone: node === undefined ? undefined : readZone(ctx.caches.nodes.get('', node)),
    ip,
    ready: isReadyOrGated(pod),
    readySince: isReady(pod) ? milliseconds(condition('Ready')?.lastTransitionTime) : undefined,
    unschedulable: unschedulable(pod),
    scheduledAt: node === undefined ? undefined : milliseconds(condition('PodScheduled')?.lastTransitionTime),
    createdAt: milliseconds(metadata.creationTimestamp) ?? ctx.clock.now(),
    controllerUID: controllerUID(pod),
    voterRole: role === ROLE_VOTER || role === ROLE_DIVERTED,
    diverted: role === ROLE_DIVERTED || undefined,
    divertedAt: role === ROLE_DIVERTED ? milliseconds(metadata.annotations?.[ANNOTATIONS.divertedAt]) : undefined,
    openedAt: milliseconds(metadata.annotations?.[ANNOTATIONS.openedAt]),
    restartAt: milliseconds(metadata.annotations?.[ANNOTATIONS.restartAt]),
    awaitsFiles: awaitsFiles(pod) || undefined,
    config,
    trust: readTrust(pod),
    certificates: metadata.annotations?.[ANNOTATIONS.certificates],
    templateHash: metadata.annotations?.[ANNOTATIONS.template],
    restartHash: metadata.annotations?.[ANNOTATIONS.restart],
    fixedHash: metadata.annotations?.[ANNOTATIONS.fixed],
    resources: readResources(pod),
    metadata: metadata.annotations?.[ANNOTATIONS.metadata],
    wasRelabelled: metadata.annotations?.[ANNOTATIONS.relabelled] !== undefined || undefined,
    eviction: Object.fromEntries(
      [...Object.values(EVICTION_ANNOTATIONS), ANNOTATIONS.eviction].map((key) => [key, metadata.annotations?.[key]]),
    ),
    verifiedContainer,
    container,
    unreadyOther: unreadyOther(pod),
    seed: await observeSeed(ctx, pod, signal),
    ...(isReused ? { etcd: REUSED_ADDRESS, metrics: REUSED_ADDRESS } : member),
  };
};
