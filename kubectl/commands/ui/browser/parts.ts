/** What several parts of the page look like. lit-html writes all values as text, so nothing from a cluster can become markup. */
import { html, nothing, svg, type TemplateResult } from 'lit-html';
import type { Action } from '../../../advice/actions.ts';
import type { State } from '../../../cluster/health.ts';
import type { NotShown } from '../../../cluster/observed.ts';
import { TONES, WORDS } from '../../../cluster/status-text.ts';

export type Shown = TemplateResult | typeof nothing | string;
export type Tone = 'good' | 'warn' | 'bad' | 'dim';

/** Each tone has a shape of its own, for people who do not see the colours. */
const SHAPES: Readonly<Record<Tone, TemplateResult>> = {
  good: svg`<circle cx="8" cy="8" r="5.5" />`,
  warn: svg`<path d="M8 2 14.5 13.5H1.5Z" />`,
  bad: svg`<path d="M8 .8 15.2 8 8 15.2.8 8Z" />`,
  dim: svg`<circle cx="8" cy="8" r="4.75" fill="none" stroke="currentColor" stroke-width="1.5" />`,
};

/** A word with its shape. */
export const mark = (tone: Tone, word: string): TemplateResult =>
  html`<span class="mark ${tone}"><svg viewBox="0 0 16 16" aria-hidden="true">${SHAPES[tone]}</svg>${word}</span>`;

export const stateMark = (state: State): TemplateResult => {
  const tone = TONES[state];
  return mark(tone === 'bold' ? 'dim' : tone, WORDS[state]);
};

export type Column = { readonly title: string; readonly isNumber?: boolean };

/** On a narrow screen each row becomes a list with the titles beside the values. The roles keep it a table for screen readers. */
export const table = (
  label: string,
  columns: readonly Column[],
  rows: readonly (readonly Shown[])[],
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
            ${row.map((cell, at) => html`<td role="cell" data-title=${columns[at]?.title ?? ''} class=${columns[at]?.isNumber ? 'number' : ''}><span>${cell}</span></td>`)}
          </tr>`,
      )}
    </tbody>
  </table>
`;

const COPIED_MS = 2_000;

const copy = async ({ currentTarget }: Event, text: string): Promise<void> => {
  const button = currentTarget as HTMLButtonElement;
  // If the browser does not allow the rest, the person can still press Ctrl-C.
  if (button.previousElementSibling !== null) getSelection()?.selectAllChildren(button.previousElementSibling);
  await navigator.clipboard.writeText(text);
  button.classList.add('copied');
  setTimeout(() => button.classList.remove('copied'), COPIED_MS);
};

/** The page changes nothing itself. A person copies the command, reads it once more in the terminal, and runs it there. */
export const command = (text: string): TemplateResult => html`
  <div class="command">
    <code>${text}</code>
    <button type="button" aria-label="Copy: ${text}" @click=${(event: Event) => copy(event, text)}>
      <span class="before">Copy</span><span class="after">Copied</span>
    </button>
  </div>
`;

/** Commands for the same purpose stand together. */
export const commands = (actions: readonly Action[]): TemplateResult => html`
  <ul class="actions">
    ${[...Map.groupBy(actions, ({ purpose }) => purpose)].map(
      ([purpose, same]) =>
        html`<li><p>${purpose.slice(0, 1).toUpperCase()}${purpose.slice(1)}</p>${same.map((one) => command(one.command))}</li>`,
    )}
  </ul>
`;

export const section = (title: string, ...content: readonly Shown[]): TemplateResult =>
  html`<section><h2>${title}</h2>${content}</section>`;

export const notShownSection = (notShown: readonly NotShown[]): Shown =>
  notShown.length === 0
    ? nothing
    : section(
        'Not shown',
        html`<ul>${notShown.map(({ what, why }) => html`<li>${what}: <span class="quiet">${why}</span></li>`)}</ul>`,
      );
