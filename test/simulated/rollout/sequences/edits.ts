/** What people change in a manifest. Each edit takes a number that selects a variant. */
import { applyMergePatch } from '../../../../kubectl/util/merge-patch.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';
import { BAD_COMMITS, type BadCommit, specAfter } from '../../../tools/bad-commits/table.ts';
import { fullTls } from '../../certificates/tls-secrets.ts';
import { ISOLATING_OPTIONS } from '../bad-commits/platform.ts';

export type Mistake = Pick<BadCommit, 'name' | 'field' | 'value' | 'with' | 'names' | 'found' | 'isFoundLate'>;

/** Every row of the table of bad commits that a plain cluster accepts and reports as Stalled, and that a revert undoes. */
export const MISTAKES: readonly Mistake[] = [
  ...BAD_COMMITS.filter(
    ({ on, ends, field = 'a policy', secret, wayBack }) =>
      (ends.is === 'rolled back' || (ends.is === 'held back' && ends.by === 'Stalled')) &&
      (on ?? secret ?? wayBack) === undefined &&
      // A later good commit of these fields would not merely replace the mistake.
      !/^(a policy|storage|version|replicas|tls|auth|recovery|takeover)\b/.test(field),
  ),
  { name: 'etcd runs but never serves', field: 'options', value: ISOLATING_OPTIONS, names: 'spec.options' },
];

export type Manifest = {
  /** The spec without its mistake. */
  readonly good: Patch;
  readonly mistake?: Mistake | undefined;
  readonly isPaused?: boolean;
  readonly isInMemory: boolean;
};

export const specOf = ({ good, mistake, isPaused }: Manifest): Patch => ({
  ...(mistake === undefined ? good : specAfter(good, mistake as BadCommit, '')),
  ...(isPaused && { replicas: 0 }),
});

export const patched = (manifest: Manifest, patch: Patch): Manifest => ({
  ...manifest,
  good: applyMergePatch(manifest.good, patch),
});

export const nth = <T>(items: readonly T[], n: number): T | undefined => items[n % items.length];

export const isIsolating = ({ mistake }: Manifest): boolean => mistake?.value === ISOLATING_OPTIONS;

const NEXT_VERSION: Readonly<Record<string, string>> = { '3.5.35': '3.6.16', '3.6.16': '3.7.3', '3.7.3': '3.7.4' };

export const EDITS = {
  mistake: (m, n) => ({ ...m, mistake: nth(MISTAKES, n) }),
  revert: (m) => ({ ...m, mistake: undefined }),
  option: (m, n) => patched(m, { options: { snapshotCount: 20_000 + (n % 3) } }),
  cpu: (m, n) => patched(m, { resources: { requests: { cpu: `${30 + (n % 3)}m` } } }),
  label: (m, n) => patched(m, { podMetadata: { labels: { team: `t${n % 3}` } } }),
  upgrade: (m) => patched(m, { version: NEXT_VERSION[String(m.good.version)] ?? m.good.version }),
  tls: (m) => patched(m, { tls: fullTls }),
  scale: (m, n) => patched(m, { replicas: nth(m.isInMemory || isIsolating(m) ? [3, 5] : [1, 3, 5], n) }),
  pause: (m) => ({ ...m, isPaused: !m.isPaused && !m.isInMemory }),
} satisfies Record<string, (manifest: Manifest, n: number) => Manifest>;

export type Edit = keyof typeof EDITS;
