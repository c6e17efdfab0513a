/**
 * The test harness for the controller tests. The reconcilers, watch caches and composition functions are real. The
 * API server, etcd, the kubelets and the clock are fakes that do nothing in the background, so the harness runs the
 * components one at a time until all are idle, and can crash the controller at any call.
 */

import assert from 'node:assert/strict';
import type { PersistentVolumeClaim, Pod, Secret } from 'kubernetes-types/core/v1.js';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, API_VERSION, hasPeerURL, inUseSecretName, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { createNamedSecrets } from '../../../runtime/adapters/kube/named-secrets.ts';
import { startWatchCache, type WatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { readTlsSecret } from '../../../runtime/adapters/tls-secret.ts';
import { createEtcdClientFactory } from '../../../runtime/controllers/certificates/client-factory.ts';
import { clusterKey, isClusterDeleted, kinds, SELECTORS } from '../../../runtime/controllers/context.ts';
import { reconcileDefrag } from '../../../runtime/controllers/defragmentation/defrags.ts';
import { createFreePagesProbe } from '../../../runtime/controllers/defragmentation/free-pages.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { createDataHashProbe } from '../../../runtime/controllers/hash-check/data-hashes.ts';
import { createHashCheck } from '../../../runtime/controllers/hash-check/hash-check.ts';
import { createProcessState } from '../../../runtime/controllers/process-state.ts';
import { createReconciler, type ReconcileResult } from '../../../runtime/controllers/reconcile.ts';
import { reconcileRestore, restoreKind } from '../../../runtime/controllers/restore/restores.ts';
import { createRolloutLimit } from '../../../runtime/controllers/rollout-limit.ts';
import { scheduleKind } from '../../../runtime/controllers/snapshots/schedules.ts';
import { snapshotKind } from '../../../runtime/controllers/snapshots/snapshot-jobs.ts';
import { type UserContext, userKind } from '../../../runtime/controllers/users/apply.ts';
import { createUserCertificates } from '../../../runtime/controllers/users/certificates.ts';
import { createUserReconciler } from '../../../runtime/controllers/users/users.ts';
import { clusterOfUser } from '../../../runtime/controllers/watches.ts';
import { formerPasswords } from '../../../runtime/core/certificates/in-use-secret.ts';
import type { ObservedSecret } from '../../../runtime/core/cluster/trust.ts';
import { isLocked } from '../../../runtime/core/pods/member-config.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import type { EtcdClients, EtcdEndpoint, EtcdMemberClient, EtcdMembership } from '../../../runtime/ports/etcd.ts';
import { type Kube, type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { type FakeClock, fakeClock } from '../../tools/fakes/fake-clock.ts';
import { createFakeCrossplane, etcdClusterManifest, type FakeCrossplane } from '../../tools/fakes/fake-crossplane.ts';
import { createFakeEtcd, type FakeEtcd } from '../../tools/fakes/fake-etcd.ts';
import { type InProcessKube, kubeInProcess } from '../../tools/fakes/fake-kube-in-process.ts';
import type { JsonObject } from '../../tools/fakes/fake-kube-schema.ts';
import { fakeKubeStore, type Obj, type Store } from '../../tools/fakes/fake-kube-store.ts';
import { createFakeKubelet, type FakeKubelet } from '../../tools/fakes/fake-kubelet.ts';
import { createFakeNetwork, type FakeNetwork } from '../../tools/fakes/fake-network.ts';
import { type Platform, SLOW_PLATFORM } from '../../tools/fakes/fake-platform.ts';
import { findUntrustedCertificates, fingerprintOf } from '../certificates/presented-certificates.ts';
import { watchPastChanges } from '../status/past-changes.ts';
import { findMissedWork } from './unplanned.ts';

export const NAMESPACE = 'team-a';
export const CLUSTER = 'demo';

/** One call from the controller to the API server or etcd. */
export type Call = {
  /** For example `patch etcdquorums/status demo` or `memberAddLearner`. */
  readonly what: string;
  readonly writes: boolean;
  /** The body of a merge patch. */
  readonly patch?: object;
};

/**
 * Intercepts each of the controller's calls. The call only takes effect when the interceptor invokes its second
 * argument, and the controller receives whatever the interceptor returns or throws.
 */
export type Interceptor = <T>(call: Call, proceed: () => Promise<T>) => Promise<T>;

export type RecordedEvent = {
  readonly kind: string;
  readonly name: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
};

type ControllerProcess = {
  /** Milliseconds until the next reconcile, or undefined if none is queued. */
  dueIn(): number | undefined;
  reconcile(): Promise<ReconcileResult | undefined>;
  /** The same for the cluster's EtcdUsers, which have their own queue. */
  usersDueIn(): number | undefined;
  reconcileUsers(): Promise<void>;
  readonly hasCrashed: boolean;
  readonly last: ReconcileResult | undefined;
  stop(): void;
};

export type Harness = {
  readonly store: Store;
  readonly server: InProcessKube;
  readonly etcd: FakeEtcd;
  readonly clock: FakeClock;
  readonly kubelet: FakeKubelet;
  readonly network: FakeNetwork;
  readonly crossplane: FakeCrossplane;
  /** Every write by the controller, in order. */
  readonly writes: readonly string[];
  readonly calls: number;
  readonly events: readonly RecordedEvent[];
  /** `rule → step` and the cluster state for every reconcile. Failure messages include the last few lines. */
  readonly reconcileLog: readonly string[];
  /** How often each step was taken. */
  readonly steps: ReadonlyMap<string, number>;
  readonly last: ReconcileResult | undefined;
  /** Invariant violations: states and calls that must never occur. Empty in a successful run. */
  readonly violations: string[];
  /** Steps that the controller took twenty times in a row, which is a bug unless the caches are stale. */
  readonly repeatedSteps: readonly string[];
  /** The errors of reconciles that threw. */
  readonly errors: string[];
  /** Every finished change with its outcome, such as `AddMember joined`. */
  readonly changes: readonly string[];
  /** The number of leader changes that the controller has counted. */
  readonly leaderChanges: number;
  /** How often the controller was started. */
  readonly starts: number;
  /** Installs an interceptor for all further controller calls, or removes it. */
  intercept(interceptor: Interceptor | undefined): void;
  /** Crashes the controller. A new process starts immediately. */
  crash(): void;
  /** Crashes the controller. A new process starts after `ms`. */
  crashFor(ms: number): void;
  /**
   * From now on the platform is as slow as {@link SLOW_PLATFORM}, except for these delays, and `until` and `settled` wait
   * ten times as long. Pass `{ ...INSTANT_PLATFORM, attachMs: 400_000 }` for a single delay.
   */
  slowDown(delays?: Partial<Platform>): void;

  /** Runs until `goal` holds and all components are idle. Fails after `limitMs` on the fake clock. */
  until(goal: (harness: Harness) => boolean | Promise<boolean>, what: string, limitMs?: number): Promise<void>;
  /** Runs until the controller is in steady state and the EtcdCluster reports Ready. */
  settled(): Promise<void>;
  /** Advances the clock by `ms` while all components keep running. */
  advance(ms: number): Promise<void>;
  /** Runs one step of a randomly chosen component, to explore orderings that no test covers. */
  randomStep(random: () => number): Promise<void>;

  apply(spec: Record<string, unknown>): void;
  /** Merge-patches the EtcdCluster's spec. */
  edit(spec: Record<string, unknown>): void;
  remove(resource: Resource, name: string, policy?: 'Background' | 'Foreground' | 'Orphan'): void;
  change<T extends KubeObject>(resource: Resource<T>, name: string, change: (object: Stored<T>) => void): void;
  get<T extends KubeObject>(resource: Resource<T>, name: string): Stored<T> | undefined;
  /** The EtcdCluster's `spec.replicas`. */
  readonly size: number;
  readonly etcdCluster: Stored<EtcdCluster> | undefined;
  readonly quorum: Stored<EtcdQuorum> | undefined;
  readonly members: readonly Stored<EtcdMember>[];
  readonly pods: readonly Stored<Pod>[];
  readonly volumes: readonly Stored<PersistentVolumeClaim>[];
  readonly budget: Stored<PodDisruptionBudget> | undefined;
  readonly restores: readonly Stored<EtcdRestore>[];
  member(ordinal: number): Stored<EtcdMember>;
  podOf(ordinal: number): Stored<Pod>;
  leader(): number;
  /** The linearizable member list, from any running member. */
  membership(): Promise<EtcdMembership | undefined>;
  put(key: string, value: string): Promise<void>;
  read(key: string): Promise<string | undefined>;
  /** Exempts a cluster that the test created itself, which would otherwise count as an invariant violation. */
  ignoreCluster(clusterID: string): void;
  /** Registers the client URLs of members that run without a Pod, which can also serve the member list. */
  addExternalMembers(urls: readonly string[]): void;
  /** Creates an EtcdRestore for this source, or for the snapshot that is stored under this key. */
  restore(name: string, source: string | EtcdRestore['spec']['source'], clusterID?: string): void;
  close(): void;
};

const indexBy =
  (label: string) =>
  ({ metadata }: Stored<KubeObject>): string | undefined => {
    const name = metadata.labels?.[label];
    return name === undefined || metadata.namespace === undefined
      ? undefined
      : clusterKey({ namespace: metadata.namespace, name });
  };

const indexByLabel = indexBy(LABELS.cluster);

const indexByClusterRef = ({
  metadata,
  spec,
}: Stored<KubeObject & { spec: { clusterRef: { name: string } } }>): string =>
  clusterKey({ namespace: metadata.namespace ?? '', name: spec.clusterRef.name });

/** Yields to the event loop so that pending promises resolve, without advancing the fake clock. */
const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const parsedSecrets = new Map<string, ObservedSecret>();

/**
 * Memoizes parsed certificates by content. Parsing them again in every new controller process took 5% of the tests'
 * run time.
 */
const readTlsSecretCached = (secret: Secret, caSecret: Secret): ObservedSecret => {
  const key = JSON.stringify([secret.type, secret.data, caSecret.data?.['ca.crt']]);
  const observed = parsedSecrets.get(key) ?? readTlsSecret(secret, caSecret);
  parsedSecrets.set(key, observed);
  return observed;
};

const ETCD_WRITES = new Set([
  ...['memberAddLearner', 'memberPromote', 'memberRemove', 'memberUpdate', 'moveLeader'],
  ...['authEnable', 'authDisable', 'userAdd', 'userChangePassword', 'userGrantRole', 'roleAdd'],
  ...['userDelete', 'userRevokeRole', 'roleDelete', 'roleGrantPermission', 'roleRevokePermission'],
]);

export const createHarness = ({
  tracing,
  maxRollouts,
  hasNeighbours,
  ...more
}: Pick<UserContext, 'tracing' | 'acquireDefragPermit' | 'watchedNamespace'> & {
  readonly maxRollouts?: number;
  readonly hasNeighbours?: boolean;
} = {}): Harness => {
  const clock = fakeClock(Date.UTC(2030, 0, 1));
  let uids = 0;
  const store = fakeKubeStore({
    now: clock.now,
    ownedUpdates: false,
    generateUid: () => `${String(++uids).padStart(8, '0')}-0000-4000-8000-${String(uids).padStart(12, '0')}`,
  });
  store.put(resources.namespaces, { metadata: { name: NAMESPACE }, status: { phase: 'Active' } });
  const server = kubeInProcess(store);
  const etcd = createFakeEtcd();
  const kubelet = createFakeKubelet({ store, clock, etcdOf: () => etcd });
  const network = createFakeNetwork(store, clock);
  const crossplane = createFakeCrossplane(store, { namespace: NAMESPACE, name: CLUSTER }, clock.now);
  let interceptor: Interceptor | undefined;
  let tokens = 0;
  let passwords = 0;
  let starts = 0;
  let calls = 0;
  let restartAt = 0;
  let downtimeMs = 0;
  let limitFactor = 1;
  const writes: string[] = [];
  const events: RecordedEvent[] = [];
  const reconcileLog: string[] = [];
  const steps = new Map<string, number>();
  const violations: string[] = [];
  const repeatedSteps: string[] = [];
  const errors: string[] = [];
  const changes: string[] = [];
  let leaderChanges = 0;

  const list = <T extends KubeObject>(resource: Resource<T>): Stored<T>[] =>
    store.list(resource, NAMESPACE) as unknown as Stored<T>[];
  const get = <T extends KubeObject>(resource: Resource<T>, name: string): Stored<T> | undefined =>
    store.get({ resource, namespace: NAMESPACE, name }) as unknown as Stored<T> | undefined;

  /** The endpoint for the test's own etcd calls, always with the current root password. */
  const at = (url: string): EtcdEndpoint => {
    const password = etcd.process(url) === undefined ? undefined : etcd.rootPassword(url);
    return {
      url,
      ...(url.startsWith('https:')
        ? { tls: { ca: new Uint8Array(), certificate: new Uint8Array(), key: new Uint8Array() } }
        : {}),
      ...(password === undefined ? {} : { auth: { username: 'root', password, loginAt: () => running().map(at) } }),
    };
  };

  /** The client URLs of all running processes. */
  const running = (): string[] =>
    list(resources.pods).flatMap(({ status, metadata }) =>
      status?.podIP === undefined || etcd.process(kubelet.clientURL(metadata.name))?.running !== true
        ? []
        : [kubelet.clientURL(metadata.name)],
    );

  const externalURLs: string[] = [];

  const membership = async (): Promise<EtcdMembership | undefined> => {
    for (const url of [
      ...running(),
      ...externalURLs.filter((externalURL) => etcd.process(externalURL)?.running === true),
    ]) {
      const found = await etcd.clients
        .dial(at(url))
        .memberList({ linearizable: true })
        .catch(() => undefined);
      if (found !== undefined && found.clusterId === harness.quorum?.status?.clusterID) return found;
    }
    return undefined;
  };

  // Invariants

  /** The ID of the cluster that served clients, by EtcdCluster UID. */
  const served = new Map<string, string>();
  const ignoredClusters = new Set<string>();
  const isBeingDeleted = (): boolean => {
    const etcdCluster = get(resources.etcdclusters, CLUSTER);
    const namespaceObject = store.get({ resource: resources.namespaces, name: NAMESPACE });
    return (
      etcdCluster === undefined ||
      etcdCluster.metadata.deletionTimestamp !== undefined ||
      namespaceObject?.metadata.deletionTimestamp !== undefined
    );
  };

  /** Runs before the controller deletes a volume, and checks that etcd no longer lists its member. */
  const checkVolumeDeletion = async (name: string): Promise<void> => {
    const ownerUID = get(resources.persistentvolumeclaims, name)?.metadata.annotations?.[ANNOTATIONS.clusterUID];
    if (isBeingDeleted() || (ownerUID !== undefined && ownerUID !== harness.etcdCluster?.metadata.uid)) return;
    const found = await membership();
    const listed = found?.members.find(
      (member) => member.name === name || hasPeerURL(member.peerURLs, CLUSTER, NAMESPACE, name),
    );
    if (listed !== undefined) violations.push(`volume ${name} is deleted while etcd lists its member ${listed.id}`);
    const volume = get(resources.persistentvolumeclaims, name);
    const memberID = volume?.metadata.annotations?.[ANNOTATIONS.memberID];
    const lost = volume?.metadata.annotations?.[ANNOTATIONS.clusterID];
    if (lost !== undefined && found !== undefined && lost !== found.clusterId && found.members.length < harness.size) {
      violations.push(`volume ${name} of the lost cluster is deleted before the new cluster has all its members`);
    }
    if (found === undefined && memberID !== undefined) {
      violations.push(`volume ${name} of member ${memberID} is deleted while no quorum confirms the member list`);
    }
  };

  store.onChange(({ object, type }) => {
    if (type === 'DELETED') return;
    const pod = object as unknown as Stored<Pod>;
    const { labels = {} } = pod.metadata;
    // Pods without an incarnation belong to cozystack/etcd-operator, which does not lock its configuration.
    if (object.kind === 'Pod' && labels[LABELS.role] === ROLE_VOTER && labels[LABELS.incarnation] !== undefined) {
      const config = pod.metadata.annotations?.[ANNOTATIONS.config] ?? '';
      if (!isLocked(config))
        violations.push(`${pod.metadata.name} is open to clients but its configuration is not locked`);
    }
  });
  store.onChange(watchPastChanges((wrong) => violations.push(wrong)));

  const checkInvariants = async (): Promise<void> => {
    const withLeader = new Set<string>();
    for (const pod of list(resources.pods)) {
      const url = pod.status?.podIP === undefined ? '' : kubelet.clientURL(pod.metadata.name);
      if (etcd.process(url)?.running !== true) continue;
      const status = await etcd.clients
        .dial(at(url))
        .status()
        .catch(() => undefined);
      if (status?.leaderId === undefined || ignoredClusters.has(status.clusterId)) continue;
      const uid = pod.metadata.ownerReferences?.[0]?.uid ?? '';
      withLeader.add(`${uid} ${status.clusterId}`);
      if (pod.metadata.labels?.[LABELS.role] !== ROLE_VOTER) continue;
      const { recovered = [], pastRestores = [] } = harness.quorum?.status ?? {};
      const replaced = [...recovered, ...pastRestores].some(({ clusterID }) => clusterID === status.clusterId);
      const before = (replaced ? undefined : served.get(uid)) ?? status.clusterId;
      served.set(uid, before);
      if (before !== status.clusterId) violations.push(`clients of cluster ${before} are sent to ${status.clusterId}`);
    }
    const ownerUIDs = [...withLeader].map((ownerAndCluster) => ownerAndCluster.split(' ')[0]);
    if (new Set(ownerUIDs).size < ownerUIDs.length)
      violations.push(`two clusters are running under one EtcdCluster: ${[...withLeader].join(', ')}`);
    violations.push(...findUntrustedCertificates(list(resources.pods), kubelet));
    const found = await membership();
    const learners = found?.members.filter(({ isLearner }) => isLearner).length ?? 0;
    if (learners > 1) violations.push(`${learners} learners at once`);
    const secretData = get(resources.secrets, inUseSecretName(CLUSTER, 'root'))?.data;
    const [url] = running();
    const currentPassword = url === undefined ? undefined : etcd.rootPassword(url);
    if (secretData !== undefined && currentPassword !== undefined) {
      const known = Object.entries(secretData).flatMap(([key, stored]) => {
        const text = Buffer.from(stored, 'base64').toString();
        return key === 'former' ? formerPasswords(text) : [text];
      });
      if (!known.includes(currentPassword))
        violations.push("the controller's Secret does not contain the current root password");
    }
  };

  // The controller process

  const startController = async (): Promise<ControllerProcess> => {
    starts += 1;
    let crashed = false;
    const crashSignal = Promise.withResolvers<undefined>();
    const never = new Promise<never>(() => {});

    const interceptCall = async <T>(call: Call, work: () => Promise<T>, before?: () => Promise<void>): Promise<T> => {
      if (crashed) return never;
      calls += 1;
      await before?.();
      if (call.writes) writes.push(call.what);
      const proceed = (): Promise<T> => (crashed ? never : work());
      const response = interceptor === undefined ? await proceed() : await interceptor(call, proceed);
      return crashed ? never : response;
    };

    const { kube: direct } = server;
    const name = (verb: string, ref: { resource: Resource; name: string }, subresource?: string): string =>
      `${verb} ${ref.resource.plural}${subresource === undefined ? '' : `/${subresource}`} ${ref.name}`;
    const kube: Kube = {
      get: (ref, o) => interceptCall({ what: name('get', ref), writes: false }, () => direct.get(ref, o)),
      list: (resource, o) =>
        interceptCall({ what: `list ${resource.plural}`, writes: false }, () => direct.list(resource, o)),
      create: (resource, object, o) =>
        interceptCall({ what: name('create', { resource, name: object.metadata?.name ?? '' }), writes: true }, () =>
          direct.create(resource, object, o),
        ),
      dryRunCreate: (resource, object, o) =>
        interceptCall({ what: `dry-run ${resource.plural}`, writes: false }, () =>
          direct.dryRunCreate(resource, object, o),
        ),
      apply: (resource, object, o) =>
        interceptCall(
          { what: name('apply', { resource, name: object.metadata?.name ?? '' }, o.subresource), writes: true },
          () => direct.apply(resource, object, o),
        ),
      mergePatch: (ref, patch, o) =>
        interceptCall({ what: name('patch', ref, o?.subresource), writes: true, patch }, () =>
          direct.mergePatch(ref, patch, o),
        ),
      jsonPatch: (ref, operations, o) =>
        interceptCall({ what: name('patch', ref, o?.subresource), writes: true }, () =>
          direct.jsonPatch(ref, operations, o),
        ),
      delete: (ref, o) =>
        interceptCall(
          { what: name('delete', ref), writes: true },
          () => direct.delete(ref, o),
          async () => {
            if (ref.resource.plural === 'persistentvolumeclaims') await checkVolumeDeletion(ref.name);
          },
        ),
      watch: (resource, o) => direct.watch(resource, o),
    };
    const clients = new Proxy({} as EtcdClients, {
      get: (_, property: keyof EtcdClients) => {
        if (property !== 'at') return etcd.clients[property];
        return (endpoint: { url: string }) =>
          new Proxy(etcd.clients.at(endpoint), {
            get: (target, method: keyof EtcdMemberClient) => {
              const own = target[method];
              // A snapshot is a stream rather than a promise, so it bypasses the interceptor. No test crashes the
              // controller there.
              if (typeof own !== 'function' || method === 'snapshot') return own;
              return (...given: unknown[]) =>
                interceptCall({ what: method, writes: ETCD_WRITES.has(method) }, () =>
                  (own as (...given: unknown[]) => Promise<unknown>)(...given),
                );
            },
          });
      },
    });

    let dueAt: number | undefined;
    const enqueue = (afterMs: number): void => {
      const at = clock.elapsed() + afterMs;
      if (dueAt === undefined || at < dueAt) dueAt = at;
    };
    let usersDueAt: number | undefined;
    const enqueueUsers = (afterMs: number): void => {
      usersDueAt = Math.min(usersDueAt ?? Number.POSITIVE_INFINITY, clock.elapsed() + afterMs);
    };
    const watch = <T extends KubeObject>(
      resource: Resource<T>,
      index: (object: Stored<T>) => string | undefined,
      labelSelector?: string,
    ): WatchCache<T> =>
      startWatchCache<T>({
        kube: direct,
        resource,
        ...omitUndefined({ labelSelector }),
        index,
        clock,
        random: () => 0.5,
        onIncident: (incident) => {
          if (incident.what === 'listener-failed' || incident.what === 'missed') {
            violations.push(`watch of ${incident.resource}: ${incident.what}`);
          }
        },
      });
    const caches = {
      members: watch(kinds.members, ({ metadata, spec }) =>
        clusterKey({ namespace: metadata.namespace ?? '', name: spec.clusterName }),
      ),
      quorums: watch(kinds.quorums, ({ metadata }) =>
        clusterKey({ namespace: metadata.namespace ?? '', name: metadata.name }),
      ),
      pods: watch(resources.pods, indexByLabel, SELECTORS.pods),
      volumes: watch(resources.persistentvolumeclaims, indexByLabel, SELECTORS.volumes),
      foreignPods: watch(resources.pods, indexByLabel, SELECTORS.foreign),
      foreignVolumes: watch(resources.persistentvolumeclaims, indexByLabel, SELECTORS.foreign),
      retainedVolumes: watch(resources.persistentvolumeclaims, indexBy(LABELS.retained), SELECTORS.retained),
      budgets: watch(resources.poddisruptionbudgets, ({ metadata }) => metadata.namespace),
      nodes: watch(resources.nodes, () => undefined),
      restores: watch<EtcdRestore>(restoreKind, indexByClusterRef),
      defrags: watch<EtcdDefrag>(defragKind, indexByClusterRef),
      snapshots: watch<EtcdSnapshot>(snapshotKind, indexByClusterRef),
      schedules: watch(scheduleKind, indexByClusterRef),
      users: watch(userKind, clusterOfUser),
      namespaces: watch(resources.namespaces, () => undefined),
    };
    const all = Object.values(caches) as readonly Pick<WatchCache<KubeObject>, 'onChange' | 'synced' | 'stop'>[];
    await Promise.all(all.map(({ synced }) => synced));
    const userCaches: readonly unknown[] = [caches.users, caches.namespaces];
    const state = createProcessState();
    for (const cache of all) cache.onChange(() => state.unchanged.clear(NAMESPACE));
    for (const cache of all) cache.onChange(() => (userCaches.includes(cache) ? enqueueUsers(0) : enqueue(0)));
    caches.quorums.onChange(() => enqueueUsers(0));

    const secrets = createNamedSecrets({ kube: direct, clock, random: () => 0.5 });
    secrets.onChange(() => enqueue(0));
    const userSecrets = createNamedSecrets({ kube: direct, clock, random: () => 0.5 });
    const userCertificates = createUserCertificates({ kube: direct, clock });
    for (const source of [secrets, userSecrets, userCertificates]) {
      source.onChange(() => state.unchanged.clear(NAMESPACE));
      source.onChange(() => enqueueUsers(0));
    }

    const logAt =
      (level: string) =>
      (fields: object, message: string): void => {
        const { veto: violation } = fields as { veto?: string };
        if (level === 'error') violations.push(`${message}: ${violation ?? JSON.stringify(fields)}`);
        if (message === 'a successful step keeps being planned, which is a bug')
          repeatedSteps.push(`${message}: ${JSON.stringify(fields)}`);
      };
    const ctx: UserContext = {
      kube,
      caches,
      etcd: clients,
      probe: etcd.probe,
      peers: { isNameMissing: async () => false, greet: async () => ({ distrusted: undefined, refuses: false }) },
      handshake: async ({ host, port }) => fingerprintOf(kubelet.presentedCertificate(host, port)),
      agentImage: 'runtime:test',
      installation: DEFAULT_INSTALLATION,
      secrets,
      userSecrets,
      userCertificates,
      observeUserSecrets: userCertificates.observe,
      generatePassword: () => `generated-${++passwords}`,
      clientFactory: createEtcdClientFactory({ secrets, etcd: clients, read: readTlsSecretCached }),
      clock,
      log: { debug: logAt('debug'), info: logAt('info'), warn: logAt('warn'), error: logAt('error') },
      recordEvent: (about, { type, reason, message }) => {
        if (!crashed) events.push({ kind: about.kind, name: about.name, type, reason, message });
      },
      tracing,
      ...more,
      limitRollouts: maxRollouts === undefined ? undefined : createRolloutLimit(kube, caches.quorums, maxRollouts),
      apiServer: 'https://10.96.0.1:443',
      generateToken: () => (++tokens + 36 ** 4).toString(36).slice(-5),
      state,
      alarmProbes: [createFreePagesProbe(clock.elapsed), createDataHashProbe(clock.elapsed)],
      hashCheck: createHashCheck(clock.elapsed),
    };
    // As in a fleet, where the polls of other clusters show that the nodes are alive.
    if (hasNeighbours) state.nodeContacts.isCoveredByOther = () => true;
    const reconciler = createReconciler(ctx, () => 60_000, {
      onChangeEnd: ({ kind, outcome }) => {
        if (!crashed) changes.push(`${kind} ${outcome}`);
      },
      onLeaderChange: () => {
        leaderChanges += 1;
      },
    });
    let last: ReconcileResult | undefined;
    const reconcileUsers = createUserReconciler(ctx);
    enqueue(0);
    enqueueUsers(0);

    return {
      usersDueIn: () => (usersDueAt === undefined ? undefined : Math.max(0, usersDueAt - clock.elapsed())),
      reconcileUsers: async () => {
        usersDueAt = undefined;
        const reconciling = reconcileUsers({ namespace: NAMESPACE, name: CLUSTER }, new AbortController().signal);
        const requeueAfterMs = await Promise.race([reconciling, crashSignal.promise]);
        if (requeueAfterMs !== undefined) enqueueUsers(requeueAfterMs);
      },
      dueIn: () => (dueAt === undefined ? undefined : Math.max(0, dueAt - clock.elapsed())),
      reconcile: async () => {
        dueAt = undefined;
        // Like queues.ts, forget a cluster that has no objects left.
        if (isClusterDeleted(caches, { namespace: NAMESPACE, name: CLUSTER })) {
          last = undefined;
          reconciler.forget({ namespace: NAMESPACE, name: CLUSTER });
          if (caches.retainedVolumes.list().length === 0) return undefined;
        }
        const run = reconciler.run({ namespace: NAMESPACE, name: CLUSTER }, new AbortController().signal).then(
          (result) => result,
          (error: unknown) => {
            if (crashed) return undefined;
            errors.push(error instanceof Error ? error.message : String(error));
            reconcileLog.push(`thrown: ${errors.at(-1)}`);
            enqueue(1_000);
            return undefined;
          },
        );
        const result = await Promise.race([run, crashSignal.promise]);
        if (crashed || result === undefined) return undefined;
        last = result;
        enqueue(result.requeueAfterMs);
        for (const missed of await findMissedWork(ctx, result)) violations.push(`not planned, but due: ${missed}`);
        const { decision, outcome } = result;
        steps.set(decision.step.do, (steps.get(decision.step.do) ?? 0) + 1);
        const detail = 'message' in decision.step ? ` (${decision.step.message})` : '';
        reconcileLog.push(
          `${clock.elapsed()} ${decision.rule} → ${decision.step.do}${detail}: ${outcome} ${decision.sketch}`,
        );
        if (outcome === 'vetoed') violations.push(`vetoed: ${JSON.stringify(reconcileLog.at(-1))}`);
        for (const { metadata } of caches.restores.list()) {
          if (crashed) return undefined;
          const reconciling = reconcileRestore(ctx, NAMESPACE, metadata.name, new AbortController().signal);
          const requeueAfterMs = await Promise.race([reconciling, crashSignal.promise]);
          if (requeueAfterMs !== undefined) enqueue(requeueAfterMs);
        }
        for (const { metadata } of caches.defrags.list()) {
          if (crashed) return undefined;
          const reconciling = reconcileDefrag(ctx, NAMESPACE, metadata.name, new AbortController().signal);
          const requeueAfterMs = await Promise.race([reconciling, crashSignal.promise]);
          if (requeueAfterMs !== undefined) enqueue(requeueAfterMs);
        }
        return result;
      },
      get hasCrashed() {
        return crashed;
      },
      get last() {
        return last;
      },
      stop: () => {
        crashed = true;
        crashSignal.resolve(undefined);
        // Requests sent before the crash still take effect, so they are not aborted.
        for (const cache of all) void cache.stop();
        for (const source of [secrets, userSecrets, userCertificates]) void source.stop();
      },
    };
  };

  let controller: ControllerProcess | undefined;
  const ensureController = async (): Promise<ControllerProcess | undefined> => {
    if (controller?.hasCrashed === true) controller = undefined;
    if (controller === undefined && clock.elapsed() >= restartAt) controller = await startController();
    return controller;
  };

  // Running a test

  /** Runs each component once at the current time. Returns whether any of them did something. */
  const runComponents = async (): Promise<boolean> => {
    let busy = false;
    if (crossplane.reconcile()) busy = true;
    if (await kubelet.work()) busy = true;
    if (network.work()) busy = true;
    await yieldToEventLoop();
    const process = await ensureController();
    if (process?.dueIn() === 0) {
      busy = true;
      await process.reconcile();
      await yieldToEventLoop();
    }
    if (busy) await checkInvariants();
    if (process?.hasCrashed === false && process.usersDueIn() === 0) {
      busy = true;
      await process.reconcileUsers();
      await yieldToEventLoop();
    }
    return busy;
  };

  const nextIn = (): number | undefined => {
    const back = restartAt > clock.elapsed() ? restartAt - clock.elapsed() : undefined;
    const waits = [
      back ?? controller?.dueIn(),
      back ?? controller?.usersDueIn(),
      kubelet.nextIn(),
      network.nextIn(),
    ].filter((ms) => ms !== undefined);
    return waits.length === 0 ? undefined : Math.min(...waits);
  };

  const runUntil = async (
    goal: ((harness: Harness) => boolean | Promise<boolean>) | undefined,
    limitMs: number,
  ): Promise<boolean> => {
    // Controller downtime does not count towards the limit.
    const spent = (): number => clock.elapsed() - (goal === undefined ? 0 : downtimeMs);
    const end = spent() + limitMs;
    for (let iterations = 0; iterations < 5_000 * limitFactor; iterations += 1) {
      if (await runComponents()) continue;
      if (goal !== undefined && (await goal(harness))) return true;
      const left = end - spent();
      if (left <= 0) return false;
      await clock.advance(Math.min(left, Math.max(1, nextIn() ?? left)));
    }
    return false;
  };

  const harness: Harness = {
    store,
    server,
    etcd,
    clock,
    kubelet,
    network,
    crossplane,
    writes,
    get calls() {
      return calls;
    },
    events,
    reconcileLog,
    steps,
    get last() {
      return controller?.last;
    },
    violations,
    repeatedSteps,
    errors,
    changes,
    get leaderChanges() {
      return leaderChanges;
    },
    get starts() {
      return starts;
    },
    intercept: (next) => {
      interceptor = next;
    },
    crash: () => {
      controller?.stop();
    },
    crashFor: (ms) => {
      controller?.stop();
      restartAt = clock.elapsed() + ms;
      downtimeMs += ms;
    },
    slowDown: (delays) => {
      const platform = { ...SLOW_PLATFORM, ...delays };
      kubelet.slowDown(platform);
      network.start(platform);
      limitFactor = 10;
    },

    until: async (goal, what, limitMs = 900_000 * limitFactor) => {
      if (await runUntil(goal, limitMs)) return;
      assert.fail(
        `timed out waiting until ${what}\n${reconcileLog.slice(-12).join('\n')}\n${violations.join('\n')}\n${JSON.stringify(harness.quorum?.status, null, 1)}`,
      );
    },
    settled: () =>
      harness.until(
        ({ last, etcdCluster }) =>
          last?.decision.step.do === 'Settled' &&
          (etcdCluster?.status?.conditions ?? []).some(({ type, status }) => type === 'Ready' && status === 'True') &&
          (etcdCluster?.status?.conditions ?? []).some(
            ({ type, status }) => type === 'Progressing' && status === 'False',
          ),
        'the cluster is in steady state and the EtcdCluster is Ready',
      ),
    advance: async (ms) => {
      await runUntil(undefined, ms);
    },
    randomStep: async (random) => {
      const process = await ensureController();
      const choice = random();
      if (choice < 0.15) crossplane.reconcile();
      else if (choice < 0.5) await kubelet.workOn((pods) => pods[Math.floor(random() * pods.length)] ?? '');
      else if (choice < 0.9 && process?.dueIn() === 0) await process.reconcile();
      else if (process?.usersDueIn() === 0) await process.reconcileUsers();
      else await clock.advance(Math.min(2_000, nextIn() ?? 500));
      await yieldToEventLoop();
      await checkInvariants();
    },

    apply: (spec) => {
      const object = etcdClusterManifest({ namespace: NAMESPACE, name: CLUSTER }, spec);
      store.create(resources.etcdclusters, object, 'user');
    },
    edit: (spec) => {
      store.write(
        { resource: resources.etcdclusters, namespace: NAMESPACE, name: CLUSTER },
        { kind: 'merge', body: { spec } as unknown as JsonObject, manager: 'user' },
      );
    },
    remove: (resource, name, propagationPolicy) => {
      const at = resource.namespaced ? { resource, namespace: NAMESPACE, name } : { resource, name };
      store.delete(at, { propagationPolicy });
    },
    change: (resource, name, change) => {
      const object = store.get({ resource, namespace: NAMESPACE, name });
      assert.ok(object, `${resource.plural} ${name} exists`);
      const next = structuredClone(object);
      change(next as unknown as Parameters<typeof change>[0]);
      store.put(resource, next as Obj);
    },
    get,
    get size() {
      return harness.etcdCluster?.spec.replicas ?? 3;
    },
    get etcdCluster() {
      return get(resources.etcdclusters, CLUSTER);
    },
    get quorum() {
      return get(resources.etcdquorums, CLUSTER);
    },
    get members() {
      return list(resources.etcdmembers);
    },
    get pods() {
      return list(resources.pods);
    },
    get volumes() {
      return list(resources.persistentvolumeclaims);
    },
    get budget() {
      return get(resources.poddisruptionbudgets, CLUSTER);
    },
    get restores() {
      return list(restoreKind);
    },
    member: (ordinal) => {
      const found = get(resources.etcdmembers, `${CLUSTER}-${ordinal}`);
      assert.ok(found, `EtcdMember ${CLUSTER}-${ordinal} exists`);
      return found;
    },
    podOf: (ordinal) => {
      const found = list(resources.pods).filter(
        ({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-${ordinal}`,
      );
      assert.equal(found.length, 1, `slot ${ordinal} has one Pod`);
      return found[0] as Stored<Pod>;
    },
    leader: () => {
      const leaderMember = list(resources.etcdmembers).find(
        ({ metadata }) => metadata.name === harness.quorum?.status?.leader,
      );
      assert.ok(leaderMember, 'a leader is reported');
      return Number(leaderMember.metadata.name.split('-').at(-1));
    },
    membership,
    put: async (key, value) => {
      const [url] = running();
      assert.ok(url, 'a member is running');
      await etcd.clients.dial(at(url)).put(key, value);
    },
    read: async (key) => {
      const [url] = running();
      assert.ok(url, 'a member is running');
      const found = await etcd.clients.dial(at(url)).get(key);
      return found === undefined ? undefined : Buffer.from(found.value).toString();
    },
    restore: (name, source, clusterID = harness.quorum?.status?.clusterID ?? '') => {
      const spec: EtcdRestore['spec'] = {
        clusterRef: { name: CLUSTER },
        source: typeof source === 'string' ? { pvc: { claimName: 'backups', subPath: source } } : source,
        clusterID,
        acceptDataLoss: true,
      };
      const object = { apiVersion: API_VERSION, kind: 'EtcdRestore', metadata: { name, namespace: NAMESPACE }, spec };
      store.create(restoreKind, object as unknown as Obj, 'user');
    },
    addExternalMembers: (urls) => void externalURLs.push(...urls),
    ignoreCluster: (clusterID) => {
      ignoredClusters.add(clusterID);
    },
    close: () => {
      controller?.stop();
    },
  };
  return harness;
};
