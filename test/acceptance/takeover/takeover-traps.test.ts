/**
 * Each EtcdCluster here confirms a takeover that would break the old cluster or get stuck. The controller must block it
 * without changing anything.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import {
  etcdCluster,
  formatCondition,
  getCluster,
  getQuorum,
  OLDER_VERSION,
  podsOf,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { oldCluster } from '../../e2e/support/old-cluster.ts';
import { createCa, peerIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import type { Transport } from '../../e2e/support/secure-traffic.ts';
import { edit, startPredecessor } from '../../e2e/support/takeover.ts';
import { endpointAt, withClient } from './application.ts';
import { startExternalMembers } from './external-members.ts';
import { AS_ROOT, aenixCluster, applySecrets, bitnamiCluster, ca, HEADLESS, passwordSecret } from './old-clusters.ts';

type Trap = {
  readonly spec: Partial<EtcdClusterSpec>;
  readonly way?: Transport;
  readonly meanwhile?: () => Promise<void>;
};

const assertBlocked = async (
  ns: TestNamespace,
  t: TestContext,
  { spec, way, meanwhile }: Trap,
  why: RegExp,
): Promise<void> => {
  await using open = await watchReadyEndpoints(ns, 'mydb');
  const list = () =>
    eventually('the old cluster responds', () =>
      withClient(endpointAt(open.members()[0]?.ip ?? notYet('no member'), way), (client) =>
        client.memberList({ linearizable: true }),
      ),
    );
  const before = await list();
  await meanwhile?.();
  await ns.apply(
    etcdCluster('prod', { ...spec, takeover: { service: 'mydb', ...spec.takeover, clusterID: before.clusterId } }),
  );
  const isBlocked = async (): Promise<string> => {
    await meanwhile?.();
    const stalled = formatCondition(await getCluster(ns, 'prod'), 'Stalled');
    return stalled.includes('TakeoverBlocked') && why.test(stalled) ? stalled : notYet(stalled);
  };
  t.diagnostic(await eventually('the takeover is blocked', isBlocked, { deadlineMs: 180_000, everyMs: 2_000 }));
  assert.equal((await getQuorum(ns, 'prod')).status?.takingOver, undefined);
  assert.deepEqual(await podsOf(ns, 'prod'), []);
  assert.deepEqual(await list(), before);
};

describe('a takeover is blocked', () => {
  for (const version of ['3.4.16', '3.5.12']) {
    test(
      `if 3.6 would join etcd ${version}`,
      inNamespace('trap-version', async (ns, t) => {
        await applySecrets(ns);
        await using _ = await startExternalMembers(ns, version, 1);
        const spec = { tls: { client: { serverSecretRef: { name: 'server' } } } };
        await assertBlocked(ns, t, { spec, way: AS_ROOT }, new RegExp(version));
      }),
    );
  }

  test(
    'if a peer name does not resolve, or if only the new members use peer TLS',
    inNamespace('trap-names', async (ns, t) => {
      await applySecrets(ns);
      await oldCluster(ns, 'mydb', OLDER_VERSION, { replicas: 1, domain: 'gone' });
      await assertBlocked(ns, t, { spec: {} }, /mydb-0.gone.* does not resolve/);
      await assertBlocked(
        ns,
        t,
        { spec: { tls: { peer: { secretRef: { name: 'peer' } } } } },
        /each other without TLS/,
      );
    }),
  );

  test(
    'with JWT tokens, with the wrong CA, and without root access',
    inNamespace('trap-ca', async (ns, t) => {
      const trap = {
        spec: await bitnamiCluster(ns, 1, 'jwt,priv-key=/old/tls.key,sign-method=ES256'),
        way: AS_ROOT,
      };
      await assertBlocked(ns, t, trap, /issue JWTs/);
      const other = createCa('other');
      await ns.apply(
        tlsSecret(
          'peer',
          peerIdentity(other, { cluster: 'prod', namespace: ns.namespace }),
          other.certificate + ca.certificate,
        ),
      );
      await assertBlocked(ns, t, trap, /rejects the certificate of spec.tls.peer/);
      await ns.apply(passwordSecret('wrong'));
      await assertBlocked(ns, t, trap, /only root may add members/);
    }),
  );

  test(
    'if the spec does not declare auto-TLS, and while the old operator is running',
    inNamespace('trap-operator', async (ns, t) => {
      const spec = await aenixCluster(ns, 1);
      await assertBlocked(
        ns,
        t,
        { spec: { ...spec, takeover: { service: HEADLESS } }, way: AS_ROOT },
        /SELF_SIGNED.*peerAutoTLS/,
      );
      await assertBlocked(
        ns,
        t,
        { spec, way: AS_ROOT, meanwhile: () => startPredecessor(ns) },
        /operator is still running/,
      );
      await edit(ns, 'prod', { clusterID: null, operatorNamespace: 'elsewhere' });
      await eventually(
        'the Lease of an unrelated operator is ignored',
        async () => {
          await startPredecessor(ns);
          assert.match(formatCondition(await getCluster(ns, 'prod'), 'Stalled'), /can be taken over/);
        },
        { everyMs: 2_000 },
      );
    }),
  );
});
