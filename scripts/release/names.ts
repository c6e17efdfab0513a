/** Names under which the project is published. The manifests repeat them, and a test compares both. */
import manifest from '../../package.json' with { type: 'json' };

/** Registry of the released images and packages. To use another one, set kustomize's `images:` or the build's `--prefix`. */
export const imagePrefix = 'ghcr.io/etcd-operator';

const { GITHUB_SERVER_URL = 'https://github.com', GITHUB_REPOSITORY = 'etcd-operator/etcd-operator' } = process.env;

/** The project's URL, which also hosts the release files. In a workflow, it is the repository that runs it. */
export const project = `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}`;

/** Tag of this release. Other builds add a digest of their content: `v1.0.0-rc.3-3f2a91c04b7d`. */
export const release = `v${manifest.version}`;

export const runtimeName = 'etcd-operator-runtime';
export const functionName = 'function-etcd';
export const configurationName = 'configuration-etcd';

/** Name of the image, without a tag. */
export const runtimeImage = `${imagePrefix}/${runtimeName}`;
/** Without tag. This is both the package that Crossplane reads and the image that its Pods run. */
export const functionPackage = `${imagePrefix}/${functionName}`;

export const systemNamespace = 'etcd-operator-system';
