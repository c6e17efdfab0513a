/** Makes good changes to a cluster under the slow profile, while a client connects through the load balancer. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'node:tls';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { externalServiceName, PORTS } from '../../../api/names.ts';
import { run } from '../../../scripts/lib/command.ts';
import {
  conditionOf,
  edit,
  etcdCluster,
  formatCondition,
  OLDER_VERSION,
  ready,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import {
  allKinds,
  connected,
  inNamespace,
  restrictedContainer,
  restrictedPod,
  type TestNamespace,
} from '../../e2e/support/namespace.ts';
import { clientIdentity, createCa, serverIdentity, serverNames, tlsSecret } from '../../e2e/support/own-secrets.ts';
import { etcdImageName } from '../../tools/cluster/images.ts';
import { daemon } from '../../tools/cluster/layout.ts';
import { inNode, requireInit } from '../../tools/cluster/node.ts';
import { slowDown, speedUp } from '../../tools/cluster/slow/profile.ts';
import { SERVICE_SYNC_SECONDS, slowClass } from '../../tools/cluster/slow/settings.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the slow profile of the local cluster';

/** A change that needs new Pods takes 25 minutes here, so twenty are left to the harness by default. */
const CHANGES = Number(process.env.ETCD_OPERATOR_SLOW_CHANGES ?? 1);
const EXTERNAL_NAME = 'etcd.example.org';
/**
 * Three members each wait for a volume, a pull and the load balancer. Two may have started on one node while another had
 * disk pressure, and moving one of them takes a further quarter of an hour.
 */
const SLOW_WAIT = { deadlineMs: 3_600_000, everyMs: 2_000 };

/** They take turns: changes that need new Pods, and those that are made in place. */
const KINDS_OF_CHANGE: readonly ((round: number) => object)[] = [
  (round) => ({ options: { snapshotCount: 20_000 + round } }),
  (round) => ({ resources: { requests: { cpu: `${21 + round}m` } } }),
  (round) => ({ tolerations: [{ key: `example.org/pool-${round}`, operator: 'Exists' }] }),
  (round) => ({ podMetadata: { labels: { release: `r${round}` } } }),
];

const addressOf = (ns: TestNamespace, service: string): Promise<string> =>
  eventually(
    `Service ${service} has an address`,
    async () =>
      (await ns.get(allKinds.services, service))?.status?.loadBalancer?.ingress?.[0]?.ip ?? notYet('it has none'),
    SLOW_WAIT,
  );

const plainEtcd: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'plain', labels: { app: 'plain' } },
  spec: {
    securityContext: restrictedPod,
    containers: [
      {
        name: 'etcd',
        // The registry fails every other pull of an image on a node, and a member there could take the failing turn.
        image: etcdImageName(OLDER_VERSION),
        command: [
          'etcd',
          '--data-dir=/data/etcd',
          '--listen-client-urls=http://0.0.0.0:2379',
          '--advertise-client-urls=http://plain:2379',
        ],
        securityContext: restrictedContainer,
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'plain' } }],
  },
};

const answers = async (host: string): Promise<boolean> => {
  const request = get({ host, port: PORTS.client, path: '/version', agent: false });
  const [response] = await (once(request, 'response') as Promise<[IncomingMessage]>).catch(() => []);
  return response?.resume().statusCode === 200;
};

/** The load balancer takes its targets in turn, so three attempts reach each of them. */
const reachesMember = async (host: string, tls: { ca: string; cert: string; key: string }): Promise<boolean> => {
  for (let attempt = 0; attempt < 3; attempt += 1) {
    const socket = connect({ host, port: PORTS.client, servername: EXTERNAL_NAME, ...tls });
    const isConnected = await once(socket, 'secureConnect', { signal: AbortSignal.timeout(5_000) }).then(
      () => true,
      () => false,
    );
    socket.on('error', () => {}).destroy();
    if (isConnected) return true;
  }
  return false;
};

/** Tries every second, and records when it reached no member. */
const startClient = (reach: () => Promise<boolean>) => {
  const failedAt: string[] = [];
  let isStopped = false;
  const running = (async () => {
    for (; !isStopped; await pause(1_000)) if (!(await reach())) failedAt.push(new Date().toISOString());
  })();
  return {
    failedAt,
    [Symbol.asyncDispose]: () => {
      isStopped = true;
      return running;
    },
  };
};

describe('the slow profile', { concurrency: true, skip }, () => {
  before(slowDown);
  after(speedUp);

  test(
    'delays a plain Pod',
    inNamespace('slow-pod', async (ns, t) => {
      const started = performance.now();
      const until = async (what: string, holds: () => Promise<boolean>): Promise<void> => {
        await eventually(what, async () => (await holds()) || notYet('not yet'), {
          deadlineMs: 300_000,
          everyMs: 1_000,
        });
        t.diagnostic(`${what} after ${Math.round((performance.now() - started) / 1_000)} s`);
      };
      const hasEvent = async (pattern: RegExp) =>
        (await ns.list(allKinds.events)).some(({ reason, message }) => pattern.test(`${reason}: ${message}`));

      await until('a node has the taint for disk pressure', async () =>
        (await ns.kubectl(['get', 'nodes', '-o', 'jsonpath={..taints}'])).includes('node.kubernetes.io/disk-pressure'),
      );
      const claim = {
        storageClassName: slowClass,
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
      };
      const service = { type: 'LoadBalancer', selector: { app: 'plain' }, ports: [{ port: PORTS.client }] };
      await ns.apply(
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'plain' }, spec: claim } as never,
        { apiVersion: 'v1', kind: 'Service', metadata: { name: 'plain' }, spec: service } as never,
        plainEtcd,
      );
      await until('the kubelet has given up waiting for the volume once', async () => {
        const node = (await ns.get(allKinds.pods, 'plain'))?.spec?.nodeName;
        const log = await readFile(daemon(`${node}-kubelet`).logFile, 'utf8');
        return new RegExp(`unmounted volumes=\\[data\\].*${ns.namespace}/plain`).test(log);
      });
      await until('a pull has failed', () => hasEvent(/^Failed: .*503/));
      const podIP = async () => (await ns.get(allKinds.pods, 'plain'))?.status?.podIP ?? 'none';
      await until('etcd answers', async () => answers(await podIP()));
      const address = await addressOf(ns, 'plain');
      assert.equal(await answers(address), false, 'the load balancer has no target yet');
      await until('etcd answers through the load balancer', () => answers(address));

      const proxy = await run(inNode(await requireInit('n1'), ['pgrep', '-a', 'kube-proxy']));
      assert.match(proxy, new RegExp(`--iptables-min-sync-period=${SERVICE_SYNC_SECONDS}s`));
    }),
  );

  test(
    `takes good changes, ${CHANGES} in a row`,
    { concurrency: false },
    inNamespace('slow-changes', async (ns, t) => {
      const ca = createCa('clients');
      const names = { cluster: 'demo', namespace: ns.namespace };
      const server = serverIdentity(ca, names, { dnsNames: [...serverNames(names), EXTERNAL_NAME] });
      const { certificate: cert, key } = clientIdentity(ca);
      const stalls = new Set<string>();
      await using _ = await recordHistory(ns.kube, allKinds.etcdclusters, { namespace: ns.namespace }, ({ object }) => {
        if (conditionOf(object, 'Stalled')?.status === 'True') stalls.add(formatCondition(object, 'Stalled'));
      });
      await ns.apply(
        tlsSecret('server', server, ca.certificate),
        tlsSecret('operator', { certificate: cert, key }, ca.certificate),
        etcdCluster('demo', {
          storage: { size: '1Gi', storageClassName: slowClass, retainFor: '0h' },
          tls: { client: { serverSecretRef: { name: 'server' }, operatorClientSecretRef: { name: 'operator' } } },
          externalService: { type: 'LoadBalancer', names: [EXTERNAL_NAME] },
        }),
      );
      await ready(ns, 'demo', SLOW_WAIT);
      const address = await addressOf(ns, externalServiceName('demo'));
      const reach = () => reachesMember(address, { ca: ca.certificate, cert, key });
      await eventually('the load balancer has a target', async () => (await reach()) || notYet('none'), SLOW_WAIT);
      assert.deepEqual([...stalls], []);

      await using client = startClient(reach);
      for (let n = 0; n < CHANGES; n += 1) {
        const change = KINDS_OF_CHANGE[n % KINDS_OF_CHANGE.length]?.(n) ?? {};
        const started = performance.now();
        await edit(ns, 'demo', change);
        await ready(ns, 'demo', SLOW_WAIT);
        t.diagnostic(`${JSON.stringify(change)} took ${Math.round((performance.now() - started) / 1_000)} s`);
        assert.deepEqual([...stalls], []);
        assert.deepEqual(client.failedAt, [], 'the client had no target');
      }
    }),
  );
});
