/** Checks the permissions that the manifests in deploy/ grant, against a real API server. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OLD_OPERATOR_LEASES } from '../../../runtime/core/takeover/old-operators.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { type Cluster, CommandFailed } from '../../tools/cluster/cluster.ts';
import { etcdCluster } from '../support/etcd-cluster.ts';
import { connected, expectRejection, inNamespace } from '../support/namespace.ts';
import { runtimeMetrics } from '../support/runtime.ts';

const account = `system:serviceaccount:${systemNamespace}:${runtimeName}`;

const SECRET_DENIED = /denied request: the controller may write only Secrets that are named/;

type Where = { readonly namespace: string; readonly name?: string };

const canI = async (
  cluster: Cluster,
  verb: string,
  resource: string,
  { namespace, name }: Where = { namespace: 'default' },
): Promise<boolean> => {
  const [plural = '', subresource] = resource.split('/');
  try {
    await cluster.kubectl([
      ...['auth', 'can-i', verb, name === undefined ? plural : `${plural}/${name}`],
      ...[`--as=${account}`, '-n', namespace],
      ...(subresource === undefined ? [] : [`--subresource=${subresource}`]),
    ]);
    return true;
  } catch (error) {
    // kubectl reports "no" with exit code 1 and no error message.
    if (error instanceof CommandFailed && error.exitCode === 1 && !/error/i.test(error.stderr)) return false;
    throw error;
  }
};

/** All requests that the running controllers have sent, as `verb resource`, from their metrics. */
const sentRequests = async (cluster: Cluster): Promise<string[]> => {
  const observed = new Set<string>();
  for (const metrics of (await runtimeMetrics(cluster)).values()) {
    const requests = metrics.matchAll(/^etcd_operator_kube_requests_total\{verb="([^"]+)",resource="([^"]+)"/gm);
    for (const [, verb, resource] of requests) observed.add(`${verb === 'apply' ? 'patch' : verb} ${resource}`);
  }
  return [...observed].sort();
};

describe("the controller's ServiceAccount", () => {
  test('has permission for all requests that the controller has sent', async () => {
    const { cluster } = await connected();
    const all = await sentRequests(cluster);
    assert.ok(all.includes('watch pods'), `the controller is running: ${all.join(', ')}`);
    for (const request of all) {
      const [verb = '', resource = ''] = request.split(' ');
      // The Lease permission is limited to one namespace and, except for `create`, to one name. Older operators' Leases
      // may be listed.
      const [old = ''] = OLD_OPERATOR_LEASES;
      const name = verb === 'list' ? old : runtimeName;
      const lease = { namespace: systemNamespace, ...(verb === 'create' ? {} : { name }) };
      assert.ok(await canI(cluster, verb, resource, resource === 'leases' ? lease : undefined), `may ${request}`);
    }
  });

  test('has no permissions that would let a compromised controller take over the Kubernetes cluster', async () => {
    const { cluster } = await connected();
    for (const [verb, resource] of [
      ['get', 'secrets'],
      ['update', 'secrets'],
      ['deletecollection', 'secrets'],
      ['create', 'pods/exec'],
      ['create', 'etcdclusters.etcd-operator.cozystack.io'],
      ['update', 'etcdclusters.etcd-operator.cozystack.io'],
      ['delete', 'etcdclusters.etcd-operator.cozystack.io'],
      ['create', 'etcdmembers.etcd-operator.cozystack.io'],
      ['delete', 'namespaces'],
      ['patch', 'nodes'],
      ['delete', 'nodes'],
      ['patch', 'persistentvolumes'],
      ['patch', 'jobs.batch'],
      ['get', 'leases.coordination.k8s.io'],
    ] as const) {
      assert.equal(await canI(cluster, verb, resource), false, `${verb} ${resource}`);
    }
  });

  // Admission policies restrict the controller's writes to EtcdClusters and Secrets, and `can-i` does not evaluate
  // them.
  test(
    'cannot change the spec of an EtcdCluster, or finalizers other than its own',
    inNamespace('claims', async (ns) => {
      await ns.apply(etcdCluster('demo', { replicas: 0 }));
      for (const change of [{ spec: { replicas: 1 } }, { metadata: { finalizers: ['theirs'] } }]) {
        const patch = ['patch', 'etcdcluster', 'demo', '--type=merge', '-p', JSON.stringify(change), `--as=${account}`];
        assert.match(await expectRejection(ns.kubectl(patch)), /the controller may write only its finalizer/);
      }
    }),
  );

  test(
    'cannot create a Secret that is not of its own type, or delete one',
    inNamespace('secrets', async (ns) => {
      const create = ['create', 'secret', 'generic', 'somebodys', `--as=${account}`];
      assert.match(await expectRejection(ns.kubectl(create)), SECRET_DENIED);
      await ns.kubectl(['create', 'secret', 'generic', 'somebodys']);
      const remove = ['delete', 'secret', 'somebodys', `--as=${account}`];
      assert.match(await expectRejection(ns.kubectl(remove)), /the controller may not delete Secrets/);
    }),
  );
});
