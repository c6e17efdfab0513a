/**
 * Checks the imports between rooms. A room is a folder in the list ROOMS. A file imports only from its own room and from rooms
 * further down in the list. So there is no circle between rooms, not even one of types. The linter finds circles of files, and
 * checks what pure code may touch: see biome.json.
 */
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, normalize } from 'node:path';

/** The rooms of a folder, from top to bottom. A name without a slash is a folder, or a file that has no room. */
const ROOMS: Readonly<Record<string, readonly string[]>> = {
  // The core decides. Controllers and adapters carry out its decisions, so they import it. All import the ports, which are interfaces.
  'runtime/': ['main.ts', 'agent', 'controllers', 'adapters', 'core', 'ports', 'crds'],
  'runtime/core/': [
    'report',
    'successors.ts',
    'plan.ts',
    'invariants.ts',
    'invariants',
    'certificates',
    'updates',
    'snapshots',
    'policies',
    'quorum-loss',
    'restore',
    'defragmentation',
    'takeover',
    'members',
    'bootstrap',
    'deletion',
    'repair',
    'pods',
    'cluster',
    'store',
  ],
  'runtime/controllers/': [
    'queues.ts',
    'event-handlers.ts',
    'watches.ts',
    'reconcile.ts',
    'preflight.ts',
    'update-status.ts',
    'execute.ts',
    'tracing',
    'updates',
    'snapshots',
    'policies',
    'quorum-loss',
    'restore',
    'defragmentation',
    'takeover',
    'members',
    'observe',
    'certificates',
    'disruption-budget.ts',
    'member-calls.ts',
    'writes.ts',
    'status-patch.ts',
    'template-hash.ts',
    'context.ts',
    'manager',
  ],
  'kubectl/': [
    'main.ts',
    'program.ts',
    'commands',
    'lazy.ts',
    'cli',
    'access',
    'advice',
    'simulate',
    'cluster',
    'util',
  ],
};

/**
 * Folders that nothing outside them imports, with what they may import themselves. `kubectl` runs on the machines of people: it has
 * to start fast, and the operator must not depend on it.
 */
const APART: Readonly<Record<string, readonly string[]>> = {
  'kubectl/': ['api/', 'runtime/ports/kube.ts', 'runtime/adapters/kube/', 'package.json'],
};

/**
 * The rooms of `kubectl` that only one command needs. The rest of the program loads them only then: `simulate` carries out an edit on a
 * copy of a cluster, by the operator's own rules, and these are more code than all other commands together. `browser` is a page.
 */
const LATE: Readonly<Record<string, readonly string[]>> = {
  'kubectl/simulate/': ['functions/', 'runtime/core/', 'runtime/ports/'],
  'kubectl/lazy.ts': [
    'runtime/controllers/preflight.ts',
    'runtime/controllers/template-hash.ts',
    'runtime/core/snapshots/download-pod.ts',
    'runtime/core/successors.ts',
    'runtime/agent/verified-database.ts',
  ],
  'kubectl/commands/ui/assets.ts': [],
  'kubectl/commands/ui/browser/': [],
};

const isTest = (path: string): boolean => /\.test\.ts$|\.fixture\.ts$/.test(path);

/** The files of this repository that a source imports, types included. */
const importsOf = (path: string, source: string): string[] =>
  [...source.matchAll(/\b(?:from|import)\s*\(?\s*'(\.[^']+)'/g)].map(([, from = '']) =>
    normalize(join(dirname(path), from)),
  );

const acrossBorders = (path: string, source: string): string[] =>
  Object.entries(APART).flatMap(([folder, allowed]) => {
    if (isTest(path)) return [];
    const imported = importsOf(path, source);
    const late = Object.entries(LATE).flatMap(([room, rules]) => (path.startsWith(room) ? rules : []));
    return path.startsWith(folder)
      ? imported
          .filter(
            (target) => !target.startsWith(folder) && ![...allowed, ...late].some((one) => target.startsWith(one)),
          )
          .map((target) => `${path} imports ${target}, but ${folder} may import only ${allowed.join(', ')}`)
      : imported
          .filter((target) => target.startsWith(folder))
          .map((target) => `${path} imports ${target}, but nothing outside ${folder} may do that`);
  });

/** What a file loads at once, without types. */
const loadedBy = (path: string, source: string): string[] =>
  importsOf(path, source.replaceAll(/^(?:import|export) type [^;]*;/gm, '').replaceAll(/\bimport\([^)]*\)/g, ''));

const tooEarly = (path: string, source: string): string[] => {
  const isLate = (file: string): boolean => Object.keys(LATE).some((room) => file.startsWith(room));
  return !path.startsWith('kubectl/') || isLate(path) || isTest(path)
    ? []
    : loadedBy(path, source)
        .filter(isLate)
        .map((target) => `${path} loads ${target} at each start: write await import('…') where it is needed`);
};

/** What is wrong with the imports of one file, a sentence each. */
export const wrongImports = (path: string, source: string): string[] => [
  ...acrossBorders(path, source),
  ...tooEarly(path, source),
  ...betweenRooms(path, source),
];

const betweenRooms = (path: string, source: string): string[] =>
  Object.entries(ROOMS).flatMap(([folder, rooms]) => {
    if (!path.startsWith(folder) || isTest(path)) return [];
    const roomOf = (file: string): string => file.slice(folder.length).split('/')[0] ?? '';
    const own = rooms.indexOf(roomOf(path));
    if (own < 0)
      return [
        `${path}: add ${roomOf(path)} to ROOMS in scripts/imports.ts, above what it imports and below what imports it`,
      ];
    return importsOf(path, source)
      .filter((target) => target.startsWith(folder) && rooms.indexOf(roomOf(target)) < own)
      .map(
        (target) =>
          `${path} imports ${target}, which is above it in the list ROOMS: move what both need down to ${roomOf(path)}`,
      );
  });

/** All wrong imports of the repository, in order of path. */
export const allWrongImports = async (root: string): Promise<string[]> => {
  const inFolders = ['api', 'functions', 'kubectl', 'runtime'].map(async (folder) =>
    (await readdir(join(root, folder), { recursive: true })).map((name) => `${folder}/${name}`),
  );
  const paths = (await Promise.all(inFolders)).flat().filter((name) => name.endsWith('.ts'));
  const found = paths.sort().map(async (path) => wrongImports(path, await readFile(join(root, path), 'utf8')));
  return (await Promise.all(found)).flat();
};
