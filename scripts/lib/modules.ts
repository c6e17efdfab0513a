/** Creates the Go modules in which the cluster's binaries are built. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { cacheDirectory } from './cache.ts';
import { run } from './command.ts';

/**
 * A set of pinned dependencies. All builds of a graph share one Go module, so each library is compiled once, in one
 * version.
 */
export type ModuleGraph = {
  readonly name: string;
  /** The Kubernetes version, if the graph builds Kubernetes. All Kubernetes libraries are pinned to it. */
  readonly kubernetes?: string;
  /** The arguments of `go get`, as `module@version`. */
  readonly modules: readonly string[];
  /** A go.sum, relative to this directory, against which Go verifies the modules. */
  readonly goSum?: string;
  /** A `module@version` whose `replace` directives are copied, because Go ignores those of a dependency. */
  readonly replacedAsIn?: string;
};

export const minimumGo = { major: 1, minor: 27 };

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}

/** Returns the directory of a graph's Go module, which is cached because resolving the dependencies is slow. */
export function graphDirectory(graph: ModuleGraph): string {
  return join(cacheDirectory(), 'modules', `${graph.name}-${digest(JSON.stringify(graph))}`);
}

/** Runs Go with these arguments and returns its output. `onErrorLine` is called with each line of stderr. */
export type Go = (args: readonly string[], timeoutMs: number, onErrorLine?: (line: string) => void) => Promise<string>;

function goIn(directory: string): Go {
  const goflags = `${process.env.GOFLAGS ?? ''} -mod=mod`.trim();
  // The compiler spends a sixth less CPU time if it collects garbage less often.
  const memory = { GOGC: '400', GOMEMLIMIT: '3GiB' };
  const env = { ...memory, ...process.env, CGO_ENABLED: '0', GOFLAGS: goflags, GOWORK: 'off' };
  return (args, timeoutMs, onErrorLine) =>
    run(['go', ...args], { cwd: directory, timeoutMs, env, ...omitUndefined({ onErrorLine }) });
}

/** Returns a function that runs Go in a graph's module, resolving the dependencies on first use. */
export async function ensureModule(graph: ModuleGraph): Promise<Go> {
  const directory = graphDirectory(graph);
  if (!existsSync(join(directory, 'go.mod'))) {
    const scratch = `${directory}.resolving`;
    await rm(scratch, { recursive: true, force: true });
    await mkdir(scratch, { recursive: true });
    const go = goIn(scratch);
    await writeFile(join(scratch, 'go.mod'), await moduleFile(graph, go));
    if (graph.goSum !== undefined) await copyFile(join(import.meta.dirname, graph.goSum), join(scratch, 'go.sum'));
    if (graph.modules.length > 0) await go(['get', ...graph.modules], 1_200_000);
    await rm(directory, { recursive: true, force: true });
    await rename(scratch, directory);
  }
  return goIn(directory);
}

async function moduleFile({ name, kubernetes, replacedAsIn }: ModuleGraph, go: Go): Promise<string> {
  const head = `module cluster-${name}\n\ngo ${minimumGo.major}.${minimumGo.minor}\n`;
  if (replacedAsIn !== undefined) {
    return `${head}\n${publishedReplacements(await goModOf(replacedAsIn, go)).join('\n')}\n`;
  }
  if (kubernetes === undefined) return head;
  // Kubernetes' go.mod requires its staging modules as v0.0.0 from directories in its repository, so they must be
  // replaced with their published versions.
  const published = `v0.${kubernetes.split('.').slice(1).join('.')}`;
  const replaced = stagingModules(await goModOf(`k8s.io/kubernetes@v${kubernetes}`, go)).map(
    (module) => `replace ${module} => ${module} ${published}\n`,
  );
  return `${head}\nrequire k8s.io/kubernetes v${kubernetes}\n\n${replaced.join('')}`;
}

/** The text of the go.mod of `module@version`. */
async function goModOf(module: string, go: Go): Promise<string> {
  const download = JSON.parse(await go(['mod', 'download', '-json', module], 600_000)) as { GoMod: string };
  return readFile(download.GoMod, 'utf8');
}

/**
 * Returns the `replace` directives of a go.mod, except those that point to a directory outside the downloaded module.
 */
export function publishedReplacements(goMod: string): string[] {
  const found = goMod.matchAll(/^\s*(?:replace\s+)?(\S+(?: v\S+)? => \S+ v\S+)/gm);
  return [...found].map(([, line]) => `replace ${line}`);
}

/** Returns the modules that Kubernetes' go.mod replaces with its staging directories. */
export function stagingModules(goMod: string): string[] {
  const found = goMod.matchAll(/^\s*(?:replace\s+)?(k8s\.io\/[a-z-]+) => \.\/staging/gm);
  return [...new Set([...found].map(([, name]) => name ?? ''))].sort((a, b) => a.localeCompare(b, 'en'));
}
