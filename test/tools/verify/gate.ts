/** The suites that a release has to pass, in the order in which they run. */
import { oldestKubernetes } from '../../../scripts/lib/versions.ts';
import { SHORT_WAITS } from '../cluster/install.ts';

export type Suite = {
  readonly name: string;
  /** Arguments for Node.js. The suite fails at the first command that does. */
  readonly commands: readonly (readonly string[])[];
  readonly env?: NodeJS.ProcessEnv;
  /** Neighbours in the list that have different lanes run at the same time. A suite without a lane runs alone. */
  readonly lane?: number;
};

const acceptance = (name: string): Suite => ({ name, commands: [['test/acceptance/cli.ts', name]] });

const part = (name: string): Suite => ({ name, commands: [['test/run.ts', '--variants', name]] });

const inLane = (lane: number, ...suites: readonly Suite[]): Suite[] => suites.map((suite) => ({ ...suite, lane }));

/** Suites that keep to their own namespaces, mostly wait, and do not depend on how long a canary is watched. */
const sideBySide = (...lanes: readonly (readonly Suite[])[]): Suite[] =>
  lanes.flatMap((suites, lane) => inLane(lane, ...suites)).map((suite) => ({ ...suite, env: SHORT_WAITS }));

const model: Suite = { name: 'model', commands: [['test/simulated/model/cli.ts', '--gate']] };

/** Fixed seeds make the result repeatable. Seed 1 already runs in the part `contract`, with fewer rounds. */
const ARCHIVE_SEEDS = [2, 3, 4];

const archiveSoak: Suite = {
  name: 'archive-soak',
  commands: ARCHIVE_SEEDS.flatMap((seed) =>
    ['archive-restore', 'archive-kills'].map((file) => [
      'test/soak/cli.ts',
      'archive',
      '--case',
      `${file} / seed ${seed}`,
    ]),
  ),
};

export const gate: readonly Suite[] = [
  part('check'),
  // The slow platform needs the whole cluster, but leaves the CPUs to the suites that need no cluster.
  ...inLane(0, acceptance('slow-platform')),
  ...inLane(1, ...['unit', 'bundles', 'schema', 'golden', 'contract'].map(part), model, archiveSoak),
  ...['smoke', 'e2e', 'faults'].map(part),
  ...sideBySide(
    ['site', 'deploy', 'rendering', 'commands', 'idle-log', 'cloud-stores', 'applications'].map(acceptance),
    // One lane, because a takeover looks for a running old operator in all namespaces.
    [
      'adoption',
      'takeover-traps',
      'migrate',
      'migrate-plaintext',
      'migrate-kills',
      'previous-etcd',
      'cozystack',
      'plugin-go-commands',
      'plugin-users',
      'plugin-page',
      'remedies',
      'other-hands',
    ].map(acceptance),
    [
      'managed-security',
      'continuous-backup',
      'restored-volumes',
      'restore-keys',
      'deleted-by-mistake',
      'production-cluster',
      'web-identity',
      'plugin-slow-link',
    ].map(acceptance),
    ['growth', 'composition', 'etcd-upgrade', 'moves', 'constraints', 'silent-corruption', 'default-quota'].map(
      acceptance,
    ),
  ),
  // These measure time, fill the CPUs, or need the operator's own waits.
  ...['versions', 'takeover', 'slow-member', 'calm', 'policy-waves', 'bad-commits', 'sequences'].map(acceptance),
  // These disturb nodes, the network, Crossplane or the operator.
  ...[
    'local-faults',
    'default-deny',
    'drill',
    'stale-status',
    'drain-without-quorum',
    'shards',
    'takeover-kills',
    'disaster-recovery',
    'pages',
    'runbooks',
    'plugin-explain',
    'chaos',
    'life',
  ].map(acceptance),
  // The GitOps tests use whichever operator is installed.
  { name: 'gitops', commands: [['test/tools/cluster/cli.ts', 'install'], ['test/acceptance/gitops/cli.ts']] },
  // These replace the cluster.
  ...['admission-startup', 'operator-upgrade', 'release', 'demo', 'first-run', 'install'].map(acceptance),
  { ...acceptance('install'), name: 'install-oldest', env: { ETCD_OPERATOR_KUBERNETES: oldestKubernetes } },
  {
    name: 'restricted-ipv6',
    commands: [
      ['test/tools/cluster/cli.ts', 'up', '--with', 's3'],
      ['test/tools/cluster/cli.ts', 'install'],
      ['test/tools/runner/cli.ts', 'test/e2e/restricted/lifecycle.test.ts'],
    ],
    env: { ETCD_OPERATOR_IPV6: '1' },
  },
];
