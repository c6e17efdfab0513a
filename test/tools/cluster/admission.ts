/**
 * For up to 30 seconds after it starts, the API server may reject all EtcdClusters because it has not discovered the
 * EtcdPolicy kind yet. After an installation, the same goes for objects that an EtcdCluster owns.
 */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { root } from '../../../scripts/release/bundle.ts';
import { startTimeout } from '../timeout.ts';
import type { Cluster } from './cluster.ts';

const API_SERVER_STARTUP_MS = 60_000;

const isStarting = (error: unknown): boolean =>
  error instanceof Error &&
  /failed to find resource referenced by paramKind|cannot find RESTMapping/.test(error.message);

/** Retries while the API server is starting, since an earlier test may have restarted it. */
export const retryDuringStartup = async (apply: () => Promise<unknown>): Promise<void> => {
  const hasExpired = startTimeout(API_SERVER_STARTUP_MS);
  for (;;) {
    try {
      await apply();
      return;
    } catch (error) {
      if (!isStarting(error) || hasExpired()) throw error;
      await pause(500);
    }
  }
};

/** Waits until the API server evaluates EtcdClusters. It need not accept the probe, which a policy may forbid. */
export const waitForAdmission = (cluster: Pick<Cluster, 'kubectl'>): Promise<void> =>
  retryDuringStartup(() =>
    cluster.kubectl(['create', '--dry-run=server', '-n', 'default', '-f', join(root, 'examples/minimal.yaml')]),
  ).catch((error: unknown) => {
    if (isStarting(error)) throw error;
  });
