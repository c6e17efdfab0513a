import { type Clock, sleep } from '../../ports/clock.ts';
import { isKubeError, type Kube, resources } from '../../ports/kube.ts';

const RETRY_MS = 2_000;

/**
 * Reads the controller's image from its own Pod. Pods that take, test or restore snapshots use the same image, so it is
 * configured in one place. Returns undefined outside a Kubernetes cluster.
 *
 * It waits for an unavailable API server. An outage restarts the leader, and if that crashed again and again, the
 * kubelet's back-off would outlast the outage by minutes.
 */
export const readOwnImage = async (
  kube: Pick<Kube, 'get'>,
  clock: Clock,
  self: { readonly namespace: string | undefined; readonly pod: string | undefined },
): Promise<string | undefined> => {
  if (self.namespace === undefined || self.pod === undefined) return undefined;
  for (;;) {
    try {
      const pod = await kube.get({ resource: resources.pods, namespace: self.namespace, name: self.pod });
      return pod?.spec?.containers.find(({ name }) => name === 'runtime')?.image;
    } catch (error) {
      if (!isKubeError(error) || error.retry === 'never') throw error;
      await sleep(clock, RETRY_MS);
    }
  }
};
