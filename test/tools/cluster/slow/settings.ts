/** The values that the parts of the slow profile and its test share. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hostAddress, stateDirectory } from '../layout.ts';

/** Longer than the two minutes after which the kubelet reports a failed mount. */
export const ATTACH_SECONDS = 130;
/** How long the registry takes for the pull that follows a failed one. */
export const PULL_MS = 20_000;
/** kube-proxy's `--iptables-min-sync-period` on GKE. */
export const SERVICE_SYNC_SECONDS = 10;
/** Until the load balancer sends clients to a new target. An AWS NLB takes 90 to 180 seconds. */
export const REGISTRATION_MS = 120_000;
/** The default of the kubelet's `evictionPressureTransitionPeriod`. */
export const PRESSURE_MS = 300_000;
/** The pressure visits the nodes in turn, one in each such interval. */
export const PRESSURE_INTERVAL_MS = 1_800_000;

export const slowClass = 'slow-attach';
export const volumeDriver = 'etcd-operator.test/slow-attach';
export const slowRegistry = { host: hostAddress, port: 5002 } as const;
export const webhookPort = 9444;

/** Written before the first change and removed after the last is undone, so that an interrupted run is cleaned up. */
export const marker = join(stateDirectory, 'slow');

export const isSlow = (): boolean => existsSync(marker);

/** Returns the name of an image in another registry. The image must be named with its registry. */
export const inRegistry = (image: string, registry: string): string => image.replace(/^[^/]+/, registry);
