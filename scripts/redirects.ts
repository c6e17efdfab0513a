/**
 * Released operators and plugins print paths below docs/, and GitHub has no redirects. This generates a short page at each such
 * path that has moved. docs/alerts.md, to which alerts link, has not moved.
 */
import { posix } from 'node:path';

/** The new page, and the new location of each heading that a release links to. */
type Target = readonly [page: string, headings?: Readonly<Record<string, string>>];

const MOVED: Readonly<Record<string, Target>> = {
  'api.md': ['reference/api.md'],
  'certificates-and-passwords.md': ['guides/rotation.md', { 'Another CA': 'rotating-a-ca' }],
  'changes.md': ['guides/scaling-and-updates.md'],
  'deletion.md': ['guides/deletion.md'],
  'faults/data.md': ['runbooks/data-corruption.md', { 'A repair does not help': 'a-repair-does-not-help' }],
  'faults/members.md': ['runbooks/unexpected-members.md'],
  'faults/nodes.md': ['runbooks/node-failure.md'],
  'faults/pods.md': [
    'runbooks/pod-not-running.md',
    { 'Another container of the Pod fails': 'another-container-of-the-pod-fails' },
  ],
  'faults/restores.md': ['runbooks/restore-failing.md'],
  'full-database.md': [
    'runbooks/database-full.md',
    { 'Keep it small': 'keep-it-small', 'Writes are refused': 'writes-are-refused' },
  ],
  'gitops.md': ['guides/gitops.md'],
  'install.md': [
    'getting-started/installation.md',
    { Uninstalling: 'uninstalling', 'What can differ in your cluster': 'what-can-differ-in-your-cluster' },
  ],
  'leaving.md': ['guides/migrating-away.md'],
  'policy.md': ['guides/policies.md', { 'The baseline': 'the-baseline' }],
  'quorum-loss.md': ['runbooks/quorum-loss.md'],
  'restore-in-place.md': ['guides/restore.md'],
  'snapshots.md': ['guides/backup.md'],
  'takeover.md': ['guides/migration.md'],
  'tls.md': ['guides/tls.md'],
};

export const isRedirect = (pathInDocs: string): boolean => Object.hasOwn(MOVED, pathInDocs);

export const redirects = (): [path: string, text: string][] =>
  Object.entries(MOVED).map(([from, [to, headings = {}]]) => {
    const see = (target: string): string => `See [${target}](${posix.relative(posix.dirname(from), target)}).\n`;
    const sections = Object.entries(headings).map(
      ([heading, anchor]) => `\n## ${heading}\n\n${see(`${to}#${anchor}`)}`,
    );
    return [`docs/${from}`, `---\nsearch: false\n---\n\n# This page has moved\n\n${see(to)}${sections.join('')}`];
  });
