/** The suites that a release has to pass, in the order in which they run. */
import { basename } from 'node:path';
import { oldestKubernetes } from '../../../scripts/lib/versions.ts';
import { findFiles, longSuites, parts } from '../runner/suites.ts';

export type Suite = {
  readonly name: string;
  /** Arguments for Node.js. The suite fails at the first command that does. */
  readonly commands: readonly (readonly string[])[];
  readonly env?: NodeJS.ProcessEnv;
};

const acceptance = (name: string): Suite => ({ name, commands: [['test/acceptance/cli.ts', name]] });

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

export const listSuites = (): readonly Suite[] => [
  ...[...new Set(parts.map(({ name }) => name))].map((name) => ({
    name,
    commands: [['test/run.ts', '--variants', name]],
  })),
  { name: 'model', commands: [['test/simulated/model/cli.ts', '--gate']] },
  archiveSoak,
  // The GitOps tests use whichever operator is installed.
  { name: 'gitops', commands: [['test/tools/cluster/cli.ts', 'install'], ['test/acceptance/gitops/cli.ts']] },
  ...findFiles(longSuites.acceptance).map((file) => acceptance(basename(file, '.test.ts'))),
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
