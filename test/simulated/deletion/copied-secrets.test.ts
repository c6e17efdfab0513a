/** A namespace that is copied under another name keeps none of the credentials that the operator gave the original. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ANNOTATIONS, generatedRootSecretName, inUseSecretName } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { checkPassword } from '../../tools/fakes/fake-etcd-auth.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { accepts, authOn, setRootPassword } from '../users/auth.crashes.ts';
import {
  accessInEtcd,
  authStore,
  canLogIn,
  createUser,
  editUser,
  getUser,
  putNamespace,
  secretText,
  untilState,
} from '../users/users.ts';
import { recoverCopy, restoreNamespace, untilRecoveryOffered } from './copies.ts';
import { secrets, withManaged } from './managed.ts';

const [ORIGINAL, COPY] = ['production/app', `${NAMESPACE}/app`];

/** Every private key, password and CA in the namespace, with a Secret that has it. */
const credentials = (harness: Harness): Map<string, string> =>
  new Map(
    secrets(harness).flatMap(({ metadata, data = {} }) =>
      ['tls.key', 'ca.crt', 'password'].flatMap((key) =>
        data[key] === undefined ? [] : [[atob(data[key]), `${metadata.name} ${key}`] as const],
      ),
    ),
  );

/** The entries of Secrets that contain any of these credentials. */
const holding = (harness: Harness, original: ReadonlyMap<string, string>): string[] =>
  secrets(harness).flatMap(({ metadata, data = {} }) =>
    Object.entries(data).flatMap(([key, value]) =>
      [...original.keys()].some((originalValue) => atob(value).includes(originalValue))
        ? `${metadata.name} ${key}`
        : [],
    ),
  );

const withoutAnnotation = (harness: Harness): void => {
  for (const { metadata } of secrets(harness))
    harness.change(
      resources.secrets,
      metadata.name,
      (secret) => delete secret.metadata.annotations?.[ANNOTATIONS.namespace],
    );
};

/** Gives the cluster an EtcdUser in `production`, and returns a function that copies it and its Secrets. */
const withOriginalUser = async (harness: Harness): Promise<(spec?: Record<string, unknown>) => void> => {
  putNamespace(harness, 'production');
  createUser(harness, ORIGINAL, { secret: { name: 'renamed' } });
  await untilState(harness, ORIGINAL);
  editUser(harness, ORIGINAL, { secret: null });
  await untilState(harness, ORIGINAL);
  for (const { metadata, ...rest } of harness.store.list(resources.secrets, 'production')) {
    const { name, labels = {} } = metadata;
    harness.store.put(resources.secrets, { ...rest, metadata: { name, namespace: NAMESPACE, labels } });
  }
  return (spec) => {
    // The original now stands for a user of the original cluster.
    const user = structuredClone(getUser(harness, ORIGINAL));
    user.spec.clusterRef.namespace = 'production';
    harness.store.put(resources.etcdusers, user as unknown as Obj);
    createUser(harness, COPY, spec);
  };
};

for (const [title, prepare, withPods] of [
  ['a copy', () => {}, false],
  ['a copy with its Pods', () => {}, true],
  ['a copy of the Secrets of an earlier release', withoutAnnotation, false],
] as const) {
  it(
    `${title} loses the original's credentials before etcd runs, and has its own after the recovery`,
    withManaged(async (harness) => {
      const copyUser = await withOriginalUser(harness);
      const original = credentials(harness);
      const root = secretText(harness, `${NAMESPACE}/${generatedRootSecretName(CLUSTER)}`)?.password ?? '';
      prepare(harness);
      await restoreNamespace(harness, { withPods });
      copyUser();
      await untilRecoveryOffered(harness);
      assert.deepEqual(holding(harness, original), []);
      assert.equal(secretText(harness, `${COPY}-etcd`), undefined, 'applications wait for their Secret');

      await recoverCopy(harness);
      await untilState(harness, COPY);
      assert.deepEqual(holding(harness, original), []);
      assert.equal(checkPassword(authStore(harness), 'root', root), 'rejected');
      assert.ok(canLogIn(harness, `${NAMESPACE}/${generatedRootSecretName(CLUSTER)}`));
      assert.ok(canLogIn(harness, `${COPY}-etcd`));
      assert.deepEqual(Object.keys(accessInEtcd(harness)), [COPY]);
    }),
  );
}

it(
  'a copy loses them even if the controller crashes after deleting any one Secret',
  withManaged(async (harness) => {
    const copyUser = await withOriginalUser(harness);
    const original = credentials(harness);
    await restoreNamespace(harness);
    copyUser();
    const crashedAfter = new Set<string>();
    harness.intercept(async ({ what }, proceed) => {
      const result = await proceed();
      if (what.startsWith('delete secrets') && !crashedAfter.has(what)) harness.crash();
      crashedAfter.add(what);
      return result;
    });
    await untilRecoveryOffered(harness);
    assert.deepEqual(holding(harness, original), []);
  }),
);

for (const spec of [{ replicas: 0 }, { suspend: true }]) {
  it(
    `a copy with ${JSON.stringify(spec)} loses them too`,
    withManaged(async (harness) => {
      const original = credentials(harness);
      await restoreNamespace(harness, { spec });
      await harness.advance(20_000);
      assert.deepEqual(holding(harness, original), []);
    }),
  );
}

it(
  'a copy without volumes starts with its own credentials',
  withManaged(
    async (harness) => {
      const original = credentials(harness);
      await restoreNamespace(harness);
      await harness.settled();
      assert.deepEqual(holding(harness, original), []);
    },
    { storage: { medium: 'Memory', size: '256Mi' } },
  ),
);

it(
  "a copied EtcdUser that names the original's cluster loses its Secrets, although that cluster refuses it",
  withManaged(async (harness) => {
    await withOriginalUser(harness);
    putNamespace(harness, 'staging', {});
    for (const { metadata, ...rest } of harness.store.list(resources.secrets, 'production'))
      harness.store.put(resources.secrets, {
        ...rest,
        metadata: { name: metadata.name, namespace: 'staging', labels: metadata.labels ?? {} },
      });
    createUser(harness, 'staging/app');
    await untilState(harness, 'staging/app', 'False NamespaceNotAllowed');
    assert.deepEqual(harness.store.list(resources.secrets, 'staging'), []);
    assert.ok(canLogIn(harness, `${ORIGINAL}-etcd`));
  }),
);

it(
  "a copied EtcdUser that the original's cluster allows gets another password",
  withManaged(async (harness) => {
    await withOriginalUser(harness);
    createUser(harness, COPY);
    await untilState(harness, COPY);
    assert.notEqual(secretText(harness, `${COPY}-etcd`)?.password, secretText(harness, `${ORIGINAL}-etcd`)?.password);
    assert.ok(canLogIn(harness, `${COPY}-etcd`) && canLogIn(harness, `${ORIGINAL}-etcd`));
  }),
);

it(
  'a copy keeps the Secrets that its owner supplied, and is recovered with the password that they now have',
  withCluster(
    { replicas: 1, tls: fullTls, ...authOn },
    async (harness) => {
      await restoreNamespace(harness);
      setRootPassword(harness, 'of-staging');
      await untilRecoveryOffered(harness);
      assert.deepEqual(holding(harness, new Map([['of-production', '']])), []);
      await recoverCopy(harness);
      assert.deepEqual(await accepts(harness, 'of-staging', 'of-production'), [true, false]);
    },
    (harness) => {
      putCertificates(harness);
      setRootPassword(harness, 'of-production');
    },
  ),
);

const deletions = ({ writes }: Harness): string[] => writes.filter((write) => write.startsWith('delete secrets'));

for (const [title, prepare] of [
  ['its Secrets', () => {}],
  ['the Secrets of an earlier release', withoutAnnotation],
] as const) {
  it(
    `a namespace that is restored under its own name keeps ${title}`,
    withManaged(async (harness) => {
      createUser(harness, COPY);
      await untilState(harness, COPY);
      const password = secretText(harness, `${COPY}-etcd`)?.password;
      const original = credentials(harness);
      prepare(harness);
      await restoreNamespace(harness, { from: NAMESPACE });
      await harness.settled();
      await untilState(harness, COPY);
      assert.deepEqual([credentials(harness), deletions(harness)], [original, []]);
      assert.equal(secretText(harness, `${COPY}-etcd`)?.password, password);
    }),
  );
}

for (const [title, prepare] of [
  ['that an earlier release wrote', withoutAnnotation],
  [
    'whose annotation was edited',
    (harness: Harness) =>
      harness.change(resources.secrets, inUseSecretName(CLUSTER, 'peer'), ({ metadata }) => {
        metadata.annotations = { [ANNOTATIONS.namespace]: 'production' };
      }),
  ],
] as const) {
  it(
    `a serving cluster keeps its members and marks Secrets ${title} as its own`,
    withManaged(async (harness) => {
      const [original, starts] = [credentials(harness), harness.kubelet.starts.length];
      prepare(harness);
      harness.crash();
      await harness.advance(120_000);
      assert.deepEqual(
        [credentials(harness), deletions(harness), harness.kubelet.starts.length],
        [original, [], starts],
      );
      const marked = secrets(harness).filter(
        ({ metadata }) => metadata.annotations?.[ANNOTATIONS.namespace] === NAMESPACE,
      );
      assert.deepEqual(marked.map(({ metadata }) => metadata.name.replace(`${CLUSTER}-`, '')).toSorted(), [
        'generated-root',
        'operator-client-in-use',
        'peer-in-use',
        'root-in-use',
        'server-in-use',
      ]);
    }),
  );
}
