/** Writes the timeline for people: a line for each thing that happened, with its day above. */

import { notShownText } from '../../cluster/status-text.ts';
import { duration, type Page, paint, sections, wrap } from '../../util/terminal.ts';
import type { ClusterTimeline, Entry } from './model.ts';

const COLUMN = 20;

const entryText = (page: Page, { at, until, what, why, traceID, isTrouble }: Entry): string[] => {
  const took = until === undefined ? '' : duration(Date.parse(until) - Date.parse(at));
  const head = `${at.slice(11, 19)}  ${took.padStart(8)}  `;
  const text = `${why === undefined ? what : `${what}: ${why}`}${traceID === undefined ? '' : `; trace ${traceID}`}`;
  return wrap(text, Math.max(page.width - COLUMN, COLUMN)).map(
    (line, index) => `${index === 0 ? head : ' '.repeat(COLUMN)}${paint(page, isTrouble ? 'warn' : undefined, line)}`,
  );
};

const known = (changesSince: string | undefined): string =>
  changesSince === undefined
    ? 'The operator has no record of a change of members.'
    : `The operator has a record of every change of members since ${changesSince.slice(0, 19).replace('T', ' ')}.`;

export const timelineText = (page: Page, { entries, name, changesSince, notShown }: ClusterTimeline): string => {
  const days = Map.groupBy(entries, ({ at }) => at.slice(0, 10));
  return sections(
    ...(entries.length === 0 ? [[`Nothing is known to have happened to ${name} in that time.`]] : []),
    ...[...days].map(([day, ofDay]) => [
      paint(page, 'bold', `${day}, in UTC`),
      ...ofDay.flatMap((entry) => entryText(page, entry)),
    ]),
    wrap(
      `${known(changesSince)} Restarts and upgrades are known for an hour, until Kubernetes forgets its events. Snapshots, restores and recoveries stay longer.`,
      page.width,
    ).map((line) => paint(page, 'dim', line)),
    notShownText(page, notShown),
  );
};
