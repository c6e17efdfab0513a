/** Installation-wide settings for Pods that access a store, which no EtcdCluster can override. */
import { DEFAULT_IMAGE_REPOSITORY } from '../../../api/names.ts';
import type { StoreProxy } from './proxy.ts';

export type Installation = {
  /**
   * The etcd image repository for Pods with a ServiceAccount. Cloud providers and service meshes give the account's
   * identity to every container in a Pod, so such a Pod must not run an image from a repository that an
   * EtcdCluster chooses.
   */
  readonly etcdRepository: string;
  /** Whether the agent may authenticate to a store with its node's cloud identity. */
  readonly nodeIdentity: boolean;
  readonly storeProxy?: StoreProxy | undefined;
};

export const DEFAULT_INSTALLATION: Installation = {
  etcdRepository: DEFAULT_IMAGE_REPOSITORY,
  nodeIdentity: false,
};

/**
 * The etcd image for a Pod with a ServiceAccount. `wanted` keeps its tag and digest if it is from the trusted
 * repository, so that such a Pod can be pinned too.
 */
export const trustedEtcdImage = ({ etcdRepository }: Installation, version: string, wanted = ''): string =>
  wanted.startsWith(`${etcdRepository}:v`) ? wanted : `${etcdRepository}:v${version}`;
