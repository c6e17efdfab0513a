/** Whatever happens to a cluster, its credentials last as long as its volumes, and no Secret lasts longer. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { generatedRootSecretName, inUseSecretName, managedCASecretName } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { canLogIn, createUser, deleteUser, editUser, secretText, untilState } from '../users/users.ts';
import { restoreNamespace } from './copies.ts';
import { MANAGED, secrets, withManaged } from './managed.ts';

const USER = `${NAMESPACE}/app`;
const RETAINED = [
  generatedRootSecretName(CLUSTER),
  managedCASecretName(CLUSTER, 'client'),
  managedCASecretName(CLUSTER, 'peer'),
  inUseSecretName(CLUSTER, 'root'),
];

const names = (harness: Harness): string[] => secrets(harness).map(({ metadata }) => metadata.name);
const credentials = (harness: Harness) => [
  ...RETAINED.map((name) => harness.get(resources.secrets, name)?.data),
  secretText(harness, `${USER}-etcd`)?.password,
];

/** Adds a user, and the Secrets that an earlier spec of it and of the cluster leave behind. */
const addUserAndFormerSecrets = async (harness: Harness): Promise<void> => {
  createUser(harness, USER, { secret: { name: 'former' } });
  await untilState(harness, USER);
  editUser(harness, USER, { secret: null });
  await untilState(harness, USER);
  const { metadata, type, data } = harness.get(resources.secrets, inUseSecretName(CLUSTER, 'server')) ?? assert.fail();
  const { namespace, labels, ownerReferences } = metadata;
  const former = { name: inUseSecretName(CLUSTER, 'consumer'), namespace, labels, ownerReferences };
  harness.store.put(resources.secrets, { metadata: former, type, data } as unknown as Obj);
};

const deleteCluster = async (harness: Harness): Promise<void> => {
  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(({ quorum, members, pods }) => !quorum && members.length + pods.length === 0, 'it is deleted');
};

const reinstall = async (harness: Harness): Promise<void> => {
  await deleteCluster(harness);
  harness.apply(MANAGED);
};

const restore = async (harness: Harness, spec: object = {}): Promise<void> => {
  await restoreNamespace(harness, { from: NAMESPACE, spec });
  harness.remove(resources.etcdusers, 'app');
  createUser(harness, USER);
};

/** The steps of docs/guides/migrating-away.md, between which the operator may reconcile. */
const detach = async (harness: Harness): Promise<void> => {
  const before = names(harness);
  for (const [resource, name] of [
    [resources.etcdclusters, CLUSTER],
    [resources.etcdquorums, CLUSTER],
    [resources.etcdmembers, `${CLUSTER}-0`],
    [resources.etcdusers, 'app'],
  ] as const) {
    harness.remove(resource, name, 'Orphan');
    await harness.advance(5_000);
  }
  assert.deepEqual(names(harness), before);
};

const EVENTS: Readonly<Record<string, (harness: Harness) => Promise<void>>> = {
  'is deleted and applied again': reinstall,
  'is deleted again before it has resumed': async (harness) => {
    await reinstall(harness);
    await harness.until(({ quorum }) => quorum !== undefined, 'it has an EtcdQuorum');
    await reinstall(harness);
  },
  'is restored without owners': restore,
  'is detached and attached again': async (harness) => {
    await detach(harness);
    createUser(harness, USER);
    harness.apply(MANAGED);
  },
  'loses its EtcdQuorum': async (harness) => harness.remove(resources.etcdquorums, CLUSTER),
};

const assertNothingRemains = async (harness: Harness): Promise<void> => {
  deleteUser(harness, USER);
  await deleteCluster(harness);
  assert.deepEqual(names(harness).toSorted(), RETAINED);
  for (const { metadata } of harness.volumes) harness.remove(resources.persistentvolumeclaims, metadata.name);
  await harness.advance(5_000);
  assert.deepEqual(names(harness), []);
};

for (const [event, happen] of Object.entries(EVENTS)) {
  it(
    `a cluster that ${event} keeps its credentials, and leaves no Secret in the end`,
    withManaged(async (harness) => {
      await addUserAndFormerSecrets(harness);
      const before = credentials(harness);
      await happen(harness);
      await harness.advance(20_000);
      await harness.settled();
      await untilState(harness, USER);
      await assertCanary(harness);
      assert.deepEqual(credentials(harness), before);
      assert.ok(canLogIn(harness, `${USER}-etcd`));
      await assertNothingRemains(harness);
    }),
  );
}

for (const spec of [{ replicas: 0 }, { suspend: true }]) {
  it(
    `a cluster that is restored with ${JSON.stringify(spec)} leaves no Secret either`,
    withManaged(async (harness) => {
      await addUserAndFormerSecrets(harness);
      await restore(harness, spec);
      await harness.advance(60_000);
      await assertNothingRemains(harness);
    }),
  );
}

it(
  'Secrets that are lost are replaced, and their successors have the same owners',
  withManaged(async (harness) => {
    await addUserAndFormerSecrets(harness);
    // Without its copy of the password, the controller logs in with its certificate.
    for (const name of names(harness).filter((secretName) => !secretName.endsWith('-ca-tls'))) {
      harness.remove(resources.secrets, name);
      await harness.advance(5_000);
    }
    await harness.settled();
    await untilState(harness, USER);
    assert.ok(canLogIn(harness, `${USER}-etcd`));
    await assertNothingRemains(harness);
  }),
);

it(
  'an EtcdUser that is orphaned while its Secret is being adopted does not take the Secret along',
  withManaged(async (harness) => {
    await addUserAndFormerSecrets(harness);
    harness.intercept(({ what }, proceed) => {
      if (what.startsWith('list secrets')) harness.remove(resources.etcdusers, 'app', 'Orphan');
      return proceed();
    });
    harness.change(resources.secrets, 'app-etcd', ({ metadata }) => delete metadata.ownerReferences);
    await harness.advance(5_000);
    assert.equal(harness.get(resources.etcdusers, 'app'), undefined);
    assert.deepEqual(harness.get(resources.secrets, 'app-etcd')?.metadata.ownerReferences ?? [], []);
    assert.ok(names(harness).includes('former') && names(harness).includes('app-etcd'));
  }),
);
