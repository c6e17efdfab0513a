/** Plugins for markdown-it, with which a page that was written for a forge needs no change for the site. */
import { linkOnSite } from '../../scripts/site.ts';

/** Vue would run what stands between double braces. */
const withoutBraces = (html) => html.replaceAll('{{', '&#123;&#123;');

/** HTML is switched off, since `<name>` in a sentence would end the build. Only comments and `<br>` keep their meaning. */
export const asOnAForge = (md) => {
  const { rules } = md.renderer;
  const { text, code_inline: code, link_open: link } = rules;
  rules.text = (...args) => withoutBraces(text(...args)).replaceAll('&lt;br&gt;', '<br>');
  rules.code_inline = (...args) => withoutBraces(code(...args));
  rules.link_open = (tokens, at, options, env, self) => {
    tokens[at].attrSet('href', linkOnSite(env.relativePath, tokens[at].attrGet('href')));
    return link(tokens, at, options, env, self);
  };
  md.core.ruler.after('block', 'comments', ({ tokens }) => {
    for (const token of tokens) {
      if (token.type === 'inline') token.content = token.content.replace(/^<!--.*?-->/s, '');
    }
  });
};

/** With four columns or more, a cell of so many characters would be a narrow strip. Tables of figures have none. */
const LONG_CELL = 100;

const titleOf = ({ children }) => children.map(({ content }) => content).join('');

/** Shows each row of a wide table of sentences, or of fields, as a card, in which each cell has the title of its column. */
export const wideTablesAsCards = (md) => {
  md.renderer.rules.table_open = (tokens, at) => {
    const table = tokens.slice(
      at,
      tokens.findIndex(({ type }, end) => end > at && type === 'table_close'),
    );
    const titles = table.filter((_, cell) => table[cell - 1]?.type === 'th_open').map(titleOf);
    const cells = table.filter(({ type }) => type === 'td_open');
    for (const [cell, token] of cells.entries()) token.attrSet('data-column', titles[cell % titles.length]);
    const isWide =
      titles[0] === 'Field' || (titles.length >= 4 && table.some(({ content }) => content.length > LONG_CELL));
    return isWide ? '<table class="cards">' : '<table tabindex="0">';
  };
};
