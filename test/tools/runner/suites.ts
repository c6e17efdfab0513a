/** Assigns every test file to a part and a level, or to a long suite that has its own npm script. */
import { globSync } from 'node:fs';
import { join } from 'node:path';

export const root = join(import.meta.dirname, '../../..');

/** `node` is what `npm test` runs, `integration` what `npm run test:integration` runs. */
export type Level = 'node' | 'integration';

/** `binaries`: etcd, kube-apiserver, Crossplane and Helm are in the cache. `operator`: the operator runs on a cluster. */
export type Requirement = 'node' | 'binaries' | 'operator';

/** Glob patterns, relative to the repository root. */
export type FileSet = { readonly include: readonly string[]; readonly exclude?: readonly string[] };

/** Test files that run together. The groups of a part run one after the other. */
export type Group = {
  readonly files: readonly FileSet[];
  /** Files that import the test files in `loads`, so that these share processes. They start before `files`. */
  readonly loaders?: { readonly entry: FileSet; readonly loads: FileSet };
  readonly concurrency: number;
  /** The tests leave the cluster intact, so it is checked and repaired once instead of before each file. */
  readonly keepsClusterIntact?: true;
  readonly nodeOptions?: readonly string[];
};

/** A part whose tests run at different times has several entries, and selecting it by name runs all of them. */
export type Part = {
  readonly name: string;
  readonly description: string;
  readonly requires: Requirement;
  /** Runs concurrently with the later parts, which mostly wait and leave the CPUs idle. Such parts run one at a time. */
  readonly background?: true;
  /** `check` runs scripts/check.ts instead of test files. */
  readonly groups: readonly Group[] | 'check';
};

const testsIn = (directory: string): string => `${directory}/**/*.{test,variant}.ts`;

const gitopsTests = 'test/acceptance/gitops/*.test.ts';

/** Suites that belong to neither level, by the name of their npm script. */
export const longSuites: Readonly<Record<'acceptance' | 'gitops', FileSet>> = {
  acceptance: { include: ['test/acceptance/*/*.test.ts'], exclude: [gitopsTests] },
  gitops: { include: [gitopsTests] },
};

/** These tests bundle or start the project's executables. */
const bundleTests = [
  'scripts/release/{bill-of-materials,build,image-archive,plugin-files}.test.ts',
  'deploy/argocd/health.test.ts',
  'kubectl/main.test.ts',
  'kubectl/commands/validate/command.test.ts',
];

/** The schema tests that share API servers; see test/contract/api/together.ts. */
export const schemaTests: FileSet = { include: ['test/contract/api/*.test.ts'] };

/** These tests stop nodes or the API server, so the cluster is checked and repaired between them. */
const machineFaults = [
  'test/e2e/faults/node-loss.test.ts',
  'test/e2e/faults/{control-plane,function-loss,restore-kills}.variant.ts',
];

/**
 * These tests inject faults that do not affect each other, so they run concurrently. Uninstalling cert-manager is not
 * one of them: it can stall Crossplane for every EtcdCluster.
 */
const isolatedFaults = ['test/e2e/faults/drain.test.ts', 'test/e2e/faults/snapshot-kills.variant.ts'];

/** This test taints all nodes and reconfigures the operator, so no other test may use the cluster meanwhile. */
const restrictedTests = 'test/e2e/restricted/*.test.ts';

const smokeTest = 'test/e2e/combined/smoke.test.ts';

/** All parts in the order in which they run, fastest feedback first. */
export const parts: readonly Part[] = [
  { name: 'check', description: 'types, lint, generated files, imports', requires: 'node', groups: 'check' },
  {
    name: 'unit',
    description: 'unit tests and test/simulated',
    requires: 'node',
    groups: [
      {
        loaders: {
          entry: { include: ['test/tools/runner/together-*.ts'] },
          loads: {
            include: ['**/*.test.ts'],
            exclude: ['test/{acceptance,contract,e2e}/**', ...bundleTests],
          },
        },
        files: [],
        concurrency: 2,
        // These tests allocate many short-lived objects, and a larger young generation means fewer garbage collections.
        nodeOptions: ['--min-semi-space-size=64'],
      },
    ],
  },
  {
    name: 'bundles',
    description: "the project's executables, bundled and started",
    requires: 'node',
    groups: [{ files: [{ include: bundleTests }], concurrency: 2 }],
  },
  {
    name: 'smoke',
    description: 'TLS, scaling, a killed leader, a backup and a restore on the test cluster',
    requires: 'operator',
    background: true,
    groups: [{ files: [{ include: [smokeTest] }], concurrency: 1, keepsClusterIntact: true }],
  },
  {
    name: 'e2e',
    description: 'EtcdClusters and repairs on the test cluster, and the contracts of its servers',
    requires: 'operator',
    groups: [
      {
        files: [
          {
            include: [testsIn('test/e2e')],
            exclude: ['test/e2e/faults/**', restrictedTests, smokeTest],
          },
        ],
        concurrency: 3,
        keepsClusterIntact: true,
      },
    ],
  },
  {
    name: 'contract',
    description: 'each port against its fake and against real etcd and S3; kubectl etcd ui in a browser',
    requires: 'binaries',
    background: true,
    groups: [
      {
        files: [
          {
            include: [testsIn('test/contract')],
            exclude: ['test/contract/{api,chart,functions,release}/**'],
          },
        ],
        concurrency: 1,
      },
    ],
  },
  {
    name: 'e2e',
    description: 'an EtcdCluster under the restricted profile',
    requires: 'operator',
    groups: [{ files: [{ include: [restrictedTests] }], concurrency: 1 }],
  },
  {
    name: 'faults',
    description: 'node, network and process failures',
    requires: 'operator',
    groups: [
      { files: [{ include: machineFaults }], concurrency: 1 },
      {
        files: [{ include: [testsIn('test/e2e/faults')], exclude: [...machineFaults, ...isolatedFaults] }],
        concurrency: 1,
        keepsClusterIntact: true,
      },
      { files: [{ include: isolatedFaults }], concurrency: 2, keepsClusterIntact: true },
    ],
  },
  // These keep the CPUs busy during the last contract tests, which mostly wait.
  {
    name: 'schema',
    description: 'the CRDs and the Helm chart on the oldest and newest API server, and the release artifacts',
    requires: 'binaries',
    groups: [
      {
        loaders: { entry: { include: ['test/contract/api/*{with,without}-policies.ts'] }, loads: schemaTests },
        files: [{ include: [testsIn('test/contract/{chart,release}')] }],
        concurrency: 2,
      },
    ],
  },
  {
    name: 'golden',
    description: "compositions rendered by Crossplane's CLI",
    requires: 'binaries',
    groups: [{ files: [{ include: ['test/contract/functions/**/*.test.ts'] }], concurrency: 2 }],
  },
];

export const partLevel = ({ requires }: Part): Level => (requires === 'node' ? 'node' : 'integration');

/**
 * Returns the sorted, absolute paths of a file set. Files that contain only variants are left out unless `variants` is set, because
 * a file without tests fails.
 */
export function findFiles({ include, exclude = [] }: FileSet, variants = false): string[] {
  return globSync([...include], { cwd: root, exclude: ['**/node_modules/**', 'build/**', 'dist/**', ...exclude] })
    .filter((file) => variants || !file.endsWith('.variant.ts'))
    .map((file) => join(root, file))
    .sort();
}

export type Selection = {
  readonly names: readonly string[];
  readonly integration: boolean;
  readonly variants: boolean;
};

/**
 * Selects the named parts or, without names, a level. `--variants` alone selects both levels.
 * @throws if a name is unknown
 */
export function selectParts({ names, integration, variants }: Selection): readonly Part[] {
  const known = [...new Set(parts.map(({ name }) => name))];
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length > 0) throw new Error(`unknown part ${unknown.join(', ')}; the parts are ${known.join(', ')}`);
  if (names.length > 0) return parts.filter(({ name }) => names.includes(name));
  if (variants && !integration) return parts;
  return parts.filter((part) => partLevel(part) === (integration ? 'integration' : 'node'));
}
