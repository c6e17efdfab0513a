/** Creates EtcdUsers in the harness, and checks etcd against them without the controller's own code. */
import assert from 'node:assert/strict';
import type { EtcdUser } from '../../../api/generated/etcduser.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { type AuthStore, checkPassword } from '../../tools/fakes/fake-etcd-auth.ts';
import type { JsonObject } from '../../tools/fakes/fake-kube-schema.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { authOn, setRootPassword } from './auth.crashes.ts';

export const SHARED = { namespaceSelector: { matchLabels: { etcd: 'shared' } }, prefixes: ['/{namespace}/'] };
const serverTls = { ...fullTls, client: { serverSecretRef: fullTls.client.serverSecretRef } };

export const putNamespace = (harness: Harness, name: string, labels: Record<string, string> = { etcd: 'shared' }) =>
  void harness.store.put(resources.namespaces, { metadata: { name, labels }, status: { phase: 'Active' } });

/** A single member with authentication, which the namespaces `shop` and `blog` may use. */
export const sharedCluster = async (harness: Harness, spec: Record<string, unknown> = {}): Promise<void> => {
  putCertificates(harness);
  setRootPassword(harness, 'of-root');
  for (const name of ['shop', 'blog']) putNamespace(harness, name);
  harness.apply({ replicas: 1, tls: serverTls, auth: { ...authOn.auth, allowUsers: [SHARED] }, ...spec });
  await harness.settled();
};

/** Objects are named `namespace/name`, which is also the name of the etcd user. */
export const parseKey = (key: string): { namespace: string; name: string } => {
  const [namespace = '', name = ''] = key.split('/');
  return { namespace, name };
};

export const createUser = (harness: Harness, key: string, spec: Record<string, unknown> = {}): void => {
  const clusterRef = { namespace: NAMESPACE, name: CLUSTER };
  const user = {
    apiVersion: API_VERSION,
    kind: 'EtcdUser',
    metadata: parseKey(key),
    spec: { clusterRef, permissions: [{ prefix: `/${key}/` }], ...spec },
  };
  harness.store.create(resources.etcdusers, user as unknown as Obj, 'user');
};

export const editUser = (harness: Harness, key: string, spec: Record<string, unknown>): void =>
  void harness.store.write(
    { resource: resources.etcdusers, ...parseKey(key) },
    { kind: 'merge', body: { spec } as JsonObject, manager: 'user' },
  );

export const deleteUser = (harness: Harness, key: string): void =>
  void harness.store.delete({ resource: resources.etcdusers, ...parseKey(key) });

export const getUser = (harness: Harness, key: string): Stored<EtcdUser> =>
  harness.store.get({ resource: resources.etcdusers, ...parseKey(key) }) as unknown as Stored<EtcdUser>;

/** The decoded data of a Secret. */
export const secretText = (harness: Harness, key: string): Record<string, string> | undefined => {
  const secret = harness.store.get({ resource: resources.secrets, ...parseKey(key) });
  const data = secret?.data as Record<string, string> | undefined;
  return data && Object.fromEntries(Object.entries(data).map(([name, value]) => [name, atob(value)]));
};

export const putSecret = (harness: Harness, key: string, password: string, labels = {}): void =>
  void harness.store.put(resources.secrets, {
    metadata: { ...parseKey(key), labels },
    type: 'Opaque',
    data: { password: btoa(password) },
  });

export const memberURL = (harness: Harness): string => harness.kubelet.clientURL(harness.pods[0]?.metadata.name ?? '');
export const authStore = (harness: Harness): AuthStore => harness.etcd.authStore(memberURL(harness));

/** For example `True UserReady`. It is `stale` until the current generation has been reported. */
export const stateOf = (harness: Harness, key: string, type = 'Ready'): string => {
  const { metadata, status } = getUser(harness, key);
  const found = status?.conditions?.find((condition) => condition.type === type);
  return status?.observedGeneration === metadata.generation ? `${found?.status} ${found?.reason}` : 'stale';
};

export const untilState = (harness: Harness, key: string, state = 'True UserReady'): Promise<void> =>
  harness.until((now) => stateOf(now, key) === state, `${key} is ${state}`);

/** What each etcd user other than root may access, through all of its roles. */
export const accessInEtcd = (harness: Harness): Record<string, string[]> => {
  const { users, roles } = authStore(harness);
  const describe = (role: string): string[] =>
    role === 'root'
      ? ['root']
      : (roles.get(role) ?? []).map(
          ({ access, key, rangeEnd }) => `${access} ${Buffer.from(key)} ${Buffer.from(rangeEnd)}`,
        );
  return Object.fromEntries(
    [...users].filter(([name]) => name !== 'root').map(([name, user]) => [name, user.roles.flatMap(describe).sort()]),
  );
};

export const canLogIn = (harness: Harness, secret: string): boolean => {
  const { username = '', password = '' } = secretText(harness, secret) ?? {};
  return checkPassword(authStore(harness), username, password) === 'accepted';
};

/** Asserts that etcd has exactly these users and their roles, as `createUser` declares them by default. */
export const assertUsers = (harness: Harness, ...keys: readonly string[]): void => {
  assert.deepEqual(
    accessInEtcd(harness),
    Object.fromEntries(keys.map((key) => [key, [`ReadWrite /${key}/ /${key}0`]])),
  );
  assert.equal(authStore(harness).roles.size, keys.length + 1, 'there is one role for each, and root');
  for (const key of keys) {
    assert.ok(canLogIn(harness, `${key}-etcd`), `the Secret of ${key} works`);
    assert.equal(stateOf(harness, key), 'True UserReady');
  }
};
