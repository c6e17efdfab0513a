import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { listen, openStore } from './server.fixture.ts';

type Respond = (query: URLSearchParams, method: string | undefined) => string;

const serve = async (t: TestContext, respond: Respond): Promise<SnapshotStore> => {
  let requests = 0;
  const server = createServer(({ url = '', method }, response) => {
    // Ends a client that would go round in circles.
    if (++requests > 20) response.writeHead(500).end();
    else response.end(respond(new URLSearchParams(url.split('?')[1]), method));
  });
  return openStore(t, { endpoint: `http://127.0.0.1:${await listen(t, server)}` });
};

const element = (name: string, content: unknown): string =>
  content === undefined ? '' : `<${name}>${content}</${name}>`;

const page = (keys: readonly string[], isTruncated: boolean | undefined, token?: string): string =>
  element(
    'ListBucketResult',
    element('Name', 'etcd') +
      element('IsTruncated', isTruncated) +
      element('NextContinuationToken', token) +
      keys.map((key) => element('Contents', element('Key', key))).join(''),
  );

const listKeys = async (store: SnapshotStore): Promise<readonly string[]> =>
  (await Array.fromAsync(store.list(''))).map(({ key }) => key);

/** In the order of their UTF-8 bytes, which for the last two is not JavaScript's. */
const KEYS = ['a', 'b', 'c', '\uff5e', '\u{1f600}'];

/** Two keys after the marker, and whether there are more. */
const afterMarker = (query: URLSearchParams): [string[], boolean] => {
  const from = KEYS.indexOf(query.get('marker') ?? '') + 1;
  return [KEYS.slice(from, from + 2), from + 2 < KEYS.length];
};

const complete: Record<string, Respond> = {
  'pages only by marker': (query) => page(...afterMarker(query)),
  'sends an empty token': (query) => page(...afterMarker(query), ''),
  'omits IsTruncated': (query) => page(afterMarker(query)[0], undefined),
  'has an empty page between two tokens': (query) =>
    ({ first: page([], true, 'second'), second: page(KEYS.slice(2), false) })[query.get('continuation-token') ?? ''] ??
    page(KEYS.slice(0, 2), true, 'first'),
};
for (const [name, respond] of Object.entries(complete))
  test(`a listing is complete if the store ${name}`, async (t) => {
    assert.deepEqual(await listKeys(await serve(t, respond)), KEYS);
  });

const incomplete: Record<string, Respond> = {
  'ignores the marker': () => page(['a', 'b'], true),
  'ignores its own token': () => page(['a', 'b'], true, 'same'),
  'repeats a token on empty pages': () => page([], true, 'same'),
  'repeats a page with new tokens': (query) => page(['a'], true, `${query.get('continuation-token')}+`),
  'truncates an empty page without a token': () => page([], true),
  'has neither a token nor sorted keys': (query) => (query.has('marker') ? page([], false) : page(['c', 'a'], true)),
  'is replaced by a web page': () => '<html><body>Welcome</body></html>',
  'sends no body': () => '',
};
for (const [name, respond] of Object.entries(incomplete))
  test(`a listing fails if the store ${name}`, async (t) => {
    await assert.rejects(listKeys(await serve(t, respond)), { reason: 'Refused', message: /listing is incomplete/ });
  });

test('unsorted keys are listed with tokens', async (t) => {
  const store = await serve(t, (query) =>
    query.has('continuation-token') ? page(['b'], false) : page(['c', 'a'], true, 'next'),
  );
  assert.deepEqual(await listKeys(store), ['c', 'a', 'b']);
});

for (const [name, advances, expected] of [
  ['on every page', true, ['1', '2', '3']],
  ['once if the store repeats its page', false, ['1']],
] as const)
  test(`unfinished uploads are aborted ${name}`, async (t) => {
    const aborted: unknown[] = [];
    const store = await serve(t, (query, method) => {
      if (method === 'DELETE') {
        aborted.push(query.get('uploadId'));
        return '';
      }
      const id = (advances ? Number(query.get('upload-id-marker')) : 0) + 1;
      const upload = element('Key', 'a/b') + element('UploadId', id) + element('Initiated', '2020-01-01T00:00:00Z');
      return element('ListMultipartUploadsResult', element('IsTruncated', id < 3) + element('Upload', upload));
    });
    await store.removeUnfinished('a/', Date.now());
    assert.deepEqual(aborted, expected);
  });
