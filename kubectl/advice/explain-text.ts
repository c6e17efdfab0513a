/** Formats the output of `explain`: the cause, then the suggested actions, then events and the last decision. */

import { etcdUserName } from '../../api/users.ts';
import { isAllWell } from '../cluster/health.ts';
import { formatCause, headText, notShownText, reasonText, remarksText } from '../cluster/status-text.ts';
import { formatGrants } from '../cluster/users.ts';
import { ago, colourize, labelled, type Page, sections, type Tone, wrap } from '../util/terminal.ts';
import type { Action } from './actions.ts';
import { type ClusterExplanation, type EventSummary, MAX_EXPLAINED_USERS, type MemberProblem } from './explain.ts';
import { USERS_PAGE, type UserExplanation } from './explain-user.ts';

const warningText = (page: Page, warning: string | undefined): string[] =>
  warning === undefined ? [] : indented(page, `Warning: ${warning}`).map((line) => colourize(page, 'warn', line));

/** Commands are grouped by purpose, and never wrapped or coloured so that they can be copied. */
export const commandsText = (page: Page, actions: readonly Action[]): string[] =>
  [...Map.groupBy(actions, ({ purpose }) => purpose)].flatMap(([purpose, same]) => [
    ...wrap(`${purpose}:`, page.width - 4).map((line, at) => `  ${at === 0 ? '-' : ' '} ${line}`),
    ...same.map(({ command }) => `      ${command}`),
    ...warningText(page, same[0]?.warning),
  ]);

const actionsText = (page: Page, { actions, keptBy }: Pick<ClusterExplanation, 'actions' | 'keptBy'>): string[] => {
  if (actions.length === 0) return [];
  const isEdited = actions.some(({ editsSpec }) => editsSpec === true);
  return [
    colourize(page, 'bold', 'What you can do'),
    ...commandsText(page, actions),
    ...(isEdited && keptBy !== undefined
      ? indented(
          page,
          `${keptBy} manages this EtcdCluster: change the manifest that it works from, because a direct edit would be reverted.`,
        )
      : []),
  ];
};

export const indented = (page: Page, text: string): string[] => wrap(text, page.width - 4).map((line) => `    ${line}`);

const unresponsiveText = (page: Page, { unheard }: ClusterExplanation): string[] =>
  unheard.length === 0
    ? []
    : indented(
        page,
        `Wait first: ${unheard.join(' and ')} may have more data than the backup. etcd is running there but not responding.`,
      );

const recoveryOptionsText = (page: Page, explanation: ClusterExplanation): string[] =>
  explanation.consents.length === 0
    ? []
    : [
        colourize(page, 'bad', 'Last resort, with data loss. Read the runbook under Docs first'),
        ...unresponsiveText(page, explanation),
        ...explanation.consents.flatMap(({ says, line }) => [...indented(page, says), `      ${line}`]),
      ];

const eventText = (page: Page, now: number, { at, about, type, reason, message, count }: EventSummary): string[] => {
  const tone: Tone | undefined = type === 'Warning' ? 'warn' : undefined;
  const times = count > 1 ? ` (${count} times)` : '';
  return labelled(page, ago(now, at) ?? '', [`${reason}${times}: ${message} [${about}]`], tone);
};

/** Whether to omit the node, because it is unknown or the message already names it. */
const omitsNode = ({ node, message }: MemberProblem): boolean => node === undefined || message.includes(node);

const memberProblemsText = (page: Page, explanation: ClusterExplanation, now: number): string[] => {
  const shownMessage = explanation.waitsFor?.message ?? '';
  const notYetShown = explanation.troubles.filter(({ message }) => !shownMessage.includes(message));
  return notYetShown.flatMap((problem) =>
    labelled(page, problem.member, [formatCause(now, problem, omitsNode(problem) ? '' : `, on node ${problem.node}`)]),
  );
};

const unreadyUsersText = (page: Page, { unreadyUsers = [] }: ClusterExplanation, now: number): string[] => {
  const lines = unreadyUsers
    .slice(0, MAX_EXPLAINED_USERS)
    .flatMap((user) =>
      user.problem === undefined ? [] : [`${etcdUserName(user)}: ${formatCause(now, user.problem)}`],
    );
  const more = unreadyUsers.length - lines.length;
  return labelled(page, 'Users', more === 0 ? lines : [...lines, `… and ${more} more not ready; -o json lists all`]);
};

const eventsText = (page: Page, { events }: ClusterExplanation, now: number): string[] =>
  events.length === 0
    ? []
    : [colourize(page, 'bold', 'Recent events'), ...events.flatMap((event) => eventText(page, now, event))];

export const explanationText = (page: Page, explanation: ClusterExplanation): string => {
  const { at, actions, meaning, notShown, pages, remarks, runtimeProblem = '' } = explanation;
  const now = Date.parse(at);
  const needsNoAction = isAllWell(explanation) && actions.length === 0;
  return sections(
    runtimeProblem === '' ? [] : wrap(runtimeProblem, page.width).map((line) => colourize(page, 'bad', line)),
    headText(page, explanation),
    [
      ...reasonText(page, explanation),
      ...(meaning === undefined ? [] : labelled(page, 'Meaning', [meaning])),
      ...memberProblemsText(page, explanation, now),
      ...unreadyUsersText(page, explanation, now),
      ...remarksText(page, remarks),
    ],
    needsNoAction
      ? [`No action is needed${remarks.length === 0 ? '' : ' to keep it running, but read the notes above'}.`]
      : actionsText(page, explanation),
    recoveryOptionsText(page, explanation),
    pages.length === 0 ? [] : labelled(page, 'Docs', pages),
    eventsText(page, explanation, now),
    notShownText(page, notShown),
  );
};

export const userExplanationText = (page: Page, explanation: UserExplanation): string => {
  const { at, cluster, grants, meaning, problem, secretName } = explanation;
  return sections(
    headText(page, explanation),
    [
      ...labelled(page, 'Reason', problem === undefined ? [] : [formatCause(Date.parse(at), problem)]),
      ...labelled(page, 'Meaning', meaning === undefined ? [] : [meaning]),
      ...labelled(page, 'Cluster', [`${cluster.name} in namespace ${cluster.namespace}`]),
      ...labelled(page, 'Secret', [secretName ?? 'not delivered']),
      ...labelled(page, 'Prefixes', [formatGrants(grants)]),
    ],
    actionsText(page, explanation),
    problem === undefined ? ['No action is needed.'] : labelled(page, 'Docs', [USERS_PAGE]),
  );
};
