/**
 * The versions of all programs in the local cluster. Each version has its own folder in the cache, and we never delete old
 * ones.
 */
export const versions = {
  kubernetes: '1.35.4',
  etcd: '3.6.16',
  crossplane: '2.4.0',
  crossplaneCli: '2.5.0',
  /** The version that the Crossplane CLI uses as a library. So Go compiles it only once. */
  helm: '3.20.2',
  coredns: '1.14.7',
  /** The newest minor version that uses the libraries of the same Kubernetes. So Go compiles them only once. */
  certManager: '1.20.2',
  versitygw: '1.8.0',
  argocd: '3.6.1',
  /** `github.com/fluxcd/pkg/runtime`, with which Flux's controllers judge objects. Later versions need a newer Go. */
  fluxRuntime: '0.117.0',
} as const;

/** The etcd versions whose images are on every node: the newest patch of each minor version between which tests upgrade. */
export const memberEtcdVersions = ['3.5.35', '3.6.16'] as const;
