/** Shared components. lit-html renders every value as text, so cluster data can never become markup. */
import { html, nothing, svg, type TemplateResult } from 'lit-html';
import type { Action } from '../../../advice/actions.ts';
import type { NotShown } from '../../../cluster/observed.ts';
import { TONES } from '../../../cluster/status-text.ts';
import { type DisplayState, stateLabel } from '../list.ts';
import { capitalize, linkDocs } from '../words.ts';

export type Renderable = TemplateResult | typeof nothing | string;
export type Tone = 'good' | 'warn' | 'bad' | 'dim' | 'info';

/** Each tone has its own shape, so that color is never the only signal. */
const SHAPES: Readonly<Record<Tone, TemplateResult>> = {
  good: svg`<circle cx="8" cy="8" r="5.5" />`,
  warn: svg`<path d="M8 2 14.5 13.5H1.5Z" />`,
  bad: svg`<path d="M8 .8 15.2 8 8 15.2.8 8Z" />`,
  info: svg`<path d="M3.5 2 14 8 3.5 14Z" />`,
  dim: svg`<circle cx="8" cy="8" r="4.75" fill="none" stroke="currentColor" stroke-width="1.5" />`,
};

/** A status label with its icon. */
export const statusLabel = (tone: Tone, word: string): TemplateResult =>
  html`<span class="mark ${tone}"><svg viewBox="0 0 16 16" aria-hidden="true">${SHAPES[tone]}</svg>${word}</span>`;

export const clusterStateLabel = (state: DisplayState): TemplateResult => {
  const tone = state === 'Creating' ? 'info' : TONES[state];
  return statusLabel(tone === 'bold' ? 'dim' : tone, stateLabel(state));
};

/** Links the documentation paths in a text. The links open in a new tab, so that the page keeps sampling. */
export const withDocLinks = (text: string): Renderable[] =>
  linkDocs(text).map(({ text: label, href }) =>
    href === undefined ? label : html`<a href=${href} target="_blank" rel="noreferrer">${label}</a>`,
  );

export type Column = { readonly title: string; readonly isNumber?: boolean };

/** On narrow screens each row becomes a list of labelled values. The explicit roles keep it a table for screen readers. */
export const table = (
  label: string,
  columns: readonly Column[],
  rows: readonly (readonly Renderable[])[],
): TemplateResult => html`
  <table role="table" aria-label=${label}>
    <thead role="rowgroup">
      <tr role="row">
        ${columns.map(({ title, isNumber }) => html`<th role="columnheader" class=${isNumber ? 'number' : ''}>${title}</th>`)}
      </tr>
    </thead>
    <tbody role="rowgroup">
      ${rows.map(
        (row) =>
          html`<tr role="row">
            ${row.map((cell, index) => html`<td role="cell" data-title=${columns[index]?.title ?? ''} class=${columns[index]?.isNumber ? 'number' : ''}><span>${cell}</span></td>`)}
          </tr>`,
      )}
    </tbody>
  </table>
`;

const COPIED_LABEL_MS = 2_000;

const copy = async ({ currentTarget }: Event, text: string): Promise<void> => {
  const button = currentTarget as HTMLButtonElement;
  // Select the text first, so that Ctrl-C still works if the browser denies clipboard access.
  if (button.previousElementSibling !== null) getSelection()?.selectAllChildren(button.previousElementSibling);
  await navigator.clipboard.writeText(text);
  button.classList.add('copied');
  setTimeout(() => button.classList.remove('copied'), COPIED_LABEL_MS);
};

/** The page is read-only: the user copies a command, reviews it and runs it in a terminal. */
export const command = (text: string): TemplateResult => html`
  <div class="command">
    <code>${text}</code>
    <button type="button" aria-label="Copy: ${text}" @click=${(event: Event) => copy(event, text)}>
      <span class="before">Copy</span><span class="after">Copied</span>
    </button>
  </div>
`;

const warningNote = (warning: string | undefined): Renderable =>
  warning === undefined ? nothing : html`<p class="note">${statusLabel('warn', warning)}</p>`;

/** Groups commands by purpose. */
export const commands = (actions: readonly Action[]): TemplateResult => html`
  <ul class="actions">
    ${[...Map.groupBy(actions, ({ purpose }) => purpose)].map(
      ([purpose, group]) =>
        html`<li><p>${capitalize(purpose)}</p>${group.map((action) => command(action.command))}${warningNote(group[0]?.warning)}</li>`,
    )}
  </ul>
`;

export const section = (title: string, ...content: readonly Renderable[]): TemplateResult =>
  html`<section><h2>${title}</h2>${content}</section>`;

export const notShownSection = (notShown: readonly NotShown[]): Renderable =>
  notShown.length === 0
    ? nothing
    : section(
        'Not shown',
        html`<ul>${notShown.map(({ what, why }) => html`<li>${what}: <span class="quiet">${why}</span></li>`)}</ul>`,
      );
