/** One cluster: first how it is and what a person can do, then the details. All of it is what the commands of this program answer. */
import { html, nothing, type TemplateResult } from 'lit-html';
import { bytes } from '../../../../api/bytes.ts';
import { WATCH } from '../../../advice/actions.ts';
import { splitMessage } from '../../../cluster/message.ts';
import type { MemberStatus } from '../../../cluster/status.ts';
import { changeWords, forHowLong, inFull, wordOf } from '../../../cluster/status-text.ts';
import { ago, distance, duration, withDistances } from '../../../util/terminal.ts';
import { isGood, type SnapshotInfo } from '../../snapshot/model.ts';
import { PHASE_WORDS, proofWords } from '../../snapshot/text.ts';
import type { Entry } from '../../timeline/model.ts';
import type { DiskTime, MemberMeasures } from '../metrics.ts';
import type { ClusterPage } from '../model.ts';
import { databaseSection } from './database.ts';
import { command, commands, mark, notShownSection, type Shown, section, stateMark, table } from './parts.ts';

const NONE = '–';

const becauseSection = ({ explanation, status: { change } }: ClusterPage, now: number): Shown => {
  const { waitsFor, meaning, actions, keptBy, pages, remarks, troubles } = explanation;
  const said = waitsFor?.message ?? '';
  const untold = troubles.filter(({ message }) => !said.includes(message));
  const helpful = actions.filter(({ purpose }) => purpose !== WATCH);
  if (waitsFor === undefined && change === undefined && [...actions, ...remarks, ...untold].length === 0)
    return nothing;
  return html`<section class="because">
    ${
      waitsFor === undefined
        ? nothing
        : html`<h2>${waitsFor.reason}${forHowLong(now, waitsFor.since)}</h2>
            ${splitMessage(said).facts.map((fact) => html`<p>${withDistances(now, fact)}</p>`)}`
    }
    ${untold.map((one) => html`<p><strong>${one.member}</strong> ${inFull(now, one)}</p>`)}
    ${remarks.map((one) => html`<p><strong>Note</strong> ${inFull(now, one)}</p>`)}
    ${change === undefined ? nothing : html`<p class="quiet">Under way: ${changeWords(change, now)}</p>`}
    ${meaning === undefined ? nothing : html`<p class="quiet">${meaning}</p>`}
    ${helpful.length === 0 ? nothing : html`<h3>What you can do</h3>${commands(helpful)}`}
    ${helpful.length === actions.length ? nothing : html`<p class="note">This should pass by itself.</p>`}
    ${
      keptBy === undefined || !actions.some(({ command: text }) => text.includes(' edit '))
        ? nothing
        : html`<p class="note">${keptBy} manages this claim: change it in Git, since an edit in the cluster would be undone.</p>`
    }
    ${lastResort(explanation)}
    ${pages.length === 0 ? nothing : html`<p class="quiet note">More about it: ${pages.join(', ')}</p>`}
  </section>`;
};

/** Ways to go on that give data up. Nothing shows them unless a person asks for it. */
const lastResort = ({ consents, unheard }: ClusterPage['explanation']): Shown =>
  consents.length === 0
    ? nothing
    : html`<details>
        <summary>The last resort, which gives data up</summary>
        <p>Read docs/runbooks/quorum-loss.md first.</p>
        ${unheard.length === 0 ? nothing : html`<p>Wait first: ${unheard.join(' and ')} may have more data than the snapshot. It runs, and does not answer now.</p>`}
        ${consents.map(({ says, line }) => html`<p>${says}</p>${command(line)}`)}
      </details>`;

const timeOf = (time: DiskTime | undefined): Shown => {
  if (time === undefined) return NONE;
  const { ms, isLonger, isSlow } = time;
  const text = `${isLonger ? '>' : '≤'} ${Math.round(ms)} ms`;
  return isSlow ? mark('warn', `${text}, slow`) : text;
};

const stateOf = (member: MemberStatus): TemplateResult =>
  member.serving
    ? mark(member.problem === undefined ? 'good' : 'warn', 'serving')
    : mark(member.problem === undefined ? 'warn' : 'bad', wordOf(member));

const memberRow = (member: MemberStatus, measures: MemberMeasures | undefined): Shown[] => [
  html`<strong>${member.name}</strong>`,
  member.role === 'None' ? NONE : member.role.toLowerCase(),
  stateOf(member),
  member.node ?? NONE,
  measures?.behind === undefined ? NONE : measures.behind.toLocaleString('en'),
  timeOf(measures?.logSync),
  timeOf(measures?.commit),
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
            { title: 'Entries behind', isNumber: true },
            { title: 'Log on disk', isNumber: true },
            { title: 'Data on disk', isNumber: true },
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
          : html`<p class="quiet note">“On disk” is the time that 99 in 100 writes of the last five minutes needed at most.</p>`,
      );

const tookOf = ({ at, until }: Entry): Shown => {
  const ms = until === undefined ? 0 : Date.parse(until) - Date.parse(at);
  return ms < 1_000 ? nothing : html` <span class="quiet">took ${duration(ms)}</span>`;
};

const timeline = (entries: readonly Entry[]): TemplateResult => html`
  <ol class="timeline">
    ${entries.map(
      (one) => html`<li>
        <time datetime=${one.at}>${one.at.slice(0, 19).replace('T', ' ')}</time>
        <div>
          <p>${one.isTrouble ? mark('warn', one.what) : html`<strong>${one.what}</strong>`}${tookOf(one)}</p>
          ${one.why === undefined ? nothing : html`<p class="quiet">${one.why}</p>`}
        </div>
      </li>`,
    )}
  </ol>
`;

/** More would push the rest of the page away. */
const AT_ONCE = 8;

const timelineSection = ({ timeline: { entries } }: ClusterPage): Shown => {
  const newestFirst = entries.toReversed();
  const older = newestFirst.slice(AT_ONCE);
  return section(
    'What happened',
    entries.length === 0 ? html`<p>Nothing is known.</p>` : timeline(newestFirst.slice(0, AT_ONCE)),
    older.length === 0 ? nothing : html`<details><summary>${older.length} older</summary>${timeline(older)}</details>`,
    html`<p class="quiet note">Times are in UTC. Kubernetes forgets events after an hour. Snapshots, restores and recoveries stay longer.</p>`,
  );
};

const snapshotRow = (one: SnapshotInfo, now: number): Shown[] => [
  html`<strong>${one.name}</strong>`,
  mark(isGood(one) ? 'good' : one.phase === 'Failed' ? 'bad' : 'warn', PHASE_WORDS[one.phase]),
  ago(now, one.takenAt) ?? NONE,
  one.sizeBytes === undefined ? NONE : bytes(one.sizeBytes),
  one.revision ?? NONE,
  proofWords(one, now),
];

const NEWEST = 5;

const backupsSection = ({ snapshots, backupActions, status: { backup } }: ClusterPage, now: number): Shown => {
  if (snapshots === undefined) return nothing;
  const columns = [
    { title: 'Snapshot' },
    { title: 'State' },
    { title: 'Taken' },
    { title: 'Size', isNumber: true },
    { title: 'Revision', isNumber: true },
    { title: 'Proof' },
  ];
  const rows = snapshots.items.map((one) => snapshotRow(one, now));
  const older = rows.slice(NEWEST);
  return section(
    'Backups',
    rows.length === 0 ? html`<p>There is no snapshot.</p>` : table('Snapshots', columns, rows.slice(0, NEWEST)),
    older.length === 0
      ? nothing
      : html`<details><summary>${older.length} older</summary>${table('Older snapshots', columns, older)}</details>`,
    backup?.problem === undefined ? nothing : html`<p>${mark('warn', inFull(now, backup.problem))}</p>`,
    backupActions.length === 0 ? nothing : commands(backupActions),
  );
};

const certificatesSection = ({ certificates }: ClusterPage, now: number): Shown => {
  const { items, firstEndsAt, problem, notShown } = certificates;
  if (items.length === 0 && notShown.length > 0) return nothing;
  return section(
    'Certificates',
    items.length === 0
      ? html`<p>It uses none: clients and members connect without TLS.</p>`
      : table(
          'Certificates',
          [{ title: 'Secret' }, { title: 'Ends' }, { title: 'Renewed by' }, { title: 'Renewal' }, { title: 'Purpose' }],
          items.map((one) => [
            html`<strong>${one.secret}</strong>`,
            one.endsAt === undefined
              ? NONE
              : Date.parse(one.endsAt) <= now
                ? mark('bad', distance(now, one.endsAt))
                : distance(now, one.endsAt),
            one.renewedBy,
            one.renewedAt === undefined ? NONE : distance(now, one.renewedAt),
            one.problem === undefined ? one.purpose : mark('bad', inFull(now, one.problem)),
          ]),
        ),
    firstEndsAt === undefined
      ? nothing
      : html`<p class="quiet note">The first certificate that the members use now ends ${distance(now, firstEndsAt)}.</p>`,
    problem === undefined ? nothing : html`<p>${mark('bad', inFull(now, problem))}</p>`,
  );
};

const policiesSection = ({ status: { policies } }: ClusterPage, now: number): Shown => {
  if (policies === undefined || (policies.matched.length === 0 && policies.problem === undefined)) return nothing;
  const { matched, problem } = policies;
  return section(
    'Policies',
    problem === undefined
      ? html`<p>${mark('good', `kept: ${matched.join(', ')}`)}</p>`
      : html`<p>${mark('warn', inFull(now, problem))}</p>`,
  );
};

const factsOf = ({ status }: ClusterPage): string => {
  const { namespace, version, wantedVersion, clusterID } = status;
  const wanted = wantedVersion === undefined || wantedVersion === version ? '' : `, ${wantedVersion} is wanted`;
  return [
    `namespace ${namespace}`,
    `etcd ${version ?? 'of unknown version'}${wanted}`,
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
      <p class="quiet">${factsOf(page)}</p>
      <p class="sentence" role="status">${stateMark(status.state)} ${status.sentence}</p>
      ${explanation.runtimeProblem === undefined ? nothing : html`<p>${mark('bad', explanation.runtimeProblem)}</p>`}
    </header>
    ${becauseSection(page, now)} ${membersSection(page)} ${databaseSection(page)} ${timelineSection(page)}
    ${backupsSection(page, now)} ${certificatesSection(page, now)} ${policiesSection(page, now)} ${notShownSection(page.notShown)}
  `;
};
