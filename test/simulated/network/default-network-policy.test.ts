/** The function and the controller together keep other namespaces out for as long as etcd lets anonymous clients in. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { networkPolicyName } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { runCrashTest } from '../support/crashes.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { authOn, setRootPassword } from '../users/auth.crashes.ts';

const inHarness = (name: string, run: (harness: Harness) => Promise<void>): void =>
  void test(name, async () => void (await runCrashTest({ name, run })));

const policies = { ...resources.pods, group: 'networking.k8s.io', plural: 'networkpolicies', kind: 'NetworkPolicy' };
const isClosed = (harness: Harness): boolean => harness.get(policies, networkPolicyName(CLUSTER)) !== undefined;

const serverOnly = { ...fullTls, client: { serverSecretRef: fullTls.client.serverSecretRef } };
const authOff = { auth: { ...authOn.auth, enabled: false } };

const start = async (harness: Harness, spec: Record<string, unknown>): Promise<void> => {
  putCertificates(harness);
  setRootPassword(harness, 'first');
  harness.apply({ replicas: 3, ...spec });
  await harness.settled();
};

/** Records whether the policy exists at each of the controller's calls with this name. */
const closedAt = (harness: Harness, call: string): boolean[] => {
  const states: boolean[] = [];
  harness.intercept(({ what }, proceed) => {
    if (what.includes(call)) states.push(isClosed(harness));
    return proceed();
  });
  return states;
};

/** Records whether the policy exists after any change. */
const watchClosed = (harness: Harness): Set<boolean> => {
  const seen = new Set<boolean>();
  harness.store.onChange(() => seen.add(isClosed(harness)));
  return seen;
};

inHarness('a cluster without authentication is closed before its first Pod starts', async (harness) => {
  const states = closedAt(harness, 'create pods');
  await start(harness, {});
  assert.deepEqual([...new Set(states), isClosed(harness)], [true, true]);
});

inHarness('a cluster with client certificates is never closed', async (harness) => {
  const seen = watchClosed(harness);
  await start(harness, { tls: fullTls });
  harness.edit({ options: { snapshotCount: 5000 } });
  await harness.settled();
  assert.deepEqual([...seen], [false]);
});

inHarness('a cluster stays closed until its last member requires a certificate', async (harness) => {
  await start(harness, { tls: serverOnly });
  const states = closedAt(harness, 'delete pods');
  harness.edit({ tls: fullTls });
  await harness.until((now) => !isClosed(now), 'the policy is gone');
  await harness.settled();
  assert.deepEqual(states, [true, true, true]);
});

inHarness('a cluster with passwords is closed only while etcd requires no login', async (harness) => {
  const enabling = closedAt(harness, 'authEnable');
  await start(harness, { tls: serverOnly, ...authOn });
  assert.deepEqual([...enabling, isClosed(harness)], [true, false]);

  const seen = watchClosed(harness);
  setRootPassword(harness, 'second');
  await harness.advance(60_000);
  // Without the field, authentication stays enabled.
  harness.edit({ auth: null });
  await harness.advance(60_000);
  assert.deepEqual([...seen], [false]);
});

inHarness('the policy exists before authentication is disabled', async (harness) => {
  await start(harness, { tls: serverOnly, ...authOn });
  const states: boolean[] = [];
  harness.store.onChange(() => {
    if (harness.quorum?.spec.auth?.enabled === false) states.push(isClosed(harness));
  });
  harness.edit(authOff);
  await harness.until((now) => now.quorum?.status?.authEnabled === false, 'authentication is disabled');
  await harness.settled();
  assert.deepEqual([...new Set(states)], [true]);
});

inHarness('a cluster is closed while certificates replace its passwords', async (harness) => {
  await start(harness, { tls: serverOnly, ...authOn });
  const states = closedAt(harness, 'delete pods');
  harness.edit({ tls: fullTls, ...authOff });
  await harness.until((now) => states.length === 3 && !isClosed(now), 'all members require a certificate');
  await harness.settled();
  assert.deepEqual(states, [true, true, true]);
});
