import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DOCS_BASE_URL } from '../../../api/docs.ts';
import { REASONS } from '../../../api/reasons.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { project } from '../../../scripts/release/names.ts';
import { formatPercent, formatTimestamps, linkDocs, reasonTitle } from './words.ts';

test('writes reasons as words', () => {
  assert.deepEqual(
    ['RollingOut', 'VolumesRetained', 'TLSHandshakeFailed', 'CaChanging', 'ProofFailed', 'EtcdRefused'].map(
      reasonTitle,
    ),
    [
      'Rolling update',
      'Volumes retained',
      'TLS handshake failed',
      'CA changing',
      'Restore test failed',
      'etcd refused',
    ],
  );
  const stillCamelCase = Object.keys(REASONS).filter((reason) => /[a-z][A-Z]/.test(reasonTitle(reason)));
  assert.deepEqual(stillCamelCase, ['EtcdMemberMissing'], 'only the name of a kind stays in camel case');
});

test('drops fractions of a second from timestamps', () => {
  assert.equal(
    formatTimestamps('from 2026-01-01T10:00:00Z to 2026-01-02T10:00:05.123Z.'),
    'from 2026-01-01 10:00:00 UTC to 2026-01-02 10:00:05 UTC.',
  );
});

test('uses the singular for exactly one', () => {
  assert.deepEqual(
    [0, 1, 1_200].map((count) => pluralize(count, 'key')),
    ['0 keys', '1 key', '1,200 keys'],
  );
});

test('never rounds a share to 0% or 100%', () => {
  assert.deepEqual(
    [0, 1, 999, 1_000].map((part) => formatPercent(part, 1_000)),
    ['0%', '<1%', '99%', '100%'],
  );
  assert.equal(formatPercent(0, 0), undefined);
});

test('links documentation paths into the project’s repository, and nothing else', () => {
  assert.equal(DOCS_BASE_URL, `${project}/blob/main/`);
  assert.deepEqual(linkDocs('See docs/guides/tls.md#issuers.'), [
    { text: 'See ' },
    { text: 'docs/guides/tls.md#issuers', href: `${DOCS_BASE_URL}docs/guides/tls.md#issuers` },
    { text: '.' },
  ]);
  for (const text of ['docs/../../other/x.md', 'https://example.com/docs/x.md'])
    assert.deepEqual(linkDocs(text), [{ text }]);
});
