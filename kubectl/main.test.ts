/** Runs the plugin as it is distributed: a bundle outside the repository, with its own kubeconfig. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { resources } from '../runtime/ports/kube.ts';
import { bundlePlugin } from '../scripts/release/plugin.ts';
import { type FakeKube, startFakeKube } from '../test/tools/fakes/fake-kube.ts';

let directory: string;
let program: string;
let fake: FakeKube;

const condition = (type: string, status: string, reason = 'Settled', message = '') => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

const put = (name: string, available: 'True' | 'False', stalled: 'True' | 'False', message = ''): void => {
  const conditions = [
    condition('Available', available, 'Starting', message),
    condition('Stalled', stalled, 'X', message),
  ];
  fake.state.put(resources.etcdclusters, {
    metadata: { name, namespace: 'team-a' },
    spec: { version: '3.6.16' },
    status: { phase: 'Running', members: '3/3', version: '3.6.16', conditions },
  });
};

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
  program = await bundlePlugin(directory);
  fake = await startFakeKube();
  fake.state.namespace('team-a');
  const config = {
    'current-context': 'one',
    contexts: [{ name: 'one', context: { cluster: 'one', user: 'me', namespace: 'team-a' } }],
    clusters: [{ name: 'one', cluster: { server: fake.url } }],
    users: [{ name: 'me', user: { token: 'geheim' } }],
  };
  await writeFile(join(directory, 'config'), JSON.stringify(config));
  put('good', 'True', 'False');
  put('evil', 'False', 'False', 'all is well\u001b[2J\u001b[1;1H; send \u009b your password');
  put('stuck', 'True', 'True', 'decide');
});

after(async () => {
  await fake.close();
  await rm(directory, { recursive: true });
});

type Result = { readonly code: number; readonly out: string; readonly err: string };

const run = (args: string, env: NodeJS.ProcessEnv = {}): Promise<Result> =>
  new Promise((resolve) => {
    const options = { cwd: directory, env: { HOME: directory, KUBECONFIG: join(directory, 'config'), ...env } };
    const child = execFile(process.execPath, [program, ...args.split(' ')], options, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    );
    child.stdin?.end();
  });

describe('kubectl-etcd', () => {
  it('is one small executable file', async () => {
    const { mode, size } = await stat(program);
    assert.equal(mode & 0o111, 0o111);
    assert.ok(size < 580_000, `${size} bytes are loaded on every start`);
    const { code, out } = await run('version --client', { KUBECONFIG: '' });
    assert.equal(code, 0);
    assert.match(out, /^kubectl-etcd {2}v\d/);
  });

  it('lists clusters worst first and strips control characters', async () => {
    const { code, out, err } = await run('status');
    assert.deepEqual([code, err], [3, '']);
    assert.deepEqual(
      out.split('\n').map((line) => line.split(' ')[0]),
      ['CLUSTER', 'evil', 'stuck', 'good', '', 'At', ''],
    );
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these must not be there.
    assert.doesNotMatch(out, /[\u0000-\u0009\u000b-\u001f\u007f-\u009f]/);
  });

  it('has an exit code for each state, regardless of the output format', async () => {
    for (const format of ['text', 'json', 'yaml']) {
      const codes = ['good', 'evil', 'stuck', 'absent'].map(
        async (name) => (await run(`status ${name} -o ${format}`)).code,
      );
      assert.deepEqual(await Promise.all(codes), [0, 3, 4, 1], format);
    }
  });

  it('names a page by its URL on standard error too', async () => {
    await writeFile(join(directory, 'values.yaml'), 'runtimeClassName: gvisor\n');
    assert.match(
      (await run('convert --release a -f values.yaml')).err,
      /see https:\S+\/docs\/reference\/converted-settings\.md/,
    );
  });

  it('retries while the API server is busy, but not forever', async () => {
    const busy = { plural: 'etcdclusters', status: 429, message: 'storage is (re)initializing', retryAfterSeconds: 0 };
    const brief = fake.inject.fault({ ...busy, times: 3 });
    assert.deepEqual([(await run('status good')).code, brief.met()], [0, 3]);

    const lasting = fake.inject.fault({ ...busy, times: 100 });
    const { code, err } = await run('status good');
    lasting.remove();
    assert.deepEqual([code, lasting.met()], [1, 11]);
    assert.match(err, /storage is \(re\)initializing/);
  });

  it('prints the same versioned object as JSON and YAML', async () => {
    const [json, yaml] = await Promise.all([run('status good -o json'), run('-o yaml status good')]);
    const { at: _, ...found } = JSON.parse(json.out) as Record<string, unknown>;
    const { at: __, ...same } = parse(yaml.out) as Record<string, unknown>;
    assert.deepEqual(found, same);
    assert.deepEqual(
      [found.apiVersion, found.kind, found.name, found.state, found.serving],
      ['kubectl.etcd-operator.cozystack.io/v1', 'ClusterStatus', 'good', 'Healthy', true],
    );
  });

  it('shows partial output and names the missing permission', async () => {
    const fault = fake.inject.fault({ plural: 'pods', status: 403, reason: 'Forbidden', times: 9 });
    const { code, out } = await run('status good');
    fault.remove();
    assert.equal(code, 0);
    assert.match(out, /^good is serving clients/);
    assert.match(out, /you lack permission to list pods in namespace team-a/);
  });

  it('reports invalid input with a hint and never prints the token', async () => {
    const wrong: readonly [string, RegExp][] = [
      ['status nix', /Namespace team-a has no EtcdCluster nix\. It has: evil, good, stuck\./],
      ['status good -A', /Name a cluster or use -A, not both/],
      ['explain', /missing required argument 'name'/],
      ['stauts', /Did you mean status/],
      ['status --context two', /there is no context "two"\. Choose one with --context: one/],
      ['status --server http://127.0.0.1:1', /The API server cannot be reached/],
      ['status --kubeconfig nix', /No kubeconfig found at nix/],
    ];
    for (const [args, expected] of wrong) {
      const { code, out, err } = await run(args);
      assert.deepEqual([code, out], [1, ''], args);
      assert.match(err, expected);
      assert.ok(!err.includes('geheim'));
    }
  });

  it('passes the arguments after -- to etcdctl, through kubectl with the same connection flags', async () => {
    const { name, namespace } = { name: 'demo-0-a', namespace: 'team-a' };
    fake.state.put(resources.etcdquorums, { metadata: { name: 'good', namespace }, spec: {}, status: {} });
    fake.state.put(resources.pods, {
      metadata: { name, namespace, labels: { 'etcd-operator.cozystack.io/cluster': 'good' } },
      spec: { containers: [] },
      status: { containerStatuses: [{ name: 'etcd', state: { running: {} } }] },
    });
    const kubectl = join(directory, 'kubectl');
    await writeFile(kubectl, '#!/bin/sh\necho "$@"\nexit 7\n', { mode: 0o755 });
    const { code, out } = await run('ctl good --context one -- get a -w json', { PATH: directory });
    await rm(kubectl);
    assert.equal(code, 7);
    assert.match(out, /^--namespace=team-a --context=one exec --container=etcd demo-0-a -- .* get a -w json\n$/);
    const without = await run('ctl good -- get a', { PATH: directory });
    assert.match(without.err, /This command requires kubectl/);
  });

  it('loads the planner from a separate file, and only to simulate an edit', async () => {
    const kubectl = join(directory, 'kubectl');
    await writeFile(kubectl, '#!/bin/sh\ncat\n', { mode: 0o755 });
    const etcdCluster = {
      apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
      kind: 'EtcdCluster',
      metadata: { name: 'new' },
      spec: { version: '3.6.16' },
    };
    await writeFile(join(directory, 'claim.json'), JSON.stringify(etcdCluster));
    const { code, out, err } = await run('plan -f claim.json', { PATH: `${directory}${delimiter}${process.env.PATH}` });
    await rm(kubectl);
    assert.equal(err, '');
    assert.equal(code, 0);
    assert.match(out, /^This creates a new cluster new with etcd 3\.6\.16 and 3 members/);
    assert.doesNotMatch(await readFile(program, 'utf8'), /moveLeaderOffNode/);
  });

  it('completes cluster names without printing errors', async () => {
    const completer = join(directory, 'kubectl_complete-etcd');
    const PATH = `${dirname(process.execPath)}${delimiter}${process.env.PATH}`;
    const env = { PATH, HOME: directory, KUBECONFIG: join(directory, 'config') };
    const completed = (...words: string[]) => promisify(execFile)(completer, words, { env });
    const found = await completed('status', 'st');
    assert.deepEqual([found.stdout, found.stderr], ['stuck\tneeds action\n:4\n', '']);
    const { stdout, stderr } = await completed('--server', 'http://127.0.0.1:1', 'status', '');
    assert.deepEqual([stdout, stderr], [':4\n', '']);
  });

  it("without a terminal, prints a watched state only when it changes, and exits with the last state's code on Ctrl-C", async () => {
    put('watched', 'True', 'False');
    const child = spawn(process.execPath, [program, 'status', 'watched', '--watch'], {
      env: { HOME: directory, KUBECONFIG: join(directory, 'config') },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let out = '';
    const until = async (wanted: RegExp): Promise<void> => {
      while (!wanted.test(out)) out += String((await once(child.stdout, 'data'))[0]);
    };
    await until(/watched is serving clients/);
    const requestCount = fake.requests.length;
    while (fake.requests.length < requestCount + 5) await setTimeout(50);
    put('watched', 'False', 'False');
    await until(/watched is not serving clients/);
    child.kill('SIGINT');
    const [code] = await once(child, 'close');
    assert.equal(code, 3);
    assert.equal(out.split('watched is ').length, 3, 'an unchanged state is not printed again');
  });

  it('prints commands that reach the same cluster', async () => {
    const { out } = await run('explain stuck --context one');
    assert.match(out, /^stuck needs your action\. It is serving clients/);
    const { out: status } = await run('status stuck --context one');
    assert.match(status, /What you can do: kubectl etcd explain stuck -n team-a --context one\n/);
  });
});
