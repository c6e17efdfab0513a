/** The clusters that people have. Advice that is right for one of them can lock out the clients of another. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { storeOf } from '../../../tools/bad-commits/clusters.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';

const readme = readFileSync(new URL('../../../../README.md', import.meta.url), 'utf8');
const { spec } = parse(/^```yaml\n(.*?)^```/ms.exec(readme)?.[1] ?? '');
export const README_BACKUP: Patch = spec.backup;
// The harness runs no archiver, and has its own stores.
const { continuous: _, ...backup } = spec.backup;

export const KINDS = {
  "the README's cluster": { ...spec, backup: { ...backup, destination: storeOf('first', 's3') } },
  'passwords without TLS': {
    version: spec.version,
    storage: { size: '1Gi' },
    auth: { enabled: true, allowPlaintext: true },
  },
  'a single member': { version: spec.version, storage: { size: '1Gi' }, replicas: 1 },
} satisfies Record<string, Patch>;

export type Kind = keyof typeof KINDS;

export const ALL = Object.keys(KINDS) as Kind[];
export const README: readonly Kind[] = ["the README's cluster"];
export const PASSWORDS: readonly Kind[] = ['passwords without TLS'];
export const SINGLE: readonly Kind[] = ['a single member'];
export const THREE_MEMBERS: readonly Kind[] = [...README, ...PASSWORDS];
