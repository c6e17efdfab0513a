/** A release with Bitnami's defaults, a password and JWTs without TLS, is migrated and later gets TLS. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import { condition, getCluster, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { createCa, serverIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import { secureTraffic, type Transport } from '../../e2e/support/secure-traffic.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';
import { TAKEOVER_WAIT } from '../../e2e/support/takeover.ts';
import { openTerminal } from '../kubectl/terminal.ts';
import { endpointAt, withClient } from '../takeover/application.ts';
import { etcdMigrate, installBitnami } from './running.ts';
import { object } from './sources.ts';

const auth = { username: 'root', password: 'secret' };
const NEW = 'mydb-new';

test(
  'clients keep their settings and tokens, and TLS can be turned on afterwards',
  inNamespace('migrate-plaintext', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    await installBitnami(ns, terminal, String(privateKey.export({ type: 'sec1', format: 'pem' })));
    await using endpoints = await watchReadyEndpoints(ns, 'mydb', 'mydb');
    const member = () => endpointAt(endpoints.members()[0]?.ip ?? notYet('no endpoint'), undefined);
    await withClient(await eventually('a member serves', member), async (client) => {
      await client.userAdd(auth.username, auth.password);
      await client.roleAdd('root');
      await client.userGrantRole(auth.username, 'root');
      await client.authEnable();
    });
    const login = { method: 'POST', body: JSON.stringify({ name: auth.username, password: auth.password }) };
    const { token } = (await (await fetch(`${member().url}/v3/auth/authenticate`, login)).json()) as { token: string };
    const ca = createCa('new');
    const tls = { ca: Buffer.from(ca.certificate), serverName: `${NEW}-client.${ns.namespace}.svc` };
    let transports: Transport[] = [undefined, tls];
    await using writes = await secureTraffic(ns, 'mydb', {
      transports: async () => transports,
      everyMs: 100,
      fresh: false,
      prefix: 'written',
      service: 'mydb',
      auth,
    });

    const { code, output } = await etcdMigrate(terminal, ['mydb', '--skip-backup', '--mode=join']);
    assert.equal(code, 0, output);
    await terminal.type('helm uninstall mydb', /\[Secret\] mydb-jwt/);
    await ready(ns, NEW, TAKEOVER_WAIT);
    for (const { name, ip } of endpoints.members()) {
      assert.match(name, /^mydb-new-/);
      await withClient({ ...endpointAt(ip, undefined), token }, (client) => client.put('old-token', name));
    }
    await assert.rejects(
      withClient(member(), (client) => client.put('anonymous', '')),
      { reason: 'AuthRequired' },
    );
    const exposed = (expected: { status: 'True' | 'False'; reason: 'PasswordsInPlaintext' | 'NothingExposed' }) =>
      condition(() => getCluster(ns, NEW), 'Exposed', expected, TAKEOVER_WAIT);
    await exposed({ status: 'True', reason: 'PasswordsInPlaintext' });
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await ns.apply(object('v1', 'PersistentVolumeClaim', 'backups', { spec: claim }));
    await takeSnapshot(ns, 'plaintext', { pvc: { claimName: 'backups' } }, NEW);

    const edit = (spec: object): Promise<string> =>
      ns.kubectl([
        'patch',
        'etcdclusters.etcd-operator.cozystack.io',
        NEW,
        '--type=merge',
        '-p',
        JSON.stringify({ spec }),
      ]);
    await assert.rejects(edit({ auth: { jwt: null } }), /cannot be added or removed while authentication is enabled/);
    await assert.rejects(edit({ auth: { allowPlaintext: null } }), /requires spec.tls.client/);
    await ns.apply(tlsSecret('server', serverIdentity(ca, { cluster: NEW, namespace: ns.namespace }), ca.certificate));
    await edit({ tls: { client: { serverSecretRef: { name: 'server' } } }, auth: { allowPlaintext: null } });
    await exposed({ status: 'False', reason: 'NothingExposed' });
    await eventually(
      'the operator sends no more passwords in plaintext',
      async () => assert.equal((await ns.get(allKinds.etcdquorums, NEW))?.spec.auth?.allowPlaintext, undefined),
      TAKEOVER_WAIT,
    );
    await ready(ns, NEW, TAKEOVER_WAIT);
    transports = [tls];
    const { lost, served, failed, longestGapMs } = await writes.stop();
    t.diagnostic(
      `${served.http} writes without TLS, ${served.https} with, ${failed} failed; longest pause ${longestGapMs} ms`,
    );
    assert.deepEqual(lost, []);
    assert.ok(served.https > 0);
  }),
);
