import { existsSync } from 'node:fs';
import { access, constants, cp, mkdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { architecture } from '../release/image-archive.ts';
import { cacheDirectory } from './cache.ts';
import { CommandFailed, run } from './command.ts';
import { compile } from './compiling.ts';
import { installFromConda } from './conda.ts';
import { download, type Published } from './downloads.ts';
import { withLock } from './lock.ts';
import { digest, ensureModule, graphDirectory, type ModuleGraph, minimumGo } from './modules.ts';
import { type Progress, secondsSince, toStderr } from './progress.ts';
import { helmVersions, kubernetesVersions, testedCrossplane, versions } from './versions.ts';

/** One cache directory: the binaries of one version of a project, and assets copied from its module. */
export type GoBuild = {
  readonly name: string;
  readonly version: string;
  readonly graph: ModuleGraph;
  /** The Go package of each binary. `./x` refers to `go/x` next to this file. */
  readonly programs: Readonly<Record<string, string>>;
  /** Directories and files to copy: the name in the cache, mapped to a module and a path in it. */
  readonly assets?: Readonly<Record<string, { readonly module: string; readonly folder: string }>>;
  readonly ldflags?: string;
  /** The project's official downloads of these binaries, which are preferred to building them. */
  readonly published?: readonly Published[];
  /** The conda-forge packages with the same binaries and version, tried if the download fails. */
  readonly conda?: readonly string[];
};

/** Interchangeable builds, in the order of preference. */
type Candidates = readonly [GoBuild, ...GoBuild[]];

/**
 * Crossplane, cert-manager and the other tools import half of Kubernetes' packages, so a shared graph lets Go compile
 * those once. The cost is that every binary, including Kubernetes, gets the highest version of a library that any of
 * them requires.
 */
const clusterGraph: ModuleGraph = {
  name: 'cluster',
  kubernetes: versions.kubernetes,
  modules: [
    `github.com/crossplane/crossplane/v2@v${versions.crossplane}`,
    // Crossplane's go.mod replaces this module with a local directory, which Go ignores outside the main module.
    `github.com/crossplane/crossplane/apis/v2@v${versions.crossplane}`,
    `github.com/crossplane/cli/v2@v${versions.crossplaneCli}`,
    `helm.sh/helm/v3@v${versions.helm}`,
    `github.com/coredns/coredns@v${versions.coredns}`,
    `github.com/cert-manager/cert-manager@v${versions.certManager}`,
  ],
};

/** A binary that is published as a plain file, with its checksum in a `.sha256` file. */
const publishedAt = (url: string, program: string): Published => ({ url, sha256: `${url}.sha256`, holds: program });

const kubernetesPrograms = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
  'kube-proxy',
  'kubectl',
];
const corednsRelease = `https://github.com/coredns/coredns/releases/download/v${versions.coredns}`;

const minioTag = versions.minio.replace(/^(\d+)\.(\d+)\.(\d+)\.(\d+)\.(\d+)\.(\d+)$/, 'RELEASE.$1-$2-$3T$4-$5-$6Z');
const minioFile = `https://github.com/minio/minio/releases/download/${minioTag}/minio.linux-${architecture}.${minioTag}`;

const argocdModule = 'github.com/argoproj/argo-cd/v3';
const goTemplatingModule = 'github.com/crossplane-contrib/function-go-templating';

export const builds = {
  pause: { name: 'pause', version: '1', graph: { name: 'pause', modules: [] }, programs: { pause: './pause' } },
  kubernetes: kubernetesBuild(versions.kubernetes),
  crossplane: crossplaneBuild(testedCrossplane()),
  crossplaneCli: {
    name: 'crossplane-cli',
    version: versions.crossplaneCli,
    graph: clusterGraph,
    programs: { crossplane: 'github.com/crossplane/cli/v2/cmd/crossplane' },
    ldflags: crossplaneVersionFlag(versions.crossplaneCli),
    published: [
      publishedAt(
        `https://cli.crossplane.io/stable/v${versions.crossplaneCli}/bin/${process.platform}_${architecture}/crossplane`,
        'crossplane',
      ),
    ],
  },
  goTemplating: {
    name: 'function-go-templating',
    version: versions.goTemplating,
    graph: {
      name: 'function-go-templating',
      modules: [
        `${goTemplatingModule}@v${versions.goTemplating}`,
        // The next patch release of two libraries, because not every module proxy has the ones that it names.
        'github.com/crossplane/crossplane-runtime/v2@v2.4.3',
        'github.com/crossplane/crossplane/apis/v2@v2.4.3',
      ],
    },
    programs: { 'function-go-templating': goTemplatingModule },
    assets: { package: { module: goTemplatingModule, folder: 'package' } },
  },
  helm: helmBuild(versions.helm),
  coredns: {
    name: 'coredns',
    version: versions.coredns,
    graph: clusterGraph,
    programs: { coredns: './coredns' },
    published: [
      {
        url: `${corednsRelease}/coredns_${versions.coredns}_linux_${architecture}.tgz`,
        sha256: `${corednsRelease}/coredns_${versions.coredns}_linux_${architecture}.tgz.sha256`,
        holds: { coredns: 'coredns' },
      },
    ],
  },
  certManager: {
    name: 'cert-manager',
    version: versions.certManager,
    graph: clusterGraph,
    programs: { 'cert-manager-controller': './cert-manager' },
    assets: { crds: { module: 'github.com/cert-manager/cert-manager', folder: 'deploy/crds' } },
  },
  versitygw: {
    name: 'versitygw',
    version: versions.versitygw,
    graph: { name: 'versitygw', modules: [`github.com/versity/versitygw@v${versions.versitygw}`] },
    programs: { versitygw: 'github.com/versity/versitygw/cmd/versitygw' },
  },
  minio: {
    name: 'minio',
    version: versions.minio,
    graph: { name: 'minio', modules: [`github.com/minio/minio@${minioTag}`] },
    programs: { minio: 'github.com/minio/minio' },
    published: [{ url: minioFile, sha256: `${minioFile}.sha256sum`, listedAs: `minio.${minioTag}`, holds: 'minio' }],
    conda: ['minio-server'],
  },
  cosign: {
    name: 'cosign',
    version: versions.cosign,
    graph: { name: 'cosign', modules: [`github.com/sigstore/cosign/v3@v${versions.cosign}`] },
    programs: { cosign: 'github.com/sigstore/cosign/v3/cmd/cosign' },
    conda: ['cosign'],
  },
  fakeGcs: {
    name: 'fake-gcs-server',
    version: versions.fakeGcs,
    graph: { name: 'fake-gcs-server', modules: [`github.com/fsouza/fake-gcs-server@v${versions.fakeGcs}`] },
    programs: { 'fake-gcs-server': 'github.com/fsouza/fake-gcs-server' },
  },
  fluxStatus: {
    name: 'flux-status',
    version: versions.fluxRuntime,
    graph: { name: 'flux-status', modules: [`github.com/fluxcd/pkg/runtime@v${versions.fluxRuntime}`] },
    programs: { 'flux-status': './flux-status' },
  },
  linearizable: {
    name: 'linearizable',
    version: versions.porcupine,
    graph: {
      name: 'linearizable',
      modules: [`github.com/anishathalye/porcupine@v${versions.porcupine}`],
      goSum: 'go/linearizable/go.sum',
    },
    programs: { linearizable: './linearizable' },
  },
  argocd: {
    name: 'argocd',
    version: versions.argocd,
    graph: {
      name: 'argocd',
      modules: [`${argocdModule}@v${versions.argocd}`],
      replacedAsIn: `${argocdModule}@v${versions.argocd}`,
    },
    programs: { argocd: './argocd' },
    assets: {
      crds: { module: argocdModule, folder: 'manifests/crds' },
      config: { module: argocdModule, folder: 'manifests/base/config' },
      'git-verify-wrapper.sh': { module: argocdModule, folder: 'hack/git-verify-wrapper.sh' },
    },
  },
} as const satisfies Record<string, GoBuild>;

/** Every supported version that the tests run, in the order of preference: the default first. */
export const anyKubernetes: Candidates = [
  builds.kubernetes,
  ...kubernetesVersions.slice(0, -1).reverse().map(kubernetesBuild),
];
export const anyHelm: Candidates = [builds.helm, helmBuild(helmVersions.oldest), helmBuild(helmVersions.newest)];

/** The control plane, the node components and kubectl of one version. */
export function kubernetesBuild(version: string): GoBuild {
  return {
    name: 'kubernetes',
    version,
    graph:
      version === versions.kubernetes
        ? clusterGraph
        : { name: `kubernetes-${version}`, kubernetes: version, modules: [] },
    programs: Object.fromEntries(kubernetesPrograms.map((program) => [program, `k8s.io/kubernetes/cmd/${program}`])),
    ldflags: kubernetesVersionFlags(version),
    published: kubernetesPrograms.map((program) =>
      publishedAt(`https://dl.k8s.io/release/v${version}/bin/linux/${architecture}/${program}`, program),
    ),
    conda: ['kubernetes-server', 'kubernetes-node', 'kubernetes-client'],
  };
}

function crossplaneBuild(version: string): GoBuild {
  const modules = ['v2', 'apis/v2'].map((path) => `github.com/crossplane/crossplane/${path}@v${version}`);
  return {
    name: 'crossplane',
    version,
    graph: version === versions.crossplane ? clusterGraph : { name: `crossplane-${version}`, modules },
    programs: { 'crossplane-core': 'github.com/crossplane/crossplane/v2/cmd/crossplane' },
    assets: {
      chart: { module: 'github.com/crossplane/crossplane/v2', folder: 'cluster/charts/crossplane' },
      crds: { module: 'github.com/crossplane/crossplane/v2', folder: 'cluster/crds' },
      webhookconfigurations: { module: 'github.com/crossplane/crossplane/v2', folder: 'cluster/webhookconfigurations' },
    },
    ldflags: crossplaneVersionFlag(version),
    published: [
      publishedAt(
        `https://releases.crossplane.io/stable/v${version}/bin/linux_${architecture}/crossplane`,
        'crossplane-core',
      ),
    ],
  };
}

export function helmBuild(version: string): GoBuild {
  const module = `helm.sh/helm/v${version.split('.')[0]}`;
  const archive = `https://get.helm.sh/helm-v${version}-linux-${architecture}.tar.gz`;
  return {
    name: 'helm',
    version,
    graph: version === versions.helm ? clusterGraph : { name: `helm-${version}`, modules: [`${module}@v${version}`] },
    programs: { helm: `${module}/cmd/helm` },
    published: [{ url: archive, sha256: `${archive}.sha256sum`, holds: { helm: `linux-${architecture}/helm` } }],
    conda: ['kubernetes-helm'],
  };
}

/** etcd, etcdctl and etcdutl of one version, with exactly the dependencies of that release. */
export function etcdBuild(version: string): GoBuild {
  const release = `https://github.com/etcd-io/etcd/releases/download/v${version}`;
  const archive = `etcd-v${version}-linux-${architecture}`;
  // 3.4 has no etcdutl, and cannot be built because Go cannot fetch it by its version.
  const is34 = version.startsWith('3.4.');
  const programs = is34 ? ['etcd', 'etcdctl'] : ['etcd', 'etcdctl', 'etcdutl'];
  return {
    name: 'etcd',
    version,
    graph: {
      name: `etcd-${version}`,
      modules: ['server', 'etcdctl', 'etcdutl'].map((module) => `go.etcd.io/etcd/${module}/v3@v${version}`),
    },
    programs: Object.fromEntries(
      programs.map((name) => [name, `go.etcd.io/etcd/${name === 'etcd' ? 'server' : name}/v3`]),
    ),
    ...(is34 ? { conda: ['etcd'] } : {}),
    published: [
      {
        url: `${release}/${archive}.tar.gz`,
        sha256: `${release}/SHA256SUMS`,
        holds: Object.fromEntries(programs.map((program) => [program, `${archive}/${program}`])),
      },
    ],
  };
}

function kubernetesVersionFlags(version: string): string {
  const [major, minor] = version.split('.');
  const at = 'k8s.io/component-base/version';
  return `-X ${at}.gitVersion=v${version} -X ${at}.gitMajor=${major} -X ${at}.gitMinor=${minor}`;
}

/** Sets Crossplane's version, without which it rejects packages that declare a version constraint. */
function crossplaneVersionFlag(version: string): string {
  return `-X github.com/crossplane/crossplane-runtime/v2/pkg/version.version=v${version}`;
}

/** Returns the cache directory of a build, which may not exist yet. */
export function buildDirectory(build: GoBuild): string {
  return join(cacheDirectory(), `${build.name}-${build.version}`);
}

/** Returns the path of one binary of a build, which may not exist yet. */
export function binaryPath(build: GoBuild, program: string): string {
  return join(buildDirectory(build), program);
}

async function isBuilt(build: GoBuild): Promise<boolean> {
  const directory = buildDirectory(build);
  const wanted = [...Object.keys(build.programs), ...Object.keys(build.assets ?? {})];
  if (!wanted.every((name) => existsSync(join(directory, name)))) return false;
  try {
    return (await readFile(join(directory, recipeFile), 'utf8')) === (await recipe(build));
  } catch {
    return false;
  }
}

const recipeFile = 'recipe.json';

/** Serializes the inputs of a build. The result is stored with the binaries, and a change triggers a rebuild. */
async function recipe(build: GoBuild): Promise<string> {
  const own = Object.values(build.programs).filter((path) => path.startsWith('./'));
  const sources = await Promise.all(own.map((path) => readFile(join(sourceDir, path, 'main.go'), 'utf8')));
  const { programs, assets, ldflags, graph } = build;
  return JSON.stringify({ graph, programs, assets, ldflags, sources: sources.map(digest) });
}

const sourceDir = join(import.meta.dirname, 'go');

/**
 * Builds whichever of `wanted` are missing. The cluster graph starts with many downloads, so the other builds run
 * concurrently to use the CPUs meanwhile.
 * @throws if a build fails, or needs Go and that is missing or too old
 */
export async function ensureBuilds(wanted: readonly GoBuild[], progress: Progress = toStderr): Promise<void> {
  const missing = await absent(wanted);
  if (missing.length === 0) return;
  await mkdir(cacheDirectory(), { recursive: true });
  await withLock(join(cacheDirectory(), 'build.lock'), progress, async () => {
    const stillMissing = await absent(wanted);
    if (stillMissing.length === 0) return;
    // Fail before the downloads if they cannot be enough.
    const fromSource = stillMissing.find(alwaysNeedsGo);
    if (fromSource !== undefined) await requireGo(fromSource);
    progress(`binaries to build: ${stillMissing.map(({ name }) => name).join(', ')}`);
    const lanes = [...Map.groupBy(stillMissing, ({ graph }) => graph === clusterGraph).values()];
    // Both lanes must finish before the lock is released.
    const ended = await Promise.allSettled(
      lanes.map(async (lane) => {
        for (const build of lane) await buildNow(build, progress);
      }),
    );
    for (const lane of ended) if (lane.status === 'rejected') throw lane.reason;
  });
}

/**
 * For a caller that accepts several versions: returns the first candidate that is cached, or else installs the first
 * that is available without compiling. If there is none, it returns the first candidate without building it.
 */
export async function preferReadyMade(candidates: Candidates, progress: Progress = toStderr): Promise<GoBuild> {
  await mkdir(cacheDirectory(), { recursive: true });
  return withLock(join(cacheDirectory(), 'build.lock'), progress, async () => {
    for (const build of candidates) if (await isBuilt(build)) return build;
    for (const build of candidates) if (await buildNow(build, progress, { mayCompile: false })) return build;
    return candidates[0];
  });
}

/** Returns the first candidate that has a cache directory, or else the first one. */
export function firstCached(candidates: Candidates): GoBuild {
  return candidates.find((build) => existsSync(buildDirectory(build))) ?? candidates[0];
}

/**
 * Builds this version of etcd if it is missing, with `etcdctl` and `etcdutl` in the same directory.
 * @param version such as `3.6.16`
 * @returns the path of the server binary
 */
export async function ensureEtcd(version: string, progress: Progress = toStderr): Promise<string> {
  if (!/^3\.\d+\.\d+$/.test(version)) throw new Error(`"${version}" is not an etcd version; use the form 3.6.16`);
  const build = etcdBuild(version);
  await ensureBuilds([build], progress);
  return binaryPath(build, 'etcd');
}

/** Returns the builds that are not in the cache. */
export async function absent(wanted: readonly GoBuild[]): Promise<GoBuild[]> {
  const built = await Promise.all(wanted.map(isBuilt));
  return wanted.filter((_, index) => built[index] !== true);
}

const alwaysNeedsGo = ({ published, conda, assets }: GoBuild): boolean =>
  (published === undefined && conda === undefined) || assets !== undefined;

async function requireGo(build: GoBuild): Promise<void> {
  const found = await run(['go', 'env', 'GOVERSION']).then(
    (version) => version.trim(),
    () => undefined,
  );
  const [, major, minor] = /^go(\d+)\.(\d+)/.exec(found ?? '') ?? [];
  const isTooOld = Number(major) === minimumGo.major && Number(minor) < minimumGo.minor;
  if (found !== undefined && !isTooOld) return;
  const [what, alternative] = alwaysNeedsGo(build)
    ? ['is built from source', 'set KUBECONFIG to use an existing cluster']
    : ['was not downloaded', 'set ETCD_OPERATOR_DOWNLOADS to a mirror'];
  throw new Error(
    `${build.name} ${build.version} ${what}, and building it needs Go ${minimumGo.major}.${minimumGo.minor} or later, but the PATH has ${found ?? 'none'}; install it from https://go.dev/dl, or ${alternative}`,
  );
}

/** @returns false if the build would have to be compiled and may not be */
async function buildNow(build: GoBuild, progress: Progress, { mayCompile } = { mayCompile: true }): Promise<boolean> {
  const started = performance.now();
  const title = `${build.name} ${build.version}`;
  progress(mayCompile ? `building ${title}` : `looking for a ready-made ${title}`);
  const detail: Progress = (line) => progress(`  ${build.name}: ${line}`);
  const directory = buildDirectory(build);
  // Build in a scratch directory and rename it, so that an interrupted build is never used.
  const scratch = `${directory}.building`;
  await rm(scratch, { recursive: true, force: true });
  await mkdir(scratch, { recursive: true });
  try {
    const packages = (build.conda ?? []).map((name) => `${name}==${build.version}`);
    const isInstalled =
      (await download(build.published ?? [], scratch, detail)) ||
      (await installFromConda(packages, Object.keys(build.programs), scratch, detail));
    if (!isInstalled && !mayCompile) {
      await rm(scratch, { recursive: true });
      return false;
    }
    if (!isInstalled) await compileInto(scratch, build, detail);
    await copyAssets(scratch, build);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    throw new Error(`${title} could not be built. ${error.message}`, { cause: error });
  }
  await writeFile(join(scratch, recipeFile), await recipe(build));
  await rm(directory, { recursive: true, force: true });
  await rename(scratch, directory);
  progress(`built ${title} in ${secondsSince(started)}`);
  return true;
}

async function compileInto(directory: string, build: GoBuild, progress: Progress): Promise<void> {
  await requireGo(build);
  progress('compiling from source');
  const go = await ensureModule(build.graph);
  const ldflags = `-s -w ${build.ldflags ?? ''}`.trim();
  const packages = Object.entries(build.programs);
  for (const [, path] of packages.filter(([, path]) => path.startsWith('./'))) {
    await cp(join(sourceDir, path), join(graphDirectory(build.graph), path), { recursive: true });
  }
  // A single command lets Go link one binary while it compiles the next.
  const output = join(directory, 'programs');
  await mkdir(output);
  const paths = packages.map(([, path]) => path);
  // The linker drops debug information anyway (-s -w), and not generating it saves an eighth of the time.
  const noDebugData = '-gcflags=all=-dwarf=false';
  const settings = ['-trimpath', noDebugData, '-ldflags', ldflags, '-o', `${output}/`];
  await compile(go, [...settings, ...paths], 3_600_000, progress);
  for (const [program, path] of packages) await rename(join(output, builtName(path)), join(directory, program));
  await rmdir(output);
}

async function copyAssets(directory: string, { assets = {}, graph }: GoBuild): Promise<void> {
  for (const [name, asset] of Object.entries(assets)) {
    const go = await ensureModule(graph);
    const module = (await go(['list', '-m', '-f', '{{.Dir}}', asset.module], 600_000)).trim();
    const target = join(directory, name);
    await cp(join(module, asset.folder), target, { recursive: true });
    // Go's module cache is read-only, and only root could delete copies with those permissions.
    await run(['chmod', '-R', 'u+w', target]);
  }
}

/**
 * Returns the file name that `go build -o dir/` uses: the last element of the package path that is not a major version.
 */
export function builtName(path: string): string {
  const parts = path.split('/').filter((part) => !/^v\d+$/.test(part));
  return parts.at(-1) ?? path;
}

/** Returns the binary from the `PATH`, and builds it only if it is not there. */
export async function findOrBuild(program: string, build: GoBuild, progress: Progress = toStderr): Promise<string> {
  for (const directory of (process.env.PATH ?? '').split(delimiter)) {
    const path = join(directory, program);
    try {
      await access(path, constants.X_OK);
      return path;
    } catch {
      // Try the next directory.
    }
  }
  await ensureBuilds([build], progress);
  return binaryPath(build, program);
}
