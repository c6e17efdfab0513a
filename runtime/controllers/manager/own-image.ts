import { type Kube, resources } from '../../ports/kube.ts';

/**
 * Reads the controller's image from its own Pod. Pods that take, test or restore snapshots use the same image, so it is
 * configured in one place. Returns undefined outside a Kubernetes cluster.
 */
export const readOwnImage = async (
  kube: Pick<Kube, 'get'>,
  self: { readonly namespace: string | undefined; readonly pod: string | undefined },
): Promise<string | undefined> => {
  if (self.namespace === undefined || self.pod === undefined) return undefined;
  const pod = await kube.get({ resource: resources.pods, namespace: self.namespace, name: self.pod });
  return pod?.spec?.containers.find(({ name }) => name === 'runtime')?.image;
};
