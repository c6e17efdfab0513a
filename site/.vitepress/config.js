/** `npm run site` builds docs/ into build/site. SITE_BASE is the path under which it is served, such as /etcd-operator/. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitepress';
import { project } from '../../scripts/release/names.ts';
import { anchorOf, asIndex, menuOf } from '../../scripts/site.ts';
import { likeGitHub, wideTablesAsCards } from './markdown.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const docs = join(root, 'docs');
const paths = globSync('**/*.md', { cwd: docs }).sort();
const pages = new Map(paths.map((path) => [path, readFileSync(join(docs, path), 'utf8')]));

export default defineConfig({
  title: 'etcd operator',
  description: 'A Kubernetes operator for etcd',
  base: process.env.SITE_BASE ?? '/',
  srcDir: docs,
  outDir: join(root, 'build/site'),
  cacheDir: join(root, 'build/site-cache'),
  rewrites: asIndex,
  ignoreDeadLinks: 'localhostLinks',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    html: false,
    attrs: { disable: true },
    anchor: { slugify: anchorOf },
    theme: { light: 'github-light-high-contrast', dark: 'github-dark-high-contrast' },
    config: (md) => md.use(likeGitHub).use(wideTablesAsCards),
  },
  vite: {
    // Each page becomes a module that imports Vue, and docs/ is outside this package.
    resolve: { alias: { vue: join(root, 'site/node_modules/vue') } },
    // The search index is this large, but it is only loaded on the first search.
    build: { chunkSizeWarningLimit: 1_000 },
  },
  themeConfig: {
    sidebar: menuOf(pages.get('README.md'), pages),
    nav: [{ text: 'Source', link: project }],
    outline: [2, 3],
    externalLinkIcon: true,
    editLink: { pattern: `${project}/edit/main/docs/:path` },
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        // Rank runbooks and guides above design documents and generated reference.
        miniSearch: {
          searchOptions: { combineWith: 'AND', boostDocument: (id) => (/\/(design|reference)\//.test(id) ? 0.3 : 1) },
        },
      },
    },
  },
});
