/** Damages a value in the database file of a running member, and waits for the operator to notice and repair it. */

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import type { EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { fill, put, read, readAllKeys, writer } from '../../e2e/support/client.ts';
import { etcdCluster, getQuorum, podOf, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { leaderAndFollower, reachable } from '../../e2e/support/identity.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import {
  authSpec,
  certificatesOf,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../../e2e/support/secured-cluster.ts';
import { corruptValue, volumeOf } from '../../e2e/support/volume.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the nodes of the local cluster';

const MARKER = 'this-value-is-the-same-everywhere';
const PASSWORD = 'silent-corruption';
const SLOW = { deadlineMs: 180_000 };

const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl(['-n', systemNamespace, ...args]);
const deployment = `deployment/${runtimeName}`;
const originalArgs: readonly string[] = JSON.parse(
  (await kubectl('get', deployment, '-o', 'jsonpath={.spec.template.spec.containers[0].args}')) || '[]',
);

const setFlags = async (...flags: readonly string[]): Promise<void> => {
  const patch = [{ op: 'add', path: '/spec/template/spec/containers/0/args', value: [...originalArgs, ...flags] }];
  await kubectl('patch', deployment, '--type=json', '-p', JSON.stringify(patch));
  await kubectl('rollout', 'status', deployment, '--timeout=110s');
};

type Address = { readonly name: string; readonly ip: string };

/** Returns the name of the member's Pod once it serves the wrong value. */
const damage = async (
  ns: TestNamespace,
  member: string,
  readMarker: (pod: Address) => Promise<string | undefined>,
): Promise<string> => {
  const [pod = assert.fail('no address')] = reachable([await podOf(ns, member)]);
  await eventually(`${member} serves a wrong value`, async () => {
    await corruptValue((await volumeOf(ns, member)).data, MARKER).catch((error: unknown) => notYet(String(error)));
    if ((await readMarker(pod)) === MARKER) notYet('it is intact');
  });
  return pod.name;
};

/** Waits until the Pod is replaced, and asserts that no other member was repaired. */
const waitForRepair = async (ns: TestNamespace, member: string, pod: string): Promise<void> => {
  await eventually(
    `${member} is replaced`,
    async () => {
      const { metadata, status } = await podOf(ns, member);
      if (metadata.name === pod || status?.containerStatuses?.[0]?.ready !== true) notYet(metadata.name);
    },
    SLOW,
  );
  await ready(ns, 'demo', SLOW);
  const { repairs = [] } = (await getQuorum(ns, 'demo')).status ?? {};
  assert.deepEqual(
    repairs.map((repair) => [repair.member, repair.cause, repair.count]),
    [[member, 'DataDiffers', 1]],
  );
  assert.match(await ns.kubectl(['get', 'events', '--field-selector=reason=DataDiffers']), /differs from the majority/);
};

describe('a value that is damaged in a running member', { skip }, () => {
  after(() => setFlags());

  test(
    'is found by a scan in a follower of a quiet cluster with TLS and authentication',
    inNamespace('scanned', async (ns, t) => {
      await setFlags('--hash-check-interval=0', '--hash-scan-interval=20');
      for (const secret of [...certificatesOf(ns, 'demo'), rootSecret(PASSWORD)]) await ns.apply(secret);
      await ns.apply(
        etcdCluster('demo', { tls: mutualTlsSpec('demo'), auth: authSpec, storage: { retention: 'Retain' } }),
      );
      const { asRoot, waitForAuth } = securedCluster(ns, 'demo', SLOW);
      await waitForAuth();
      const keys = Array.from({ length: 50 }, (_, i) => `key/${i}`);
      await asRoot(PASSWORD, async (client) => {
        await client.put('marker', MARKER);
        for (const key of keys) await client.put(key, key);
      });
      const follower = (await getQuorum(ns, 'demo')).status?.leader === 'demo-0' ? 'demo-1' : 'demo-0';
      const damaged = await damage(ns, follower, (pod) =>
        asRoot(PASSWORD, (client) => readValue(client, 'marker'), pod),
      );
      const began = performance.now();
      await waitForRepair(ns, follower, damaged);
      t.diagnostic(`repaired after ${Math.round(performance.now() - began)} ms`);

      const readAll = (client: EtcdMemberClient) =>
        Promise.all(['marker', ...keys].map((key) => readValue(client, key)));
      for (const pod of reachable(await podsOf(ns, 'demo')))
        assert.deepEqual(await asRoot(PASSWORD, readAll, pod), [MARKER, ...keys]);
      assert.ok(await ns.get(allKinds.persistentvolumeclaims, damaged), 'the damaged volume is kept');
    }),
  );

  test(
    'is found by compaction hashes in the leader while clients write',
    inNamespace('compacted', async (ns, t) => {
      await setFlags('--hash-check-interval=5');
      await ns.apply(
        etcdCluster('demo', { options: { autoCompactionMode: 'periodic', autoCompactionRetention: '10s' } }),
      );
      await ready(ns, 'demo', SLOW);
      const [first = assert.fail('no address')] = reachable(await podsOf(ns, 'demo'));
      await put(ns, first, 'marker', MARKER);
      await fill(ns, first, 1_000);
      const before = await readAllKeys(ns, first);
      await using writes = await writer(ns, 'demo');
      const { leader } = await leaderAndFollower(ns, 'demo');
      const damaged = await damage(ns, leader, (pod) => read(ns, pod, 'marker'));
      const began = performance.now();
      await waitForRepair(ns, leader, damaged);
      const written = await writes.stop();
      t.diagnostic(`repaired after ${Math.round(performance.now() - began)} ms; writes: ${JSON.stringify(written)}`);

      assert.deepEqual(written.lost, []);
      const keys = new Set(before.map(({ key }) => key));
      for (const pod of reachable(await podsOf(ns, 'demo')))
        assert.deepEqual(
          (await readAllKeys(ns, pod)).filter(({ key }) => keys.has(key)),
          before,
        );
    }),
  );
});
