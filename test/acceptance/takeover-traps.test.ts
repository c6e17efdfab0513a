/**
 * Each EtcdCluster here confirms a takeover that would break the old cluster or get stuck. The controller must block it
 * without changing anything.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { membersBehind } from '../e2e/client.ts';
import { clusterIn, etcdCluster, OLDER_VERSION, podsOf, quorumIn, said } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { oldCluster } from '../e2e/old-cluster.ts';
import { authority, peerIdentity, tlsSecret } from '../e2e/own-secrets.ts';
import { inNamespace, type Place } from '../e2e/place.ts';
import type { Way } from '../e2e/secure-traffic.ts';
import { edit, startPredecessor } from '../e2e/takeover.ts';
import { asking, endpointAt } from './takeover/application.ts';
import { machines } from './takeover/machines.ts';
import {
  AS_ROOT,
  aenixCluster,
  applySecrets,
  bitnamiCluster,
  ca,
  HEADLESS,
  passwordSecret,
} from './takeover/shapes.ts';

type Trap = { readonly spec: Partial<EtcdClusterSpec>; readonly way?: Way; readonly meanwhile?: () => Promise<void> };

const refused = async (place: Place, t: TestContext, { spec, way, meanwhile }: Trap, why: RegExp): Promise<void> => {
  await using open = await membersBehind(place, 'mydb');
  const list = () =>
    eventually('the old cluster responds', () =>
      asking(endpointAt(open.members()[0]?.ip ?? notYet('no member'), way), (client) =>
        client.memberList({ linearizable: true }),
      ),
    );
  const before = await list();
  await meanwhile?.();
  await place.apply(
    etcdCluster('prod', { ...spec, takeover: { service: 'mydb', ...spec.takeover, clusterID: before.clusterId } }),
  );
  const isRefused = async (): Promise<string> => {
    await meanwhile?.();
    const stalled = said(await clusterIn(place, 'prod'), 'Stalled');
    return stalled.includes('TakeoverBlocked') && why.test(stalled) ? stalled : notYet(stalled);
  };
  t.diagnostic(await eventually('the takeover is blocked', isRefused, { deadlineMs: 180_000, everyMs: 2_000 }));
  assert.equal((await quorumIn(place, 'prod')).status?.takingOver, undefined);
  assert.deepEqual(await podsOf(place, 'prod'), []);
  assert.deepEqual(await list(), before);
};

describe('a takeover is blocked', () => {
  for (const version of ['3.4.23', '3.5.12']) {
    const skip =
      version === '3.4.23' &&
      process.env.ETCD_BIN_DIR === undefined &&
      'Go cannot fetch 3.4 by its version: put etcd-3.4.23 (of Debian 12) and etcd-3.5.12 into ETCD_BIN_DIR';
    test(
      `if 3.6 would join etcd ${version}`,
      { skip },
      inNamespace('trap-version', async (place, t) => {
        await applySecrets(place);
        await using _ = await machines(place, version, 1);
        const spec = { tls: { client: { serverSecretRef: { name: 'server' } } } };
        await refused(place, t, { spec, way: AS_ROOT }, new RegExp(version));
      }),
    );
  }

  test(
    'if a peer name does not resolve, or if only the new members use peer TLS',
    inNamespace('trap-names', async (place, t) => {
      await applySecrets(place);
      await oldCluster(place, 'mydb', OLDER_VERSION, { replicas: 1, domain: 'gone' });
      await refused(place, t, { spec: {} }, /mydb-0.gone.* does not resolve/);
      await refused(place, t, { spec: { tls: { peer: { secretRef: { name: 'peer' } } } } }, /each other without TLS/);
    }),
  );

  test(
    'with JWT tokens, with the wrong CA, and without root access',
    inNamespace('trap-ca', async (place, t) => {
      const trap = {
        spec: await bitnamiCluster(place, 1, 'jwt,priv-key=/old/tls.key,sign-method=ES256'),
        way: AS_ROOT,
      };
      await refused(place, t, trap, /issue JWTs/);
      const other = authority('other');
      await place.apply(
        tlsSecret(
          'peer',
          peerIdentity(other, { cluster: 'prod', namespace: place.namespace }),
          other.certificate + ca.certificate,
        ),
      );
      await refused(place, t, trap, /rejects the certificate of spec.tls.peer/);
      await place.apply(passwordSecret('wrong'));
      await refused(place, t, trap, /only root may add members/);
    }),
  );

  test(
    'if the spec does not declare auto-TLS, and while the old operator is running',
    inNamespace('trap-operator', async (place, t) => {
      const spec = await aenixCluster(place, 1);
      await refused(
        place,
        t,
        { spec: { ...spec, takeover: { service: HEADLESS } }, way: AS_ROOT },
        /SELF_SIGNED.*peerAutoTLS/,
      );
      await refused(
        place,
        t,
        { spec, way: AS_ROOT, meanwhile: () => startPredecessor(place) },
        /operator is still running/,
      );
      await edit(place, 'prod', { clusterID: null, operatorNamespace: 'elsewhere' });
      await eventually(
        'the Lease of an unrelated operator is ignored',
        async () => {
          await startPredecessor(place);
          assert.match(said(await clusterIn(place, 'prod'), 'Stalled'), /can be taken over/);
        },
        { everyMs: 2_000 },
      );
    }),
  );
});
