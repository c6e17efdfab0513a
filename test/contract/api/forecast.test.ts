/**
 * Runs `kubectl etcd plan` against a real API server, to check that it reports which edits the server rejects and why.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { parse } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { Struct } from '../../../functions/composing/protocol.ts';
import { render } from '../../../functions/policy/pipeline.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { binaryPath, builds } from '../../../scripts/lib/builds.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';

const root = join(import.meta.dirname, '../../..');
const API = `/apis/${API_VERSION}/namespaces/default`;
const CLUSTERS = `${API}/etcdclusters`;
const composition = parse(readFileSync(join(root, 'compositions/etcdcluster.yaml'), 'utf8')) as {
  spec: { pipeline: { input: Struct }[] };
};
const STEPS = composition.spec.pipeline.map(({ input }) => input);

const etcdCluster = (spec: object) => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name: 'planned' },
  spec: { version: '3.6.16', ...spec },
});

let server: ApiServer;

const createWithStatus = async (path: string, object: KubeObject, status: object): Promise<void> => {
  const created = await server.request('POST', path, object);
  assert.equal(created.code, 201, created.body.message);
  const reported = await server.request('PATCH', `${path}/${object.metadata?.name}/status`, { status });
  assert.equal(reported.code, 200, reported.body.message);
};

/** Creates a cluster's objects as Crossplane would, with the status that the controller would write. */
const seedCluster = async (): Promise<void> => {
  const clusterID = 'cdf818194e3a8c32';
  const bootstrapped = etcdCluster({ storage: { size: '2Gi' } });
  await createWithStatus(CLUSTERS, bootstrapped, { clusterID });
  const { spec } = (await server.request('GET', `${CLUSTERS}/planned`)).body as EtcdCluster;
  const input = { name: 'planned', namespace: 'default', namespaceLabels: {}, spec };
  const conditions = [
    { type: 'Ready', status: 'True', reason: 'Serving', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' },
  ];
  for (const object of Object.values(render(STEPS, input, []).objects) as KubeObject[]) {
    const name = object.metadata?.name ?? '';
    if (object.kind === 'EtcdQuorum') {
      await createWithStatus(`${API}/etcdquorums`, object, {
        clusterID,
        phase: 'Running',
        version: '3.6.16',
        leader: 'planned-0',
      });
    }
    if (object.kind !== 'EtcdMember') continue;
    const incarnation = `abcd${name.at(-1)}`;
    const memberID = `a${name.at(-1)}`;
    await createWithStatus(`${API}/etcdmembers`, object, {
      clusterID,
      phase: 'Voter',
      incarnation,
      memberID,
      conditions,
    });
  }
};

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await seedCluster();
});
after(() => server[Symbol.asyncDispose]());

const plan = async (
  args: readonly string[],
  input = '',
): Promise<{ readonly code: number; readonly output: string }> => {
  const env = {
    HOME: dirname(server.kubeconfig),
    KUBECONFIG: server.kubeconfig,
    PATH: dirname(binaryPath(builds.kubernetes, 'kubectl')),
  };
  const child = spawn(process.execPath, [join(root, 'kubectl/main.ts'), 'plan', '-n', 'default', ...args], { env });
  child.stdin.end(input);
  const ended = new Promise<number>((resolve) => child.once('close', (code) => resolve(code ?? -1)));
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
  return { code: await ended, output: out + err };
};

it('reports no changes for an unchanged spec, despite the defaults that the API server added to its objects', async () => {
  const { code, output } = await plan(['planned', 'replicas=3']);
  assert.equal(output, 'No changes to planned: its members and other objects stay as they are.\n');
  assert.equal(code, 0);
});

it('shows the order in which members restart', async () => {
  const { output } = await plan(['planned', 'version=3.6.17']);
  const order = [...output.matchAll(/^ +\d\. (planned-\d) restarts/gm)].map(([, name]) => name);
  assert.deepEqual(order, ['planned-2', 'planned-1', 'planned-0'], output);
});

it("quotes the API server's reason for rejecting an edit", async () => {
  const { code, output } = await plan(['planned', 'storage.medium=Memory']);
  assert.match(output, /^This edit of planned is rejected\. No members change\.\n\nRejected {4}.*spec\.storage/);
  assert.equal(code, 2, output);
});

it('does the same for an edited file', async () => {
  const { code, output } = await plan(['-f', '-'], JSON.stringify(etcdCluster({ replicas: 10 })));
  assert.match(output, /^This edit of planned is rejected\. No members change\.\n\nRejected {4}.*spec\.replicas/);
  assert.equal(code, 2, output);
});

it('describes what a new EtcdCluster would create, without creating it', async () => {
  const other = { ...etcdCluster({}), metadata: { name: 'unborn' } };
  const { code, output } = await plan(['-f', '-'], JSON.stringify(other));
  assert.match(
    output,
    /^This creates a new cluster unborn with etcd 3\.6\.16 and 3 members, each with a volume of 1Gi\./,
  );
  assert.equal(code, 0, output);
  assert.equal((await server.request('GET', `${CLUSTERS}/unborn`)).code, 404);
});

it('reports an unknown field', async () => {
  const { output } = await plan(['-f', '-'], JSON.stringify(etcdCluster({ replica: 5 })));
  assert.match(output, /^Rejected {4}unknown field "spec\.replica"$/m);
});
