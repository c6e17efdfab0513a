/**
 * Which versions of Kubernetes and Helm the local cluster uses. Tests need the pinned ones, whereas the demo takes any
 * supported version that saves compiling.
 */
import {
  anyHelm,
  anyKubernetes,
  binaryPath,
  builds,
  ensureBuilds,
  firstCached,
  type GoBuild,
  preferReadyMade,
} from '../../../scripts/lib/builds.ts';
import type { Progress } from '../../../scripts/lib/progress.ts';
import type { ClusterRecord } from './record.ts';

/** The builds that provide kubectl and Helm, and the version of a new cluster unless another is requested. */
export type Tools = { readonly kubernetes: GoBuild; readonly helm: GoBuild };

export const pinnedTools: Tools = { kubernetes: builds.kubernetes, helm: builds.helm };

export async function readyMadeTools(progress: Progress): Promise<Tools> {
  // This small build fails without Go, which should be known before the downloads.
  await ensureBuilds([builds.pause], progress);
  return { kubernetes: await preferReadyMade(anyKubernetes, progress), helm: await preferReadyMade(anyHelm, progress) };
}

/** The pinned versions, which every start for tests puts into the cache, or else those that the demo has found. */
export const cachedTools = (): Tools => ({ kubernetes: firstCached(anyKubernetes), helm: firstCached(anyHelm) });

export const kubectlPath = (): string => binaryPath(cachedTools().kubernetes, 'kubectl');
export const helmPath = (): string => binaryPath(cachedTools().helm, 'helm');

export type ClusterVersion = Pick<ClusterRecord, 'kubernetes' | 'isSubstitute'>;

/**
 * An existing cluster keeps its version unless another is requested. A substitute that the demo chose is kept only for
 * the demo, so that it never changes what tests cover.
 */
export function selectVersion(
  requested: string | undefined,
  existing: ClusterVersion | undefined,
  tools: Tools,
  acceptsAny: boolean,
): ClusterVersion {
  if (requested !== undefined) return { kubernetes: requested, isSubstitute: false };
  if (existing !== undefined && (acceptsAny || !existing.isSubstitute))
    return { kubernetes: existing.kubernetes, isSubstitute: existing.isSubstitute };
  const { version } = tools.kubernetes;
  return { kubernetes: version, isSubstitute: version !== pinnedTools.kubernetes.version };
}
