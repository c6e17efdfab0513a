/** The function and the controller together open the external Service only while etcd keeps anonymous clients out. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { externalServiceName } from '../../../api/names.ts';
import { isOpen } from '../../../functions/composing/external-access.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { serverIdentity, serverNames } from '../../e2e/support/own-secrets.ts';
import {
  ca,
  clusterIdentity,
  fullTls,
  longValidity,
  putCertificates,
  putTlsSecret,
} from '../certificates/tls-secrets.ts';
import { runCrashTest } from '../support/crashes.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { accepts, authOn, setRootPassword } from '../users/auth.crashes.ts';

const inHarness = (name: string, run: (harness: Harness) => Promise<void>): void =>
  void test(name, async () => void (await runCrashTest({ name, run })));

const externalService = { type: 'NodePort', nodePort: 32379, names: ['etcd.example.org', '203.0.113.7'] };
const serverOnly = { ...fullTls, client: { serverSecretRef: fullTls.client.serverSecretRef } };

const service = (harness: Harness) => harness.get(resources.services, externalServiceName(CLUSTER));

const external = (harness: Harness) =>
  harness.etcdCluster?.status?.conditions?.find(({ type }) => type === 'ExternalServiceReady');

const untilOpen = (harness: Harness): Promise<void> =>
  harness.until((now) => isOpen(service(now)), 'the external Service is open');

const start = async (harness: Harness, spec: Record<string, unknown>): Promise<void> => {
  putCertificates(harness);
  setRootPassword(harness, 'first');
  harness.apply({ replicas: 3, ...spec });
  await harness.settled();
};

/** Records whether the Service is open at each of the controller's calls with this name. */
const openAt = (harness: Harness, call: string): boolean[] => {
  const states: boolean[] = [];
  harness.intercept(({ what }, proceed) => {
    if (what.includes(call)) states.push(isOpen(service(harness)));
    return proceed();
  });
  return states;
};

inHarness('names that your own certificate lacks are reported, and no member restarts', async (harness) => {
  await start(harness, { tls: fullTls });
  const pods = (): string[] => harness.pods.map(({ metadata }) => metadata.uid).toSorted();
  const before = pods();
  harness.edit({ externalService });
  await harness.until((now) => external(now)?.reason === 'ExternalNameMissing', 'the names are reported');
  assert.match(external(harness)?.message ?? '', /not valid for etcd\.example\.org, 203\.0\.113\.7; .* Secret server/);
  await harness.settled();

  const dnsNames = [...serverNames(clusterIdentity), '*.example.org', '203.0.113.7'];
  putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, { ...longValidity, dnsNames }));
  await harness.until((now) => external(now)?.status === 'True', 'the external Service is ready');
  assert.equal(harness.etcdCluster?.status?.external?.endpoint, 'https://etcd.example.org:32379');
  assert.deepEqual(pods(), before);
});

inHarness('the Service waits for the rollout that enables mutual TLS', async (harness) => {
  await start(harness, { tls: serverOnly });
  const states = openAt(harness, 'create pods');
  harness.edit({ tls: fullTls, externalService });
  await untilOpen(harness);
  await harness.settled();
  assert.deepEqual(states, [false, false, false]);
});

inHarness('the Service stays open during a password change, and closes before auth is disabled', async (harness) => {
  await start(harness, { tls: serverOnly, ...authOn, externalService });
  await untilOpen(harness);
  const seen = new Set<boolean>();
  harness.store.onChange(() => seen.add(isOpen(service(harness))));
  setRootPassword(harness, 'second');
  await harness.until(async (now) => (await accepts(now, 'second')).join() === 'true', 'the password has changed');
  await harness.settled();
  assert.deepEqual([...seen], [true]);

  const states = openAt(harness, 'authDisable');
  harness.edit({ auth: { ...authOn.auth, enabled: false }, externalService: null });
  await harness.until((now) => service(now) === undefined && states.length > 0, 'the Service and auth are gone');
  await harness.settled();
  assert.deepEqual(states, [false]);
});

inHarness('the Service is closed while restored data has no authentication yet', async (harness) => {
  await start(harness, { tls: serverOnly });
  harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 'pvc://backups/open.db');
  harness.edit({ ...authOn, externalService });
  await untilOpen(harness);
  await harness.settled();
  const { uid } = service(harness)?.metadata ?? {};
  const clusterID = harness.quorum?.status?.clusterID;
  const states = openAt(harness, 'authEnable');
  harness.restore('back', 'open.db');
  await harness.until(
    (now) => now.quorum?.status?.clusterID !== clusterID && isOpen(service(now)),
    'the Service is open for the restored cluster',
  );
  assert.deepEqual(states, [false], 'authentication was enabled again while the Service was closed');
  assert.equal(service(harness)?.metadata.uid, uid);
  await harness.settled();
});
