import assert from 'node:assert/strict';
import { test } from 'node:test';
import { project } from './release/names.ts';
import { linkOnSite, menuOf } from './site.ts';

test('links to pages stay on the site, and links to other files lead to GitHub', () => {
  assert.equal(linkOnSite('api/etcdcluster.md', '../tls.md#renewal'), '/tls.md#renewal');
  assert.equal(linkOnSite('tls.md', 'design/README.md'), '/design/index.md');
  assert.equal(linkOnSite('tls.md', '../README.md#try-it'), `${project}/blob/main/README.md#try-it`);
  assert.equal(linkOnSite('tls.md', 'night.txt'), `${project}/blob/main/docs/night.txt`);
  for (const same of ['#renewal', 'https://etcd.io/a.md']) assert.equal(linkOnSite('tls.md', same), same);
});

test('the menu follows docs/README.md, and lists the pages of a directory after its index', () => {
  const readme =
    '# x\n## Documentation\n\n| Section | Pages |\n|---|---|\n| Help | [Home](README.md) · [Runbooks](runbooks/README.md) |\n';
  const pages = new Map(
    Object.entries({
      'README.md': '# Home',
      'tls.md': '# Moved',
      'runbooks/README.md': '# Index',
      'runbooks/disk.md': '# Slow disk',
    }),
  );
  assert.deepEqual(menuOf(readme, pages), [
    {
      text: 'Help',
      items: [
        { text: 'Home', link: '/index.md' },
        { text: 'Runbooks', link: '/runbooks/index.md' },
        { text: 'Slow disk', link: '/runbooks/disk.md' },
      ],
    },
  ]);
  assert.throws(() => menuOf('# x', pages), /no table under "Documentation"/);
});
