/**
 * The root password is enabled, changed, mistyped, lost, changed with etcdctl and disabled, each time while the
 * controller is down or busy. At the end, no password may appear anywhere except in Secrets.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { inUseName, PORTS, peerHost } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { EtcdError, type EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { clusterIn, condition, edit, etcdCluster, podsOf, quorumIn, ready, uidsOf } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { authority, clientIdentity, serverIdentity, tlsSecret } from '../own-secrets.ts';
import { connected, inNamespace, type Place } from '../place.ts';
import { wholeRuntimeLog, withoutRuntime } from '../runtime.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs direct access to the Pods';

/** Large enough for a new member, which preallocates 64 MiB for its WAL. */
const roomy = { medium: 'Memory', size: '256Mi' } as const;
const LONG_MS = 240_000;

const used: string[] = [];
const draw = (): string => {
  const password = `pw-${randomBytes(9).toString('hex')}`;
  used.push(password);
  return password;
};

const secret = (name: string, stringData: Record<string, string>, type = 'kubernetes.io/basic-auth'): KubeObject =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, type, stringData }) as KubeObject;

const ca = authority('clients');
const etcd = createEtcdClients();

/** A client for one member, which authenticates as root if a password is given. */
const clientOf = async (place: Place, name: string, password?: string): Promise<EtcdMemberClient> => {
  const open = (await podsOf(place, name)).find(
    ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined &&
      status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True'),
  );
  if (open?.status?.podIP === undefined) return notYet('no Pod is ready');
  return etcd.dial({
    url: `https://${open.status.podIP}:${PORTS.client}`,
    tls: { ca: Buffer.from(ca.certificate), serverName: peerHost(name, place.namespace, open.metadata.name) },
    ...(password === undefined ? {} : { auth: { username: 'root', password } }),
  });
};

const asked = async <T>(
  place: Place,
  password: string | undefined,
  call: (client: EtcdMemberClient) => Promise<T>,
): Promise<T> => {
  const client = await clientOf(place, 'demo', password);
  try {
    return await call(client);
  } finally {
    client.close();
  }
};

/** Waits until root can read with this password, and etcd rejects the other passwords and anonymous clients. */
const inForce = (place: Place, password: string, ...others: readonly (string | undefined)[]): Promise<void> =>
  eventually(
    'only the expected password is accepted',
    async () => {
      await asked(place, password, async (client) => {
        await client.status();
        await client.get('a');
      });
      for (const other of others) {
        const refused = await asked(place, other, (client) => client.status()).then(
          () => 'accepted',
          (error: unknown) => (error instanceof EtcdError ? error.reason : String(error)),
        );
        if (refused !== (other === undefined ? 'AuthRequired' : 'InvalidAuth')) notYet(`another password: ${refused}`);
      }
    },
    { deadlineMs: LONG_MS, everyMs: 2_000 },
  );

const told = (place: Place, name: string, reason: Reason) =>
  condition(() => clusterIn(place, name), 'Stalled', { status: 'True', reason }, { deadlineMs: LONG_MS });

const settled = async (place: Place, name: string): Promise<void> => {
  await condition(() => clusterIn(place, name), 'Stalled', { status: 'False' }, { deadlineMs: LONG_MS });
  await ready(place, name, { deadlineMs: LONG_MS });
};

const recorded = (place: Place, name: string, on: boolean): Promise<void> =>
  eventually(
    `authentication is ${on ? 'on' : 'off'}`,
    async () => {
      const { authEnabled } = (await quorumIn(place, name)).status ?? {};
      if (authEnabled !== on) notYet(`authEnabled is ${authEnabled}`);
    },
    { deadlineMs: LONG_MS },
  );

const asking = { enabled: true, rootCredentialsSecretRef: { name: 'root' } };

/** Everything that is readable without permission to read Secrets: objects, Events, logs and process arguments. */
const whatIsSaid = async (place: Place): Promise<Map<string, string>> => {
  const kinds = (await place.kubectl(['api-resources', '--verbs=list', '--namespaced', '-o', 'name']))
    .split('\n')
    .filter((kind) => kind !== '' && kind !== 'secrets' && !kind.startsWith('pods.metrics'));
  const objects = await place.kubectl(['get', kinds.join(','), '-o', 'json', '--show-managed-fields'], {
    timeoutMs: 120_000,
  });
  const pods = await podsOf(place, 'demo');
  const logs = await Promise.all(pods.map(({ metadata }) => place.kubectl(['logs', metadata.name, '--tail=-1'])));
  const processes = (await readdir('/proc')).filter((entry) => /^\d+$/.test(entry));
  const words = await Promise.all(processes.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')));
  return new Map([
    ['objects and events', objects],
    ['member logs', logs.join('\n')],
    ['process arguments', words.join('\n')],
  ]);
};

test(
  'the controller handles changed, invalid and lost root passwords, which appear only in Secrets',
  { skip },
  inNamespace('passwords', async (place) => {
    const said = new Map<string, string>();
    const without = async (body: () => Promise<void>): Promise<void> => {
      // The log is lost with the Pod, so read it first.
      const before = said.get('the controller log') ?? '';
      said.set('the controller log', `${before}${await wholeRuntimeLog(cluster)}`);
      await withoutRuntime(cluster, body);
    };
    const named = (name: string) => ({ cluster: name, namespace: place.namespace });
    await place.apply(
      tlsSecret('demo-server', serverIdentity(ca, named('demo')), ca.certificate),
      tlsSecret('named-server', serverIdentity(ca, named('named')), ca.certificate),
      tlsSecret('named-client', clientIdentity(ca, { commonName: 'root' }), ca.certificate),
      secret('named-root', { password: draw() }),
      etcdCluster('demo', {
        storage: roomy,
        tls: { client: { serverSecretRef: { name: 'demo-server' } } },
      }),
      etcdCluster('named', {
        replicas: 1,
        storage: roomy,
        tls: {
          client: { serverSecretRef: { name: 'named-server' }, operatorClientSecretRef: { name: 'named-client' } },
        },
        auth: { enabled: true, rootCredentialsSecretRef: { name: 'named-root' } },
      }),
    );

    await settled(place, 'demo');
    await edit(place, 'demo', { auth: asking });

    // Invalid Secrets before the first password is set. The cluster keeps serving, and each mistake has its own reason.
    await told(place, 'demo', 'SecretMissing');
    const mistakes: readonly [Reason, KubeObject][] = [
      ['SecretWrongType', secret('root', { password: draw() }, 'example.com/mine')],
      ['SecretTooLarge', secret('root', { password: draw().repeat(4) })],
      ['SecretIncomplete', secret('root', { username: 'root' })],
      ['SecretIncomplete', secret('root', { username: 'root', password: '' })],
    ];
    for (const [reason, wrong] of mistakes) {
      // A Secret's type is immutable, so delete it first.
      await place.kubectl(['delete', 'secret', 'root', '--ignore-not-found']);
      await place.apply(wrong);
      await told(place, 'demo', reason);
    }
    await condition(() => clusterIn(place, 'demo'), 'Ready', { status: 'False' });
    let password = draw();
    await place.apply(secret('root', { username: 'root', password }));
    await recorded(place, 'demo', true);
    await settled(place, 'demo');
    await inForce(place, password, undefined);

    // Three password changes while the controller is down, with scaling in between.
    for (const replicas of [5, 3, 3]) {
      const before = password;
      password = draw();
      await without(() => place.apply(secret('root', { username: 'root', password })));
      await inForce(place, password, before, undefined);
      await edit(place, 'demo', { replicas });
      await settled(place, 'demo');
      await inForce(place, password, before, undefined);
    }

    // The Secret becomes invalid later. The controller still has the last password, so it can repair a lost member.
    await place.apply(secret('root', { username: 'root', password: '' }));
    await told(place, 'demo', 'SecretIncomplete');
    const [lost] = await podsOf(place, 'demo');
    await place.kubectl(['delete', 'pod', lost?.metadata.name ?? '', '--wait=false']);
    await eventually(
      'the Pod is recreated',
      async () => {
        const pods = await podsOf(place, 'demo');
        if (pods.some(({ metadata }) => metadata.uid === lost?.metadata.uid)) notYet('the old Pod still exists');
        await ready(place, 'demo', { deadlineMs: 1_000 });
      },
      { deadlineMs: LONG_MS },
    );
    await inForce(place, password, undefined);

    // The controller no longer has a valid password. It reports this and continues once the user provides the right
    // one. For the other cluster it has a client certificate for root, so it recovers on its own.
    const pods = uidsOf(await podsOf(place, 'demo'));
    await without(async () => {
      await place.kubectl(['delete', 'secret', inUseName('demo', 'root'), inUseName('named', 'root')]);
      await place.apply(
        secret('root', { username: 'root', password: draw() }),
        secret('named-root', { password: draw() }),
      );
    });
    await told(place, 'demo', 'AuthCredentialsRejected');
    assert.notEqual((await quorumIn(place, 'demo')).status?.phase, 'QuorumLost');
    await place.apply(secret('root', { username: 'root', password }));
    await settled(place, 'demo');
    assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods, 'the controller has replaced no Pod');
    await eventually(
      "the controller authenticates with root's certificate and sets the password from the Secret",
      async () => {
        const [wanted, kept] = await Promise.all(
          ['named-root', inUseName('named', 'root')].map((name) =>
            place.kubectl(['get', 'secret', name, '-o', 'jsonpath={.data.password}/{.data.next}']),
          ),
        );
        if (wanted !== kept) notYet('the passwords still differ');
      },
      { deadlineMs: LONG_MS },
    );
    await settled(place, 'named');

    // A user disables authentication through etcd's API, and the controller re-enables it and records an Event. Then a
    // user enables it although the spec does not, and the controller stalls until it is given the password.
    await without(() => asked(place, password, (client) => client.authDisable()));
    await inForce(place, password, undefined);
    assert.match(await place.kubectl(['get', 'events', '-o', 'json']), /disabled outside the operator/);
    await edit(place, 'demo', { auth: { enabled: false } });
    await recorded(place, 'demo', false);
    await asked(place, undefined, (client) => client.get('a'));
    await edit(place, 'demo', { auth: null });
    const theirs = draw();
    await without(() =>
      asked(place, undefined, async (client) => {
        await client.userChangePassword('root', theirs);
        await client.authEnable();
      }),
    );
    await told(place, 'demo', 'AuthRequiredNotConfigured');
    await place.apply(secret('root', { username: 'root', password: theirs }));
    await edit(place, 'demo', { auth: asking });
    await recorded(place, 'demo', true);
    await settled(place, 'demo');
    await inForce(place, theirs, password, undefined);

    said.set('the controller log', `${said.get('the controller log')}${await wholeRuntimeLog(cluster)}`);
    assert.match(
      said.get('the controller log') ?? '',
      /ChangePassword/,
      'the collected log covers the password changes',
    );
    for (const [what, text] of [...said, ...(await whatIsSaid(place))]) {
      for (const word of used) {
        for (const form of [word, Buffer.from(word).toString('base64')]) {
          assert.ok(!text.includes(form), `a password appears in ${what}`);
        }
      }
    }
  }),
);
