/** What the site needs to know about docs/: its menu, and where links lead. The pages themselves are written for a forge. */
import { posix } from 'node:path';
import { project } from './release/names.ts';

/** The anchor that GitHub makes from a heading. The site makes the same, so one link serves both. */
export const anchorOf = (heading: string): string =>
  heading
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(/\s/g, '-');

/** A forge shows README.md for a folder, and a web server shows the index. */
export const asIndex = (path: string): string => path.replace(/(^|\/)README\.md/, '$1index.md');

/** Where a link leads on the site. `page` is a path in docs/. The site has only pages, so all other files are shown by the forge. */
export const linkOnSite = (page: string, target: string): string => {
  if (/^([a-z]+:|#)/.test(target)) return target;
  const path = posix.join('docs', posix.dirname(page), target);
  return /^docs\/.*\.md(#|$)/.test(path) ? asIndex(path.slice('docs'.length)) : `${project}/blob/main/${path}`;
};

type Entry = { text: string; link: string };
type Group = { text: string; items: Entry[] };

/**
 * The menu is the table "Read on" of the README, so no second list has to be kept. Pages that the table lacks come last.
 * @param pages the text of each page by its path in docs/
 */
export const menuOf = (readme: string, pages: ReadonlyMap<string, string>): Group[] => {
  const rows = [...(readme.split('\n## Read on\n')[1] ?? '').matchAll(/^\| (.)(.*?) \| (\[.*)$/gm)];
  if (rows.length === 0)
    throw new Error('README.md has no table below "Read on", and the menu of the site is made from it');
  const groups = rows.map(([, initial = '', rest, links = '']) => ({
    text: initial.toUpperCase() + rest,
    items: [...links.matchAll(/\[(.+?)\]\((.+?)\)/g)].map(([, text = '', target = '']) => ({
      text: text.replaceAll('`', ''),
      link: linkOnSite('../README.md', target),
    })),
  }));
  const listed = new Set(['/index.md', ...groups.flatMap(({ items }) => items.map(({ link }) => link))]);
  const others = [...pages]
    .map(([path, text]) => ({ text: /^# (.*)/m.exec(text)?.[1] ?? path, link: `/${asIndex(path)}` }))
    .filter(({ link }) => !listed.has(link));
  return others.length === 0 ? groups : [...groups, { text: 'More', items: others }];
};
