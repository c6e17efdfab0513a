/** How `status` and `explain` show EtcdUsers. Their statuses are written by the test, and not by the controller. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { type Kube, KubeError, resources } from '../../runtime/ports/kube.ts';
import { CLUSTER, createHarness, type Harness } from '../../test/simulated/support/harness.ts';
import type { JsonObject } from '../../test/tools/fakes/fake-kube-schema.ts';
import { buildUserExplanation } from '../advice/explain-user.ts';
import type { ClusterStatus } from '../cluster/status.ts';
import { buildUserStatus } from '../cluster/users.ts';
import { explain } from './explain/command.ts';
import { status } from './status/command.ts';
import { createFakeApi, type FakeApi, forbidding, NAMESPACE, NOW, runAs } from './user.fixture.ts';

let harness: Harness;

before(async () => {
  harness = createHarness();
  harness.apply({ replicas: 1 });
  await harness.settled();
});
after(() => harness.close());

const user = (
  namespace: string,
  name: string,
  reason: Reason = 'UserReady',
  isReady = reason === 'UserReady',
): EtcdUser => ({
  apiVersion: API_VERSION,
  kind: 'EtcdUser',
  metadata: { namespace, name, generation: 1 },
  spec: {
    clusterRef: { name: CLUSTER, namespace: NAMESPACE },
    passwordSecretRef: { name: 'mine' },
    permissions: [{ prefix: '/wanted/' }],
  },
  status: {
    observedGeneration: 1,
    secretName: `${name}-etcd`,
    grants: [
      { prefix: `/${name}/`, access: 'ReadWrite' },
      { prefix: '/common/', access: 'Read' },
    ],
    conditions: [
      {
        type: 'Ready',
        status: isReady ? 'True' : 'False',
        reason,
        message: 'details',
        lastTransitionTime: new Date(NOW).toISOString(),
      },
    ],
  },
});

/** The harness's API server with these EtcdUsers. `fails` selects the error for a list in a namespace, or in all. */
const withUsers = (
  users: readonly EtcdUser[],
  fails: (namespace: string | undefined) => KubeError['reason'] | undefined = () => undefined,
): Pick<FakeApi, 'server'> => {
  const { kube } = harness.server;
  const list: Kube['list'] = async (resource, options) => {
    if (resource.plural !== resources.etcdusers.plural) return kube.list(resource, options);
    const reason = fails(options?.namespace);
    if (reason !== undefined) throw new KubeError(reason, reason);
    const items = users.filter(({ metadata }) => [undefined, metadata.namespace].includes(options?.namespace));
    return { items: items as never, resourceVersion: '1' };
  };
  return { server: { ...harness.server, kube: { ...kube, list } } };
};

const statusJson = async (api: Pick<FakeApi, 'server'>): Promise<ClusterStatus> =>
  JSON.parse((await runAs(api, status, { name: CLUSTER }, { output: 'json' })).output) as ClusterStatus;

const fiveHundred = Array.from({ length: 500 }, (_, n) =>
  user('db', `app-${n}`, n >= 495 ? 'PrefixNotAllowed' : 'UserReady'),
);

describe('kubectl etcd status', () => {
  it('lists the users of this cluster from all namespaces, with the permissions in force', async () => {
    const namesake = user('db', 'namesake');
    namesake.spec.clusterRef = { name: CLUSTER };
    const api = withUsers([user('db', 'app'), namesake, user(NAMESPACE, 'own', 'OwnCertificateNeeded', true)]);
    const { output } = await runAs(api, status, { name: CLUSTER });
    assert.match(
      output,
      /^Users +2 of 2 EtcdUsers ready; 1 OwnCertificateNeeded\nUSER .*\nteam-a\/own +password +ready \(OwnCertificateNeeded\)/m,
    );
    assert.match(output, /^db\/app +password +ready +app-etcd +\/app\/, \/common\/ \(read\)$/m);
    assert.doesNotMatch(output, /namesake|What you can do/);
  });

  it('shows ten of 500 users, those that are not ready first, without changing the exit code', async () => {
    const { code, output } = await runAs(withUsers(fiveHundred), status, { name: CLUSTER });
    assert.equal(code, 0);
    assert.match(output, /495 of 500 EtcdUsers ready; 5 PrefixNotAllowed\nUSER .*\ndb\/app-495 /);
    assert.equal(output.match(/^db\/app-/gm)?.length, 10);
    assert.match(output, /and 490 more[\s\S]*What you can do: kubectl etcd explain demo/);
    assert.equal((await statusJson(withUsers(fiveHundred))).users?.length, 500);
  });

  it("falls back to the cluster's namespace and says so", async () => {
    const api = withUsers([user('db', 'app'), user(NAMESPACE, 'own')], (namespace) =>
      namespace === undefined ? 'Forbidden' : undefined,
    );
    const { users, notShown } = await statusJson(api);
    assert.deepEqual(
      users?.map(({ name }) => name),
      ['own'],
    );
    assert.deepEqual(notShown, [
      { what: 'EtcdUsers in other namespaces', why: 'you lack permission to list etcdusers in all namespaces' },
    ]);
  });

  it('names the missing permission unless the cluster is known to have no authentication', async () => {
    const api = withUsers([], () => 'Forbidden');
    assert.deepEqual((await statusJson(api)).notShown, []);
    const secured = createFakeApi();
    const spec = { version: '3.6.16', auth: { enabled: true } };
    secured.store.put(resources.etcdclusters, { metadata: { name: CLUSTER, namespace: NAMESPACE }, spec });
    assert.deepEqual((await statusJson(forbidding(secured, 'list etcdusers'))).notShown, [
      { what: 'EtcdUsers', why: 'you lack permission to list etcdusers in namespace team-a' },
    ]);
  });
});

describe('an EtcdUser', () => {
  it('is not ready while its status is missing or describes an earlier spec', () => {
    const { status: _, ...created } = user('db', 'app');
    const edited = { ...user('db', 'app'), metadata: { generation: 2 } };
    for (const { ready, problem } of [created, edited].map(buildUserStatus))
      assert.deepEqual([ready, problem?.reason], [false, 'NotReported']);
  });

  it('is not ready while its spec is rejected, even if the earlier credentials work', () => {
    const rejected = user('db', 'app');
    rejected.status?.conditions?.push({
      type: 'Accepted',
      status: 'False',
      reason: 'SecretTaken',
      lastTransitionTime: '',
    });
    const { ready, problem } = buildUserStatus(rejected);
    assert.deepEqual([ready, problem?.reason], [false, 'SecretTaken']);
  });
});

describe('kubectl etcd explain', () => {
  it("names a cluster's first users that are not ready", async () => {
    const { code, output } = await runAs(withUsers(fiveHundred), explain, { name: CLUSTER });
    assert.equal(code, 0);
    assert.match(output, /^Users +db\/app-495: PrefixNotAllowed: details\n.*\n.*\n +… and 2 more not ready/m);
    assert.match(output, /kubectl etcd explain etcduser\/app-495$/m);
  });

  it('explains one user without reading its cluster', async () => {
    const api = createFakeApi();
    const stored = api.store.put(
      resources.etcdusers,
      user(NAMESPACE, 'app', 'SecretNotLabelled') as unknown as JsonObject,
    );
    assert.equal(stored.metadata.generation, 1);
    for (const name of ['etcduser/app', 'etcduser.etcd-operator.cozystack.io/app']) {
      const { code, output } = await runAs(api, explain, { name });
      assert.equal(code, 4);
      assert.match(output, /^EtcdUser app is not ready\.\n\nReason +SecretNotLabelled: details\nMeaning /);
      assert.match(output, /kubectl label secret mine etcd-operator\.cozystack\.io\/password-for=app$/m);
    }
    await assert.rejects(runAs(api, explain, { name: 'etcduser/other' }), /Namespace team-a has no EtcdUser other/);
    await assert.rejects(
      runAs(forbidding(api, 'get etcdusers'), explain, { name: 'etcduser/app' }),
      /you lack permission to get etcdusers/,
    );
  });

  const explained = (etcdUser: EtcdUser) =>
    buildUserExplanation(etcdUser, NOW, (rest, namespace = 'db') =>
      namespace === null ? rest : `${rest} -n ${namespace}`,
    );

  it('says whether the application of a rejected user still has access', () => {
    const conditions = [
      { type: 'Accepted', status: 'False', reason: 'PrefixNotAllowed' },
      { type: 'Ready', status: 'False' },
    ];
    const sentence = (inForce: object) =>
      explained({ ...user('db', 'app', 'UserReady'), status: { conditions, ...inForce } } as EtcdUser).sentence;
    assert.equal(sentence({}), 'EtcdUser app is not ready.');
    assert.match(sentence({ secretName: 'app-etcd' }), /access is revoked/);
    assert.match(sentence({ secretName: 'app-etcd', grants: [{ prefix: '/db/', access: 'Read' }] }), /stay in force/);
  });

  it('suggests commands in the namespace of the object to change', () => {
    for (const [reason, state, commands] of [
      ['UserReady', 'Healthy', []],
      ['UserPending', 'Changing', ['etcd explain etcduser/app --watch -n db']],
      ['PrefixNotAllowed', 'NeedsAction', ['edit etcduser app -n db', 'edit etcdcluster demo -n team-a']],
      ['SecretTaken', 'NeedsAction', ['describe secret app-etcd -n db', 'edit etcduser app -n db']],
      ['ClusterNotFound', 'NeedsAction', ['get etcdclusters --all-namespaces']],
      ['NamespaceNotAllowed', 'NeedsAction', ['get namespace db --show-labels', 'edit etcdcluster demo -n team-a']],
      ['NameTaken', 'NeedsAction', ['etcd ctl demo -- user get db/app -n team-a']],
      ['WriteRefused', 'NeedsAction', ['describe resourcequotas -n db']],
      ['QuorumLost', 'Changing', ['etcd explain demo -n team-a']],
    ] as const) {
      const { actions, state: found } = explained(user('db', 'app', reason));
      assert.deepEqual([found, actions.map(({ command }) => command)], [state, commands], reason);
    }
  });

  it('never puts shell metacharacters from a spec into a command', () => {
    const unsafe = user('db', 'app', 'AuthNotEnabled');
    unsafe.spec.clusterRef = { name: 'a; b', namespace: '$(c)' };
    assert.equal(explained(unsafe).actions[0]?.command, 'edit etcdcluster CLUSTER -n NAMESPACE');
  });
});
