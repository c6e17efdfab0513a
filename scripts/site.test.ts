import assert from 'node:assert/strict';
import { test } from 'node:test';
import { project } from './release/names.ts';
import { linkOnSite, menuOf } from './site.ts';

test('links to pages stay on the site, and links to other files lead to the forge', () => {
  assert.equal(linkOnSite('api/etcdcluster.md', '../tls.md#renewal'), '/tls.md#renewal');
  assert.equal(linkOnSite('tls.md', 'decisions/README.md'), '/decisions/index.md');
  assert.equal(linkOnSite('tls.md', '../README.md#try-it'), `${project}/blob/main/README.md#try-it`);
  assert.equal(linkOnSite('tls.md', 'night.txt'), `${project}/blob/main/docs/night.txt`);
  for (const same of ['#renewal', 'https://etcd.io/a.md']) assert.equal(linkOnSite('tls.md', same), same);
});

test('the menu follows the README, and also has a page that the README lacks', () => {
  const readme = '# x\n## Read on\n\n| You want to | Read |\n|---|---|\n| use it | [TLS](docs/tls.md) |\n';
  const pages = new Map(Object.entries({ 'README.md': '# Home', 'tls.md': '# Long title', 'new.md': '# New' }));
  assert.deepEqual(menuOf(readme, pages), [
    { text: 'Use it', items: [{ text: 'TLS', link: '/tls.md' }] },
    { text: 'More', items: [{ text: 'New', link: '/new.md' }] },
  ]);
  assert.throws(() => menuOf('# x', pages), /no table below "Read on"/);
});
