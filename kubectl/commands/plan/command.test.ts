import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { CLUSTER, openStage, type Stage } from '../../../test/controllers/stage.ts';
import { type Person, runAs } from '../user.fixture.ts';
import { plan } from './command.ts';
import { merged, type Patch } from './edit.ts';

let stage: Stage;

before(async () => {
  stage = openStage();
  stage.apply({ storage: { size: '1Gi' } });
  await stage.settled();
});
after(() => stage.close());

/** Responds as kubectl does to a server-side dry run. */
const dryRun: Person['asked'] = (args, input) => {
  const patch = / -p (\{.*\}) --dry-run=server /.exec(args)?.[1];
  const etcdCluster = patch === undefined ? JSON.parse(input) : merged(stage.etcdCluster, JSON.parse(patch) as Patch);
  return { said: JSON.stringify(etcdCluster), complaint: '' };
};

const ask = (words: string, person: Person = {}) => {
  const [name, ...rest] = words.split(' ');
  return runAs(stage, plan, { name, rest }, { asked: dryRun, ...person });
};

const fileWith = (name: string, spec: Partial<EtcdCluster['spec']>): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'EtcdCluster', metadata: { name }, spec });

describe('kubectl etcd plan', () => {
  it('shows the restart order and changes nothing', async () => {
    const version = stage.store.version;
    const { code, said } = await ask(`${CLUSTER} version=3.6.17`);
    assert.equal(code, 0);
    const order = [...said.matchAll(/^ +\d\. (demo-\d) restarts with its existing data/gm)].map(([, name]) => name);
    assert.equal(order.length, 3);
    assert.equal(order.at(-1), `demo-${stage.leader()}`);
    assert.match(said, /It is the leader, so it goes last/);
    assert.equal(stage.store.version, version);
  });

  it('shows that data is copied to a new member and deleted with a removed one', async () => {
    assert.match((await ask(`${CLUSTER} replicas=4`)).said, /1\. demo-3 joins and replicates all data from the others/);
    assert.match((await ask(`${CLUSTER} replicas=2`)).said, /1\. demo-\d is removed and its data is deleted/);
  });

  it('refuses to simulate a takeover', async () => {
    const message = /is taking over an existing cluster/;
    const file = fileWith('other', { version: '3.6.16', takeover: { service: 'mydb' } });
    await assert.rejects(runAs(stage, plan, { options: { filename: 'claim.yaml' } }, { asked: dryRun, file }), message);
    const oldMembers = [{ id: 'a1', name: 'mydb-0' }];
    const say = (takingOver: object | undefined): void =>
      stage.change(resources.etcdquorums, CLUSTER, (quorum) => Object.assign(quorum.status ?? {}, { takingOver }));
    say({ clusterID: 'c1', since: '2030-01-01T00:00:00Z', size: 1, oldMembers });
    await assert.rejects(ask(`${CLUSTER} replicas=0`), message);
    say(undefined);
  });

  it('reports when nothing would change', async () => {
    const { code, said } = await ask(`${CLUSTER} replicas=3`);
    assert.deepEqual([code, said], [0, 'No changes to demo: its members and other objects stay as they are.\n']);
  });

  it('reports a change that the operator would reject', async () => {
    const { code, said } = await ask(`${CLUSTER} version=4.0.0`);
    assert.equal(code, 2);
    assert.match(said, /^This edit of demo is rejected\. No members change\.\n\nRejected {4}UpgradeRefused: /);
  });

  it('reports a change that the API server rejects', async () => {
    const complaint =
      'The EtcdCluster "demo" is invalid: spec.storage.size: Invalid value: "1Mi": a volume cannot shrink\n';
    const { code, said } = await ask(`${CLUSTER} storage.size=1Mi`, { asked: () => ({ said: '', complaint }) });
    assert.equal(code, 2);
    assert.match(said, /Rejected {4}The EtcdCluster "demo" is invalid: .*cannot shrink/);
  });

  it('names the permission missing for the dry run, and still shows the plan', async () => {
    const complaint =
      'Error from server (Forbidden): etcdclusters.etcd-operator.cozystack.io "demo" is forbidden: User "eve" cannot patch resource "etcdclusters" in API group "etcd-operator.cozystack.io" in the namespace "team-a"';
    const { said } = await ask(`${CLUSTER} version=3.6.17`, { asked: () => ({ said: '', complaint }) });
    assert.match(said, /3\. demo-\d restarts/);
    assert.match(
      said,
      /Not shown {3}whether the API server accepts this edit: you lack permission to patch etcdclusters/,
    );
  });

  it('shows which member must be serving first', async () => {
    const late = stage.member(0);
    const conditions = [{ type: 'Ready', status: 'False', reason: 'NodeLost', message: 'its node is away' }];
    const say = (status: object | undefined): void =>
      stage.change(resources.etcdmembers, late.metadata.name, (member) => Object.assign(member.status ?? {}, status));
    say({ conditions });
    const { said } = await ask(`${CLUSTER} version=3.6.17`);
    say(late.status);
    assert.match(said, /Waits for {3}Starting: demo-0 \(its node is away\)/);
    assert.match(said, /3\. demo-\d restarts/);
  });

  it('shows what a new EtcdCluster creates', async () => {
    const file = fileWith('other', { version: '3.6.16', replicas: 5, storage: { size: '2Gi' } });
    const { code, said } = await runAs(stage, plan, { options: { filename: 'claim.yaml' } }, { asked: dryRun, file });
    assert.equal(code, 0);
    assert.match(
      said,
      /^This creates a new cluster other with etcd 3\.6\.16 and 5 members, each with a volume of 2Gi\./,
    );
    assert.match(said, /Created .*Service other-client/);
  });

  it('shows that a new EtcdCluster with 0 replicas has no members', async () => {
    const file = fileWith('other', { version: '3.6.16', replicas: 0 });
    const { said } = await runAs(stage, plan, { options: { filename: 'claim.yaml' } }, { asked: dryRun, file });
    assert.match(said, /^This creates a new cluster other without members, because replicas is 0\./);
  });

  it('needs permission to read policies for a new cluster, but not for an existing one', async () => {
    const { kube } = stage.server;
    const list: typeof kube.list = (resource, options) =>
      resource.kind === 'EtcdPolicy' ? Promise.reject(new KubeError('Forbidden', 'no')) : kube.list(resource, options);
    const tenant = { server: { ...stage.server, kube: { ...kube, list } } };
    const file = fileWith('other', { version: '3.6.16' });
    await assert.rejects(
      runAs(tenant, plan, { options: { filename: 'claim.yaml' } }, { asked: dryRun, file }),
      /Cannot determine whether the EtcdPolicies accept this new cluster.*list etcdpolicies/,
    );
    const { code, said } = await runAs(tenant, plan, { name: CLUSTER, rest: ['replicas=4'] }, { asked: dryRun });
    assert.equal(code, 0);
    assert.match(said, /Not shown .*list etcdpolicies/);
  });

  it('explains how to specify a change', async () => {
    await assert.rejects(ask(CLUSTER), /Specify a file with -f, or a cluster and its new values/);
    await assert.rejects(ask(`${CLUSTER} replicas`), /replicas is not of the form field=value/);
    await assert.rejects(
      runAs(stage, plan, { options: { filename: 'x' } }, { file: 'kind: Pod' }),
      /x contains no EtcdCluster with a name/,
    );
  });
});
