import { type Kube, resources } from '../../ports/kube.ts';

/**
 * Reads the controller's image from its own Pod. Pods that take, test or restore snapshots use the same image, so it is
 * configured in one place. Returns undefined outside a Kubernetes cluster.
 */
export const ownImage = async (
  kube: Pick<Kube, 'get'>,
  of: { readonly namespace: string | undefined; readonly pod: string | undefined },
): Promise<string | undefined> => {
  if (of.namespace === undefined || of.pod === undefined) return undefined;
  const pod = await kube.get({ resource: resources.pods, namespace: of.namespace, name: of.pod });
  return pod?.spec?.containers.find(({ name }) => name === 'runtime')?.image;
};
