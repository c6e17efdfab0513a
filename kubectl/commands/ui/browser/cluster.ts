/** One cluster's page: its state and the suggested actions first, then the details. */
import { html, nothing, type TemplateResult } from 'lit-html';
import { bytes } from '../../../../api/bytes.ts';
import { WATCH } from '../../../advice/actions.ts';
import type { Cause } from '../../../cluster/health.ts';
import { splitMessage } from '../../../cluster/message.ts';
import type { MemberStatus } from '../../../cluster/status.ts';
import { changeWords, forHowLong, wordOf } from '../../../cluster/status-text.ts';
import { ago, distance, duration, withDistances } from '../../../util/terminal.ts';
import { isGood, type SnapshotInfo } from '../../snapshot/model.ts';
import { PHASE_WORDS, proofWords } from '../../snapshot/text.ts';
import type { PageEvent } from '../events.ts';
import type { DiskTime, MemberMeasures } from '../metrics.ts';
import type { ClusterPage } from '../model.ts';
import { formatTimestamps, pluralize, reasonTitle } from '../words.ts';
import { databaseSection } from './database.ts';
import {
  command,
  commands,
  mark,
  notShownSection,
  type Shown,
  section,
  stateMark,
  table,
  withDocLinks,
} from './parts.ts';

const NO_VALUE = '–';

const formatMessage = (message: string, now: number): string => formatTimestamps(withDistances(now, message));

const formatCause = ({ reason, message, since }: Cause, now: number): string =>
  `${reasonTitle(reason)}${forHowLong(now, since)}: ${formatMessage(message, now)}`;

const diagnosisSection = ({ explanation, editRevertedBy, status: { change } }: ClusterPage, now: number): Shown => {
  const { waitsFor, meaning, actions, pages, remarks, troubles } = explanation;
  const headline = waitsFor?.message ?? '';
  const otherProblems = troubles.filter(({ message }) => !headline.includes(message));
  const fixes = actions.filter(({ purpose }) => purpose !== WATCH);
  if (waitsFor === undefined && change === undefined && [...actions, ...remarks, ...otherProblems].length === 0)
    return nothing;
  return html`<section class="diagnosis">
    ${
      waitsFor === undefined
        ? nothing
        : html`<h2>${reasonTitle(waitsFor.reason)}${forHowLong(now, waitsFor.since)} <code class="tag">${waitsFor.reason}</code></h2>
            ${splitMessage(headline).facts.map((fact) => html`<p>${formatMessage(fact, now)}</p>`)}`
    }
    ${otherProblems.map((problem) => html`<p><strong>${problem.member}</strong> ${formatCause(problem, now)}</p>`)}
    ${remarks.map((remark) => html`<p><strong>Note</strong> ${formatCause(remark, now)}</p>`)}
    ${change === undefined ? nothing : html`<p class="quiet">In progress: ${changeWords({ ...change, kind: reasonTitle(change.kind) }, now)}</p>`}
    ${meaning === undefined ? nothing : html`<p class="quiet">${withDocLinks(meaning)}</p>`}
    ${fixes.length === 0 ? nothing : html`<h3>Suggested actions</h3>${commands(fixes)}`}
    ${fixes.length === actions.length ? nothing : html`<p class="note">This should resolve without intervention.</p>`}
    ${
      editRevertedBy === undefined
        ? nothing
        : html`<p class="note">${editRevertedBy} manages this EtcdCluster and would revert a direct edit, so make the change in Git.</p>`
    }
    ${lastResort(explanation)}
    ${pages.length === 0 ? nothing : html`<p class="quiet note">Documentation: ${withDocLinks(pages.join(', '))}</p>`}
  </section>`;
};

/** Recovery options that lose data. They stay collapsed until the user opens them. */
const lastResort = ({ consents, unheard }: ClusterPage['explanation']): Shown =>
  consents.length === 0
    ? nothing
    : html`<details>
        <summary>Last resort: recover with data loss</summary>
        <p>${withDocLinks('Read docs/runbooks/quorum-loss.md first.')}</p>
        ${
          unheard.length === 0
            ? nothing
            : html`<p>Wait before you recover: ${unheard.join(' and ')} ${unheard.length === 1 ? 'is' : 'are'} running but not responding, and may have newer data than the snapshot.</p>`
        }
        ${consents.map(({ says, line }) => html`<p>${says}</p>${command(line)}`)}
      </details>`;

const latencyCell = (time: DiskTime | undefined): Shown => {
  if (time === undefined) return NO_VALUE;
  const { ms, isLonger, isSlow } = time;
  const text = `${isLonger ? '>' : '≤'} ${Math.round(ms)} ms`;
  return isSlow ? mark('warn', `${text}, slow`) : text;
};

const memberState = (member: MemberStatus): TemplateResult =>
  member.serving
    ? mark(member.problem === undefined ? 'good' : 'warn', 'serving')
    : mark(member.problem === undefined ? 'warn' : 'bad', wordOf(member));

const memberRow = (member: MemberStatus, measures: MemberMeasures | undefined): Shown[] => [
  html`<strong>${member.name}</strong>`,
  member.role === 'None' ? NO_VALUE : member.role.toLowerCase(),
  memberState(member),
  member.node ?? NO_VALUE,
  measures?.behind === undefined ? NO_VALUE : measures.behind.toLocaleString('en'),
  latencyCell(measures?.logSync),
  latencyCell(measures?.commit),
];

const membersSection = ({ status: { members }, measures }: ClusterPage): Shown =>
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
        measures.length === 0
          ? nothing
          : html`<p class="quiet note">Apply lag counts committed Raft entries that a member has not applied yet. Disk latencies are the 99th percentile over up to five minutes.</p>`,
      );

const eventDuration = ({ reason, durationMs }: PageEvent): Shown =>
  durationMs === undefined
    ? nothing
    : html` <span class="quiet">${reason === undefined ? 'took' : 'repeated over'} ${duration(durationMs)}</span>`;

const eventList = (events: readonly PageEvent[]): TemplateResult => html`
  <ol class="timeline">
    ${events.map(
      (event) => html`<li>
        <time datetime=${event.at}>${event.at.slice(0, 19).replace('T', ' ')}</time>
        <div>
          <p title=${event.reason ?? nothing}>${event.isWarning ? mark('warn', event.title) : html`<strong>${event.title}</strong>`}${eventDuration(event)}</p>
          ${event.detail === undefined ? nothing : html`<p class="quiet">${event.detail}</p>`}
        </div>
      </li>`,
    )}
  </ol>
`;

const VISIBLE_EVENTS = 6;

const timelineSection = ({ timeline }: ClusterPage): Shown => {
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

const snapshotRow = (one: SnapshotInfo, now: number): Shown[] => [
  html`<strong>${one.name}</strong>`,
  mark(isGood(one) ? 'good' : one.phase === 'Failed' ? 'bad' : 'warn', PHASE_WORDS[one.phase]),
  ago(now, one.takenAt) ?? NO_VALUE,
  one.sizeBytes === undefined ? NO_VALUE : bytes(one.sizeBytes),
  one.revision ?? NO_VALUE,
  proofWords(one, now),
];

const VISIBLE_SNAPSHOTS = 5;

const backupsSection = ({ snapshots, backupActions, status: { backup } }: ClusterPage, now: number): Shown => {
  if (snapshots === undefined) return nothing;
  const columns = [
    { title: 'Snapshot' },
    { title: 'State' },
    { title: 'Taken' },
    { title: 'Size', isNumber: true },
    { title: 'Revision', isNumber: true },
    { title: 'Restore test' },
  ];
  const rows = snapshots.items.map((one) => snapshotRow(one, now));
  const older = rows.slice(VISIBLE_SNAPSHOTS);
  return section(
    'Backups',
    rows.length === 0 ? html`<p>No snapshots.</p>` : table('Snapshots', columns, rows.slice(0, VISIBLE_SNAPSHOTS)),
    older.length === 0
      ? nothing
      : html`<details><summary>${pluralize(older.length, 'older snapshot')}</summary>${table('Older snapshots', columns, older)}</details>`,
    backup?.problem === undefined ? nothing : html`<p>${mark('warn', formatCause(backup.problem, now))}</p>`,
    backupActions.length === 0 ? nothing : commands(backupActions),
  );
};

const certificatesSection = ({ certificates }: ClusterPage, now: number): Shown => {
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
          items.map((one) => [
            html`<strong>${one.secret}</strong>`,
            one.endsAt === undefined
              ? NO_VALUE
              : Date.parse(one.endsAt) <= now
                ? mark('bad', distance(now, one.endsAt))
                : distance(now, one.endsAt),
            one.renewedBy,
            one.renewedAt === undefined ? NO_VALUE : distance(now, one.renewedAt),
            one.problem === undefined ? one.purpose : mark('bad', formatCause(one.problem, now)),
          ]),
        ),
    firstEndsAt === undefined
      ? nothing
      : html`<p class="quiet note">Earliest expiry among the certificates in use: ${distance(now, firstEndsAt)}.</p>`,
    problem === undefined ? nothing : html`<p>${mark('bad', formatCause(problem, now))}</p>`,
  );
};

const policiesSection = ({ status: { policies } }: ClusterPage, now: number): Shown => {
  if (policies === undefined || (policies.matched.length === 0 && policies.problem === undefined)) return nothing;
  const { matched, problem } = policies;
  return section(
    'Policies',
    problem === undefined
      ? html`<p>${mark('good', `Compliant with ${matched.join(', ')}`)}</p>`
      : html`<p>${mark('warn', formatCause(problem, now))}</p>`,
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
      <p class="sentence" role="status">${stateMark(page.displayState)} ${status.sentence}</p>
      ${explanation.runtimeProblem === undefined ? nothing : html`<p>${mark('bad', explanation.runtimeProblem)}</p>`}
    </header>
    ${diagnosisSection(page, now)} ${membersSection(page)} ${databaseSection(page, now)} ${timelineSection(page)}
    ${backupsSection(page, now)} ${certificatesSection(page, now)} ${policiesSection(page, now)} ${notShownSection(page.notShown)}
  `;
};
