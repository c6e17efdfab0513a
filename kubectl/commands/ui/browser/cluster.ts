/** One cluster's page: its state and the suggested actions first, then the details. */

import { html, nothing, type TemplateResult } from 'lit-html';
import { etcdUserName } from '../../../../api/users.ts';
import { formatBytes } from '../../../../api/util/bytes.ts';
import { pluralize } from '../../../../api/util/pluralize.ts';
import type { Cause } from '../../../cluster/health.ts';
import { splitMessage } from '../../../cluster/message.ts';
import type { MemberStatus } from '../../../cluster/status.ts';
import {
  formatChange,
  formatConditionAge,
  memberLabel,
  memberStateLabel,
  placementSummary,
} from '../../../cluster/status-text.ts';
import { formatGrants, MAX_LISTED_USERS, summarizeUsers } from '../../../cluster/users.ts';
import { ago, duration, formatRelative, withRelativeTimes } from '../../../util/terminal.ts';
import { isUsable, type SnapshotInfo } from '../../snapshot/model.ts';
import { formatProof, PHASE_LABELS } from '../../snapshot/text.ts';
import type { PageEvent } from '../events.ts';
import type { DiskLatency, MemberMetrics } from '../metrics.ts';
import type { ClusterPage } from '../model.ts';
import { formatTimestamps, reasonTitle } from '../words.ts';
import { archiveSection } from './archive.ts';
import {
  clusterStateLabel,
  command,
  commands,
  notShownSection,
  type Renderable,
  section,
  statusLabel,
  table,
  withDocLinks,
} from './components.ts';
import { databaseSection } from './database.ts';

const NO_VALUE = '–';

const formatMessage = (message: string, now: number): string => formatTimestamps(withRelativeTimes(now, message));

const formatCause = (cause: Cause, now: number): string =>
  `${reasonTitle(cause.reason)}${formatConditionAge(now, cause)}: ${formatMessage(cause.message, now)}`;

const diagnosisSection = (
  { explanation, editRevertedBy, status: { change } }: ClusterPage,
  now: number,
): Renderable => {
  const { waitsFor, meaning, actions, pages, remarks, troubles } = explanation;
  const headline = waitsFor?.message ?? '';
  const otherProblems = troubles.filter(({ message }) => !headline.includes(message));
  const fixes = actions.filter(({ id }) => id !== 'wait');
  if (waitsFor === undefined && change === undefined && [...actions, ...remarks, ...otherProblems].length === 0)
    return nothing;
  return html`<section class="diagnosis">
    ${
      waitsFor === undefined
        ? nothing
        : html`<h2>${reasonTitle(waitsFor.reason)}${formatConditionAge(now, waitsFor)} <code class="tag">${waitsFor.reason}</code></h2>
            ${splitMessage(headline).facts.map((fact) => html`<p>${formatMessage(fact, now)}</p>`)}`
    }
    ${otherProblems.map((problem) => html`<p><strong>${problem.member}</strong> ${formatCause(problem, now)}</p>`)}
    ${remarks.map((remark) => html`<p><strong>Note</strong> ${formatCause(remark, now)}</p>`)}
    ${change === undefined ? nothing : html`<p class="quiet">In progress: ${formatChange({ ...change, kind: reasonTitle(change.kind) }, now)}</p>`}
    ${meaning === undefined ? nothing : html`<p class="quiet">${withDocLinks(meaning)}</p>`}
    ${fixes.length === 0 ? nothing : html`<h3>Suggested actions</h3>${commands(fixes)}`}
    ${actions[0]?.id !== 'wait' || explanation.needsUser === true ? nothing : html`<p class="note">This ${fixes.length === 0 ? 'should' : 'may still'} resolve without intervention.</p>`}
    ${
      editRevertedBy === undefined
        ? nothing
        : html`<p class="note">${editRevertedBy} manages this EtcdCluster and would revert a direct edit, so change the manifest that it works from.</p>`
    }
    ${lastResort(explanation)}
    ${pages.length === 0 ? nothing : html`<p class="quiet note">Documentation: ${withDocLinks(pages.join(', '))}</p>`}
  </section>`;
};

/** Recovery options that lose data. They stay collapsed until the user opens them. */
const lastResort = ({ consents, unheard }: ClusterPage['explanation']): Renderable =>
  consents.length === 0
    ? nothing
    : html`<details>
        <summary>Last resort: recover with data loss</summary>
        <p>${withDocLinks('Read docs/runbooks/quorum-loss.md first.')}</p>
        ${
          unheard.length === 0
            ? nothing
            : html`<p>Wait before you recover: ${unheard.join(' and ')} ${unheard.length === 1 ? 'is' : 'are'} running but not responding, and may have newer data than the backup.</p>`
        }
        ${consents.map(({ says, line }) => html`<p>${says}</p>${command(line)}`)}
      </details>`;

const latencyCell = (time: DiskLatency | undefined): Renderable => {
  if (time === undefined) return NO_VALUE;
  const { ms, isLonger, isSlow } = time;
  const text = `${isLonger ? '>' : '≤'} ${Math.round(ms)} ms`;
  return isSlow ? statusLabel('warn', `${text}, slow`) : text;
};

const memberState = (member: MemberStatus): TemplateResult =>
  member.serving
    ? statusLabel(member.problem === undefined ? 'good' : 'warn', 'serving')
    : statusLabel(member.problem === undefined ? 'warn' : 'bad', memberStateLabel(member));

const memberRow = (member: MemberStatus, measures: MemberMetrics | undefined): Renderable[] => [
  html`<strong>${memberLabel(member)}</strong>`,
  member.role === 'None' ? NO_VALUE : member.role.toLowerCase(),
  memberState(member),
  member.version ?? NO_VALUE,
  member.node ?? NO_VALUE,
  measures?.behind === undefined ? NO_VALUE : measures.behind.toLocaleString('en'),
  latencyCell(measures?.logSync),
  latencyCell(measures?.commit),
];

const placementNote = (summary: string | undefined): Renderable =>
  summary === undefined ? nothing : html`<p class="quiet note">Placement: ${summary}.</p>`;

const membersSection = ({ status, status: { members }, measures }: ClusterPage): Renderable =>
  members === undefined || members.length === 0
    ? nothing
    : section(
        'Members',
        table(
          'Members',
          [
            { title: 'Member' },
            { title: 'Role' },
            { title: 'State' },
            { title: 'Version' },
            { title: 'Node' },
            { title: 'Apply lag', isNumber: true },
            { title: 'WAL fsync', isNumber: true },
            { title: 'Backend commit', isNumber: true },
          ],
          members.map((member) =>
            memberRow(
              member,
              measures.find(({ pod }) => pod === member.pod),
            ),
          ),
        ),
        placementNote(placementSummary(status)),
        measures.length === 0
          ? nothing
          : html`<p class="quiet note">Apply lag counts committed Raft entries that a member has not applied yet. Disk latencies are the 99th percentile over up to five minutes.</p>`,
      );

const eventDuration = ({ reason, durationMs }: PageEvent): Renderable =>
  durationMs === undefined
    ? nothing
    : html` <span class="quiet">${reason === undefined ? 'took' : 'repeated over'} ${duration(durationMs)}</span>`;

const eventList = (events: readonly PageEvent[]): TemplateResult => html`
  <ol class="timeline">
    ${events.map(
      (event) => html`<li>
        <time datetime=${event.at}>${event.at.slice(0, 19).replace('T', ' ')}</time>
        <div>
          <p title=${event.reason ?? nothing}>${event.isWarning ? statusLabel('warn', event.title) : html`<strong>${event.title}</strong>`}${eventDuration(event)}</p>
          ${event.detail === undefined ? nothing : html`<p class="quiet">${event.detail}</p>`}
        </div>
      </li>`,
    )}
  </ol>
`;

const VISIBLE_EVENTS = 6;

const timelineSection = ({ timeline }: ClusterPage): Renderable => {
  const older = timeline.slice(VISIBLE_EVENTS);
  return section(
    'Timeline',
    timeline.length === 0 ? html`<p>No events found.</p>` : eventList(timeline.slice(0, VISIBLE_EVENTS)),
    older.length === 0
      ? nothing
      : html`<details><summary>${pluralize(older.length, 'older event')}</summary>${eventList(older)}</details>`,
    html`<p class="quiet note">Times are in UTC. Kubernetes events expire after an hour; snapshots, restores and recoveries are listed for longer.</p>`,
  );
};

const snapshotRow = (snapshot: SnapshotInfo, now: number): Renderable[] => [
  html`<strong>${snapshot.name}</strong>`,
  statusLabel(
    isUsable(snapshot) ? 'good' : snapshot.phase === 'Failed' ? 'bad' : 'warn',
    snapshot.phase === 'Failed' && snapshot.problem ? formatCause(snapshot.problem, now) : PHASE_LABELS[snapshot.phase],
  ),
  ago(now, snapshot.takenAt) ?? NO_VALUE,
  snapshot.sizeBytes === undefined ? NO_VALUE : formatBytes(snapshot.sizeBytes),
  snapshot.revision ?? NO_VALUE,
  formatProof(snapshot, now),
];

const VISIBLE_SNAPSHOTS = 5;

const backupsSection = ({ snapshots, backupActions, status: { backup } }: ClusterPage, now: number): Renderable => {
  if (snapshots === undefined) return nothing;
  const columns = [
    { title: 'Snapshot' },
    { title: 'State' },
    { title: 'Taken' },
    { title: 'Size', isNumber: true },
    { title: 'Revision', isNumber: true },
    { title: 'Restore test' },
  ];
  const rows = snapshots.items.map((snapshot) => snapshotRow(snapshot, now));
  const older = rows.slice(VISIBLE_SNAPSHOTS);
  return section(
    'Backups',
    rows.length === 0 ? html`<p>No snapshots.</p>` : table('Snapshots', columns, rows.slice(0, VISIBLE_SNAPSHOTS)),
    older.length === 0
      ? nothing
      : html`<details><summary>${pluralize(older.length, 'older snapshot')}</summary>${table('Older snapshots', columns, older)}</details>`,
    backup?.problem === undefined ? nothing : html`<p>${statusLabel('warn', formatCause(backup.problem, now))}</p>`,
    backupActions.length === 0 ? nothing : commands(backupActions),
  );
};

const certificatesSection = ({ certificates }: ClusterPage, now: number): Renderable => {
  const { items, firstEndsAt, problem, notShown } = certificates;
  if (items.length === 0 && notShown.length > 0) return nothing;
  return section(
    'Certificates',
    items.length === 0
      ? html`<p>None. Client and peer traffic is not encrypted.</p>`
      : table(
          'Certificates',
          [
            { title: 'Secret' },
            { title: 'Expires' },
            { title: 'Renewed by' },
            { title: 'Renewal' },
            { title: 'Purpose' },
          ],
          items.map((certificate) => [
            html`<strong>${certificate.secret}</strong>`,
            certificate.endsAt === undefined
              ? NO_VALUE
              : Date.parse(certificate.endsAt) <= now
                ? statusLabel('bad', formatRelative(now, certificate.endsAt))
                : formatRelative(now, certificate.endsAt),
            certificate.renewedBy,
            certificate.renewedAt === undefined ? NO_VALUE : formatRelative(now, certificate.renewedAt),
            certificate.problem === undefined
              ? certificate.purpose
              : statusLabel('bad', formatCause(certificate.problem, now)),
          ]),
        ),
    firstEndsAt === undefined
      ? nothing
      : html`<p class="quiet note">Earliest expiry among the certificates in use: ${formatRelative(now, firstEndsAt)}.</p>`,
    problem === undefined ? nothing : html`<p>${statusLabel('bad', formatCause(problem, now))}</p>`,
  );
};

const usersSection = ({ status: { users } }: ClusterPage, now: number): Renderable => {
  if (users === undefined) return nothing;
  const listed = users.slice(0, MAX_LISTED_USERS);
  return section(
    'Users',
    html`<p>${summarizeUsers(users)}</p>`,
    table(
      'Users',
      [{ title: 'User' }, { title: 'Login' }, { title: 'Secret' }, { title: 'Prefixes' }, { title: 'State' }],
      listed.map((user) => [
        html`<strong>${etcdUserName(user)}</strong>`,
        user.login,
        user.secretName ?? NO_VALUE,
        formatGrants(user.grants),
        user.problem === undefined
          ? statusLabel('good', 'Ready')
          : statusLabel(user.ready ? 'warn' : 'bad', formatCause(user.problem, now)),
      ]),
    ),
    users.length > listed.length ? html`<p class="quiet note">And ${users.length - listed.length} more.</p>` : nothing,
  );
};

const policiesSection = ({ status: { policies } }: ClusterPage, now: number): Renderable => {
  if (policies === undefined || (policies.matched.length === 0 && policies.problem === undefined)) return nothing;
  const { matched, problem } = policies;
  return section(
    'Policies',
    problem === undefined
      ? html`<p>${statusLabel('good', `Compliant with ${matched.join(', ')}`)}</p>`
      : html`<p>${statusLabel('warn', formatCause(problem, now))}</p>`,
  );
};

const subtitle = ({ status }: ClusterPage): string => {
  const { namespace, version, wantedVersion, clusterID } = status;
  const desired = wantedVersion === undefined || wantedVersion === version ? '' : ` (desired: ${wantedVersion})`;
  return [
    `namespace ${namespace}`,
    `etcd ${version ?? 'version unknown'}${desired}`,
    ...(clusterID === undefined ? [] : [`cluster ID ${clusterID}`]),
  ].join(' · ');
};

export const clusterView = (page: ClusterPage, home: string): TemplateResult => {
  const { status, explanation } = page;
  const now = Date.parse(status.at);
  return html`
    <header>
      <nav><a href=${home}>All clusters</a></nav>
      <h1 tabindex="-1">${status.name}</h1>
      <p class="quiet">${subtitle(page)}</p>
      <p class="sentence" role="status">${clusterStateLabel(page.displayState)} ${status.sentence}</p>
      ${explanation.runtimeProblem === undefined ? nothing : html`<p>${statusLabel('bad', explanation.runtimeProblem)}</p>`}
    </header>
    ${diagnosisSection(page, now)} ${membersSection(page)} ${databaseSection(page, now)} ${timelineSection(page)}
    ${backupsSection(page, now)} ${archiveSection(page, now)} ${certificatesSection(page, now)} ${usersSection(page, now)}
    ${policiesSection(page, now)} ${notShownSection(page.notShown)}
  `;
};
