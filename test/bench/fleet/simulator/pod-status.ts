/** The status of a member Pod, with the fields that a kubelet reports, because the runtime parses and caches them. */
import { hash } from 'node:crypto';
import type { Pod, PodStatus } from 'kubernetes-types/core/v1.js';
import type { Stored } from '../../../../runtime/ports/kube.ts';
import { timestamp } from './controller.ts';

export type ContainerState = { readonly address: string; readonly starts: number; readonly startedAt: string };

export const runningStatus = (
  { metadata, spec }: Stored<Pod>,
  { address, starts, startedAt }: ContainerState,
  ready: boolean,
): PodStatus => ({
  phase: 'Running',
  podIP: address,
  podIPs: [{ ip: address }],
  startTime: startedAt,
  conditions: [
    ...['PodScheduled', 'PodReadyToStartContainers', 'Initialized'].map((type) => ({
      type,
      status: 'True',
      lastTransitionTime: startedAt,
    })),
    ...['ContainersReady', 'Ready'].map((type) => ({
      type,
      status: ready ? 'True' : 'False',
      lastTransitionTime: timestamp(),
    })),
  ],
  containerStatuses: (spec?.containers ?? []).map(({ name, image = '', resources = {}, volumeMounts = [] }) => ({
    name,
    image,
    imageID: `${image}@sha256:${hash('sha256', image)}`,
    containerID: `containerd://${hash('sha256', `${metadata.uid} ${name} ${starts}`)}`,
    ready,
    started: true,
    restartCount: starts - 1,
    state: { running: { startedAt } },
    resources,
    allocatedResources: resources.requests ?? {},
    volumeMounts: volumeMounts.map((mount) => ({ name: mount.name, mountPath: mount.mountPath })),
  })),
});

export const unschedulableStatus = (): PodStatus => ({
  conditions: [
    {
      type: 'PodScheduled',
      status: 'False',
      reason: 'Unschedulable',
      message: '0/30 nodes are available: 30 Insufficient memory.',
      lastTransitionTime: timestamp(),
    },
  ],
});
