import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MAX_REPORTED } from '../../../api/backup/archive.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { archivedCluster, json, minute, RESTORED, WINDOWS } from '../archive.fixture.ts';
import { type FakeApi, forbidding, NOW, runAs } from '../user.fixture.ts';
import { restore } from './command.ts';

const restores = ({ store }: FakeApi) => store.list(resources.etcdrestores) as unknown as EtcdRestore[];
const sources = (api: FakeApi) => restores(api).map(({ spec }) => spec.source);
const to = (at: string, options = {}) => ({ name: 'demo', options: { at, yes: true, ...options } });

describe('kubectl etcd restore --at', () => {
  it('requests a time, an age, a revision or the latest state, and says what is lost', async () => {
    for (const [at, archive, lost] of [
      ['2026-01-01T02:20:00.250+02:00', { time: '2026-01-01T00:20:00.250Z' }, /the last 9 min/],
      ['4m60s', { time: minute(25) }, /after 2026-01-01T00:25:00Z \(the last 5 min\)/],
      [minute(40), { time: minute(40) }, /in the future/],
      ['150', { revision: '150' }, /after revision 150 \(amount unknown\)/],
      ['latest', { latest: true }, /includes any mistaken writes/],
    ] as const) {
      const api = archivedCluster();
      assert.match((await runAs(api, restore, to(at))).output, lost);
      assert.deepEqual(sources(api), [{ archive }]);
    }
  });

  it('rejects ambiguous or contradictory input', async () => {
    const api = archivedCluster();
    for (const at of ['', '0', '007', '09:14', '2026-01-01', '5M', '-5m', '1.5h', '5m5m', '1'.repeat(16)])
      await assert.rejects(
        runAs(api, restore, to(at)),
        /expected latest, closed, a revision, a time with its zone/,
        at,
      );
    for (const [args, error] of [
      [to('2026-01-01T00:20:00'), /no time zone/],
      [to('2026-01-01 00:20:00'), /no time zone/],
      [{ ...to('2026-01-01'), rest: ['00:20:00Z'] }, /Put a time that contains a space in quotes/],
      [to('2026-02-30T00:00:00Z'), /no such date/],
      [to('2026-01-01T25:00:00Z'), /no such date/],
      [to('5m', { clusterId: '../x' }), /hexadecimal/],
      [to('5m', { skipHashCheck: true }), /not both/],
      [{ ...to('5m'), rest: ['nightly'] }, /not both/],
      [{ name: 'demo', options: { clusterId: 'c0' } }, /requires --at/],
    ] as const)
      await assert.rejects(runAs(api, restore, args), error);
    assert.deepEqual(sources(api), []);
  });

  it('keeps the time of an age during the prompt and when resuming, and shows the way back', async () => {
    const api = archivedCluster();
    let clock = NOW;
    const now = (): number => clock;
    const answer = (): string => {
      clock += 60_000;
      return 'demo';
    };
    await runAs(api, restore, to('5m', { yes: false }), { now, answer });
    for (const other of [to('4m'), to('5m', { clusterId: 'c0' }), to('latest')])
      assert.match((await runAs(api, restore, other, { now })).output, /already being restored, from its archive at/);
    const complete = () =>
      api.store.put(
        resources.etcdrestores,
        json({ ...restores(api)[0], status: { phase: 'Complete', before: { revision: '200' } } }),
      );
    const { code, output } = await runAs(api, restore, to('5m'), { now, whileWaiting: [complete] });
    assert.deepEqual([code, sources(api)], [0, [{ archive: { time: minute(25) } }]]);
    assert.match(output, /kubectl etcd restore demo --at latest --cluster-id c1\n$/);
  });

  it('refuses a target in a gap or before the archive, and names the nearest ones', async () => {
    const api = archivedCluster({ quorum: RESTORED });
    for (const [at, expected] of [
      ['21', /in a gap.*--at 20\n.*--at 100\n/s],
      [minute(14), /in a gap.*--at 20\n.*--at 100\n/s],
      ['9', /before the oldest.*--at 10\n.*--at 9 --cluster-id c0\n/s],
      ['28m', /--at 2026-01-01T00:02:00Z --cluster-id c0\n/],
    ] as const) {
      const { code, output } = await runAs(api, restore, to(at));
      assert.match(output, expected);
      assert.deepEqual([code, sources(api)], [2, []]);
    }
  });

  it('leaves to the agent whatever the status does not rule out', async () => {
    const full = { windows: Array.from({ length: MAX_REPORTED }, () => WINDOWS[1]) };
    for (const [archive, args] of [
      ...['10', '20', '100', '201', minute(10), minute(15), '1s'].map((at) => [{}, to(at)] as const),
      [full, to('9')],
      [{ windows: undefined }, to('9')],
      [{ clusterID: 'c0' }, to('21')],
    ] as const) {
      const api = archivedCluster({ archive });
      const { output } = await runAs(api, restore, args);
      assert.equal(sources(api).length, 1, output);
    }
  });

  it('accepts closed only for another history, because a running cluster has not closed its own', async () => {
    const api = archivedCluster();
    assert.match((await runAs(api, restore, to('closed'))).output, /is not closed while it runs/);
    assert.match((await runAs(api, restore, to('closed', { clusterId: 'c0' }))).output, /the final revision of/);
    assert.deepEqual(sources(api), [{ archive: { closed: true, clusterID: 'c0' } }]);
  });

  it('restores an earlier history while confirming the loss of the current one', async () => {
    const api = archivedCluster();
    const { output } = await runAs(api, restore, to('21', { clusterId: 'c0' }));
    assert.match(output, /Lost +everything written under its current cluster ID/);
    assert.deepEqual(
      [restores(api)[0]?.spec.clusterID, sources(api)],
      ['c1', [{ archive: { revision: '21', clusterID: 'c0' } }]],
    );
  });

  it("restores from another archive with the destination's encryption keys", async () => {
    const encryption = { keySecretRef: { name: 'keys' } };
    const api = archivedCluster({ schedule: { destination: { pvc: { claimName: 'backups' }, encryption } } });
    await runAs(api, restore, { ...to('21'), rest: ['pvc://old/a/b_archive'] });
    assert.deepEqual(sources(api), [
      { pvc: { claimName: 'old', subPath: 'a/b_archive' }, encryption, archive: { revision: '21' } },
    ]);
  });

  it('leaves those keys out for a part that was archived before encryption was turned on', async () => {
    const destination = { pvc: { claimName: 'backups' }, encryption: { keySecretRef: { name: 'keys' } } };
    const api = archivedCluster({ schedule: { destination } });
    await runAs(api, restore, { ...to('21', { decrypt: false }), rest: ['pvc://backups/a/b_archive'] });
    assert.deepEqual(sources(api), [
      { pvc: { claimName: 'backups', subPath: 'a/b_archive' }, archive: { revision: '21' } },
    ]);
  });

  it('refuses without continuous backup, but not for a missing permission', async () => {
    const api = archivedCluster({ schedule: { continuous: undefined } });
    assert.match((await runAs(api, restore, to('5m'))).output, /has no continuous backup/);
    await runAs(forbidding(api, 'list etcdsnapshotschedules'), restore, to('5m'));
    assert.equal(sources(api).length, 1);
  });

  it('lists the windows, gaps and the previous history if no source is named', async () => {
    const api = archivedCluster({ quorum: RESTORED });
    const { output } = await runAs(api, restore, { name: 'demo' });
    assert.match(output, /restorable .* 10 to 20\ngap .* 5 min +between 20 and 100\nrestorable .* 100 to 200\n/);
    assert.match(output, /--at latest --cluster-id c0/);
    assert.deepEqual(
      JSON.parse((await runAs(api, restore, { name: 'demo' }, { output: 'json' })).output).windows,
      WINDOWS,
    );
  });
});
