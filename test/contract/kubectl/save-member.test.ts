/**
 * Runs `kubectl etcd snapshot save` against a real etcd that has lost quorum. The Kubernetes objects come from the
 * harness, and local processes stand in for `kubectl port-forward` and `kubectl exec`.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { DATA_MOUNT, peerHost } from '../../../api/names.ts';
import { snapshotSave } from '../../../kubectl/commands/snapshot/save.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { clientIdentity } from '../../e2e/support/own-secrets.ts';
import {
  ca,
  fullTls,
  longValidity,
  putCertificates,
  putTlsSecret,
  server,
} from '../../simulated/certificates/tls-secrets.ts';
import { loseVolume, podName } from '../../simulated/pods/holds/causes.ts';
import { CLUSTER, createHarness, NAMESPACE } from '../../simulated/support/harness.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { EtcdWorkbench, etcdBinary } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const run = promisify(execFile);
const root = clientIdentity(ca, { ...longValidity, commonName: 'root' });
const KEYS = 20;
const SURVIVOR = 'demo-2';
const PASSWORDS = { auth: { enabled: true, allowPlaintext: true } };

type Setup = { readonly tls?: object; readonly auth?: object; readonly storage?: object };

/** The objects of a cluster in which only {@link SURVIVOR} is left. */
const loseQuorumInHarness = async (t: TestContext, spec: Setup) => {
  const harness = createHarness();
  t.after(() => harness.close());
  putCertificates(harness);
  putTlsSecret(harness, 'operator', root);
  harness.apply(spec);
  await harness.settled();
  for (const ordinal of [0, 1])
    if (spec.storage === undefined) loseVolume(harness, ordinal);
    else harness.remove(resources.pods, podName(harness, ordinal));
  await harness.until(({ quorum }) => quorum?.status?.survivors !== undefined, 'the survivor is reported');
  return harness;
};

/** Starts two voters, and kills one. Returns the other's port. */
const loseQuorumInEtcd = async (bench: EtcdWorkbench, version: string, { tls, auth }: Setup, pod: string) => {
  const files = {
    certFile: bench.path('tls.crt'),
    keyFile: bench.path('tls.key'),
    trustedCAFile: bench.path('ca.crt'),
  };
  await Promise.all([
    writeFile(files.certFile, server.certificate),
    writeFile(files.keyFile, server.key),
    writeFile(files.trustedCAFile, ca.certificate),
  ]);
  const places = [await freeAddress(pod), await freeAddress('lost')].map((place) =>
    tls === undefined ? place : { ...place, clientURL: place.clientURL.replace('http:', 'https:') },
  );
  const [, lost] = await Promise.all(
    places.map((place) => {
      const config = buildConfig(version, place, bench.path('volume', place.name), {
        state: 'new',
        token: 'save',
        initialCluster: places,
      });
      const clientTls = tls === undefined ? {} : { clientTls: { ...files, clientCertAuth: 'peer' in tls } };
      return bench.start(version, place.name, etcdConfigFile({ ...config, ...clientTls }));
    }),
  );
  const url = places[0]?.clientURL ?? '';
  const clients = createEtcdClients();
  try {
    const client = clients.at({
      url,
      tls: tls && {
        ca: Buffer.from(ca.certificate),
        certificate: Buffer.from(root.certificate),
        key: Buffer.from(root.key),
        serverName: peerHost(CLUSTER, NAMESPACE, pod),
      },
    });
    await eventually(() => client.get('ready'));
    for (let index = 0; index < KEYS; index += 1) await client.put(`key-${index}`, 'x'.repeat(20_000));
    // Changes of users commit the database file at once, including the keys before them.
    await client.userAdd('root', 'secret');
    await client.roleAdd('root');
    await client.userGrantRole('root', 'root');
    if (auth !== undefined) await client.authEnable();
  } finally {
    clients.close();
  }
  await lost?.stop('SIGKILL');
  return new URL(url).port;
};

const save = async (t: TestContext, bench: EtcdWorkbench, version: string, spec: Setup) => {
  const harness = await loseQuorumInHarness(t, spec);
  const pod = podName(harness, 2);
  const port = await loseQuorumInEtcd(bench, version, spec, pod);
  const readers: Pod[] = [];
  async function* sent([verb, ...args]: readonly string[]): AsyncGenerator<Uint8Array> {
    if (verb === 'port-forward') {
      assert.ok(args.includes(`pod/${pod}`));
      yield Buffer.from(`Forwarding from 127.0.0.1:${port} -> 2379\n`);
      return;
    }
    const command = args.slice(args.indexOf('--') + 2).map((word) => word.replace(DATA_MOUNT, bench.path('volume')));
    yield (await run(process.execPath, command, { encoding: 'buffer', maxBuffer: 2 ** 26 })).stdout;
  }
  const startReader = async (): Promise<void> => {
    const reader = harness.pods.find(({ metadata }) => metadata.name.includes('-save-')) ?? assert.fail();
    readers.push(reader);
    const containerStatuses = [{ name: reader.spec?.containers[0]?.name, state: { running: {} } }];
    harness.change(resources.pods, reader.metadata.name, (object) =>
      Object.assign(object, { status: { containerStatuses } }),
    );
  };
  let content: Uint8Array = new Uint8Array();
  const { output } = await runAs(
    harness,
    snapshotSave,
    { name: SURVIVOR, options: { image: 'operator' } },
    {
      output: 'json',
      sent,
      whileWaiting: startReader,
      saved: (_, bytes) => {
        content = bytes;
      },
    },
  );
  return { from: JSON.parse(output).from, content, readers, survivor: harness.podOf(2) };
};

const CASES: readonly (readonly [string, Setup, 'etcd' | 'volume'])[] = [
  ['neither TLS nor passwords', {}, 'etcd'],
  ['mutual TLS and passwords', { tls: fullTls, auth: { enabled: true } }, 'etcd'],
  ['passwords without TLS', PASSWORDS, 'volume'],
];

for (const version of etcdVersionCases) {
  for (const [what, spec, expected] of CASES) {
    test(`a survivor of etcd ${version} with ${what} is saved from its ${expected}`, async (t) => {
      await using bench = await EtcdWorkbench.open();
      const { from, content, readers, survivor } = await save(t, bench, version, spec);
      assert.equal(from, expected);
      assert.deepEqual(
        readers.map(({ spec }) => [spec?.nodeName, spec?.securityContext, spec?.volumes?.[0]?.persistentVolumeClaim]),
        expected === 'etcd'
          ? []
          : [
              [
                survivor.spec?.nodeName,
                survivor.spec?.securityContext,
                { claimName: survivor.metadata.name, readOnly: true },
              ],
            ],
      );

      // The restore verifies the digest.
      const etcdutl = join(dirname(await etcdBinary(version)), 'etcdutl');
      await writeFile(bench.path('saved.db'), content);
      await run(etcdutl, ['snapshot', 'restore', bench.path('saved.db'), '--data-dir', bench.path('restored')]);
      const { stdout } = await run(etcdutl, ['snapshot', 'status', bench.path('saved.db'), '-w', 'json']);
      assert.equal(JSON.parse(stdout).revision, KEYS + 1);
    });
  }

  test(`a survivor of etcd ${version} in memory, with passwords but no TLS, cannot be saved`, async (t) => {
    await using bench = await EtcdWorkbench.open();
    await assert.rejects(
      save(t, bench, version, { ...PASSWORDS, storage: { medium: 'Memory', size: '256Mi' } }),
      /no file was written\. From etcd: .*user name is empty\. From its volume: the member has none\.$/,
    );
  });
}
