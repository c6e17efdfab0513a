/**
 * Renews all certificates every minute and checks that clients are unaffected. cert-manager's minimum duration is one
 * hour, so the clusters set `renewBefore` to 59 minutes.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { certificateSecretName, LABELS, PORTS } from '../../api/names.ts';
import type { Resource } from '../../runtime/ports/kube.ts';
import { conditionOf, etcdCluster, podsOf, ready } from '../e2e/support/etcd-cluster.ts';
import { recordHistory } from '../e2e/support/history.ts';
import { reachable } from '../e2e/support/identity.ts';
import { issuers } from '../e2e/support/issuers.ts';
import { allKinds, type TestNamespace } from '../e2e/support/namespace.ts';
import {
  readClientTls,
  type SecureOptions,
  type SecureWriteStats,
  secretFingerprint,
  secureTraffic,
  servedFingerprint,
} from '../e2e/support/secure-traffic.ts';
import { inPlace } from './cluster.ts';
import type { Measurement } from './function.ts';

const MINUTES = Number(process.env.ETCD_OPERATOR_BENCH_MINUTES ?? 10);
const WRITE_EVERY_MS = 50;
const FRESH_EVERY_MS = 1_000;
/**
 * How often the members' certificates are read. Kept infrequent because etcd logs every connection to the peer port.
 */
const PEER_CHECK_INTERVAL_MS = 10_000;

const EVERY_MINUTE = { duration: '1h', renewBefore: '59m' } as const;

type Plan = {
  readonly name: string;
  readonly description: string;
  readonly mutual: boolean;
  readonly renewed: boolean;
};

/** The last plan is a control without renewals. It runs concurrently, so it shows which failures the machine causes. */
const PLANS: readonly Plan[] = [
  { name: 'server', description: 'client and peer TLS', mutual: false, renewed: true },
  { name: 'mutual', description: 'mutual client TLS, peer TLS', mutual: true, renewed: true },
  { name: 'control', description: 'mutual client TLS, peer TLS, never renewed', mutual: true, renewed: false },
];

/** Long enough that a slow request on a busy machine does not count as a failure. */
const REQUEST_TIMEOUT_MS = 30_000;

const tls = ({ mutual, renewed }: Plan): NonNullable<EtcdCluster['spec']['tls']> => ({
  client: {
    certManager: {
      serverIssuerRef: { name: 'clients' },
      ...(renewed ? EVERY_MINUTE : {}),
      ...(mutual ? { operatorClientIssuerRef: { name: 'clients' }, consumer: { commonName: 'app' } } : {}),
    },
  },
  peer: { certManager: { issuerRef: { name: 'members' }, ...(renewed ? EVERY_MINUTE : {}) } },
});

/** Collects the certificates that each member presents on each port. */
const watchPresentedCertificates = async (
  ns: TestNamespace,
  name: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, ReadonlySet<string>>> => {
  const shown = new Map<string, Set<string>>();
  while (!signal.aborted) {
    for (const { name: pod, ip } of reachable(await podsOf(ns, name))) {
      for (const port of [PORTS.client, PORTS.peer]) {
        const key = `${pod}:${port}`;
        const observed = shown.get(key) ?? new Set();
        // Failed handshakes are counted by the clients, not here.
        const certificate = await servedFingerprint(ip, port).catch(() => undefined);
        if (certificate !== undefined) shown.set(key, observed.add(certificate));
      }
    }
    await pause(PEER_CHECK_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
  }
  return shown;
};

const refused = ({ triesFailed }: SecureWriteStats): number => triesFailed.TlsRefused ?? 0;

const soak = async (ns: TestNamespace, plan: Plan): Promise<Measurement[]> => {
  const { name } = plan;
  const restarts = async (): Promise<string> =>
    JSON.stringify(
      (await podsOf(ns, name))
        .map(({ metadata, status }) => [metadata.uid, status?.containerStatuses?.[0]?.restartCount ?? 0])
        .toSorted(),
    );
  const before = await restarts();
  const held = new Map<string, Set<string>>();
  await using _secrets = await recordHistory(
    ns.kube,
    allKinds.secrets,
    { ...ns, labelSelector: `${LABELS.cluster}=${name},${LABELS.certificate}` },
    ({ object }) => {
      const certificate = secretFingerprint(object);
      const observed = held.get(object.metadata.name) ?? new Set();
      if (certificate !== undefined) held.set(object.metadata.name, observed.add(certificate));
    },
  );
  const unhealthy = new Set<string>();
  await using clusters = await recordHistory<EtcdCluster>(
    ns.kube,
    allKinds.etcdclusters as Resource<EtcdCluster>,
    ns,
    ({ object }) => {
      if (object.metadata.name !== name) return;
      for (const [type, status] of Object.entries(HEALTHY_CONDITIONS)) {
        const condition = conditionOf(object, type);
        if (condition !== undefined && condition.status !== status) {
          unhealthy.add(`${type}=${condition.status} ${condition.reason}: ${condition.message ?? ''}`);
        }
      }
    },
  );
  const client = plan.mutual ? certificateSecretName(name, 'consumer') : undefined;
  const ways: SecureOptions['transports'] = async () => [await readClientTls(ns, name, client)];
  const kept = await ways();
  // The writer keeps its first certificate and its connections, like an application that only loads its certificate at
  // startup.
  await using writer = await secureTraffic(ns, name, {
    transports: () => Promise.resolve(kept),
    everyMs: WRITE_EVERY_MS,
    fresh: false,
    prefix: 'kept',
    timeoutMs: REQUEST_TIMEOUT_MS,
  });
  await using fresh = await secureTraffic(ns, name, {
    transports: ways,
    everyMs: FRESH_EVERY_MS,
    fresh: true,
    prefix: 'fresh',
    timeoutMs: REQUEST_TIMEOUT_MS,
  });
  const over = new AbortController();
  const watching = watchPresentedCertificates(ns, name, over.signal);
  const writesBefore = clusters.events.length;
  await pause(MINUTES * 60_000);
  over.abort();
  const shown = await watching;
  const [ofWriter, ofFresh] = [await writer.stop(), await fresh.stop()];
  const after = await restarts();
  const conditions = [...unhealthy];
  const written = clusters.events.length - writesBefore;
  // A new member connects to every other member and vice versa, so a scale-up verifies that all peer certificates are
  // valid.
  await ns.kubectl(['scale', `etcdcluster/${name}`, '--replicas=4']);
  await ready(ns, name, { deadlineMs: 600_000 });

  const renewals = [...held].map(([secret, certificates]) => [secret, certificates.size - 1] as const);
  const least = (port: number): number =>
    Math.min(...[...shown].flatMap(([key, observed]) => (key.endsWith(`:${port}`) ? [observed.size] : [])));
  const print = (line: string): void => {
    process.stdout.write(`${plan.description}: ${line}\n`);
  };
  print(`renewed ${renewals.map(([secret, times]) => `${secret} ${times} ×`).join(', ')}`);
  print(`fewest certificates presented by a member: ${least(PORTS.client)} to clients, ${least(PORTS.peer)} to peers`);
  print(`${written} writes to the EtcdCluster; conditions: ${conditions.join('; ') || 'healthy throughout'}`);
  for (const [who, { acknowledged, triesFailed, longestRequestMs, lastError }] of [
    ['writer', ofWriter],
    ['fresh clients', ofFresh],
  ] as const) {
    print(
      `${who}: ${acknowledged} requests, failed attempts: ${JSON.stringify(triesFailed)}, longest ${longestRequestMs} ms ${lastError ?? ''}`,
    );
  }
  return [
    { what: `${name}: minutes`, value: MINUTES, unit: 'min' },
    { what: `${name}: fewest renewals of a Secret`, value: Math.min(...renewals.map(([, times]) => times)), unit: '' },
    { what: `${name}: failed requests of the writer`, value: ofWriter.failed, unit: '', budget: 0 },
    { what: `${name}: failed requests of fresh clients`, value: ofFresh.failed, unit: '', budget: 0 },
    { what: `${name}: handshakes refused`, value: refused(ofWriter) + refused(ofFresh), unit: '', budget: 0 },
    {
      what: `${name}: acknowledged writes lost`,
      value: ofWriter.lost.length + ofFresh.lost.length,
      unit: '',
      budget: 0,
    },
    { what: `${name}: longest time without a write`, value: ofWriter.longestGapMs / 1000, unit: 's', budget: 1 },
    { what: `${name}: Pods or containers restarted`, value: after === before ? 0 : 1, unit: '', budget: 0 },
    { what: `${name}: unhealthy conditions observed`, value: conditions.length, unit: '', budget: 0 },
  ];
};

const HEALTHY_CONDITIONS = {
  Available: 'True',
  CertificatesValid: 'True',
  Ready: 'True',
  Degraded: 'False',
  Stalled: 'False',
} as const;

export const benchRenewal = (): Promise<Measurement[]> =>
  inPlace(async (ns) => {
    await ns.apply(...issuers('clients'), ...issuers('members'));
    for (const plan of PLANS) await ns.apply(etcdCluster(plan.name, { tls: tls(plan) }));
    for (const { name } of PLANS) await ready(ns, name, { deadlineMs: 600_000 });
    return (await Promise.all(PLANS.map((plan) => soak(ns, plan)))).flat();
  });
