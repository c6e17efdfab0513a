/**
 * Checks the direction of imports. A file may import only from its own layer and from layers further down in LAYERS, which rules out
 * cycles between layers, including type-only ones. Cycles between files and side effects in pure code are checked by the linter; see
 * biome.json.
 */
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, normalize } from 'node:path';

/**
 * The layers of each directory, from top to bottom. A layer is a subdirectory, a file, or a list of them that may import
 * each other. The longest matching path decides.
 */
const LAYERS: Readonly<Record<string, readonly (string | readonly string[])[]>> = {
  // Controllers and adapters execute the core's decisions, so they import it. The ports are interfaces that all of them import.
  'runtime/': [
    'main.ts',
    'controller.ts',
    'dependencies.ts',
    'agent',
    'controllers',
    'adapters',
    'core',
    'ports',
    'crds',
  ],
  'runtime/core/': [
    'at-rest.ts',
    'step-traits.ts',
    'report',
    'departures.ts',
    'successors.ts',
    'plan.ts',
    'evaluate.ts',
    'invariants.ts',
    'invariants',
    'users',
    'certificates',
    ['rollout', 'updates'],
    'key-restore',
    'archiver/pod.ts',
    'snapshots',
    'archiver',
    'lineage',
    'archive',
    'policies',
    'quorum-loss',
    'restore',
    'defragmentation',
    'takeover',
    // Old members leave through the same membership operations as the cluster's own.
    ['members', 'takeover/first-snapshot.ts', 'takeover/remove-members.ts'],
    'bootstrap',
    'deletion',
    'repair',
    'hash-check',
    'placement',
    'pods',
    // Old members vote, so every question about quorum includes them.
    ['cluster', 'takeover/state', 'rollout/state'],
    'store',
    'agent-report.ts',
  ],
  'runtime/controllers/': [
    'queues.ts',
    'event-handlers.ts',
    'watches.ts',
    'reconcile.ts',
    'rest.ts',
    'preflight.ts',
    'rollout-limit.ts',
    'stale-status.ts',
    'update-status.ts',
    'execute.ts',
    'observe-cluster.ts',
    'tracing',
    'users',
    'updates',
    'takeover',
    'lineage',
    'key-restore.ts',
    'snapshots/schedules.ts',
    'archiver',
    'snapshots',
    'policies',
    'quorum-loss',
    'restore',
    'defragmentation',
    'hash-check',
    'members',
    'certificates',
    'observe',
    'disruption-budget.ts',
    'disarm.ts',
    'member-calls.ts',
    'writes.ts',
    'origin.ts',
    'status-patch.ts',
    'template-hash.ts',
    'context.ts',
    'process-state.ts',
    'silent-nodes.ts',
    'node-contacts.ts',
    'manager',
  ],
  'kubectl/': [
    'main.ts',
    'program.ts',
    'commands',
    'lazy.ts',
    'validate',
    'migration',
    'cli',
    'access',
    'conversion',
    'files',
    'advice',
    'simulate',
    'cluster',
    'util',
  ],
};

/**
 * Directories that no other shipped code may import, with the paths that they may import themselves. The plugin runs on users' machines: it
 * has to start fast, and the operator must not depend on it.
 */
const ISOLATED: Readonly<Record<string, readonly string[]>> = {
  'kubectl/': [
    'api/',
    'runtime/ports/kube.ts',
    'runtime/adapters/kube/',
    'runtime/adapters/no-proxy.ts',
    'runtime/adapters/server-name.ts',
    'package.json',
  ],
};

/**
 * Plugin modules that must be loaded lazily, with the additional paths that they may import. `simulate` dry-runs an edit with the
 * operator's own rules, which are more code than all other commands together. Some modules in `files` load the YAML library.
 * `browser` runs in the web page.
 */
const LAZY: Readonly<Record<string, readonly string[]>> = {
  'kubectl/simulate/': ['functions/', 'runtime/core/', 'runtime/ports/'],
  'kubectl/validate/': ['functions/', 'runtime/adapters/calendar.ts', 'runtime/core/pods/etcd-config.ts'],
  'kubectl/lazy.ts': [
    'runtime/core/defragmentation/policy.ts',
    'runtime/controllers/preflight.ts',
    'runtime/controllers/template-hash.ts',
    'runtime/core/snapshots/download-pod.ts',
    'runtime/core/successors.ts',
    'runtime/agent/files/verified-database.ts',
  ],
  'kubectl/files/parse.ts': [],
  'kubectl/files/print.ts': [],
  'kubectl/files/yaml.ts': [],
  'kubectl/commands/ui/assets.ts': [],
  'kubectl/commands/ui/browser/': [],
};

/** Imports that are forbidden outside tests, although both directories may be imported from elsewhere. */
const FORBIDDEN: readonly { readonly from: string; readonly to: string; readonly fix: string }[] = [
  { from: 'functions/', to: 'runtime/', fix: 'move the shared code to api/' },
  { from: 'scripts/', to: 'test/', fix: 'move the shared code to scripts/lib/' },
];

const isTest = (path: string): boolean => /\.test\.ts$|\.fixture\.ts$/.test(path);

/** Returns the repository files that a source file imports, including type-only imports. */
const parseImports = (path: string, source: string): string[] =>
  [...source.matchAll(/\b(?:from|import)\s*\(?\s*'(\.[^']+)'/g)].map(([, from = '']) =>
    normalize(join(dirname(path), from)),
  );

const isolationViolations = (path: string, source: string): string[] =>
  Object.entries(ISOLATED).flatMap(([directory, allowed]) => {
    // Scripts are not shipped, and they import the plugin to generate its reference.
    if (isTest(path) || path.startsWith('scripts/')) return [];
    const imported = parseImports(path, source);
    const lazy = Object.entries(LAZY).flatMap(([layer, rules]) => (path.startsWith(layer) ? rules : []));
    return path.startsWith(directory)
      ? imported
          .filter(
            (target) => !target.startsWith(directory) && ![...allowed, ...lazy].some((one) => target.startsWith(one)),
          )
          .map((target) => `${path} imports ${target}, but ${directory} may import only ${allowed.join(', ')}`)
      : imported
          .filter((target) => target.startsWith(directory))
          .map((target) => `${path} imports ${target}, but ${directory} must not be imported from outside`);
  });

const forbiddenImports = (path: string, source: string): string[] =>
  FORBIDDEN.filter(({ from }) => path.startsWith(from) && !isTest(path)).flatMap(({ from, to, fix }) =>
    parseImports(path, source)
      .filter((target) => target.startsWith(to))
      .map((target) => `${path} imports ${target}, but ${from} must not import ${to}: ${fix}`),
  );

/** Returns the static imports of a file that remain at run time. */
const staticImports = (path: string, source: string): string[] =>
  parseImports(path, source.replaceAll(/^(?:import|export) type [^;]*;/gm, '').replaceAll(/\bimport\([^)]*\)/g, ''));

const eagerImports = (path: string, source: string): string[] => {
  const isLazy = (file: string): boolean => Object.keys(LAZY).some((layer) => file.startsWith(layer));
  return !path.startsWith('kubectl/') || isLazy(path) || isTest(path)
    ? []
    : staticImports(path, source)
        .filter(isLazy)
        .map((target) => `${path} loads ${target} at every start: use await import('…') where it is needed`);
};

/** Returns one message for each invalid import of a file. */
export const wrongImports = (path: string, source: string): string[] => [
  ...isolationViolations(path, source),
  ...forbiddenImports(path, source),
  ...eagerImports(path, source),
  ...layerViolations(path, source),
];

const layerViolations = (path: string, source: string): string[] =>
  Object.entries(LAYERS).flatMap(([directory, layers]) => {
    if (!path.startsWith(directory) || isTest(path)) return [];
    const layerName = (file: string): string => file.slice(directory.length).split('/')[0] ?? '';
    const paths = layers.flat().toSorted((a, b) => b.length - a.length);
    const position = (file: string): number => {
      const match = paths.find((one) => `${file}/`.startsWith(`${directory}${one}/`));
      return layers.findIndex((layer) => [layer].flat().some((one) => one === match));
    };
    const own = position(path);
    if (own < 0)
      return [
        `${path}: add ${layerName(path)} to LAYERS in scripts/imports.ts, above what it imports and below what imports it`,
      ];
    return parseImports(path, source)
      .filter((target) => target.startsWith(directory) && position(target) < own)
      .map(
        (target) =>
          `${path} imports ${target}, which is above it in LAYERS: move the shared code down to ${layerName(path)}`,
      );
  });

/** Returns the invalid imports of the whole repository, sorted by path. */
export const allWrongImports = async (root: string): Promise<string[]> => {
  const listings = ['api', 'functions', 'kubectl', 'runtime', 'scripts'].map(async (directory) =>
    (await readdir(join(root, directory), { recursive: true })).map((name) => `${directory}/${name}`),
  );
  const paths = (await Promise.all(listings)).flat().filter((name) => name.endsWith('.ts'));
  const found = paths.sort().map(async (path) => wrongImports(path, await readFile(join(root, path), 'utf8')));
  return (await Promise.all(found)).flat();
};
