/** Runs `restore --prefix` against a fake API server, with the test acting as the operator. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { hasControls } from '../../../api/util/plain-text.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createFakeApi, NAMESPACE, runAs, type User } from '../user.fixture.ts';
import { restore } from './command.ts';

const COUNTS = {
  created: 2,
  reverted: 0,
  deleted: 0,
  unchanged: 0,
  changedMeanwhile: 0,
  leaseExpired: 1,
  sizeBytes: 9,
};

const run = async (options: object, user: User = {}, counts: object = {}) => {
  const api = createFakeApi();
  const metadata = { name: 'demo', namespace: NAMESPACE };
  api.store.put(resources.etcdclusters, { metadata, spec: { version: '3.6.16' } });
  api.store.put(resources.etcdquorums, { metadata, spec: {}, status: { clusterID: 'c1', phase: 'Running' } });
  api.store.put(resources.etcdsnapshotschedules, {
    metadata,
    spec: { clusterRef: { name: 'demo' }, continuous: {}, destination: { pvc: { claimName: 'b' } } },
    status: { archive: { uri: 'pvc://b/a' } },
  });
  const list = () => api.store.list(resources.etcdrestores, NAMESPACE) as unknown as EtcdRestore[];
  const sample = [{ outcome: 'created', key: '/a/\u001b[2Jb' }];
  const keys = { ...COUNTS, clusterID: 'c1', revision: '50', sourceRevision: '48', sample, ...counts };
  const whileWaiting = async () => {
    for (const restore of list())
      api.store.put(resources.etcdrestores, { ...restore, status: { phase: 'Complete', keyChanges: keys } } as never);
  };
  const args = { name: 'demo', options: { at: 'latest', prefix: ["/it's/"], ...options } };
  return { ...(await runAs(api, restore, args, { whileWaiting, ...user })), specs: list().map(({ spec }) => spec) };
};

describe('kubectl etcd restore --prefix', () => {
  it('only previews without a confirmation, and leaves no object', async () => {
    const { code, output, specs } = await run({});
    assert.deepEqual([code, specs], [4, []]);
    assert.match(output, /^create +\/a\/ ?\[2Jb\n.*2 keys created, 1 skipped for an expired lease/ms);
  });

  it('gives up a preview that does not finish', async () => {
    let now = Date.now();
    const user = {
      now: () => now,
      whileWaiting: async () => {
        now += 60_000;
      },
    };
    await assert.rejects(run({ timeout: '2m' }, user), /The preview did not finish within the --timeout/);
  });

  it('writes what it has previewed, and prints the undo', async () => {
    const { code, output, specs } = await run({ targetPrefix: '/look' }, { answer: () => 'demo' });
    assert.equal(code, 0);
    const keys = { prefixes: ["/it's/"], targetPrefix: '/look', confirm: { clusterID: 'c1', revision: '50' } };
    assert.deepEqual(specs, [{ clusterRef: { name: 'demo' }, source: { archive: { revision: '48' } }, keys }]);
    assert.ok(output.includes(String.raw`restore demo --at 50 --exact --prefix='/look/it'\''s/'`), output);
  });

  it('prints the manifest with the exact keys', async () => {
    const prefix = ['/my  app/\t\u202e'];
    const { output } = await run({ prefix }, { output: 'json' });
    assert.deepEqual(JSON.parse(output.slice(output.indexOf('{'))).manifest.spec.keys.prefixes, prefix);
    assert.equal(hasControls(output), false);
  });

  it('writes nothing if no key is missing', async () => {
    const { code, specs } = await run({ yes: true }, {}, { created: 0 });
    assert.deepEqual([code, specs], [0, []]);
  });

  it('never falls back to replacing all data', async () => {
    await assert.rejects(run({ prefix: undefined, exact: true, yes: true }), /require --prefix or --key/);
    await assert.rejects(run({ prefix: undefined, containing: '/shop/', yes: true }), /requires --prefix/);
  });
});
