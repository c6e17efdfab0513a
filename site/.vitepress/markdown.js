/** markdown-it plugins that render pages written for GitHub without changes. */
import { linkOnSite } from '../../scripts/site.ts';

/** Vue would evaluate text between double braces. */
const withoutBraces = (html) => html.replaceAll('{{', '&#123;&#123;');

/** HTML is disabled because `<name>` in a sentence would break the build. Only comments and `<br>` keep their meaning. */
export const likeGitHub = (md) => {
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

/** With four or more columns, a cell this long would become a narrow strip. Tables of figures have no such cells. */
const LONG_CELL = 100;

const titleOf = ({ children }) => children.map(({ content }) => content).join('');

/** Renders each row of a wide table of text as a card, with the column title beside each cell. */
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
