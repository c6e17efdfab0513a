import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { CLUSTER, createHarness, type Harness } from '../../../test/controllers/harness.ts';
import { runAs, type User } from '../user.fixture.ts';
import { plan } from './command.ts';
import { applyMergePatch, type Patch } from './edit.ts';

let harness: Harness;

before(async () => {
  harness = createHarness();
  harness.apply({ storage: { size: '1Gi' } });
  await harness.settled();
});
after(() => harness.close());

/** Responds as kubectl does to a server-side dry run. */
const dryRun: User['withInput'] = (args, input) => {
  const patch = / -p (\{.*\}) --dry-run=server /.exec(args)?.[1];
  const etcdCluster =
    patch === undefined ? JSON.parse(input) : applyMergePatch(harness.etcdCluster, JSON.parse(patch) as Patch);
  return { stdout: JSON.stringify(etcdCluster), stderr: '' };
};

const runPlan = (words: string, user: User = {}) => {
  const [name, ...rest] = words.split(' ');
  return runAs(harness, plan, { name, rest }, { withInput: dryRun, ...user });
};

const fileWith = (name: string, spec: Partial<EtcdCluster['spec']>): string =>
  JSON.stringify({ apiVersion: 'etcd-operator.cozystack.io/v1alpha2', kind: 'EtcdCluster', metadata: { name }, spec });

describe('kubectl etcd plan', () => {
  it('shows the restart order and changes nothing', async () => {
    const version = harness.store.version;
    const { code, output: printed } = await runPlan(`${CLUSTER} version=3.6.17`);
    assert.equal(code, 0);
    const order = [...printed.matchAll(/^ +\d\. (demo-\d) restarts with its existing data/gm)].map(([, name]) => name);
    assert.equal(order.length, 3);
    assert.equal(order.at(-1), `demo-${harness.leader()}`);
    assert.match(printed, /It is the leader, so it goes last/);
    assert.equal(harness.store.version, version);
  });

  it('shows that data is copied to a new member and deleted with a removed one', async () => {
    assert.match(
      (await runPlan(`${CLUSTER} replicas=4`)).output,
      /1\. demo-3 joins and replicates all data from the others/,
    );
    assert.match((await runPlan(`${CLUSTER} replicas=2`)).output, /1\. demo-\d is removed and its data is deleted/);
  });

  it('refuses to simulate a takeover', async () => {
    const message = /is taking over an existing cluster/;
    const file = fileWith('other', { version: '3.6.16', takeover: { service: 'mydb' } });
    await assert.rejects(
      runAs(harness, plan, { options: { filename: 'claim.yaml' } }, { withInput: dryRun, file }),
      message,
    );
    const oldMembers = [{ id: 'a1', name: 'mydb-0' }];
    const setStatus = (takingOver: object | undefined): void =>
      harness.change(resources.etcdquorums, CLUSTER, (quorum) => Object.assign(quorum.status ?? {}, { takingOver }));
    setStatus({ clusterID: 'c1', since: '2030-01-01T00:00:00Z', size: 1, oldMembers });
    await assert.rejects(runPlan(`${CLUSTER} replicas=0`), message);
    setStatus(undefined);
  });

  it('reports when nothing would change', async () => {
    const { code, output: printed } = await runPlan(`${CLUSTER} replicas=3`);
    assert.deepEqual([code, printed], [0, 'No changes to demo: its members and other objects stay as they are.\n']);
  });

  it('reports a change that the operator would reject', async () => {
    const { code, output: printed } = await runPlan(`${CLUSTER} version=4.0.0`);
    assert.equal(code, 2);
    assert.match(printed, /^This edit of demo is rejected\. No members change\.\n\nRejected {4}UpgradeRefused: /);
  });

  it('reports a change that the API server rejects', async () => {
    const stderr =
      'The EtcdCluster "demo" is invalid: spec.storage.size: Invalid value: "1Mi": a volume cannot shrink\n';
    const { code, output: printed } = await runPlan(`${CLUSTER} storage.size=1Mi`, {
      withInput: () => ({ stdout: '', stderr }),
    });
    assert.equal(code, 2);
    assert.match(printed, /Rejected {4}The EtcdCluster "demo" is invalid: .*cannot shrink/);
  });

  it('names the permission missing for the dry run, and still shows the plan', async () => {
    const stderr =
      'Error from server (Forbidden): etcdclusters.etcd-operator.cozystack.io "demo" is forbidden: User "eve" cannot patch resource "etcdclusters" in API group "etcd-operator.cozystack.io" in the namespace "team-a"';
    const { output: printed } = await runPlan(`${CLUSTER} version=3.6.17`, {
      withInput: () => ({ stdout: '', stderr }),
    });
    assert.match(printed, /3\. demo-\d restarts/);
    assert.match(
      printed,
      /Not shown {3}whether the API server accepts this edit: you lack permission to patch etcdclusters/,
    );
  });

  it('shows which member must be serving first', async () => {
    const late = harness.member(0);
    const conditions = [{ type: 'Ready', status: 'False', reason: 'NodeLost', message: 'its node is away' }];
    const setStatus = (status: object | undefined): void =>
      harness.change(resources.etcdmembers, late.metadata.name, (member) => Object.assign(member.status ?? {}, status));
    setStatus({ conditions });
    const { output: printed } = await runPlan(`${CLUSTER} version=3.6.17`);
    setStatus(late.status);
    assert.match(printed, /Waits for {3}Starting: demo-0 \(its node is away\)/);
    assert.match(printed, /3\. demo-\d restarts/);
  });

  it('shows what a new EtcdCluster creates', async () => {
    const file = fileWith('other', { version: '3.6.16', replicas: 5, storage: { size: '2Gi' } });
    const { code, output: printed } = await runAs(
      harness,
      plan,
      { options: { filename: 'claim.yaml' } },
      { withInput: dryRun, file },
    );
    assert.equal(code, 0);
    assert.match(
      printed,
      /^This creates a new cluster other with etcd 3\.6\.16 and 5 members, each with a volume of 2Gi\./,
    );
    assert.match(printed, /Created .*Service other-client/);
  });

  it('shows that a new EtcdCluster with 0 replicas has no members', async () => {
    const file = fileWith('other', { version: '3.6.16', replicas: 0 });
    const { output: printed } = await runAs(
      harness,
      plan,
      { options: { filename: 'claim.yaml' } },
      { withInput: dryRun, file },
    );
    assert.match(printed, /^This creates a new cluster other without members, because replicas is 0\./);
  });

  it('needs permission to read policies for a new cluster, but not for an existing one', async () => {
    const { kube } = harness.server;
    const list: typeof kube.list = (resource, options) =>
      resource.kind === 'EtcdPolicy' ? Promise.reject(new KubeError('Forbidden', 'no')) : kube.list(resource, options);
    const tenant = { server: { ...harness.server, kube: { ...kube, list } } };
    const file = fileWith('other', { version: '3.6.16' });
    await assert.rejects(
      runAs(tenant, plan, { options: { filename: 'claim.yaml' } }, { withInput: dryRun, file }),
      /Cannot determine whether the EtcdPolicies accept this new cluster.*list etcdpolicies/,
    );
    const { code, output: printed } = await runAs(
      tenant,
      plan,
      { name: CLUSTER, rest: ['replicas=4'] },
      { withInput: dryRun },
    );
    assert.equal(code, 0);
    assert.match(printed, /Not shown .*list etcdpolicies/);
  });

  it('explains how to specify a change', async () => {
    await assert.rejects(runPlan(CLUSTER), /Specify a file with -f, or a cluster and its new values/);
    await assert.rejects(runPlan(`${CLUSTER} replicas`), /replicas is not of the form field=value/);
    await assert.rejects(
      runAs(harness, plan, { options: { filename: 'x' } }, { file: 'kind: Pod' }),
      /x contains no EtcdCluster with a name/,
    );
  });
});
