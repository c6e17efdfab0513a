/** Formats the output of `status`: a one-sentence summary, then the reason, then the details. */

import type { Reason } from '../../api/reasons.ts';
import { etcdUserName } from '../../api/users.ts';
import {
  ago,
  type Cell,
  colourize,
  labelled,
  type Page,
  sections,
  since,
  type Tone,
  table,
  withRelativeTimes,
  wrap,
} from '../util/terminal.ts';
import { ARCHIVING_SUSPENDED } from './archive.ts';
import { archiveText } from './archive-text.ts';
import { formatRetention, type KeptVolume } from './deleted.ts';
import { type Cause, isAllWell, type State, unmentionedWarnings } from './health.ts';
import { splitMessage } from './message.ts';
import type { NotShown } from './observed.ts';
import type { ClusterOverview, ClusterStatusList } from './overview.ts';
import { countRisks, describeProtection } from './risks.ts';
import type { Change, ClusterStatus, MemberStatus } from './status.ts';
import { formatGrants, MAX_LISTED_USERS, summarizeUsers, type UserStatus } from './users.ts';

export const TONES: Readonly<Record<State, Tone>> = {
  Healthy: 'good',
  Paused: 'dim',
  Suspended: 'warn',
  Deleting: 'dim',
  Changing: 'warn',
  Unknown: 'warn',
  Degraded: 'warn',
  NeedsAction: 'bad',
  NotServing: 'bad',
};

export const STATE_LABELS: Readonly<Record<State, string>> = {
  Healthy: 'healthy',
  Paused: 'paused',
  Suspended: 'suspended',
  Deleting: 'deleting',
  Changing: 'changing',
  Unknown: 'unknown',
  Degraded: 'degraded',
  NeedsAction: 'needs action',
  NotServing: 'not serving',
};

/** Formats a cause as one sentence. */
export const formatCause = (now: number, cause: Cause, where = ''): string =>
  `${cause.reason}${formatConditionAge(now, cause)}${where}: ${withRelativeTimes(now, cause.message)}`;

const formatAge = (now: number, time: string | undefined): string | undefined =>
  now - Date.parse(time ?? '') >= 1_000 ? since(now, time) : undefined;

/** Such as ` (Degraded=True for 5 min)`. It names the condition, because the age of the reason is unknown. */
export const formatConditionAge = (now: number, { condition, since: time }: Cause): string => {
  const age = formatAge(now, time);
  return age === undefined || condition === undefined ? '' : ` (${condition} for ${age})`;
};

const formatExpiry = (now: number, time: string): string => {
  const left = since(Date.parse(time), new Date(now).toISOString());
  return Date.parse(time) <= now ? `expired ${since(now, time)} ago` : `expires in ${left}`;
};

/** Lists what could not be read, with one line per missing permission so that the user can request it. */
export const notShownText = (page: Page, notShown: readonly NotShown[]): string[] => {
  const lines = notShown.map(({ what, why }) => `${what}: ${why}`);
  return lines.length === 0 ? [] : labelled(page, 'Not shown', lines, 'dim');
};

/** The recorded phase lags: it is updated only once a new member serves, and shortly after a member stops. */
export const memberStateLabel = ({ phase, pod, survivor }: MemberStatus): string => {
  if (survivor === true) return 'running, no quorum';
  if (phase === 'Voter') return 'not serving';
  return phase === 'Pending' && pod !== undefined ? 'starting' : phase.toLowerCase();
};

export const memberLabel = ({ name, adopted, standIn }: MemberStatus): string =>
  adopted === true ? `${name} (adopted)` : standIn === true ? `${name} (stand-in)` : name;

/** A risk is shown as a remark instead. The condition assumes that all voters work, so it is omitted while one is down. */
export const placementSummary = ({ placement, state }: ClusterStatus): string | undefined =>
  placement?.healthy === true && (state === 'Healthy' || state === 'Suspended') ? placement.message : undefined;

const memberStateCell = (member: MemberStatus): Cell =>
  member.serving
    ? { text: 'serving', tone: member.problem === undefined ? 'good' : 'warn' }
    : { text: memberStateLabel(member), tone: member.problem === undefined ? 'warn' : 'bad' };

const membersText = (page: Page, { members }: ClusterStatus): string[] => {
  if (members === undefined || members.length === 0) return [];
  const rows = members.map((member): Cell[] => [
    memberLabel(member),
    member.role === 'None' ? '-' : member.role.toLowerCase(),
    member.node ?? '-',
    memberStateCell(member),
    member.version ?? '-',
    member.problem === undefined ? '' : { text: member.problem.reason, tone: 'bad' },
  ]);
  return table(page, ['MEMBER', 'ROLE', 'NODE', 'STATE', 'VERSION', 'PROBLEM'], rows);
};

/** The members' problems in full, except those already printed under the summary. */
const problemsText = (page: Page, status: ClusterStatus, now: number): string[] => {
  const shownMessage = status.waitsFor?.message ?? '';
  return (status.members ?? []).flatMap(({ name, problem }) =>
    problem === undefined || shownMessage.includes(problem.message)
      ? []
      : labelled(page, name, [formatCause(now, problem)]),
  );
};

/** Such as `AddMember demo-2 (joining), for 4 s`. */
export const formatChange = ({ kind, target, step, since: begun }: Change, now: number): string => {
  const what = [kind, ...(target === undefined ? [] : [target]), ...(step === undefined ? [] : [`(${step})`])].join(
    ' ',
  );
  const age = formatAge(now, begun);
  return age === undefined ? what : `${what}, for ${age}`;
};

const changeText = (page: Page, { change }: ClusterStatus, now: number): string[] =>
  change === undefined ? [] : labelled(page, 'Change', [formatChange(change, now)]);

const backupText = (page: Page, { backup, waitsFor }: ClusterStatus, now: number): string[] => {
  if (backup === undefined) return [];
  const { lastSnapshot, lastSuccessfulTime, provenTime, encrypted, problem } = backup;
  const taken = ago(now, lastSuccessfulTime);
  const proven = ago(now, provenTime);
  const last = taken === undefined ? 'no usable snapshot' : `last usable snapshot ${taken}`;
  const name = lastSnapshot === undefined ? '' : ` (${lastSnapshot}${encrypted === true ? ', encrypted' : ''})`;
  const proof =
    taken === undefined ? '' : proven === undefined ? ', no restore test' : `, restore test passed ${proven}`;
  const isAlreadyShown = problem === undefined || problem.message === waitsFor?.message;
  return [
    ...labelled(page, 'Backup', [`${last}${name}${proof}`], taken === undefined ? 'warn' : undefined),
    ...(isAlreadyShown ? [] : labelled(page, '', [formatCause(now, problem)], 'bad')),
  ];
};

const certificatesText = (page: Page, { certificates, waitsFor }: ClusterStatus, now: number): string[] => {
  if (certificates === undefined) return [];
  const { expireAt, problem } = certificates;
  return [
    ...(expireAt === undefined
      ? []
      : labelled(page, 'TLS', [`the earliest certificate ${formatExpiry(now, expireAt)}`])),
    ...(problem === undefined || problem.message === waitsFor?.message
      ? []
      : labelled(page, expireAt === undefined ? 'TLS' : '', [formatCause(now, problem)], 'bad')),
  ];
};

const externalText = (page: Page, { external, waitsFor }: ClusterStatus, now: number): string[] => {
  const { endpoint, problem } = external ?? {};
  return [
    ...(endpoint === undefined ? [] : labelled(page, 'External', [endpoint])),
    ...(problem === undefined || problem.message === waitsFor?.message
      ? []
      : labelled(page, endpoint === undefined ? 'External' : '', [formatCause(now, problem)], 'warn')),
  ];
};

const policiesText = (page: Page, { policies }: ClusterStatus, now: number): string[] => {
  if (policies === undefined) return [];
  const { matched, problem } = policies;
  if (problem !== undefined) return labelled(page, 'Policies', [formatCause(now, problem)], 'warn');
  return matched.length === 0 ? [] : labelled(page, 'Policies', [`compliant with ${matched.join(', ')}`]);
};

const userStateCell = ({ ready, problem }: UserStatus): Cell => {
  if (problem === undefined) return { text: 'ready', tone: 'good' };
  return ready ? { text: `ready (${problem.reason})`, tone: 'warn' } : { text: problem.reason, tone: 'bad' };
};

const usersText = (page: Page, { users }: ClusterStatus): string[] => {
  if (users === undefined) return [];
  const rows = users
    .slice(0, MAX_LISTED_USERS)
    .map((user): Cell[] => [
      etcdUserName(user),
      user.login.toLowerCase(),
      userStateCell(user),
      user.secretName ?? '-',
      formatGrants(user.grants),
    ]);
  return [
    ...labelled(page, 'Users', [summarizeUsers(users)]),
    ...table(page, ['USER', 'LOGIN', 'STATE', 'SECRET', 'PREFIXES'], rows),
    ...(users.length > rows.length ? [`… and ${users.length - rows.length} more; -o json lists all`] : []),
  ];
};

export const headText = (page: Page, { sentence, state }: Pick<ClusterStatus, 'sentence' | 'state'>): string[] =>
  wrap(sentence, page.width).map((line) => colourize(page, TONES[state], line));

/**
 * What the cluster is waiting for. Recovery options are omitted because `explain` prints them separately, with a
 * warning.
 */
export const reasonText = (page: Page, { waitsFor, at }: Pick<ClusterStatus, 'waitsFor' | 'at'>): string[] => {
  if (waitsFor === undefined) return [];
  const now = Date.parse(at);
  const facts = splitMessage(waitsFor.message).facts.map((fact) => withRelativeTimes(now, fact));
  return labelled(page, 'Reason', [`${waitsFor.reason}${formatConditionAge(now, waitsFor)}`, ...facts]);
};

export const remarksText = (page: Page, remarks: readonly Cause[]): string[] =>
  remarks.flatMap(({ reason, message }) => labelled(page, 'Note', [`${reason}: ${message}`], 'warn'));

const versionText = ({ version, wantedVersion, clusterID }: ClusterStatus): string => {
  const wanted = wantedVersion === undefined || wantedVersion === version ? '' : `, desired ${wantedVersion}`;
  return `etcd ${version ?? '(unknown version)'}${wanted}${clusterID === undefined ? '' : `, cluster ID ${clusterID}`}`;
};

/** `explain` is the full `kubectl etcd explain` command line for the user to copy. */
export const statusText = (page: Page, status: ClusterStatus, explain: string): string => {
  const now = Date.parse(status.at);
  const placement = placementSummary(status);
  const losesData = status.remarks.some(({ reason }) => reason === ('Restoring' satisfies Reason));
  const hasUnreadyUser = status.serving !== false && status.users?.some(({ ready }) => !ready) === true;
  const needsNoAction = isAllWell(status) && !losesData && !hasUnreadyUser;
  const problems = [status.backup, status.certificates, status.external, status.policies].map((part) => part?.problem);
  const warnings = unmentionedWarnings(status, [...problems, status.placement, ...status.remarks]);
  return sections(
    headText(page, status),
    reasonText(page, status),
    membersText(page, status),
    [
      ...problemsText(page, status, now),
      ...changeText(page, status, now),
      ...labelled(page, 'Version', [versionText(status)]),
      ...labelled(page, 'Placement', placement === undefined ? [] : [placement]),
      ...backupText(page, status, now),
      ...archiveText(page, status.archive, now),
      ...(status.archiveSuspended === true ? labelled(page, '', [ARCHIVING_SUSPENDED], 'warn') : []),
      ...(status.requires === undefined ? [] : labelled(page, 'Clients', [`need ${status.requires.join(' and ')}`])),
      ...certificatesText(page, status, now),
      ...externalText(page, status, now),
      ...policiesText(page, status, now),
      ...remarksText(page, [...status.remarks, ...warnings]),
    ],
    usersText(page, status),
    notShownText(page, status.notShown),
    needsNoAction ? [] : [`What you can do: ${explain}`],
  );
};

/** The one cause that a list has room for. */
export const listedCause = ({
  waitsFor,
  warnings,
}: Pick<ClusterOverview, 'waitsFor' | 'warnings'>): Cause | undefined => waitsFor ?? warnings?.[0];

/** Omits the recovery options, which need the warnings that `explain` prints. */
export const reasonSummary = (cluster: ClusterOverview): string => {
  const cause = listedCause(cluster);
  return cause === undefined ? '' : `${cause.reason}: ${splitMessage(cause.message).facts.join('; ')}`;
};

/** Lists retained volumes, in case the user is looking for a deleted cluster or for space to free. */
const retainedText = ({ deleted = [], keptVolumes = [], namespace }: ClusterStatusList): string[] => {
  const line = (one: KeptVolume): string =>
    `  ${namespace === undefined ? `${one.namespace}/` : ''}${one.name}, ${formatRetention(one)}`;
  const section = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : ['', title, ...lines];
  return [
    ...section(
      'Deleted, with retained volumes. To resume one, apply the same EtcdCluster again:',
      deleted.map(
        (one) => `${line(one)} (${one.finalSnapshot === undefined ? 'no final snapshot' : 'final snapshot stored'})`,
      ),
    ),
    ...section(
      'PersistentVolumeClaims of former members, which may have data that no other member has:',
      keptVolumes.map(line),
    ),
  ];
};

export const overviewText = (page: Page, list: ClusterStatusList): string =>
  [clustersText(page, list), ...retainedText(list), ...notShownText(page, list.notShown ?? [])].join('\n');

const clustersText = (page: Page, list: ClusterStatusList): string => {
  const { items, namespace } = list;
  if (items.length === 0) {
    const where = namespace === undefined ? 'any namespace' : `namespace ${namespace}`;
    const hint = namespace === undefined ? '' : ' To see all namespaces: kubectl etcd status -A';
    return `No EtcdClusters found in ${where}.${hint}`;
  }
  const isAll = namespace === undefined;
  const rows = items.map((cluster): Cell[] => [
    ...(isAll ? [cluster.namespace] : []),
    cluster.name,
    { text: STATE_LABELS[cluster.state], tone: TONES[cluster.state] },
    cluster.members ?? '-',
    ...describeProtection(cluster, Date.parse(list.at)).map(
      ({ text, isRisk }): Cell => (isRisk ? { text, tone: 'warn' } : text),
    ),
    reasonSummary(cluster),
  ]);
  const head = [
    ...(isAll ? ['NAMESPACE'] : []),
    'CLUSTER',
    'STATE',
    'MEMBERS',
    'VERSION',
    'USED',
    'BACKUP',
    'EXPOSED',
    'REASON',
  ];
  const risks = countRisks(items);
  return [...table(page, head, rows), ...(risks === '' ? [] : ['', `At risk: ${risks}.`])].join('\n');
};
