/**
 * Measures how long an EtcdUser takes to give a working login, and what many settled users cost. The cluster has mutual
 * TLS from cert-manager, which is the slowest case, because both kinds of login wait for a certificate.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { Secret } from 'kubernetes-types/core/v1.js';
import type { EtcdUser, EtcdUserLogin } from '../../api/generated/etcduser.gen.ts';
import { API_VERSION, certificateSecretName, PORTS, TLS_FILES } from '../../api/names.ts';
import { userSecretName } from '../../api/users.ts';
import { createEtcdHealthProbe } from '../../runtime/adapters/etcd/health-probe.ts';
import { createMemberClient } from '../../runtime/adapters/etcd/member-client.ts';
import type { Resource } from '../../runtime/ports/kube.ts';
import { secretBytes } from '../../runtime/ports/secrets.ts';
import { resourceVersions } from '../e2e/support/api-usage.ts';
import { conditionOf, etcdCluster, podsOf } from '../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/support/eventually.ts';
import { recordHistory } from '../e2e/support/history.ts';
import { reachable } from '../e2e/support/identity.ts';
import { issuedBy, issuers } from '../e2e/support/issuers.ts';
import { allKinds, type TestNamespace } from '../e2e/support/namespace.ts';
import { runtimeMetrics } from '../e2e/support/runtime.ts';
import { readClientTls } from '../e2e/support/secure-traffic.ts';
import { authSpec, rootSecret, securedCluster } from '../e2e/support/secured-cluster.ts';
import { inPlace, RUNS, summarize } from './cluster.ts';
import type { Measurement } from './function.ts';

const USERS = Number(process.env.ETCD_OPERATOR_BENCH_USERS ?? 500);
const IDLE_MINUTES = Number(process.env.ETCD_OPERATOR_BENCH_MINUTES ?? 10);
const CLUSTER = 'bench';
const LOGIN_BUDGET_SECONDS = 2;
const BATCH_SIZE = 20;
const TIMEOUT = { deadlineMs: 900_000 };
/** Lets the last reconcile of a change finish before the next measurement starts. */
const CALM_MS = 2_000;
/**
 * The controller checks every five minutes whether authentication is enabled, which takes a login and two requests. One
 * window can contain one more check than the other.
 */
const AUTH_CHECK_ENTRIES = 3;
const WRITE_REQUESTS =
  /^etcd_operator_kube_requests_total\{verb="(?!get"|list"|watch")\w+",resource="(?!leases")[^}]*\} (\S+)$/gm;

const createUser = (ns: TestNamespace, name: string, login: EtcdUserLogin): Promise<EtcdUser> =>
  ns.kube.create(allKinds.etcdusers, {
    apiVersion: API_VERSION,
    kind: 'EtcdUser',
    metadata: { name, namespace: ns.namespace },
    spec: { clusterRef: { name: CLUSTER }, login, permissions: [{ prefix: `/${name}/` }] },
  });

/** Uses only the Secret, except that it dials the member by its IP address, because this process has no cluster DNS. */
const putWithSecret = async (secret: Secret, login: EtcdUserLogin, ip: string, key: string): Promise<void> => {
  const bytes = (name: string): Uint8Array => secretBytes(secret, name) ?? notYet(`the Secret has no ${name}`);
  const text = (name: string): string => Buffer.from(bytes(name)).toString();
  const [endpoint = ''] = text('endpoints').split(',');
  const client = createMemberClient({
    url: `https://${ip}:${PORTS.client}`,
    tls: {
      ca: bytes(TLS_FILES.ca),
      certificate: bytes(TLS_FILES.cert),
      key: bytes(TLS_FILES.key),
      serverName: new URL(endpoint).hostname,
    },
    auth: login === 'Password' ? { username: text('username'), password: text('password') } : undefined,
  });
  try {
    await client.put(key, '');
  } finally {
    client.close();
  }
};

/**
 * Seconds from the create request until a write with the user's Secret succeeds. The user stays, because deleting it
 * would restart the members.
 */
const timeLogin = async (ns: TestNamespace, ip: string, login: EtcdUserLogin): Promise<number> => {
  const name = `timed-${randomBytes(3).toString('hex')}`;
  const began = performance.now();
  const secretName = userSecretName(await createUser(ns, name, login));
  await eventually(
    `${name} can write`,
    async () =>
      putWithSecret((await ns.get(allKinds.secrets, secretName)) ?? notYet('no Secret'), login, ip, `/${name}/key`),
    { everyMs: 50 },
  );
  const seconds = (performance.now() - began) / 1_000;
  await pause(CALM_MS);
  return seconds;
};

const measureLogins = async (ns: TestNamespace, ip: string, others: number): Promise<Measurement[]> => {
  const measurements: Measurement[] = [];
  for (const login of ['Password', 'Certificate'] as const) {
    const what = `${login.toLowerCase()} login beside ${others} users`;
    const times: number[] = [];
    for (let run = 0; run < RUNS; run++) times.push(await timeLogin(ns, ip, login));
    measurements.push(summarize(what, times, LOGIN_BUDGET_SECONDS, 2));
  }
  return measurements;
};

/** Seconds from the first create request until all users are Ready. */
const timeSettling = async (ns: TestNamespace): Promise<number> => {
  const pending = new Set(Array.from({ length: USERS }, (_, n) => `user-${n}`));
  const names = [...pending];
  await using _users = await recordHistory<EtcdUser>(ns.kube, allKinds.etcdusers, ns, ({ object }) => {
    if (conditionOf(object, 'Ready')?.status === 'True') pending.delete(object.metadata.name);
  });
  const began = performance.now();
  for (let from = 0; from < USERS; from += BATCH_SIZE) {
    await Promise.all(names.slice(from, from + BATCH_SIZE).map((name) => createUser(ns, name, 'Password')));
  }
  await eventually('all users are ready', () => pending.size === 0 || notYet(`${pending.size} are not`), {
    ...TIMEOUT,
    everyMs: 100,
  });
  return (performance.now() - began) / 1_000;
};

/** The write requests of all controller Pods, except for leader election. Unlike resource versions, it includes no-ops. */
const countWriteRequests = async ({ cluster }: TestNamespace): Promise<number> => {
  const metrics = [...(await runtimeMetrics(cluster)).values()].join('\n');
  const counts = Array.from(metrics.matchAll(WRITE_REQUESTS), ([, count]) => Number(count));
  if (counts.length === 0) throw new Error("the controller's metrics report no write requests");
  return counts.reduce((sum, count) => sum + count);
};

/** Reads etcd's counters without logging in, because a login is a Raft entry itself. */
const takeSample = async (ns: TestNamespace, ip: string) => {
  const tls = await readClientTls(ns, CLUSTER, certificateSecretName(CLUSTER, 'consumer'));
  const client = createMemberClient({ url: `https://${ip}:${PORTS.client}`, tls });
  const { revision, raftIndex } = await client.status().finally(() => client.close());
  const { authRevision } = await createEtcdHealthProbe().metrics(`http://${ip}:${PORTS.metrics}`);
  if (authRevision === undefined) throw new Error('the member reports no auth revision');
  const versions = await resourceVersions(ns);
  for (const resource of [allKinds.etcdusers, allKinds.secrets, allKinds.certificates] as readonly Resource[]) {
    for (const { metadata } of await ns.list(resource))
      versions.set(`${resource.kind} ${metadata.name}`, metadata.resourceVersion);
  }
  return { revision, raftIndex, authRevision, versions, requests: await countWriteRequests(ns) };
};

const measureIdle = async (ns: TestNamespace, ip: string) => {
  await pause(CALM_MS);
  const before = await takeSample(ns, ip);
  await pause(IDLE_MINUTES * 60_000);
  const after = await takeSample(ns, ip);
  // Only objects that still exist count, because Events expire.
  const written = [...after.versions].flatMap(([name, version]) =>
    before.versions.get(name) === version ? [] : [name],
  );
  if (written.length > 0) console.log(`written: ${written.slice(0, 20).join(', ')}`);
  return {
    revisions: Number(after.revision - before.revision),
    authRevisions: Number(after.authRevision - before.authRevision),
    entries: Number(after.raftIndex - before.raftIndex),
    objects: written.length,
    requests: after.requests - before.requests,
  };
};

export const benchUsers = (): Promise<Measurement[]> =>
  inPlace(async (ns) => {
    await ns.apply(...issuers('clients'), ...issuers('members'), rootSecret(randomBytes(16).toString('hex')));
    await ns.apply(etcdCluster(CLUSTER, { tls: issuedBy('clients', 'members'), auth: authSpec }));
    await securedCluster(ns, CLUSTER, TIMEOUT).waitForAuth();
    const { ip } = reachable(await podsOf(ns, CLUSTER))[0] ?? notYet('no member has an address');

    const alone = await measureLogins(ns, ip, 0);
    const control = await measureIdle(ns, ip);
    const settling = await timeSettling(ns);
    const idle = await measureIdle(ns, ip);
    const beside = await measureLogins(ns, ip, USERS);

    const count = (what: string, value: number): Measurement => ({
      what: `${IDLE_MINUTES} min ${what}`,
      value,
      unit: '',
    });
    const settled = (what: string, value: number, budget = 0): Measurement => ({
      ...count(`with ${USERS} users: ${what}`, value),
      budget,
    });
    return [
      ...alone,
      ...beside,
      { what: `${USERS} password users created until all are ready`, value: settling, unit: 's' },
      count('without users: Raft entries', control.entries),
      count('without users: write requests to Kubernetes', control.requests),
      settled('Raft entries', idle.entries, control.entries + AUTH_CHECK_ENTRIES),
      settled('key revisions', idle.revisions),
      settled('auth revisions', idle.authRevisions),
      settled('write requests to Kubernetes', idle.requests),
      settled('Kubernetes objects written', idle.objects),
    ];
  });
