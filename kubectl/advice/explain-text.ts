/** Writes the answer of `explain` for people: why, what they can do, and only then what the operator has noted. */

import { becauseText, headText, inFull, notShownText, remarksText } from '../cluster/status-text.ts';
import { ago, labelled, type Page, paint, sections, type Tone, wrap } from '../util/terminal.ts';
import type { Action } from './actions.ts';
import type { ClusterExplanation, Happened, Trouble } from './explain.ts';

/** Commands are never broken or painted, so that they can be copied. Those for the same purpose stand together. */
export const commandsText = (page: Page, actions: readonly Action[]): string[] =>
  [...Map.groupBy(actions, ({ purpose }) => purpose)].flatMap(([purpose, same]) => [
    ...wrap(`${purpose}:`, page.width - 4).map((line, at) => `  ${at === 0 ? '-' : ' '} ${line}`),
    ...same.map(({ command }) => `      ${command}`),
  ]);

const actionsText = (page: Page, { actions, keptBy }: ClusterExplanation): string[] => {
  if (actions.length === 0) return [];
  const isEdited = actions.some(({ command }) => command.includes(' edit '));
  return [
    paint(page, 'bold', 'What you can do'),
    ...commandsText(page, actions),
    ...(isEdited && keptBy !== undefined
      ? indented(page, `${keptBy} manages this claim: change it in Git, since an edit in the cluster would be undone.`)
      : []),
  ];
};

export const indented = (page: Page, text: string): string[] => wrap(text, page.width - 4).map((line) => `    ${line}`);

const unheardText = (page: Page, { unheard }: ClusterExplanation): string[] =>
  unheard.length === 0
    ? []
    : indented(
        page,
        `Wait first: ${unheard.join(' and ')} may have more data than the snapshot. It runs, and does not answer now.`,
      );

const consentsText = (page: Page, explanation: ClusterExplanation): string[] =>
  explanation.consents.length === 0
    ? []
    : [
        paint(page, 'bad', 'The last resort, which gives data up. Read docs/runbooks/quorum-loss.md first'),
        ...unheardText(page, explanation),
        ...explanation.consents.flatMap(({ says, line }) => [...indented(page, says), `      ${line}`]),
      ];

const eventText = (page: Page, now: number, { at, about, type, reason, message, count }: Happened): string[] => {
  const tone: Tone | undefined = type === 'Warning' ? 'warn' : undefined;
  const times = count > 1 ? ` (${count} times)` : '';
  return labelled(page, ago(now, at) ?? '', [`${reason}${times}: ${message} [${about}]`], tone);
};

/** Whether the text leaves the node out: it is not known, or the message names it already. */
const isNamed = ({ node, message }: Trouble): boolean => node === undefined || message.includes(node);

const troublesText = (page: Page, explanation: ClusterExplanation, now: number): string[] => {
  const said = explanation.waitsFor?.message ?? '';
  const untold = explanation.troubles.filter(({ message }) => !said.includes(message));
  return untold.flatMap((trouble) =>
    labelled(page, trouble.member, [inFull(now, trouble, isNamed(trouble) ? '' : `, on node ${trouble.node}`)]),
  );
};

/** The runtime's own note. What the condition has said already is not repeated. */
const decisionText = (page: Page, { at, decision, waitsFor }: ClusterExplanation): string[] => {
  if (decision === undefined) return [];
  const { rule = '?', seen: observed = '?', next = '?' } = decision;
  const who = [rule, ago(Date.parse(at), decision.at)].filter((part) => part !== undefined).join(', ');
  // "Settled" means that there is no next step.
  const isSaid = next === 'Settled' || (waitsFor !== undefined && next.endsWith(waitsFor.message));
  return labelled(page, 'Rule', [`${who}, which saw: ${observed}`, ...(isSaid ? [] : [`and decided: ${next}`])], 'dim');
};

const eventsText = (page: Page, { events }: ClusterExplanation, now: number): string[] =>
  events.length === 0 ? [] : [paint(page, 'bold', 'Lately'), ...events.flatMap((event) => eventText(page, now, event))];

export const explanationText = (page: Page, explanation: ClusterExplanation): string => {
  const { at, actions, meaning, notShown, pages, remarks, runtimeProblem = '', state } = explanation;
  const now = Date.parse(at);
  const isFine = (state === 'Healthy' || state === 'Paused') && actions.length === 0;
  return sections(
    runtimeProblem === '' ? [] : wrap(runtimeProblem, page.width).map((line) => paint(page, 'bad', line)),
    headText(page, explanation),
    [
      ...becauseText(page, explanation),
      ...(meaning === undefined ? [] : labelled(page, 'Meaning', [meaning])),
      ...troublesText(page, explanation, now),
      ...remarksText(page, remarks),
    ],
    isFine ? ['There is nothing that you have to do.'] : actionsText(page, explanation),
    consentsText(page, explanation),
    pages.length === 0 ? [] : labelled(page, 'Read', pages),
    eventsText(page, explanation, now),
    decisionText(page, explanation),
    notShownText(page, notShown),
  );
};
