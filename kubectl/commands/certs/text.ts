/** Formats the output of `certs`. */

import { withDocURLs } from '../../../api/docs.ts';
import { formatCause, notShownText } from '../../cluster/status-text.ts';
import { type Cell, formatRelative, labelled, type Page, sections, table } from '../../util/terminal.ts';
import type { ClusterCertificates } from './model.ts';

const relativeTime = (now: number, time: string | undefined): string =>
  time === undefined ? '-' : formatRelative(now, time);

export const certificatesText = (page: Page, report: ClusterCertificates): string => {
  const { items, name, problem, firstEndsAt, notShown } = report;
  const now = Date.parse(report.at);
  const isOwn = items.some(({ renewedBy }) => renewedBy === 'you');
  return sections(
    items.length === 0
      ? notShown.length > 0
        ? []
        : [withDocURLs(`${name} uses no certificates: clients and members connect without TLS. See docs/guides/tls.md`)]
      : table(
          page,
          ['SECRET', 'EXPIRES', 'RENEWED BY', 'RENEWAL', 'PURPOSE'],
          items.map(({ secret, endsAt, renewedBy, renewedAt, purpose }): Cell[] => [
            secret,
            {
              text: relativeTime(now, endsAt),
              tone: endsAt !== undefined && Date.parse(endsAt) <= now ? 'bad' : undefined,
            },
            renewedBy,
            relativeTime(now, renewedAt),
            purpose,
          ]),
        ),
    firstEndsAt === undefined
      ? []
      : labelled(page, 'In use', [
          `the earliest certificate expiry is ${firstEndsAt} (${formatRelative(now, firstEndsAt)})`,
        ]),
    isOwn
      ? labelled(page, 'To renew', [
          'Put a new certificate into the same Secret before the old one expires. The members load it without a restart.',
        ])
      : [],
    items.flatMap((certificate) =>
      certificate.problem === undefined
        ? []
        : labelled(page, '', [`${certificate.secret}: ${formatCause(now, certificate.problem)}`], 'bad'),
    ),
    problem === undefined ? [] : labelled(page, 'Problem', [formatCause(now, problem)], 'bad'),
    notShownText(page, notShown),
  );
};
