/** The menu and link targets of the documentation site. The pages in docs/ are written to be read on GitHub. */
import { posix } from 'node:path';
import { project } from './release/names.ts';

/** The anchor that GitHub derives from a heading. The site uses the same, so that links work in both places. */
export const anchorOf = (heading: string): string =>
  heading
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(/\s/g, '-');

/** GitHub shows README.md for a directory, while a web server shows the index. */
export const asIndex = (path: string): string => path.replace(/(^|\/)README\.md/, '$1index.md');

/** The target of a link on the site. `page` is a path in docs/. Links to anything but a page lead to GitHub. */
export const linkOnSite = (page: string, target: string): string => {
  if (/^([a-z]+:|#)/.test(target)) return target;
  const path = posix.join('docs', posix.dirname(page), target);
  return /^docs\/.*\.md(#|$)/.test(path) ? asIndex(path.slice('docs'.length)) : `${project}/blob/main/${path}`;
};

type Entry = { text: string; link: string };
type Group = { text: string; items: Entry[] };

/**
 * Builds the menu from the table under "Documentation" in docs/README.md, so that there is only one list to maintain. A page
 * that the table omits follows the index of its directory. Pages without such an index are reached by links.
 * @param pages the text of each page by its path in docs/
 */
export const menuOf = (readme: string, pages: ReadonlyMap<string, string>): Group[] => {
  const rows = [...(readme.split('\n## Documentation\n')[1] ?? '').matchAll(/^\| (.+?) \| (\[.*)$/gm)];
  if (rows.length === 0) throw new Error('docs/README.md has no table under "Documentation" to build the menu from');
  const all = [...pages].map(([path, text]) => ({
    text: /^# (.*)/m.exec(text)?.[1] ?? path,
    link: `/${asIndex(path)}`,
  }));
  const siblings = (index: string): Entry[] =>
    /^\/.+\/index\.md$/.test(index)
      ? all.filter(({ link }) => link !== index && posix.dirname(link) === posix.dirname(index))
      : [];
  return rows.map(([, text = '', links = '']) => ({
    text,
    items: [...links.matchAll(/\[(.+?)\]\((.+?)\)/g)].flatMap(([, title = '', target = '']) => {
      const link = linkOnSite('README.md', target);
      return [{ text: title.replaceAll('`', ''), link }, ...siblings(link)];
    }),
  }));
};
