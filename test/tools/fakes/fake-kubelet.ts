/**
 * The scheduler, volume binder and kubelets of the fake cluster. They schedule Pods, bind volumes, start a fake etcd
 * process from the configuration in the Pod's annotation, restart it when it exits, and update the Pod status.
 *
 * Nothing runs in the background. `work` does whatever is due on the clock, so the test controls what happens between
 * two steps.
 */

import { isDeepStrictEqual } from 'node:util';
import type {
  ContainerStateWaiting,
  ContainerStatus,
  Node,
  PersistentVolume,
  Pod,
  PodCondition,
  Taint,
} from 'kubernetes-types/core/v1.js';
import {
  ANNOTATIONS,
  CLIENT_TLS_VOLUME,
  CONTAINER,
  DATA_MOUNT,
  DATA_VOLUME,
  IMAGE_CHECK_ROLE,
  LABELS,
  PEER_TLS_VOLUME,
  PLACEHOLDER_ROLE,
  PORTS,
  SEED_ROLE,
} from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import type { SearchReport } from '../../../runtime/core/lineage/search.ts';
import { RESTORE_REQUEST_ENV } from '../../../runtime/core/restore/seeding.ts';
import type { StoreLocation } from '../../../runtime/core/store/location.ts';
import { locationName } from '../../../runtime/core/store/stores.ts';
import type { Clock } from '../../../runtime/ports/clock.ts';
import { type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { FakeEtcd, FakeExit, FakeProcess } from './fake-etcd.ts';
import type { JsonObject } from './fake-kube-schema.ts';
import type { Obj, Store } from './fake-kube-store.ts';
import {
  INSTANT_PLATFORM,
  type Platform,
  PRESSURE_INTERVAL_MS,
  type SetupPhase,
  setupPhases,
} from './fake-platform.ts';

type ContainerExit = FakeExit & { readonly reason?: string };

/** Either etcd exits immediately, or the kubelet cannot create its container and tries again every ten seconds. */
export type StartFailure = { readonly exit?: ContainerExit; readonly waiting?: ContainerStateWaiting };

/** `sidecar` keeps the Pod unready although etcd runs. The image runs `version` instead of that of its tag. */
export type PodFailure = StartFailure & {
  readonly unschedulable?: true;
  readonly sidecar?: true;
  readonly version?: string;
};

const versionOf = (image: string): string => /:v(\d+\.\d+\.\d+)/.exec(image)?.[1] ?? '';

export type FakeKubelet = {
  /** Does all work that is due. Returns whether anything changed. */
  work(): Promise<boolean>;
  /** Advances the one Pod that `pick` selects, for tests that randomize the order of events. */
  workOn(pick: (pods: readonly string[]) => string): Promise<boolean>;
  /** Milliseconds until work is next due. */
  nextIn(): number | undefined;
  /** Kills the container, which is then restarted. */
  kill(pod: string, exit?: ContainerExit): void;
  /**
   * Evicts the Pod as a kubelet that is short of disk space does, whether or not its container has started. The kubelet
   * does so by itself ten seconds after each start if etcd's `ephemeral-storage` limit is below 1Mi.
   */
  evict(pod: string): void;
  /**
   * Puts the node under disk pressure, or ends that with `over`. Its Pods keep running, the scheduler avoids it, and its
   * kubelet rejects the Pods that name it.
   */
  pressure(node: string, over?: 'over'): void;
  /** Gives the Pods that are scheduled from now on these delays, and starts the platform's rounds of disk pressure. */
  slowDown(platform: Platform): void;
  /**
   * Makes the node unreachable, as if it had crashed or been partitioned. Kubernetes deletes its Pods after five
   * minutes, but they stay Terminating until the node returns or is marked out of service.
   */
  loseNode(node: string): void;
  /** Like {@link FakeKubelet.loseNode} as far as Kubernetes can see, but the node's processes keep running. */
  loseKubelet(node: string): void;
  /** Brings the node back, as after a reboot. */
  restoreNode(node: string): void;
  /** Deletes the Node object of a lost node. Kubernetes garbage-collects its Pods after a delay. */
  deleteNode(node: string): void;
  /** Applies the out-of-service taint to a lost node, so that Kubernetes removes its Pods immediately. */
  markOutOfService(node: string): void;
  /** Cordons the node, or uncordons it with `back`. */
  cordon(node: string, back?: 'back'): void;
  /** Makes Pods with a matching name unschedulable. */
  makeUnschedulable(pattern: RegExp | undefined): void;
  /** Leaves the volumes of Pods with a matching name unbound. */
  leaveUnbound(pattern: RegExp | undefined): void;
  /** Schedules Pods with a matching name but does not start etcd in them yet, as during a slow image pull. */
  pullSlowly(pattern: RegExp | undefined): void;
  /** Makes every further start of etcd in Pods with a matching name fail in this way. */
  failStarts(pattern: RegExp, failure: StartFailure): void;
  /** Makes the Pods for which `judge` returns a failure fail in that way, whatever their names. */
  failPods(judge: ((pod: Stored<Pod>) => PodFailure | undefined) | undefined): void;
  /** Sets what a search of the backup destination reports, or the error with which it fails. */
  setSearchResult(result: SearchReport | string, ofSecondStore?: SearchReport | string): void;
  /** Keeps seed Pods with a matching name from completing. */
  holdSeedPods(pattern: RegExp | undefined): void;
  /** From now on, seed Pods have a sidecar with this name that never exits, as a service mesh injects it. */
  injectSidecar(name: string): void;
  /** Makes Pods that fetch the snapshot at this URI fail with this message. */
  failFetch(uri: string, args: string | undefined): void;
  /** Makes etcd crash with this output in seed Pods that start it on a copy of this volume. */
  crashOnCopyOf(volume: string, output: string): void;
  /** From now on, seed Pods report this size for every snapshot. */
  reportSnapshotBytes(bytes: number): void;
  /** Sets the cluster ID that seed Pods find in the snapshot's manifest. By default they report none. */
  reportSourceCluster(id: string | undefined): void;
  nodeOf(pod: string): string;
  clientURL(pod: string): string;
  /** The PEM certificate that the member presents at this address. */
  presentedCertificate(ip: string, port: number): string;
  /** The name of the fake etcd disk that holds the Pod's data. */
  diskOf(pod: string): string;
  /** Every start of etcd in order, with its `initial-cluster-state`. */
  readonly starts: readonly { readonly pod: string; readonly state: string; readonly ran: boolean }[];
};

/** The kubelet's state for one Pod on its node. */
type PodRecord = {
  readonly name: string;
  readonly namespace: string;
  readonly node: string;
  readonly ip: string;
  readonly disk: string;
  process: FakeProcess | undefined;
  starts: number;
  startedAt: string;
  restartAt: number | undefined;
  lastExit: ContainerExit | undefined;
  failure?: StartFailure | undefined;
  /** Whether the kubelet has observed the process exit. */
  ended: boolean;
  evicted: boolean;
  /** When the kubelet finds that the container exceeds its `ephemeral-storage` limit. */
  evictAt?: number | undefined;
  /** The PEM certificate currently mounted in each volume. Undefined until all Secrets exist. */
  mounted: ReadonlyMap<string, string> | undefined;
  /** The certificates annotation at the last Secret sync, and the time of the next sync. */
  syncedFor: string | undefined;
  nextSyncAt: number;
};

export type FakeKubeletOptions = {
  readonly store: Store;
  /** The fake etcd in which the Pod's container runs. */
  readonly etcdOf: (pod: Stored<Pod>) => FakeEtcd;
  readonly clock: Clock;
  readonly nodes?: readonly string[];
};

type RestoreRequest = { readonly source: StoreLocation; readonly opened?: boolean };

const MANAGER = 'kubelet';
/** The kubelet propagates a Secret update to a Pod within this time. */
const SECRET_SYNC_MS = 60_000;
/** The default delay after which Kubernetes deletes the Pods of an unreachable node. */
const EVICTION_MS = 300_000;
/** How long Kubernetes waits for a deleted Node to reappear before it removes its Pods. */
const ORPHAN_MS = 40_000;
/** The interval at which the kubelet tries a waiting container again, and at which it measures disk usage. */
const HOUSEKEEPING_MS = 10_000;
/** The ephemeral storage that etcd's log takes. */
const LOG_BYTES = 2 ** 20;
const DISK_PRESSURE: Taint = { key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' };

const tolerates = ({ spec }: Stored<Pod>, taint: Taint): boolean =>
  taint.effect === 'PreferNoSchedule' ||
  (spec?.tolerations ?? []).some(
    ({ key, operator, value = '', effect }) =>
      (!key || key === taint.key) &&
      (!effect || effect === taint.effect) &&
      (operator === 'Exists' || value === (taint.value ?? '')),
  );

const ephemeralLimit = ({ spec }: Stored<Pod>): string | undefined =>
  spec?.containers.find(({ name }) => name === CONTAINER)?.resources?.limits?.['ephemeral-storage'];

export const createFakeKubelet = (options: FakeKubeletOptions): FakeKubelet => {
  const { store, clock } = options;
  const nodes = options.nodes ?? ['node-0', 'node-1', 'node-2'];
  const lost = new Set<string>();
  /** When Kubernetes deletes the Pods of each lost node. */
  const evictions = new Map<string, { readonly at: number; readonly force: boolean }>();
  const records = new Map<string, PodRecord>();
  const fetchErrors = new Map<string, string>();
  const survivorCrashes = new Map<string, string>();
  let snapshotBytes = 1;
  let sourceClusterID: string | undefined;
  const starts: { pod: string; state: string; ran: boolean }[] = [];
  const failures: (readonly [RegExp, StartFailure])[] = [];
  let judgePod: ((pod: Stored<Pod>) => PodFailure | undefined) | undefined;
  let placed = 0;
  let unschedulable: RegExp | undefined;
  let unbound: RegExp | undefined;
  let pulling: RegExp | undefined;
  let searchResults: readonly (SearchReport | string)[] = [{ message: 'no backups' }];
  let heldSeeds: RegExp | undefined;
  let sidecar: string | undefined;
  let changes = 0;
  let platform = INSTANT_PLATFORM;
  const setups = new Map<string, readonly SetupPhase[]>();
  /** The next beginning or end of the platform's disk pressure. */
  let pressureTurn: { readonly at: number; readonly round: number; readonly over?: 'over' } | undefined;

  store.onChange(() => {
    changes += 1;
  });

  const pods = (): Stored<Pod>[] => store.list(resources.pods) as unknown as Stored<Pod>[];
  const stamp = (): string => new Date(clock.now()).toISOString();
  const at = (resource: Resource, { namespace, name }: { namespace?: string | undefined; name: string }) => ({
    resource,
    namespace,
    name,
  });
  const node = (name: string): Stored<Node> | undefined =>
    store.get({ resource: resources.nodes, name }) as unknown as Stored<Node> | undefined;
  const putNode = (name: string, ready: 'True' | 'Unknown', spec: Node['spec'] = {}): void => {
    const conditions = [{ type: 'Ready', status: ready, lastTransitionTime: stamp() }];
    const metadata = { ...node(name)?.metadata, name, labels: { 'kubernetes.io/hostname': name } };
    const allocatable = { cpu: '16', memory: '64Gi' };
    store.put(resources.nodes, { metadata, spec, status: { conditions, allocatable } } as unknown as Obj);
  };
  const isUnderPressure = (name: string): boolean =>
    node(name)?.spec?.taints?.some(({ key }) => key === DISK_PRESSURE.key) === true;
  const pressure = (name: string, over?: 'over'): void => {
    const { spec, ...rest } = node(name) ?? {};
    const others = spec?.taints?.filter(({ key }) => key !== DISK_PRESSURE.key) ?? [];
    const taints = over === undefined ? [...others, DISK_PRESSURE] : others;
    if (spec !== undefined) store.put(resources.nodes, { ...rest, spec: { ...spec, taints } } as unknown as Obj);
  };
  const turnPressure = (): boolean => {
    if (pressureTurn === undefined || pressureTurn.at > clock.elapsed()) return false;
    const { at: due, round, over } = pressureTurn;
    pressure(nodes[round % nodes.length] ?? '', over);
    pressureTurn =
      over === undefined
        ? { at: due + platform.pressureMs, round, over: 'over' }
        : platform.pressureMs > 0
          ? { at: due - platform.pressureMs + PRESSURE_INTERVAL_MS, round: round + 1 }
          : undefined;
    return true;
  };
  /** The node that this local volume is pinned to. */
  const pinnedNode = (volume: Obj | undefined): string | undefined => {
    const name = (volume?.spec as { volumeName?: string } | undefined)?.volumeName;
    const found = name === undefined ? undefined : store.get({ resource: resources.persistentvolumes, name });
    return (found as unknown as PersistentVolume | undefined)?.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]
      ?.matchExpressions?.[0]?.values?.[0];
  };
  const bind = (volume: Obj, pin: string): void => {
    const name = `pv-${volume.metadata.uid}`;
    const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [pin] }] };
    store.put(resources.persistentvolumes, {
      metadata: { name },
      spec: { nodeAffinity: { required: { nodeSelectorTerms: [term] } } },
    } as unknown as Obj);
    const at = { resource: resources.persistentvolumeclaims, ...pick(volume.metadata) };
    store.write(at, { kind: 'merge', body: { spec: { volumeName: name } }, manager: MANAGER });
    store.write(at, { kind: 'merge', body: { status: { phase: 'Bound' } }, manager: MANAGER }, 'status');
  };
  const pick = ({ namespace, name }: { namespace?: string | undefined; name: string }) => ({ namespace, name });
  const setStatus = (pod: Stored<Pod>, status: NonNullable<Pod['status']>): void => {
    const before = (pod.status ?? {}) as Record<string, unknown>;
    if (Object.entries(status).every(([field, value]) => isDeepStrictEqual(before[field], value))) return;
    store.write(
      at(resources.pods, pod.metadata),
      { kind: 'merge', body: { status } as unknown as JsonObject, manager: MANAGER },
      'status',
    );
  };

  const stopProcess = (record: PodRecord, how: 'stop' | 'kill'): void => {
    const { process } = record;
    if (process?.running !== true) return;
    const etcd = etcds.get(record);
    if (how === 'stop') etcd?.stop(process.clientURL);
    else etcd?.kill(process.clientURL);
  };
  const etcds = new WeakMap<PodRecord, FakeEtcd>();

  const claimName = (pod: Stored<Pod>): string | undefined =>
    pod.spec?.volumes?.find(({ name }) => name === DATA_VOLUME)?.persistentVolumeClaim?.claimName;

  const conditions = (pod: Stored<Pod>, values: Record<string, { status: string; message?: string }>): PodCondition[] =>
    Object.entries(values).map(([type, { status, message }]) => {
      const old = pod.status?.conditions?.find((condition) => condition.type === type);
      return {
        type,
        status,
        ...(message === undefined ? {} : { reason: 'Unschedulable', message }),
        lastTransitionTime: old?.status === status && old.lastTransitionTime ? old.lastTransitionTime : stamp(),
      };
    });

  /** The Pod is ready if its containers are and all its readiness gates are open, which other controllers decide. */
  const readiness = (pod: Stored<Pod>, areContainersReady: boolean): PodCondition[] => {
    const gates = pod.spec?.readinessGates?.map(({ conditionType }) => conditionType) ?? [];
    const set = pod.status?.conditions?.filter(({ type }) => gates.includes(type)) ?? [];
    const isOpen = set.filter(({ status }) => status === 'True').length === gates.length;
    const own = conditions(pod, {
      PodScheduled: { status: 'True' },
      Ready: { status: areContainersReady && isOpen ? 'True' : 'False' },
      ContainersReady: { status: areContainersReady ? 'True' : 'False' },
    });
    return [...own, ...set];
  };

  /** What the Pod still waits for on a slow platform. The first call starts its setup. */
  const setupPhase = (pod: Stored<Pod>): SetupPhase | undefined => {
    const { uid } = pod.metadata;
    const phases =
      setups.get(uid) ?? setupPhases(platform, { from: clock.elapsed(), hasVolume: claimName(pod) !== undefined });
    setups.set(uid, phases);
    return phases.find(({ until }) => until > clock.elapsed());
  };

  /** The kubelet removes the container of an evicted Pod at once, and then no longer knows how it ended. */
  const evict = (pod: Stored<Pod>, message: string): void => {
    const record = records.get(pod.metadata.uid);
    if (record !== undefined) {
      stopProcess(record, 'stop');
      record.evicted = true;
    }
    const terminated = {
      exitCode: 137,
      reason: 'ContainerStatusUnknown',
      message: 'The container could not be located when the pod was terminated',
    };
    setStatus(pod, {
      phase: 'Failed',
      reason: 'Evicted',
      message,
      conditions: readiness(pod, false),
      containerStatuses: [
        { name: CONTAINER, image: '', imageID: '', ready: false, restartCount: 0, state: { terminated } },
      ],
    });
  };

  /** The first of the nodes that the Pod's preferred anti-affinity likes best. */
  const leastCrowded = ({ metadata, spec }: Stored<Pod>, candidates: readonly string[]): string | undefined => {
    const terms = spec?.affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    const avoided = pods().filter(
      (other) =>
        other.metadata.namespace === metadata.namespace &&
        terms.some(({ podAffinityTerm }) =>
          matchesSelector(other.metadata.labels ?? {}, podAffinityTerm.labelSelector ?? {}),
        ),
    );
    const crowd = (nodeName: string): number => avoided.filter((other) => other.spec?.nodeName === nodeName).length;
    return candidates.toSorted((a, b) => crowd(a) - crowd(b))[0];
  };

  const schedule = (pod: Stored<Pod>): void => {
    const { namespace, name, uid } = pod.metadata;
    const pvcName = claimName(pod);
    const volume =
      pvcName === undefined
        ? undefined
        : store.get({ resource: resources.persistentvolumeclaims, namespace, name: pvcName });
    const pin = pinnedNode(volume);
    const usable = nodes.filter((nodeName) => {
      const { unschedulable: isCordoned, taints = [] } = node(nodeName)?.spec ?? {};
      return !lost.has(nodeName) && isCordoned !== true && taints.every((taint) => tolerates(pod, taint));
    });
    const why =
      unschedulable?.test(name) === true || judgePod?.(pod)?.unschedulable === true
        ? '0/3 nodes are available: 3 Insufficient memory.'
        : pvcName !== undefined && volume === undefined
          ? `persistentvolumeclaim "${pvcName}" not found`
          : volume?.metadata.deletionTimestamp !== undefined
            ? `persistentvolumeclaim "${pvcName}" is being deleted`
            : unbound?.test(name) === true
              ? 'waiting for the volume'
              : pin !== undefined && !usable.includes(pin)
                ? `0/${nodes.length} nodes are available: 1 node(s) had untolerated taint, ${nodes.length - 1} node(s) didn't match PersistentVolume's node affinity.`
                : usable.length === 0
                  ? `0/${nodes.length} nodes are available: ${nodes.length} node(s) had untolerated taint.`
                  : undefined;
    if (why !== undefined) {
      setStatus(pod, {
        phase: 'Pending',
        conditions: conditions(pod, { PodScheduled: { status: 'False', message: why } }),
      });
      return;
    }
    const chosen = pin ?? leastCrowded(pod, [...usable, ...usable].slice(placed % usable.length));
    if (chosen === undefined) return;
    placed += 1;
    if (volume !== undefined && pin === undefined) bind(volume, chosen);
    store.write(at(resources.pods, pod.metadata), {
      kind: 'merge',
      body: { spec: { nodeName: chosen } },
      manager: 'scheduler',
    });
    const record: PodRecord = {
      name,
      namespace: namespace ?? '',
      node: chosen,
      ip: `10.${64 + ((placed >> 16) & 63)}.${(placed >> 8) & 255}.${placed & 255}`,
      // Data on a volume lives as long as the PVC, and data in memory as long as the Pod.
      disk: volume?.metadata.uid ?? uid,
      process: undefined,
      starts: 0,
      startedAt: stamp(),
      restartAt: clock.elapsed(),
      lastExit: undefined,
      ended: true,
      evicted: false,
      mounted: undefined,
      syncedFor: undefined,
      nextSyncAt: 0,
    };
    records.set(uid, record);
    etcds.set(record, options.etcdOf(pod));
  };

  const start = (pod: Stored<Pod>, record: PodRecord): void => {
    const config = pod.metadata.annotations?.[ANNOTATIONS.config] ?? '';
    const image = pod.spec?.containers.find(({ name }) => name === CONTAINER)?.image ?? '';
    record.restartAt = undefined;
    const judged = judgePod?.(pod);
    record.failure =
      (judged?.exit ?? judged?.waiting) ? judged : failures.find(([pattern]) => pattern.test(record.name))?.[1];
    if (record.failure?.waiting !== undefined) {
      record.restartAt = clock.elapsed() + HOUSEKEEPING_MS;
      return;
    }
    const limit = quantityToNumber(ephemeralLimit(pod) ?? '') ?? LOG_BYTES;
    if (limit > 0 && limit < LOG_BYTES) record.evictAt ??= clock.elapsed() + HOUSEKEEPING_MS;
    record.starts += 1;
    record.startedAt = stamp();
    record.ended = false;
    record.process = options.etcdOf(pod).start({
      configFile: config,
      disk: record.disk,
      version: judged?.version ?? versionOf(image),
      clientURL: `${/^listen-client-urls: "https:/m.test(config) ? 'https' : 'http'}://${record.ip}:${PORTS.client}`,
      metricsURL: `http://${record.ip}:${PORTS.metrics}`,
    });
    if (record.failure !== undefined) stopProcess(record, 'kill');
    const state = /^initial-cluster-state: "(.*)"$/m.exec(config)?.[1] ?? '';
    starts.push({ pod: pod.metadata.name, state, ran: record.process.running });
  };

  /** The kubelet restarts a container immediately after its first exit, and then with exponential backoff. */
  const backOffMs = (record: PodRecord): number =>
    record.starts <= 1 ? 0 : Math.min(300_000, 10_000 * 2 ** (record.starts - 2));

  const containerStatus = (pod: Stored<Pod>, record: PodRecord, ready: boolean): ContainerStatus => {
    const running = record.process?.running === true;
    const ended = record.lastExit;
    const last =
      ended === undefined
        ? {}
        : {
            lastState: {
              terminated: {
                exitCode: ended.exitCode,
                reason: ended.reason ?? (ended.exitCode === 0 ? 'Completed' : 'Error'),
                message: ended.terminationMessage.slice(-2048),
                containerID: `containerd://${pod.metadata.uid}-${running ? record.starts - 1 : record.starts}`,
              },
            },
          };
    return {
      name: CONTAINER,
      image: '',
      imageID: '',
      ready,
      restartCount: Math.max(0, record.starts - 1),
      ...(record.starts === 0 ? {} : { containerID: `containerd://${pod.metadata.uid}-${record.starts}` }),
      state: running
        ? { running: { startedAt: record.startedAt } }
        : {
            waiting:
              record.starts === 0
                ? (setupPhase(pod)?.waiting ?? record.failure?.waiting ?? { reason: 'ContainerCreating' })
                : {
                    reason: 'CrashLoopBackOff',
                    message: `back-off ${backOffMs(record) / 1_000}s restarting failed container=${CONTAINER} pod=${record.name}_${record.namespace}(${pod.metadata.uid})`,
                  },
          },
      ...last,
    };
  };

  /**
   * The snapshot that a seed Pod has to fetch. The fake etcd stores each snapshot as a disk named after its location.
   */
  const restoreRequest = ({ spec }: Stored<Pod>): RestoreRequest | undefined => {
    const order = spec?.initContainers
      ?.flatMap(({ env = [] }) => env)
      .find(({ name }) => name === RESTORE_REQUEST_ENV)?.value;
    return order === undefined ? undefined : (JSON.parse(order) as RestoreRequest);
  };

  const certificatesOf = (pod: Stored<Pod>): ReadonlyMap<string, string | undefined> =>
    new Map(
      (pod.spec?.volumes ?? []).flatMap(({ name: volume, secret }) => {
        if (secret?.secretName === undefined) return [];
        const { namespace } = pod.metadata;
        const found = store.get({ resource: resources.secrets, namespace, name: secret.secretName });
        const data = (found as { data?: Record<string, string> } | undefined)?.data?.[
          secret.items?.[0]?.key ?? 'tls.crt'
        ];
        return [[volume, data === undefined ? undefined : Buffer.from(data, 'base64').toString()] as const];
      }),
    );

  /**
   * Mounts Secrets like a kubelet: all of them before the first start, and updates within a minute, or immediately when
   * the Pod changes.
   */
  const mount = (pod: Stored<Pod>, record: PodRecord): boolean => {
    const syncedFor = pod.metadata.annotations?.[ANNOTATIONS.certificates];
    if (record.mounted !== undefined && syncedFor === record.syncedFor && clock.elapsed() < record.nextSyncAt)
      return true;
    const found = certificatesOf(pod);
    const all = [...found].flatMap(([volume, pem]) => (pem === undefined ? [] : [[volume, pem] as const]));
    if (record.mounted === undefined && all.length < found.size) return false;
    record.mounted = new Map([...(record.mounted ?? []), ...all]);
    record.syncedFor = syncedFor;
    record.nextSyncAt = clock.elapsed() + SECRET_SYNC_MS;
    return true;
  };

  const survivorVolume = (pod: Stored<Pod>): string =>
    pod.spec?.volumes?.find(({ name }) => name === 'source')?.persistentVolumeClaim?.claimName ?? '';

  /** The disk from which a Pod restores its data. */
  const restoreSource = (pod: Stored<Pod>): { readonly disk: string; readonly directory?: string } => {
    const { namespace } = pod.metadata;
    const order = restoreRequest(pod);
    if (order !== undefined) return { disk: locationName(order.source) };
    const source = survivorVolume(pod);
    const survivor = store.get({ resource: resources.persistentvolumeclaims, namespace, name: source });
    return { disk: survivor?.metadata.uid ?? '', directory: `${DATA_MOUNT}/${source}` };
  };

  /** The password that the agent gives root while it saves a survivor's data. */
  const newRootPassword = ({ metadata: { namespace }, spec }: Stored<Pod>): string | undefined => {
    const { command = [], env = [] } = spec?.initContainers?.find(({ name }) => name === 'save') ?? {};
    const from = env.find(({ name }) => name === 'ETCD_PASSWORD')?.valueFrom?.secretKeyRef;
    if (from === undefined || !command.includes('--reset-root-password')) return undefined;
    const secret = store.get({ resource: resources.secrets, namespace, name: from.name ?? '' });
    return atob((secret?.data as Record<string, string> | undefined)?.[from.key] ?? '');
  };

  /** Restores the data as the Pod's init containers would. Returns the revision of the source, if it has data. */
  const restoreInto = (pod: Stored<Pod>, disk: string): bigint | undefined => {
    const args = pod.spec?.initContainers?.find(({ name }) => name === 'restore')?.command ?? [];
    const flag = (name: string): string =>
      args.find((word) => word.startsWith(`--${name}=`))?.slice(name.length + 3) ?? '';
    return options.etcdOf(pod).restore({
      from: restoreSource(pod),
      to: { disk, directory: `${DATA_MOUNT}/${flag('name')}` },
      name: flag('name'),
      peerURL: flag('initial-advertise-peer-urls'),
      token: flag('initial-cluster-token'),
      bump: BigInt(flag('bump-revision')),
      rootPassword: newRootPassword(pod),
    });
  };

  /** Runs all containers of a seed Pod in one step. */
  const runSeedPod = (pod: Stored<Pod>, record: PodRecord): void => {
    if (record.starts > 0) return;
    if (heldSeeds?.test(record.name) === true) {
      setStatus(pod, { phase: 'Running' });
      return;
    }
    record.starts = 1;
    record.restartAt = undefined;
    const order = restoreRequest(pod);
    const fetchError = order === undefined ? undefined : fetchErrors.get(locationName(order.source));
    const common = { image: '', imageID: '', ready: false, restartCount: 0 };
    if (fetchError !== undefined) {
      const state = { terminated: { exitCode: 1, message: fetchError } };
      setStatus(pod, { phase: 'Failed', initContainerStatuses: [{ ...common, name: 'fetch', state }] });
      return;
    }
    const crash = survivorCrashes.get(survivorVolume(pod));
    if (crash !== undefined) {
      // This container is a sidecar, so the kubelet restarts it and the Pod never fails.
      const state = { waiting: { reason: 'CrashLoopBackOff' } };
      const lastState = { terminated: { exitCode: 2, message: crash } };
      setStatus(pod, { phase: 'Pending', initContainerStatuses: [{ ...common, name: 'survivor', state, lastState }] });
      return;
    }
    const isSearch = pod.spec?.containers[0]?.command?.includes('search') === true;
    const searchResult = searchResults.at(pod.metadata.name.endsWith('-search-2') ? -1 : 0);
    const revision = isSearch ? undefined : restoreInto(pod, record.disk);
    const done = isSearch ? typeof searchResult !== 'string' : revision !== undefined;
    const message = isSearch
      ? typeof searchResult === 'string'
        ? searchResult
        : JSON.stringify(searchResult)
      : done
        ? JSON.stringify({
            revision: String(revision),
            sha256: '0'.repeat(64),
            snapshotBytes,
            clusterID: order?.source.archive?.clusterID ?? sourceClusterID,
            takenAt: order?.source.archive && ARCHIVED_UNTIL,
            ...(order?.opened === true ? { keys: String(options.etcdOf(pod).keysOn(restoreSource(pod))) } : {}),
          })
        : 'no database of etcd';
    const statuses: ContainerStatus[] = [
      { ...common, name: 'report', state: { terminated: { exitCode: done ? 0 : 1, message } } },
      ...(sidecar === undefined ? [] : [{ ...common, name: sidecar, state: { running: {} } }]),
    ];
    setStatus(pod, {
      phase: sidecar !== undefined ? 'Running' : done ? 'Succeeded' : 'Failed',
      containerStatuses: statuses.toSorted((a, b) => a.name.localeCompare(b.name)),
    });
  };

  /** Runs etcd until it has logged its version, in a Pod that was created with a node. */
  const runImageCheck = (pod: Stored<Pod>): void => {
    if (pod.status?.phase === 'Failed') return;
    if (!setups.has(pod.metadata.uid) && isUnderPressure(pod.spec?.nodeName ?? '')) {
      const message = 'Pod was rejected: The node had condition: [DiskPressure]. ';
      setStatus(pod, { phase: 'Failed', reason: 'Evicted', message });
      return;
    }
    const judged = judgePod?.(pod);
    const [exit, waiting] = [judged?.exit, setupPhase(pod)?.waiting ?? judged?.waiting];
    const logged = `{"level":"info","etcd-version":"${judged?.version ?? versionOf(pod.spec?.containers[0]?.image ?? '')}"}`;
    const terminated =
      exit?.reason === 'StartError'
        ? { exitCode: exit.exitCode, message: exit.terminationMessage }
        : { exitCode: 1, message: logged };
    const state = waiting ? { waiting } : { terminated };
    const status = { name: CONTAINER, image: '', imageID: '', ready: false, restartCount: 0, state };
    const phase = waiting ? 'Pending' : 'Failed';
    if (pod.status?.containerStatuses?.[0]?.state?.terminated === undefined)
      setStatus(pod, { phase, containerStatuses: [status] });
  };

  /** Syncs one Pod. Returns whether anything changed. */
  const syncPod = async (pod: Stored<Pod>): Promise<boolean> => {
    const before = changes;
    const { uid, deletionTimestamp, name, namespace } = pod.metadata;
    if (pod.spec?.nodeName === undefined) {
      if (deletionTimestamp === undefined) schedule(pod);
      return changes !== before;
    }
    if (pod.metadata.labels?.[LABELS.role] === IMAGE_CHECK_ROLE) {
      if (deletionTimestamp === undefined) runImageCheck(pod);
      else store.delete({ resource: resources.pods, namespace, name }, { gracePeriodSeconds: 0 });
      return changes !== before;
    }
    const record = records.get(uid);
    if (record === undefined || lost.has(record.node)) return false;
    if (deletionTimestamp !== undefined) {
      stopProcess(record, 'stop');
      store.delete({ resource: resources.pods, namespace, name }, { gracePeriodSeconds: 0 });
      return true;
    }
    if (record.evicted) return false;
    if (record.evictAt !== undefined && record.evictAt <= clock.elapsed()) {
      evict(pod, `Pod ephemeral local storage usage exceeds the total limit of containers ${ephemeralLimit(pod)}. `);
      return true;
    }
    if (pod.metadata.labels?.[LABELS.role] === PLACEHOLDER_ROLE) {
      record.restartAt = undefined;
      setStatus(pod, { phase: 'Succeeded' });
      return changes !== before;
    }
    if (pulling?.test(name) === true) {
      record.restartAt = clock.elapsed() + 500;
      return false;
    }
    const setup = setupPhase(pod);
    if (setup !== undefined) record.restartAt = setup.until;
    if (pod.metadata.labels?.[LABELS.role] === SEED_ROLE) {
      if (setup === undefined) runSeedPod(pod, record);
      return changes !== before;
    }
    const mounted = mount(pod, record);
    const etcd = options.etcdOf(pod);
    if (record.process !== undefined && !record.process.running && !record.ended) {
      record.lastExit = record.failure?.exit ?? (await record.process.ended);
      record.ended = true;
      record.restartAt = clock.elapsed() + backOffMs(record);
    } else if (mounted && record.restartAt !== undefined && record.restartAt <= clock.elapsed()) {
      const isFilled = record.starts > 0 || pod.spec?.initContainers?.some(({ name }) => name === 'restore') !== true;
      if (isFilled || restoreInto(pod, record.disk) !== undefined) start(pod, record);
      else record.restartAt = clock.elapsed() + 10_000;
    }
    const path = pod.spec?.containers[0]?.readinessProbe?.httpGet?.path;
    const ready =
      record.process?.running === true &&
      (await etcd.probe[path?.includes('serializable=true') === true ? 'livez' : 'readyz'](
        record.process.metricsURL,
      ).then(
        ({ ok }) => ok,
        () => false,
      ));
    const waiting = { reason: 'CrashLoopBackOff', message: 'back-off 40s restarting failed container=agent' };
    const lastState = { terminated: { exitCode: 1 } };
    const crashing = {
      name: 'agent',
      image: '',
      imageID: '',
      ready: false,
      restartCount: 3,
      state: { waiting },
      lastState,
    };
    const others = judgePod?.(pod)?.sidecar === true ? [crashing] : [];
    const status: NonNullable<Pod['status']> = {
      phase: record.starts === 0 ? 'Pending' : 'Running',
      podIP: record.ip,
      conditions: readiness(pod, ready && others.length === 0),
      containerStatuses: [containerStatus(pod, record, ready), ...others],
    };
    setStatus(pod, status);
    return changes !== before;
  };

  /** Kills the processes of force-deleted Pods, as the kubelet's garbage collection does. */
  const reap = (present: ReadonlySet<string>): void => {
    for (const uid of setups.keys()) if (!present.has(uid)) setups.delete(uid);
    for (const [uid, record] of records) {
      if (present.has(uid)) continue;
      stopProcess(record, 'kill');
      records.delete(uid);
    }
  };

  const byName = (pod: string): { own: PodRecord; object: Stored<Pod> } => {
    const object = pods().find(({ metadata }) => metadata.name === pod);
    const record = object === undefined ? undefined : records.get(object.metadata.uid);
    if (object === undefined || record === undefined) throw new TypeError(`Pod ${pod} is not scheduled on any node`);
    return { own: record, object };
  };

  /** Deletes the Pods of lost nodes once their eviction is due, as the control plane does. */
  const evictDue = (): boolean => {
    const before = changes;
    for (const [lostNode, { at: due, force }] of evictions) {
      if (due > clock.elapsed()) continue;
      evictions.delete(lostNode);
      for (const { spec, metadata } of pods()) {
        if (spec?.nodeName !== lostNode) continue;
        store.delete({ resource: resources.pods, ...pick(metadata) }, force ? { gracePeriodSeconds: 0 } : {});
      }
    }
    return changes !== before;
  };

  const loseKubelet = (lostNode: string): void => {
    lost.add(lostNode);
    evictions.set(lostNode, { at: clock.elapsed() + EVICTION_MS, force: false });
    putNode(lostNode, 'Unknown');
    for (const pod of pods()) {
      if (pod.spec?.nodeName !== lostNode) continue;
      setStatus(pod, {
        conditions: conditions(pod, { PodScheduled: { status: 'True' }, Ready: { status: 'False' } }),
      });
    }
  };
  for (const name of nodes) if (node(name) === undefined) putNode(name, 'True');

  return {
    work: async () => {
      let any = [evictDue(), turnPressure()].includes(true);
      const present = pods();
      reap(new Set(present.map(({ metadata }) => metadata.uid)));
      for (const pod of present) if (await syncPod(pod)) any = true;
      return any;
    },
    workOn: async (pick) => {
      const present = pods();
      reap(new Set(present.map(({ metadata }) => metadata.uid)));
      if (present.length === 0) return false;
      const name = pick(present.map(({ metadata }) => metadata.name));
      const pod = present.find(({ metadata }) => metadata.name === name);
      return pod === undefined ? false : syncPod(pod);
    },
    nextIn: () => {
      const due = [...records.values()].flatMap(({ restartAt, node, evicted }) =>
        restartAt === undefined || lost.has(node) || evicted ? [] : [Math.max(0, restartAt - clock.elapsed())],
      );
      for (const pod of pods()) {
        const record = records.get(pod.metadata.uid);
        if (record?.mounted === undefined || lost.has(record.node) || record.evicted) continue;
        const changed = [...certificatesOf(pod)].some(
          ([volume, pem]) => pem !== undefined && record.mounted?.get(volume) !== pem,
        );
        if (changed) due.push(Math.max(0, record.nextSyncAt - clock.elapsed()));
      }
      for (const { at: evictionAt } of evictions.values()) due.push(Math.max(0, evictionAt - clock.elapsed()));
      const moments = [
        pressureTurn?.at,
        ...[...records.values()].map(({ evictAt }) => evictAt),
        ...[...setups.values()].flat().map(({ until }) => until),
      ];
      for (const moment of moments)
        if (moment !== undefined && moment > clock.elapsed()) due.push(moment - clock.elapsed());
      return due.length === 0 ? undefined : Math.min(...due);
    },
    kill: (pod, exit) => {
      const { own } = byName(pod);
      if (exit !== undefined) own.failure = { exit };
      stopProcess(own, 'kill');
    },
    evict: (name) => {
      const pod = pods().find(({ metadata, spec }) => metadata.name === name && spec?.nodeName !== undefined);
      if (pod === undefined) throw new TypeError(`Pod ${name} is not scheduled on any node`);
      evict(pod, 'The node was low on resource: ephemeral-storage. ');
    },
    pressure,
    slowDown: (delays) => {
      platform = delays;
      if (delays.pressureMs > 0) pressureTurn ??= { at: clock.elapsed(), round: 0 };
    },
    cordon: (name, back) => putNode(name, 'True', back === undefined ? { unschedulable: true } : {}),
    loseKubelet,
    loseNode: (lostNode) => {
      for (const record of records.values()) if (record.node === lostNode) stopProcess(record, 'kill');
      loseKubelet(lostNode);
    },
    restoreNode: (back) => {
      lost.delete(back);
      evictions.delete(back);
      putNode(back, 'True');
    },
    deleteNode: (lostNode) => {
      evictions.set(lostNode, { at: clock.elapsed() + ORPHAN_MS, force: true });
      store.forceRemove({ resource: resources.nodes, name: lostNode });
    },
    markOutOfService: (lostNode) => {
      evictions.set(lostNode, { at: clock.elapsed(), force: true });
      putNode(lostNode, 'Unknown', { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] });
    },
    makeUnschedulable: (pattern) => {
      unschedulable = pattern;
    },
    pullSlowly: (pattern) => {
      pulling = pattern;
    },
    leaveUnbound: (pattern) => {
      unbound = pattern;
    },
    failStarts: (pattern, failure) => void failures.push([pattern, failure]),
    failPods: (judge) => {
      judgePod = judge;
    },
    setSearchResult: (result, ofSecondStore = result) => {
      searchResults = [result, ofSecondStore];
    },
    holdSeedPods: (pattern) => {
      heldSeeds = pattern;
    },
    reportSnapshotBytes: (bytes) => {
      snapshotBytes = bytes;
    },
    reportSourceCluster: (id) => {
      sourceClusterID = id;
    },
    injectSidecar: (name) => {
      sidecar = name;
    },
    crashOnCopyOf: (volume, output) => {
      survivorCrashes.set(volume, output);
    },
    failFetch: (uri, args) => {
      if (args === undefined) fetchErrors.delete(uri);
      else fetchErrors.set(uri, args);
    },
    nodeOf: (pod) => byName(pod).own.node,
    clientURL: (pod) => {
      const { own: record } = byName(pod);
      return record.process?.clientURL ?? `http://${record.ip}:${PORTS.client}`;
    },
    presentedCertificate: (ip, port) => {
      const record = [...records.values()].find((record) => record.ip === ip && record.process?.running === true);
      const pem = record?.mounted?.get(port === PORTS.client ? CLIENT_TLS_VOLUME : PEER_TLS_VOLUME);
      if (pem === undefined) throw new TypeError(`nothing is listening at ${ip}:${port}`);
      return pem;
    },
    diskOf: (pod) => byName(pod).own.disk,
    starts,
  };
};

/** The time that seed Pods report for data from an archive. */
export const ARCHIVED_UNTIL = '2026-01-01T00:00:07.000Z';
