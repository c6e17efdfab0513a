import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { StoredHistory } from '../../../api/backup/histories.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { hasControls } from '../../../api/util/plain-text.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import type { Command, CommandArgs } from '../../cli/command.ts';
import { runProgram } from '../../program.ts';
import { archivedCluster, json, minute, putArchiver, WINDOWS } from '../archive.fixture.ts';
import { restore } from '../restore/command.ts';
import { createFakeApi, type FakeApi, NAMESPACE, runAs, type User } from '../user.fixture.ts';
import { snapshotListCommand as list } from './command.ts';

const DIRECTORY = 'pvc://backups/team-a/demo';
const destination = { pvc: { claimName: 'backups' } };
const metadata = { name: 'demo', namespace: NAMESPACE };
const demo = { name: 'demo' };

const history = (clusterID: string, rest: Partial<StoredHistory> = {}): StoredHistory => ({
  ...{ clusterID, writers: [clusterID], parents: [], sources: [], firstRevision: '10', lastRevision: '200' },
  ...{ time: minute(27), isClosed: false, hasDiverged: false, windows: WINDOWS, snapshots: [], ...rest },
});
const stored = (file: string) => ({
  ...{ uri: `${DIRECTORY}/${file}`, name: file, revision: '200' },
  ...{ takenAt: minute(20), sizeBytes: 2_048, etcdVersion: '3.6.16' },
});
const LINE = [history('b2', { isClosed: true, parents: [{ clusterID: 'b1', writers: ['b1'] }] }), history('b1')];

const holding = (...histories: readonly object[]): User => ({
  sent: () => Readable.from([Buffer.from(JSON.stringify({ archiveURI: `${DIRECTORY}_archive`, histories }))]),
});

const running = (overrides: Parameters<typeof archivedCluster>[0] = {}): FakeApi => {
  const api = archivedCluster({ spec: { backup: { destination } }, ...overrides });
  putArchiver(api);
  return api;
};

const putSnapshot = ({ store }: FakeApi, name: string): void => {
  const status = { phase: 'Complete', agentImage: 'runtime:1', artifact: { uri: `${DIRECTORY}/${name}.db` } };
  const spec = { clusterRef: demo, destination };
  store.put(resources.etcdsnapshots, json({ metadata: { ...metadata, name }, spec, status }));
};

const run = async (api: FakeApi, command: Command, args: Partial<CommandArgs>, user: User = {}) => {
  const find = () => api.store.list(resources.pods).find((pod) => pod.metadata.name.includes('-backups-'));
  let pod: Pod | undefined;
  const start = (): void => {
    pod = find() as Pod | undefined;
    const status = { containerStatuses: [{ name: 'backups', state: { running: {} } }] };
    if (pod !== undefined) api.store.put(resources.pods, json({ ...pod, status }));
  };
  const result = await runAs(api, command, args, { whileWaiting: [start], ...user });
  assert.equal(find(), undefined, 'the Pod is deleted');
  return { ...result, container: pod?.spec?.containers[0] };
};

/** Splits a printed command as a shell does. */
const wordsOf = (command: string): string[] =>
  execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');

/** Runs a printed restore through the real argument parser, and returns the source that it requests. */
const sourceOf = async (api: FakeApi, command: string): Promise<unknown> => {
  const execute = async (command: Command, _: unknown, args: CommandArgs) => (await runAs(api, command, args)).code;
  await runProgram([...wordsOf(command).slice(2), '--yes'], execute, { out: assert.fail, err: assert.fail });
  return (api.store.list(resources.etcdrestores)[0] as unknown as EtcdRestore).spec.source;
};

const storeOf = async (api: FakeApi, args: Partial<CommandArgs>, user: User) =>
  JSON.parse((await run(api, restore, args, { ...user, output: 'json' })).output).store;

describe('the listing of a store', () => {
  it('shows the histories of earlier clusters and how they relate', async () => {
    for (const command of [restore, list]) {
      const { output, container } = await run(running(), command, demo, holding(history('c1'), ...LINE));
      assert.match(output, /Cluster ID c1: current, not closed, up to revision 200/);
      assert.match(output, /Cluster ID b2: not replaced, closed.*\n +ARCHIVE.*\n +restorable/);
      assert.match(output, /Cluster ID b1: replaced by b2/);
      assert.equal(container?.image, 'runtime:2');
      assert.equal(JSON.parse(container?.env?.[0]?.value ?? '').location.subPath, 'team-a/demo_archive');
    }
  });

  it('points to the store if no EtcdSnapshot is left, and suggests a snapshot only of a cluster that runs', async () => {
    const waiting = running({ spec: { backup: { destination, ifExists: 'Wait' } }, quorum: { clusterID: undefined } });
    const firstLine = async (api: FakeApi) => (await run(api, list, demo, holding(...LINE))).output.split('\n')[0];
    const none = 'demo has no EtcdSnapshot objects, so any backups are only in the store.';
    assert.equal(await firstLine(waiting), none);
    assert.match((await firstLine(running())) ?? '', new RegExp(`^${none} To take one:`));
  });

  it('offers nothing that needs a missing key', async () => {
    const encrypted = { ...destination, encryption: { keySecretRef: { name: 'keys' } } };
    const api = running({ schedule: { destination: encrypted } });
    const artifact = { uri: `${DIRECTORY}/old.db`, encryptionKeyID: 'ab' };
    const status = { phase: 'Complete', agentImage: 'runtime:1', artifact };
    const spec = { clusterRef: demo, destination: encrypted };
    api.store.put(resources.etcdsnapshots, json({ metadata: { ...metadata, name: 'old' }, spec, status }));
    const missingKeys = { ids: ['ab'], windows: WINDOWS.slice(-1), snapshots: [artifact.uri] };
    const user = holding(history('c1', { snapshots: [stored('old.db')], missingKeys }));
    const { output, container } = await run(api, restore, demo, { ...user, output: 'json' });
    const { windows, choices, store } = JSON.parse(output);
    assert.deepEqual([windows, choices], [missingKeys.windows, []]);
    assert.equal(store.histories[0].snapshots[0].problem, 'KeyMissing');
    assert.ok(container?.volumeMounts?.some(({ name }) => name === 'snapshot-keys'));
    const listed = await run(api, list, demo, user);
    assert.match(listed.output, /old .*key missing.*lacks encryption key ab/s);
    assert.equal(listed.code, 2);
  });

  it('prints a restore of the other history that works as printed', async () => {
    const encryption = { keySecretRef: { name: 'keys' } };
    const archive = { latest: true, clusterID: 'b2' };
    const file = "a b';$(exit 1).db";
    for (const [schedule, other, source] of [
      [{}, {}, { archive }],
      [{}, { lastRevision: '300' }, { archive: { revision: '200', clusterID: 'b2' } }],
      [{ continuous: undefined }, {}, { pvc: { claimName: 'backups', subPath: 'team-a/demo_archive' }, archive }],
      [
        { destination: { ...destination, encryption } },
        { windows: [], snapshots: [stored(file)] },
        { pvc: { claimName: 'backups', subPath: `team-a/demo/${file}` }, encryption },
      ],
    ] as const) {
      const api = running({ schedule });
      const { actions, edits } = await storeOf(api, demo, holding(history('c1'), history('b2', other)));
      assert.deepEqual(await sourceOf(api, actions[0].command), source);
      assert.equal(edits[0].line, 'ifExists: Ignore');
    }
  });

  it("offers both choices while the volumes are behind the cluster's own history", async () => {
    for (const rule of ['stopOlderData', 'compareWithBackups']) {
      const api = running({ quorum: { decision: { rule } } });
      const { actions, edits } = await storeOf(api, demo, holding(history('c1')));
      assert.deepEqual(await sourceOf(api, actions[0].command), { archive: { latest: true, clusterID: 'c1' } });
      assert.equal(edits[0].line, 'ifExists: Ignore');
    }
  });

  it('prints the edits for a cluster that waits, and no patch if it is in Git', async () => {
    const waiting = { spec: { backup: { destination, ifExists: 'Wait' } }, quorum: { clusterID: undefined } };
    const api = running(waiting);
    const { start, edits } = await storeOf(api, demo, holding(...LINE));
    assert.match(start, /waits for your decision/);
    const pvc = { claimName: 'backups', subPath: 'team-a/demo_archive' };
    const source = (clusterID: string) => ({ pvc, archive: { latest: true, clusterID } });
    const add = (restore: object) => [{ op: 'add', path: '/spec/bootstrap', value: { restore } }];
    assert.deepEqual(
      edits.map(({ command }: { command: string }) => JSON.parse(wordsOf(command).at(-1) ?? '')),
      [
        { spec: { backup: { ifExists: 'Restore' } } },
        add({ source: source('b2') }),
        add({ source: source('b1'), replaces: 'b2' }),
        { spec: { backup: { ifExists: 'Ignore' } } },
      ],
    );
    const annotations = { 'argocd.argoproj.io/tracking-id': 'shop:x' };
    api.store.put(resources.etcdclusters, json({ metadata: { ...metadata, annotations }, spec: waiting.spec }));
    const { output } = await run(api, restore, demo, holding(...LINE));
    assert.match(output, /under spec.backup in the manifest that Argo CD \(shop\).*\n +ifExists: Restore\n/);
    assert.doesNotMatch(output, /kubectl patch/);
    const fork = await run(api, restore, demo, holding(history('b2'), history('b1')));
    assert.doesNotMatch(fork.output, /ifExists: Restore/);
    assert.match(fork.output, /"clusterID":"b2"}},"replaces":"b1"/);
  });

  it("works from a manifest alone, with the operator's image", async () => {
    const api = createFakeApi();
    const spec = { version: '3.6.16', backup: { schedule: '@daily', destination, ifExists: 'Restore' } };
    const user = {
      file: JSON.stringify({ apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec }),
      ...holding(...LINE),
    };
    const args = { options: { filename: 'demo.yaml' } };
    assert.match((await run(api, restore, args, user)).output, /Store +not read.*Specify it with --image/);
    const labels = { 'app.kubernetes.io/name': RUNTIME };
    api.store.put(resources.namespaces, { metadata: { name: SYSTEM_NAMESPACE } });
    api.store.put(
      resources.pods,
      json({
        metadata: { name: 'operator', namespace: SYSTEM_NAMESPACE, labels },
        spec: { containers: [{ name: 'runtime', image: 'runtime:3' }] },
        status: { phase: 'Running' },
      }),
    );
    for (const command of [restore, list]) {
      const { output, container } = await run(api, command, args, user);
      assert.match(output, /Cluster ID b2: newest.*restoring the newest backup/s);
      assert.equal(container?.image, 'runtime:3');
      await assert.rejects(run(api, command, demo), /has no EtcdCluster demo.*-f FILE/s);
    }
    const exitCode = async (...snapshots: readonly object[]) =>
      (await run(api, list, args, { ...user, ...holding({ ...history('b1'), snapshots }) })).code;
    assert.equal(await exitCode(stored('nightly.db')), 0);
    assert.equal(await exitCode({ ...stored('nightly.db'), problem: 'Incomplete' }), 2);
    assert.equal(await exitCode(), 2);
    await assert.rejects(run(api, restore, { ...args, name: 'other' }, user), /not other/);
    await assert.rejects(run(api, restore, { options: { ...args.options, at: 'latest' } }, user), /only lists/);
  });

  it('does not promise what an emptied store lacks', async () => {
    const api = running();
    putSnapshot(api, 'nightly');
    const kept = await run(api, list, demo, holding(history('c1', { snapshots: [stored('nightly.db')] })));
    assert.equal(kept.code, 0);
    const gone = await run(api, list, demo, holding());
    assert.equal(gone.code, 2);
    assert.match(gone.output, /nightly +missing.*holds no backups/s);
    const { choices, windows } = JSON.parse((await run(api, restore, demo, { ...holding(), output: 'json' })).output);
    assert.deepEqual([choices, windows], [[], []]);
  });

  it('keeps the output of the status, and says why, if the store cannot be read', async () => {
    const api = running();
    putSnapshot(api, 'nightly');
    const create = () => Promise.reject(new KubeError('Forbidden', 'pods is forbidden'));
    const viewer = { ...api, server: { ...api.server, kube: { ...api.server.kube, create } } };
    const failing = (message: string): User => ({
      sent: () =>
        new Readable({
          read() {
            this.destroy(new Error(message));
          },
        }),
    });
    for (const [as, user, why] of [
      [viewer, {}, /pods is forbidden/],
      [api, failing('StoreUnreachable: \u001b[2Jtimeout'), /StoreUnreachable/],
      [api, failing('unknown command'), /runtime:2, which must not be older/],
      [api, holding(history('c1; reboot')), /does not understand/],
      [api, holding({ clusterID: 'c1' }), /does not understand/],
    ] as const) {
      const listed = await run(as, list, demo, user);
      assert.deepEqual([listed.code, hasControls(listed.output)], [0, false]);
      assert.match(listed.output, /nightly +complete.*Store +not read/s);
      assert.match(listed.output, why);
      assert.match((await run(as, restore, demo, user)).output, /nightly.*restorable.*Store +not read/s);
    }
  });

  it('starts no Pod for all clusters, a watch, --no-store or a named source', async () => {
    for (const [command, args] of [
      [list, {}],
      [list, { ...demo, options: { watch: true } }],
      [list, { ...demo, options: { store: false } }],
      [restore, { ...demo, rest: ['nightly'] }],
      [restore, { ...demo, options: { at: '150' } }],
    ] as const)
      assert.equal((await run(running(), command, args)).container, undefined);
  });

  it('overrules a stale status that would refuse a target', async () => {
    const whole = { from: minute(5), to: minute(27), fromRevision: '10', toRevision: '200' };
    const args = { ...demo, options: { at: '50' } };
    assert.equal((await run(running(), restore, args, holding(history('c1', { windows: [whole] })))).code, 4);
    const refused = await run(running(), restore, args, holding(history('c1'), history('b2', { windows: [whole] })));
    assert.match(refused.output, /in a gap.*--at 50 --cluster-id b2\n/s);
    const api = archivedCluster();
    const { actions } = JSON.parse((await run(api, restore, args, { output: 'json' })).output);
    assert.deepEqual(await sourceOf(api, actions.at(-1).command), {
      pvc: { claimName: 'backups', subPath: 'team-a/demo_archive' },
      archive: { revision: '50', clusterID: 'c1' },
    });
  });

  it('says that a replaced history lacks its last writes, and offers none that was never stored', async () => {
    const pastRestores = ['b2', 'a0'].map((id) => ({
      outcome: 'Complete',
      lostClusterID: id,
      revisionBefore: '201',
      at: minute(4),
    }));
    const { output } = await run(running({ quorum: { pastRestores } }), restore, demo, holding(history('b2')));
    assert.match(output, /at revision 200, without its later writes up to revision 201/);
    assert.doesNotMatch(output, /a0/);
  });
});
