/** Formats a restore plan: what would be lost, then the steps. */

import { equalJson } from '../../../api/util/equal-json.ts';
import { taskProgressText } from '../../advice/progress-text.ts';
import { windowsText } from '../../cluster/archive-text.ts';
import { contentsOf } from '../../cluster/stored.ts';
import { storeText } from '../../cluster/stored-text.ts';
import { ago, colourize, labelled, type Page, sections, table } from '../../util/terminal.ts';
import { describeSource, type Source, sourceNoun } from './file-source.ts';
import type { ClusterRestore } from './model.ts';

const choicesText = (page: Page, { choices, at }: ClusterRestore): string[] =>
  choices.length === 0
    ? []
    : table(
        page,
        ['SNAPSHOT', 'CREATED', 'REVISION', 'RESTORING IT LOSES'],
        choices.map(({ snapshot, takenAt, revision = '?', loses }) => [
          snapshot,
          ago(Date.parse(at), takenAt) ?? '?',
          revision,
          loses,
        ]),
      );

const describeSteps = (source: Source): string[] => [
  `The operator first verifies the ${sourceNoun(source)} on a new volume, without stopping a member.`,
  'The cluster is then unavailable for a few seconds, and clients must restart their watches.',
  'The replaced data stays on its volumes until you delete it.',
];

export const restoreText = (page: Page, report: ClusterRestore): string => {
  const { windows = [], remarks, name, stage, loses = '', manifest, store, at } = report;
  if (stage !== 'Ready' || manifest === undefined) {
    const isInStore = contentsOf(store)?.histories.some((history) => equalJson(history.windows, windows)) === true;
    return sections(
      choicesText(page, report),
      isInStore ? [] : windowsText(page, windows),
      ...storeText(page, store, Date.parse(at)),
      [taskProgressText(page, report)],
    );
  }
  const { source } = manifest.spec;
  const from = `${source.archive === undefined ? 'snapshot ' : ''}${describeSource(source)}`;
  return sections(
    [colourize(page, 'bold', `This replaces all data in ${name} with the contents of ${from}.`)],
    [
      ...labelled(page, 'Lost', [loses], 'bad'),
      ...labelled(page, 'Steps', describeSteps(source)),
      ...(remarks.length === 0 ? [] : labelled(page, 'Note', remarks, 'warn')),
    ],
  );
};
