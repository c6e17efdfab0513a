/** Formats the output of `timeline`: one entry per line, grouped by day. */

import { notShownText } from '../../cluster/status-text.ts';
import { colourize, duration, type Page, sections, wrap } from '../../util/terminal.ts';
import type { ClusterTimeline, Entry } from './model.ts';

const COLUMN = 20;

const entryText = (page: Page, { at, until, what, why, traceID, isTrouble }: Entry): string[] => {
  const took = until === undefined ? '' : duration(Date.parse(until) - Date.parse(at));
  const head = `${at.slice(11, 19)}  ${took.padStart(8)}  `;
  const text = `${why === undefined ? what : `${what}: ${why}`}${traceID === undefined ? '' : `; trace ${traceID}`}`;
  return wrap(text, Math.max(page.width - COLUMN, COLUMN)).map(
    (line, index) =>
      `${index === 0 ? head : ' '.repeat(COLUMN)}${colourize(page, isTrouble ? 'warn' : undefined, line)}`,
  );
};

const coverageText = (changesSince: string | undefined): string =>
  changesSince === undefined
    ? 'The operator has not recorded any membership change.'
    : `The operator has recorded every membership change since ${changesSince.slice(0, 19).replace('T', ' ')}.`;

export const timelineText = (page: Page, { entries, name, changesSince, notShown }: ClusterTimeline): string => {
  const days = Map.groupBy(entries, ({ at }) => at.slice(0, 10));
  return sections(
    ...(entries.length === 0 ? [[`No activity was recorded for ${name} in that time range.`]] : []),
    ...[...days].map(([day, ofDay]) => [
      colourize(page, 'bold', `${day}, in UTC`),
      ...ofDay.flatMap((entry) => entryText(page, entry)),
    ]),
    wrap(
      `${coverageText(changesSince)} Restarts come from Kubernetes events, which expire after an hour. Changes of the spec, snapshots, restores and recoveries are kept longer.`,
      page.width,
    ).map((line) => colourize(page, 'dim', line)),
    notShownText(page, notShown),
  );
};
