/**
 * The root password is enabled, changed, mistyped, lost, changed with etcdctl and disabled, each time while the
 * controller is down or busy. At the end, no password may appear anywhere except in Secrets.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { inUseSecretName, PORTS, peerHost } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { EtcdError, type EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  podsOf,
  ready,
  readyEndpointPods,
  uidsOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { clientIdentity, createCa, serverIdentity, tlsSecret } from '../support/own-secrets.ts';
import { fullRuntimeLog, withoutRuntime } from '../support/runtime.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs direct access to the Pods';

/** Large enough for a new member, which preallocates 64 MiB for its WAL. */
const memoryStorage = { medium: 'Memory', size: '256Mi' } as const;
const LONG_MS = 240_000;

const used: string[] = [];
const newPassword = (): string => {
  const password = `pw-${randomBytes(9).toString('hex')}`;
  used.push(password);
  return password;
};

const secret = (name: string, stringData: Record<string, string>, type = 'kubernetes.io/basic-auth'): KubeObject =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, type, stringData }) as KubeObject;

const ca = createCa('clients');
const etcd = createEtcdClients();

/** A client for one member, which authenticates as root if a password is given. */
const clientOf = async (ns: TestNamespace, name: string, password?: string): Promise<EtcdMemberClient> => {
  const open = (await podsOf(ns, name)).find(
    ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined &&
      status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True'),
  );
  if (open?.status?.podIP === undefined) return notYet('no Pod is ready');
  return etcd.dial({
    url: `https://${open.status.podIP}:${PORTS.client}`,
    tls: { ca: Buffer.from(ca.certificate), serverName: peerHost(name, ns.namespace, open.metadata.name) },
    ...(password === undefined ? {} : { auth: { username: 'root', password } }),
  });
};

const withClient = async <T>(
  ns: TestNamespace,
  password: string | undefined,
  call: (client: EtcdMemberClient) => Promise<T>,
): Promise<T> => {
  const client = await clientOf(ns, 'demo', password);
  try {
    return await call(client);
  } finally {
    client.close();
  }
};

/** Waits until root can read with this password, and etcd rejects the other passwords and anonymous clients. */
const waitForPassword = (
  ns: TestNamespace,
  password: string,
  ...others: readonly (string | undefined)[]
): Promise<void> =>
  eventually(
    'only the expected password is accepted',
    async () => {
      await withClient(ns, password, async (client) => {
        await client.status();
        await client.get('a');
      });
      for (const other of others) {
        const refused = await withClient(ns, other, (client) => client.status()).then(
          () => 'accepted',
          (error: unknown) => (error instanceof EtcdError ? error.reason : String(error)),
        );
        if (refused !== (other === undefined ? 'AuthRequired' : 'InvalidAuth')) notYet(`another password: ${refused}`);
      }
    },
    { deadlineMs: LONG_MS, everyMs: 2_000 },
  );

const waitForStalled = (ns: TestNamespace, name: string, reason: Reason) =>
  condition(() => getCluster(ns, name), 'Stalled', { status: 'True', reason }, { deadlineMs: LONG_MS });

const waitForSteadyState = async (ns: TestNamespace, name: string): Promise<void> => {
  await condition(() => getCluster(ns, name), 'Stalled', { status: 'False' }, { deadlineMs: LONG_MS });
  await ready(ns, name, { deadlineMs: LONG_MS });
};

const waitForAuthEnabled = (ns: TestNamespace, name: string, on: boolean): Promise<void> =>
  eventually(
    `authentication is ${on ? 'on' : 'off'}`,
    async () => {
      const { authEnabled } = (await getQuorum(ns, name)).status ?? {};
      if (authEnabled !== on) notYet(`authEnabled is ${authEnabled}`);
    },
    { deadlineMs: LONG_MS },
  );

const authSpec = { enabled: true, rootCredentialsSecretRef: { name: 'root' } };

/** Everything that is readable without permission to read Secrets: objects, Events, logs and process arguments. */
const collectReadableText = async (ns: TestNamespace): Promise<Map<string, string>> => {
  const kinds = (await ns.kubectl(['api-resources', '--verbs=list', '--namespaced', '-o', 'name']))
    .split('\n')
    .filter((kind) => kind !== '' && kind !== 'secrets' && !kind.startsWith('pods.metrics'));
  const objects = await ns.kubectl(['get', kinds.join(','), '-o', 'json', '--show-managed-fields'], {
    timeoutMs: 120_000,
  });
  const pods = await podsOf(ns, 'demo');
  const logs = await Promise.all(pods.map(({ metadata }) => ns.kubectl(['logs', metadata.name, '--tail=-1'])));
  const processes = (await readdir('/proc')).filter((entry) => /^\d+$/.test(entry));
  const commandLines = await Promise.all(
    processes.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')),
  );
  return new Map([
    ['objects and events', objects],
    ['member logs', logs.join('\n')],
    ['process arguments', commandLines.join('\n')],
  ]);
};

test(
  'the controller handles changed, invalid and lost root passwords, which appear only in Secrets',
  { skip },
  inNamespace('passwords', async (ns) => {
    const collected = new Map<string, string>();
    const without = async (body: () => Promise<void>): Promise<void> => {
      // The log is lost with the Pod, so read it first.
      const before = collected.get('the controller log') ?? '';
      collected.set('the controller log', `${before}${await fullRuntimeLog(cluster)}`);
      await withoutRuntime(cluster, body);
    };
    const named = (name: string) => ({ cluster: name, namespace: ns.namespace });
    await ns.apply(
      tlsSecret('demo-server', serverIdentity(ca, named('demo')), ca.certificate),
      tlsSecret('named-server', serverIdentity(ca, named('named')), ca.certificate),
      tlsSecret('named-client', clientIdentity(ca, { commonName: 'root' }), ca.certificate),
      secret('named-root', { password: newPassword() }),
      etcdCluster('demo', {
        storage: memoryStorage,
        tls: { client: { serverSecretRef: { name: 'demo-server' } } },
      }),
      etcdCluster('named', {
        replicas: 1,
        storage: memoryStorage,
        tls: {
          client: { serverSecretRef: { name: 'named-server' }, operatorClientSecretRef: { name: 'named-client' } },
        },
        auth: { enabled: true, rootCredentialsSecretRef: { name: 'named-root' } },
      }),
    );

    await waitForSteadyState(ns, 'demo');
    await edit(ns, 'demo', { auth: authSpec });

    // Invalid Secrets before the first password is set. The cluster keeps serving, and each mistake has its own reason.
    await waitForStalled(ns, 'demo', 'SecretMissing');
    const mistakes: readonly [Reason, KubeObject][] = [
      ['SecretWrongType', secret('root', { password: newPassword() }, 'example.com/mine')],
      ['SecretTooLarge', secret('root', { password: newPassword().repeat(4) })],
      ['SecretIncomplete', secret('root', { username: 'root' })],
      ['SecretIncomplete', secret('root', { username: 'root', password: '' })],
    ];
    for (const [reason, wrong] of mistakes) {
      // A Secret's type is immutable, so delete it first.
      await ns.kubectl(['delete', 'secret', 'root', '--ignore-not-found']);
      await ns.apply(wrong);
      await waitForStalled(ns, 'demo', reason);
    }
    await condition(() => getCluster(ns, 'demo'), 'Ready', { status: 'False' });
    let password = newPassword();
    await ns.apply(secret('root', { username: 'root', password }));
    await waitForAuthEnabled(ns, 'demo', true);
    await waitForSteadyState(ns, 'demo');
    await waitForPassword(ns, password, undefined);

    // Three password changes while the controller is down, with scaling in between.
    for (const replicas of [5, 3, 3]) {
      const before = password;
      password = newPassword();
      await without(() => ns.apply(secret('root', { username: 'root', password })));
      await waitForPassword(ns, password, before, undefined);
      await edit(ns, 'demo', { replicas });
      await waitForSteadyState(ns, 'demo');
      await waitForPassword(ns, password, before, undefined);
    }

    // The Secret becomes invalid later. The controller still has the last password, so it can repair a lost member.
    await ns.apply(secret('root', { username: 'root', password: '' }));
    await waitForStalled(ns, 'demo', 'SecretIncomplete');
    const [lost] = await podsOf(ns, 'demo');
    await ns.kubectl(['delete', 'pod', lost?.metadata.name ?? '', '--wait=false']);
    // A Stalled cluster is never Ready, so the endpoints show the repair.
    await eventually(
      'the lost member is replaced',
      async () => {
        const serving = await readyEndpointPods(ns, 'demo');
        if (serving.length !== 3 || serving.includes(lost?.metadata.name ?? '')) notYet(`endpoints: ${serving}`);
      },
      { deadlineMs: LONG_MS },
    );
    await waitForStalled(ns, 'demo', 'SecretIncomplete');
    await waitForPassword(ns, password, undefined);

    // The controller no longer has a valid password. It reports this and continues once the user provides the right
    // one. For the other cluster it has a client certificate for root, so it recovers on its own.
    const pods = uidsOf(await podsOf(ns, 'demo'));
    await without(async () => {
      await ns.kubectl(['delete', 'secret', inUseSecretName('demo', 'root'), inUseSecretName('named', 'root')]);
      await ns.apply(
        secret('root', { username: 'root', password: newPassword() }),
        secret('named-root', { password: newPassword() }),
      );
    });
    await waitForStalled(ns, 'demo', 'AuthCredentialsRejected');
    assert.notEqual((await getQuorum(ns, 'demo')).status?.phase, 'QuorumLost');
    await ns.apply(secret('root', { username: 'root', password }));
    await waitForSteadyState(ns, 'demo');
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods, 'the controller has replaced no Pod');
    await eventually(
      "the controller authenticates with root's certificate and sets the password from the Secret",
      async () => {
        const [wanted, kept] = await Promise.all(
          ['named-root', inUseSecretName('named', 'root')].map((name) =>
            ns.kubectl(['get', 'secret', name, '-o', 'jsonpath={.data.password}/{.data.next}']),
          ),
        );
        if (wanted !== kept) notYet('the passwords still differ');
      },
      { deadlineMs: LONG_MS },
    );
    await waitForSteadyState(ns, 'named');

    // A user disables authentication through etcd's API, and the controller re-enables it and records an Event. Then a
    // user enables it although the spec does not, and the controller stalls until it is given the password.
    await without(() => withClient(ns, password, (client) => client.authDisable()));
    await waitForPassword(ns, password, undefined);
    assert.match(await ns.kubectl(['get', 'events', '-o', 'json']), /disabled outside the operator/);
    await edit(ns, 'demo', { auth: { enabled: false } });
    await waitForAuthEnabled(ns, 'demo', false);
    await withClient(ns, undefined, (client) => client.get('a'));
    await edit(ns, 'demo', { auth: null });
    const theirs = newPassword();
    await without(() =>
      withClient(ns, undefined, async (client) => {
        await client.userChangePassword('root', theirs);
        await client.authEnable();
      }),
    );
    await waitForStalled(ns, 'demo', 'AuthRequiredNotConfigured');
    await ns.apply(secret('root', { username: 'root', password: theirs }));
    await edit(ns, 'demo', { auth: authSpec });
    await waitForAuthEnabled(ns, 'demo', true);
    await waitForSteadyState(ns, 'demo');
    await waitForPassword(ns, theirs, password, undefined);

    collected.set('the controller log', `${collected.get('the controller log')}${await fullRuntimeLog(cluster)}`);
    assert.match(
      collected.get('the controller log') ?? '',
      /ChangePassword/,
      'the collected log covers the password changes',
    );
    for (const [what, text] of [...collected, ...(await collectReadableText(ns))]) {
      for (const secretValue of used) {
        for (const form of [secretValue, Buffer.from(secretValue).toString('base64')]) {
          assert.ok(!text.includes(form), `a password appears in ${what}`);
        }
      }
    }
  }),
);
