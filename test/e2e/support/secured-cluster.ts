/**
 * Clusters with mutual client TLS, peer TLS and authentication, using certificates from Secrets. The test logs in as
 * root with a certificate for a different name, so this process needs direct access to the Pods.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { urlHost } from '../../../api/hosts.ts';
import { PORTS, peerHost } from '../../../api/names.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import { EtcdError, type EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { getQuorum, podsOf, ready } from './etcd-cluster.ts';
import { eventually, notYet, type WaitOptions } from './eventually.ts';
import { reachable } from './identity.ts';
import type { TestNamespace } from './namespace.ts';
import { clientIdentity, createCa, peerIdentity, serverIdentity, tlsSecret } from './own-secrets.ts';

const clients = createCa('clients');
const peers = createCa('peers');
const clientCertificate = clientIdentity(clients);

/** A client certificate that authenticates as root without a password, and the CA of the members. */
export const rootCertificate = (): { ca: string; certificate: string; key: string } => {
  const { certificate, key } = clientIdentity(clients, { commonName: 'root' });
  return { ca: clients.certificate, certificate, key };
};

/** The Secret `root`, which holds the password for all of these clusters. */
export const rootSecret = (password: string): KubeObject =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'root' },
    type: 'kubernetes.io/basic-auth',
    stringData: { username: 'root', password },
  }) as KubeObject;

/** A Secret with a new random snapshot encryption key. */
export const keySecret = (name: string): KubeObject =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
    stringData: { key: randomBytes(32).toString('base64') },
  }) as KubeObject;

export const authSpec: NonNullable<EtcdClusterSpec['auth']> = {
  enabled: true,
  rootCredentialsSecretRef: { name: 'root' },
};

export const mutualTlsSpec = (name: string): NonNullable<EtcdClusterSpec['tls']> => ({
  client: {
    serverSecretRef: { name: `${name}-server` },
    operatorClientSecretRef: { name: `${name}-client` },
  },
  peer: { secretRef: { name: `${name}-peer` } },
});

/** The Secrets that {@link mutualTlsSpec} refers to. */
export const certificatesOf = ({ namespace }: TestNamespace, name: string): KubeObject[] => {
  const of = { cluster: name, namespace };
  return [
    tlsSecret(`${name}-server`, serverIdentity(clients, of), clients.certificate) as KubeObject,
    tlsSecret(`${name}-client`, clientIdentity(clients), clients.certificate) as KubeObject,
    tlsSecret(`${name}-peer`, peerIdentity(peers, of), peers.certificate) as KubeObject,
  ];
};

/** The value of a key, as text. */
export const readValue = async (client: EtcdMemberClient, key: string): Promise<string | undefined> => {
  const found = await client.get(key);
  return found === undefined ? undefined : Buffer.from(found.value).toString();
};

type PodAddress = { readonly name: string; readonly ip: string };

export type SecuredCluster = {
  /** Calls one member as root, by default a ready one. */
  asRoot<T>(password: string, call: (client: EtcdMemberClient) => Promise<T>, pod?: PodAddress): Promise<T>;
  /**
   * Asserts that all members report the same cluster, member list and revision, as {@link assertSingleCluster} does without TLS.
   */
  assertSingleCluster(
    password: string,
    size: number,
    waitOptions?: WaitOptions,
  ): Promise<{ readonly clusterID: string; readonly members: readonly string[]; readonly revision: bigint }>;
  /** Waits until all members are ready and require authentication. */
  waitForAuth(): Promise<void>;
  /** Waits until etcd accepts this root password and rejects the others. */
  waitForPassword(password: string, ...others: readonly string[]): Promise<void>;
};

export const securedCluster = (ns: TestNamespace, name: string, waitOptions: WaitOptions): SecuredCluster => {
  const readyPod = async (): Promise<PodAddress> => {
    const ready = (await podsOf(ns, name)).filter(
      ({ metadata, status }) =>
        metadata.deletionTimestamp === undefined &&
        status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True'),
    );
    return reachable(ready)[0] ?? notYet(`no Pod of ${name} is ready`);
  };

  const once: SecuredCluster['asRoot'] = async (password, call, given) => {
    const pod = given ?? (await readyPod());
    const client = createMemberClient({
      url: `https://${urlHost(pod.ip)}:${PORTS.client}`,
      tls: {
        ca: Buffer.from(clients.certificate),
        certificate: Buffer.from(clientCertificate.certificate),
        key: Buffer.from(clientCertificate.key),
        serverName: peerHost(name, ns.namespace, pod.name),
      },
      auth: { username: 'root', password },
    });
    try {
      return await call(client);
    } finally {
      client.close();
    }
  };

  /** Retries on timeouts, because password hashing is expensive and can exceed the deadline on a busy machine. */
  const asRoot: SecuredCluster['asRoot'] = async (password, call, given) => {
    for (let tries = 1; ; tries++) {
      try {
        return await once(password, call, given);
      } catch (error) {
        if (!(error instanceof EtcdError) || error.reason !== 'Timeout' || tries === 5) throw error;
      }
    }
  };

  return {
    asRoot,
    assertSingleCluster: (password, size, options = waitOptions) =>
      eventually(
        `${name} is one cluster of ${size}`,
        async () => {
          const pods = reachable(await podsOf(ns, name));
          assert.equal(pods.length, size, 'Pods with an address');
          const responses = await Promise.all(
            pods.map((pod) =>
              asRoot(
                password,
                async (client) => ({
                  status: await client.status(),
                  list: await client.memberList({ linearizable: true }),
                }),
                pod,
              ),
            ),
          );
          const [{ status: first, list }] = responses as [(typeof responses)[number]];
          for (const { status, list: other } of responses) {
            assert.equal(status.clusterId, first.clusterId, 'one cluster ID');
            assert.equal(status.leaderId, first.leaderId, 'one leader');
            assert.deepEqual(other, list, 'one member list');
          }
          const members = responses.map(({ status }) => status.memberId).toSorted();
          assert.deepEqual(list.members.map(({ id }) => id).toSorted(), members, 'etcd lists no other member');
          assert.equal((await getQuorum(ns, name)).status?.clusterID, first.clusterId, 'cluster ID in the EtcdQuorum');
          // No client is writing, so a lagging member soon catches up.
          for (const { status } of responses) assert.equal(status.revision, first.revision, 'one revision');
          return { clusterID: first.clusterId, members, revision: first.revision };
        },
        options,
      ),
    waitForAuth: async () => {
      await ready(ns, name, waitOptions);
      await eventually(
        `${name} requires authentication`,
        async () => {
          const { authEnabled } = (await getQuorum(ns, name)).status ?? {};
          if (authEnabled !== true) notYet(`authEnabled is ${authEnabled}`);
        },
        waitOptions,
      );
    },
    waitForPassword: (password, ...others) =>
      eventually(
        'only the expected root password is accepted',
        async () => {
          await asRoot(password, (client) => client.get('a'));
          for (const other of others) {
            const outcome = await asRoot(other, (client) => client.get('a')).then(
              () => 'accepted',
              (error: unknown) => (error instanceof EtcdError ? error.reason : String(error)),
            );
            if (outcome !== 'InvalidAuth') notYet(`another password: ${outcome}`);
          }
        },
        waitOptions,
      ),
  };
};
