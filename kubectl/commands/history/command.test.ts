import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { History } from '../../../api/backup/archive.ts';
import { hasControls } from '../../../api/util/plain-text.ts';
import { proxyEnv } from '../../../runtime/core/store/proxy.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { CommandArgs } from '../../cli/command.ts';
import { archivedCluster, json, minute, putArchiver, RESTORED, WINDOWS } from '../archive.fixture.ts';
import { type FakeApi, forbidding, NAMESPACE, runAs, type User } from '../user.fixture.ts';
import { history } from './command.ts';

const entry = (revision: string, puts: number, deletes: number, key = '/app/a') => ({
  revision,
  time: minute(20),
  puts,
  deletes,
  keys: [{ key, deleted: deletes > 0 }],
});

const FOUND: History = {
  entries: [entry('150', 0, 40), entry('151', 1, 0)],
  truncated: false,
  windows: WINDOWS,
  skipped: [],
};

const sending = (found: Partial<History>): User => ({
  sent: () => Readable.from([Buffer.from(JSON.stringify({ ...FOUND, ...found }))]),
});

const withArchiver = (overrides = {}): FakeApi => {
  const api = archivedCluster(overrides);
  putArchiver(api);
  return api;
};

const run = async (api: FakeApi, args: Partial<CommandArgs> = {}, user: User = {}) => {
  const find = () => api.store.list(resources.pods).find(({ metadata }) => metadata.name.includes('-history-'));
  let pod: Pod | undefined;
  const whileWaiting = async (): Promise<void> => {
    pod = find() as Pod;
    api.store.put(
      resources.pods,
      json({ ...pod, status: { containerStatuses: [{ name: 'history', state: { running: {} } }] } }),
    );
  };
  try {
    const result = await runAs(api, history, { name: 'demo', ...args }, { whileWaiting, ...sending({}), ...user });
    const container = pod?.spec?.containers[0];
    return { ...result, node: pod?.spec?.nodeName, container, request: JSON.parse(container?.env?.[0]?.value ?? '') };
  } finally {
    assert.equal(find(), undefined, 'the Pod is deleted in any case');
  }
};

describe('kubectl etcd history', () => {
  it('lists the last archived hour, and ends with the restore that undoes the largest deletion', async () => {
    const { code, output, request } = await run(withArchiver());
    assert.deepEqual([code, request.since], [0, '2025-12-31T23:27:00Z']);
    assert.match(output, /\n150 +\S+ +0 +40 +\/app\/a and 39 more\n/);
    assert.match(output, /Gap +Changes between 2026-01-01T00:10:00Z and/);
    assert.match(output, /only one hour of the log is read/);
    assert.match(output, /kubectl etcd restore demo --at 149\n$/);
  });

  it('passes the query to a Pod that cannot write to the store and logs nothing', async () => {
    const options = { since: '12m', until: minute(25), deletes: true, limit: '7' };
    const { request, container, output } = await run(withArchiver(), { rest: ['/a$$/'], options });
    const location = { kind: 'pvc', claimName: 'backups', subPath: 'team-a/demo_archive' };
    assert.deepEqual(request, {
      clusterID: 'c1',
      prefix: '/a$$/',
      since: minute(18),
      until: minute(25),
      deletesOnly: true,
      limit: 7,
      location,
    });
    assert.doesNotMatch(container?.env?.[0]?.value ?? '', /\$/, 'the kubelet would expand it');
    assert.equal(container?.volumeMounts?.[0]?.readOnly, true);
    assert.equal(container?.command?.includes('history'), false);
    assert.doesNotMatch(output, /Gap|one hour/);
  });

  it("runs on the archiver's node unless the volume can be shared", async () => {
    const api = withArchiver();
    assert.equal((await run(api)).node, 'node-7');
    const metadata = { name: 'backups', namespace: NAMESPACE };
    api.store.put(resources.persistentvolumeclaims, { metadata, spec: { accessModes: ['ReadWriteMany'] } });
    assert.equal((await run(api)).node, undefined);
  });

  it('takes the image and proxy from the archiver, or else from a snapshot', async () => {
    const destination = { s3: { endpoint: 'https://s3.example.org', bucket: 'b' } };
    const api = archivedCluster({ schedule: { destination } });
    await assert.rejects(run(api), /Specify it with --image/);
    assert.equal((await run(api, { options: { image: 'mine:1' } })).container?.image, 'mine:1');
    api.store.put(resources.etcdsnapshots, {
      metadata: { name: 'last', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' }, destination },
      status: { phase: 'Complete', agentImage: 'runtime:1' },
    });
    assert.equal((await run(api)).container?.image, 'runtime:1');
    const env = proxyEnv({ url: 'http://proxy:3128', noProxy: '.svc', secretName: 'login' });
    putArchiver(api, env);
    const { container, node } = await run(api);
    assert.deepEqual([container?.image, container?.env?.slice(-env.length), node], ['runtime:2', env, undefined]);
  });

  it('points to an earlier history, and reads its last hour', async () => {
    const api = withArchiver({ quorum: RESTORED });
    assert.match((await run(api)).output, /kubectl etcd history demo --cluster-id c0\n/);
    const { request, output } = await run(api, { options: { clusterId: 'c0' } });
    assert.deepEqual([request.clusterID, request.since], ['c0', '2025-12-31T23:04:00Z']);
    assert.match(output, /--at 149 --cluster-id c0\n$/);
  });

  it('suggests a recovery without quorum, and never a revision in a gap', async () => {
    const { output } = await run(withArchiver({ quorum: { phase: 'QuorumLost' } }));
    assert.match(output, /etcd recover demo\n.*--at 149 --cluster-id c1\n$/s);
    assert.doesNotMatch((await run(withArchiver(), {}, sending({ entries: [entry('100', 0, 1)] }))).output, /--at/);
  });

  it('suggests no revision that damage may have made unrestorable', async () => {
    const windows = [WINDOWS[0], { ...WINDOWS[1], fromRevision: '150' }];
    assert.match((await run(withArchiver({ archive: { windows } }))).output, /--at 150\n$/);
    assert.doesNotMatch((await run(withArchiver(), {}, sending({ skipped: ['x is damaged'] }))).output, /--at/);
  });

  it('points to the same prefix in an earlier history if the agent fails', async () => {
    const sent = () => new Readable().destroy(new Error('x contains no archive'));
    await assert.rejects(
      run(withArchiver({ quorum: RESTORED }), { rest: ['/a b'] }, { sent }),
      /no archive\nTo list .* history demo '\/a b' --cluster-id c0$/,
    );
  });

  it('escapes control characters in keys', async () => {
    const user = sending({ entries: [entry('150', 1, 0, 'a\u001b[2J\n\u202e')] });
    assert.equal(hasControls((await run(withArchiver(), {}, user)).output), false);
    const { output } = await run(withArchiver(), {}, { ...user, output: 'json' });
    assert.equal(JSON.parse(output).entries[0].keys[0].key, 'a\\u001b[2J\\n\\u202e');
  });

  it('shows keys and the prefix exactly', async () => {
    const prefix = '/my  app/2026-01-01T00:00:00Z';
    const user = sending({ entries: [entry('150', 0, 1, ' a b\u00a0c\udcff\\ ')] });
    const { output } = await run(withArchiver(), { rest: [prefix] }, user);
    assert.ok(output.startsWith(String.raw`Changes under /my\u0020\u0020app/2026-01-01T00:00:00Z in demo`), output);
    assert.ok(output.includes(String.raw`  \u0020a b\u00a0c\xff\\\u0020`), output);
    assert.ok(output.includes(String.raw`--prefix=$'/my\x20\x20app/2026-01-01T00:00:00Z'`), output);
    const asJson = await run(withArchiver(), { rest: [prefix] }, { output: 'json' });
    assert.equal(JSON.parse(asJson.output).prefix, prefix);
  });

  it('does not present a partial list as complete', async () => {
    const { code, output } = await run(withArchiver(), {}, sending({ truncated: true, skipped: ['x is damaged'] }));
    assert.equal(code, 1);
    assert.match(output, /Not read +x is damaged\n.*raise --limit or add --until 2026-01-01T00:20:00Z/);
    const sent = () => new Readable().destroy(new Error('StoreAccessDenied: no'));
    await assert.rejects(run(withArchiver(), {}, { sent }), /Cannot read the archive. StoreAccessDenied/);
  });

  it('explains invalid flags, a missing archive and a missing permission', async () => {
    for (const [options, error] of [
      [{ limit: '0' }, /Invalid --limit/],
      [{ since: '5' }, /Invalid --since/],
      [{ since: '5m', until: '10m' }, /must not be later/],
    ] as const)
      await assert.rejects(run(withArchiver(), { options }), error);
    await assert.rejects(run(withArchiver({ schedule: { continuous: undefined } })), /continuous is not set/);
    await assert.rejects(
      runAs(forbidding(withArchiver(), 'list etcdsnapshotschedules'), history, { name: 'demo' }),
      /lack permission/,
    );
  });
});
