/** Writes the plan of a restore for people: first what is lost, then what happens. */

import { stagedText } from '../../advice/progress-text.ts';
import { ago, labelled, type Page, paint, sections, table } from '../../util/terminal.ts';
import type { ClusterRestore } from './model.ts';

const choicesText = (page: Page, { choices, at }: ClusterRestore): string[] =>
  table(
    page,
    ['SNAPSHOT', 'TAKEN', 'REVISION', 'GOING BACK TO IT LOSES'],
    choices.map(({ snapshot, takenAt, revision = '?', loses }) => [
      snapshot,
      ago(Date.parse(at), takenAt) ?? '?',
      revision,
      loses,
    ]),
  );

const STEPS = [
  'The operator first checks the snapshot on a new volume, while clients are served.',
  'Then clients are not served for some seconds, and all their watches have to begin anew.',
  'The replaced data stays on its volumes until you delete it.',
];

export const restoreText = (page: Page, report: ClusterRestore): string | undefined => {
  const { choices, remarks, name, stage } = report;
  if (choices.length === 0) return undefined;
  if (stage !== 'Ready') return sections(choicesText(page, report), [stagedText(page, report)]);
  const [choice] = choices;
  return sections(
    [paint(page, 'bold', `This replaces all data of ${name} by that of snapshot ${choice?.snapshot}.`)],
    [
      ...labelled(page, 'Lost', [choice?.loses ?? ''], 'bad'),
      ...labelled(page, 'Steps', STEPS),
      ...(remarks.length === 0 ? [] : labelled(page, 'Note', remarks, 'warn')),
    ],
  );
};
