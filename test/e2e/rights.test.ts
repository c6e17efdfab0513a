/** Checks at a real API server which rights the manifests in deploy/ give. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OLD_OPERATOR_LEASES } from '../../runtime/core/takeover/old-operators.ts';
import { runtimeName, systemNamespace } from '../../scripts/release/names.ts';
import { type Cluster, CommandFailed } from '../cluster/cluster.ts';
import { etcdCluster } from './etcd-cluster.ts';
import { connected, inNamespace, refusal } from './place.ts';
import { runtimeMetrics } from './runtime.ts';

const account = `system:serviceaccount:${systemNamespace}:${runtimeName}`;

const REFUSED = /denied request: the controller may write only Secrets that are named/;

type Where = { readonly namespace: string; readonly name?: string };

const may = async (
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
    // kubectl answers "no" with exit code 1 and no error.
    if (error instanceof CommandFailed && error.exitCode === 1 && !/error/i.test(error.stderr)) return false;
    throw error;
  }
};

/** All requests of the running runtimes since they started, as `verb resource`, from their metrics. */
const asked = async (cluster: Cluster): Promise<string[]> => {
  const observed = new Set<string>();
  for (const metrics of (await runtimeMetrics(cluster)).values()) {
    const requests = metrics.matchAll(/^etcd_operator_kube_requests_total\{verb="([^"]+)",resource="([^"]+)"/gm);
    for (const [, verb, resource] of requests) observed.add(`${verb === 'apply' ? 'patch' : verb} ${resource}`);
  }
  return [...observed].sort();
};

describe('the account of the runtime', () => {
  test('has the rights for all requests that the runtime has sent', async () => {
    const { cluster } = await connected();
    const all = await asked(cluster);
    assert.ok(all.includes('watch pods'), `the runtime is at work: ${all.join(', ')}`);
    for (const one of all) {
      const [verb = '', resource = ''] = one.split(' ');
      // The right for Leases holds in one namespace, and except for `create` only for one name. Those of older operators may be listed.
      const [old = ''] = OLD_OPERATOR_LEASES;
      const name = verb === 'list' ? old : runtimeName;
      const lease = { namespace: systemNamespace, ...(verb === 'create' ? {} : { name }) };
      assert.ok(await may(cluster, verb, resource, resource === 'leases' ? lease : undefined), `may ${one}`);
    }
  });

  test('has no rights with which an attacker of the runtime could take over the cluster', async () => {
    const { cluster } = await connected();
    for (const [verb, resource] of [
      ['get', 'secrets'],
      ['update', 'secrets'],
      ['delete', 'secrets'],
      ['create', 'pods/exec'],
      ['create', 'etcdclusters.etcd-operator.cozystack.io'],
      ['update', 'etcdclusters.etcd-operator.cozystack.io'],
      ['delete', 'etcdclusters.etcd-operator.cozystack.io'],
      ['patch', 'etcdclusters.etcd-operator.cozystack.io/status'],
      ['create', 'etcdmembers.etcd-operator.cozystack.io'],
      ['delete', 'namespaces'],
      ['patch', 'nodes'],
      ['delete', 'nodes'],
      ['patch', 'persistentvolumes'],
      ['patch', 'jobs.batch'],
      ['get', 'leases.coordination.k8s.io'],
    ] as const) {
      assert.equal(await may(cluster, verb, resource), false, `${verb} ${resource}`);
    }
  });

  // Admission policies limit what the runtime may write into EtcdClusters and Secrets, and `can-i` does not check policies.
  test(
    'cannot change an EtcdCluster, except for its finalizer',
    inNamespace('claims', async (place) => {
      await place.apply(etcdCluster('demo', { replicas: 0 }));
      for (const change of [{ spec: { replicas: 1 } }, { metadata: { finalizers: ['theirs'] } }]) {
        const patch = ['patch', 'etcdcluster', 'demo', '--type=merge', '-p', JSON.stringify(change), `--as=${account}`];
        assert.match(await refusal(place.kubectl(patch)), /the controller may write only its finalizer/);
      }
    }),
  );

  test(
    'cannot make a Secret that is not of its own type',
    inNamespace('secrets', async (place) => {
      const create = ['create', 'secret', 'generic', 'somebodys', `--as=${account}`];
      assert.match(await refusal(place.kubectl(create)), REFUSED);
    }),
  );
});
