/**
 * The versions of the local cluster's components. Each version has its own cache directory, and old ones are never
 * deleted.
 */
export const versions = {
  kubernetes: '1.35.4',
  etcd: '3.6.16',
  crossplane: '2.4.0',
  crossplaneCli: '2.5.0',
  /** The composition function of the example in `examples/platform`. */
  goTemplating: '0.13.3',
  /** The version that the Crossplane CLI imports, so that Go compiles it only once. */
  helm: '3.20.2',
  coredns: '1.14.7',
  /** The newest minor version that uses the same Kubernetes libraries, so that Go compiles them only once. */
  certManager: '1.20.2',
  versitygw: '1.8.0',
  /** The release tag `RELEASE.2025-01-20T14-49-07Z`, as conda-forge writes it. */
  minio: '2025.01.20.14.49.07',
  /** Emulators of Azure Blob Storage and Google Cloud Storage. */
  azurite: '3.35.0',
  fakeGcs: '1.56.1',
  cosign: '3.0.4',
  argocd: '3.6.1',
  /** `github.com/fluxcd/pkg/runtime`, which Flux uses to evaluate object health. Later versions need a newer Go. */
  fluxRuntime: '0.117.0',
  porcupine: '1.3.1',
} as const;

/** The oldest supported version of Kubernetes. The schema and chart tests also run against its API server. */
export const oldestKubernetes = '1.30.3';

/** The patch release that tests use for each supported minor version of Kubernetes, oldest first. */
export const kubernetesVersions = [oldestKubernetes, '1.31.4', '1.32.3', '1.33.4', '1.34.3', versions.kubernetes];

/** The Helm versions with which the chart is tested: the oldest supported one, the default, and Helm 4. */
export const helmVersions = { oldest: '3.18.5', default: versions.helm, newest: '4.2.0' } as const;

/**
 * Resolves a minor version such as `1.30` to its patch release in {@link kubernetesVersions}. A full version is returned as it is.
 * @throws for any other text
 */
export function resolveKubernetes(text: string): string {
  const version = text.replace(/^v/, '');
  if (/^1\.\d+\.\d+$/.test(version)) return version;
  const found = kubernetesVersions.find((known) => known.replace(/\.\d+$/, '') === version);
  if (found !== undefined) return found;
  throw new Error(
    `"${text}" is not a known Kubernetes version; use a full version, or the minor version of one of ${kubernetesVersions.join(', ')}.`,
  );
}

/** The Kubernetes version that `ETCD_OPERATOR_KUBERNETES` requests for the local cluster and for the API servers of tests. */
export function requestedKubernetes(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const text = env.ETCD_OPERATOR_KUBERNETES;
  return text === undefined || text === '' ? undefined : resolveKubernetes(text);
}

/** The Crossplane version that the tests run: the one that `ETCD_OPERATOR_CROSSPLANE` names, or else the default. */
export function testedCrossplane(env: NodeJS.ProcessEnv = process.env): string {
  const version = env.ETCD_OPERATOR_CROSSPLANE?.replace(/^v/, '') || versions.crossplane;
  if (/^2\.\d+\.\d+$/.test(version)) return version;
  throw new Error(`"${version}" is not a Crossplane version; use the form ${versions.crossplane}.`);
}

/** The etcd versions whose images are on every node: the newest patch of each minor version between which tests upgrade. */
export const memberEtcdVersions = ['3.5.35', '3.6.16', '3.7.3'] as const;
