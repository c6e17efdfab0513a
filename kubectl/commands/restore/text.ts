/** Formats a restore plan: what would be lost, then the steps. */

import { taskProgressText } from '../../advice/progress-text.ts';
import { ago, colourize, labelled, type Page, sections, table } from '../../util/terminal.ts';
import type { ClusterRestore } from './model.ts';

const choicesText = (page: Page, { choices, at }: ClusterRestore): string[] =>
  table(
    page,
    ['SNAPSHOT', 'CREATED', 'REVISION', 'RESTORING IT LOSES'],
    choices.map(({ snapshot, takenAt, revision = '?', loses }) => [
      snapshot,
      ago(Date.parse(at), takenAt) ?? '?',
      revision,
      loses,
    ]),
  );

const STEPS = [
  'The operator first verifies the snapshot on a new volume while the cluster keeps serving.',
  'The cluster is then unavailable for a few seconds, and clients must restart their watches.',
  'The replaced data stays on its volumes until you delete it.',
];

export const restoreText = (page: Page, report: ClusterRestore): string | undefined => {
  const { choices, remarks, name, stage } = report;
  if (choices.length === 0) return undefined;
  if (stage !== 'Ready') return sections(choicesText(page, report), [taskProgressText(page, report)]);
  const [choice] = choices;
  return sections(
    [colourize(page, 'bold', `This replaces all data in ${name} with the contents of snapshot ${choice?.snapshot}.`)],
    [
      ...labelled(page, 'Lost', [choice?.loses ?? ''], 'bad'),
      ...labelled(page, 'Steps', STEPS),
      ...(remarks.length === 0 ? [] : labelled(page, 'Note', remarks, 'warn')),
    ],
  );
};
