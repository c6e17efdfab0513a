/** Formats the output of `space`. */

import { formatBytes } from '../../../api/util/bytes.ts';
import { ago, colourize, type Page, sections, table, wrap } from '../../util/terminal.ts';
import type { ClusterSpace } from './model.ts';

export const spaceText = (page: Page, { name, at, snapshot, takenAt, sizeBytes, prefixes }: ClusterSpace): string =>
  sections(
    wrap(
      `The keys of ${name} used ${formatBytes(sizeBytes)} when snapshot ${snapshot} was taken, ${ago(Date.parse(at), takenAt) ?? 'some time ago'}.`,
      page.width,
    ),
    table(
      page,
      ['SHARE', 'SIZE', 'KEYS', 'WRITES', 'PREFIX'],
      prefixes.map((usage) => [
        `${Math.round((100 * usage.sizeBytes) / Math.max(sizeBytes, 1))}%`,
        formatBytes(usage.sizeBytes),
        String(usage.keys),
        String(usage.writes),
        usage.prefix === '' ? 'all others, and keys without a slash' : usage.prefix,
      ]),
    ),
    wrap(
      'WRITES counts the writes to these keys since each was created. Old revisions also use space until they are compacted. For current figures, first take a snapshot and test it: docs/runbooks/database-full.md#diagnosis',
      page.width,
    ).map((line) => colourize(page, 'dim', line)),
  );
