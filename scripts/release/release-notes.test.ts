import assert from 'node:assert/strict';
import { test } from 'node:test';
import { project, release } from './names.ts';
import { releaseNotes } from './release-notes.ts';

const version = release.slice(1);
const old = '# Changelog\n\nText.\n\n## Unreleased\n\n- new\n';

test('the notes are the changelog section of this release, with absolute links', () => {
  const changelog = `${old}\n## [${version}] - 2026-01-01\n\n### Added\n\n- [a](docs/a.md), [b](https://b.test)\n\n## 0.0.1\n\n- old\n`;
  const link = `${project}/blob/${release}/docs/a.md`;
  assert.equal(releaseNotes(changelog), `### Added\n\n- [a](${link}), [b](https://b.test)\n`);
});

test('the unreleased section is used until the release has a heading', () => {
  assert.equal(releaseNotes(old), '- new\n');
  assert.throws(() => releaseNotes('# Changelog\n'), /has no heading/);
});
