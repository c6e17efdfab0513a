/**
 * The test harness for snapshot tests. The reconcilers are real, while the API server, the Jobs and the clock are
 * fakes. The controller can be made to crash at any write.
 */
import assert from 'node:assert/strict';
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { ContainerStatus, Pod } from 'kubernetes-types/core/v1.js';
import type {
  EtcdSnapshotSchedule,
  EtcdSnapshotScheduleSpec,
} from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { ANNOTATIONS, API_VERSION, LABELS, MEMBER_FINALIZER, ROLE_VOTER } from '../../../api/names.ts';
import { hasTerminated } from '../../../runtime/controllers/observe/helper-pods.ts';
import { reconcileLastSnapshot } from '../../../runtime/controllers/snapshots/last-snapshots.ts';
import { reconcileSchedule, scheduleKind } from '../../../runtime/controllers/snapshots/schedules.ts';
import { snapshotKind } from '../../../runtime/controllers/snapshots/snapshot-jobs.ts';
import { reconcileSnapshot } from '../../../runtime/controllers/snapshots/snapshots.ts';
import type { ProofReport } from '../../../runtime/core/snapshots/proof-plan.ts';
import type { AgentReport } from '../../../runtime/core/snapshots/snapshot-plan.ts';
import { artifactKey, type SnapshotManifest } from '../../../runtime/core/store/manifest.ts';
import { type Kube, type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { kubeInProcess } from '../../tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../tools/fakes/fake-kube-store.ts';
import { createBackupContext } from './backup-context.ts';

export const NAMESPACE = 'team-a';
export const CLUSTER = 'demo';
export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;

class CrashError extends Error {}

export type BackupHarness = ReturnType<typeof createBackupHarness>;

export const createBackupHarness = (start: string) => {
  let now = Date.parse(start);
  let uids = 0;
  const store = fakeKubeStore({
    now: () => now,
    ownedUpdates: false,
    generateUid: () => `${String(++uids).padStart(8, '0')}-0000-4000-8000-000000000000`,
  });
  store.put(resources.namespaces, { metadata: { name: NAMESPACE }, status: { phase: 'Active' } });
  const list = <T extends KubeObject>(resource: Resource<T>): Stored<T>[] =>
    store.list(resource, NAMESPACE) as unknown as Stored<T>[];

  const writes: string[] = [];
  const events: string[] = [];
  let crashPoint: { readonly at: number; readonly how: 'before' | 'after' } | undefined;
  const { kube: direct } = kubeInProcess(store);
  const interceptWrite = async <T>(what: string, write: () => Promise<T>): Promise<T> => {
    const shouldCrash = writes.push(what) - 1 === crashPoint?.at;
    if (shouldCrash && crashPoint?.how === 'before') throw new CrashError();
    const response = await write();
    if (shouldCrash) throw new CrashError();
    return response;
  };
  const kube: Kube = {
    ...direct,
    create: (resource, object, options) =>
      interceptWrite(`create ${resource.plural} ${object.metadata?.name}`, () =>
        direct.create(resource, object, options),
      ),
    mergePatch: (ref, patch, options) =>
      interceptWrite(`patch ${ref.resource.plural} ${ref.name}`, () => direct.mergePatch(ref, patch, options)),
    delete: (ref, options) =>
      interceptWrite(`delete ${ref.resource.plural} ${ref.name}`, () => direct.delete(ref, options)),
  };

  const watchedSecrets = new Map<string, readonly string[]>();
  const ctx = createBackupContext({
    store,
    kube,
    now: () => now,
    recordEvent: ({ kind, name }, { reason }) => {
      events.push(`${kind} ${name} ${reason}`);
    },
    watchedSecrets,
  });

  store.put(resources.etcdquorums, {
    apiVersion: API_VERSION,
    kind: 'EtcdQuorum',
    metadata: { name: CLUSTER, namespace: NAMESPACE, uid: 'quorum' },
    spec: { replicas: 1, version: '3.6.16' },
    status: { clusterID: 'cdf8' },
  });
  const setServing = (yes: boolean): void => {
    store.put(resources.pods, {
      metadata: {
        name: 'demo-0-abcde',
        namespace: NAMESPACE,
        labels: { [LABELS.cluster]: CLUSTER, [LABELS.member]: 'demo-0', [LABELS.role]: ROLE_VOTER },
      },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: yes ? 'True' : 'False' }] },
    });
  };
  setServing(true);

  /** The outcome of subsequent snapshot and restore test Jobs. */
  const outcome: {
    snapshot: 'stored' | 'refused' | 'unreachable' | 'hangs';
    proof: ProofReport | 'hangs';
    keyID?: string;
    /** The container runtime's error if etcdutl cannot start in a restore test. */
    startError?: string;
  } = {
    snapshot: 'stored',
    proof: { done: true, etcdVersion: '3.6.16', revision: '7', keys: '3', hash: 1, compared: ['sha256'] },
  };
  /** What the namespace does to the Pods of Jobs. */
  const namespace: {
    /** An injected container, which is an ordinary sidecar. */
    sidecar?: Pick<ContainerStatus, 'name' | 'state'> | undefined;
    /** The API server's response to the Job controller. Undefined if it admits this Pod. */
    rejectPod?: ((template: Pod) => string | undefined) | undefined;
    /** Keeps Pods in ContainerCreating, with this warning from the kubelet. */
    mountFailure?: string | undefined;
  } = {};
  const warn = ({ uid }: { readonly uid: string }, reason: string, message: string): void => {
    const metadata = { name: `${uid}.${now}`, namespace: NAMESPACE };
    const lastTimestamp = new Date(now).toISOString();
    store.put(resources.events, { metadata, involvedObject: { uid }, type: 'Warning', reason, message, lastTimestamp });
  };
  const podsOf = (job: Stored<Job>): Stored<Pod>[] =>
    list(resources.pods).filter(({ metadata }) => metadata.ownerReferences?.[0]?.uid === job.metadata.uid);
  /** Applies the Job's failure policy and backoff limit to a terminated Pod, as the Job controller does. */
  const judge = (job: Stored<Job>, { status }: Pod): void => {
    const isPermanent = status?.containerStatuses?.some(({ state }) => state?.terminated?.exitCode === 3) === true;
    const isExhausted = podsOf(job).length > (job.spec?.backoffLimit ?? 0);
    if (status?.phase === 'Failed' && !isPermanent && !isExhausted) return;
    const type = status?.phase === 'Succeeded' ? 'Complete' : 'Failed';
    store.put(resources.jobs, { ...job, status: { conditions: [{ type, status: 'True' }] } } as never);
  };
  /** How long a Job runs. */
  const JOB_DURATION_MS = 8_000;
  const finish = (job: Stored<Job>): void => {
    const { name, ownerReferences = [] } = job.metadata;
    const owner = ownerReferences[0]?.name ?? '';
    const proof = job.metadata.annotations?.[ANNOTATIONS.prove] !== undefined;
    const rejection = namespace.rejectPod?.(job.spec?.template ?? {});
    if (rejection !== undefined) {
      warn(job.metadata, 'FailedCreate', `Error creating: pods "${name}-${now}" is forbidden: ${rejection}`);
      return;
    }
    const live = podsOf(job).find((pod) => !hasTerminated(pod));
    const metadata = live?.metadata ?? {
      name: `${name}-${podsOf(job).length}`,
      namespace: NAMESPACE,
      labels: { 'batch.kubernetes.io/controller-uid': job.metadata.uid },
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, uid: job.metadata.uid, controller: true }],
    };
    if (namespace.mountFailure !== undefined) {
      const pending = live ?? store.put(resources.pods, { metadata, status: { phase: 'Pending' } } as never);
      warn(pending.metadata, 'FailedMount', namespace.mountFailure);
      return;
    }
    if ((proof ? outcome.proof : outcome.snapshot) === 'hangs') {
      if (live === undefined) store.put(resources.pods, { metadata, status: { phase: 'Running' } } as never);
      return;
    }
    if (proof && outcome.startError !== undefined) {
      const terminated = { exitCode: 128, reason: 'StartError', message: outcome.startError };
      const pod = {
        metadata,
        status: { phase: 'Failed', initContainerStatuses: [{ name: 'restore', state: { terminated } }] },
      };
      store.put(resources.pods, pod as never);
      judge(job, pod as never);
      return;
    }
    if (live?.status?.containerStatuses !== undefined) {
      if (live.spec?.activeDeadlineSeconds === undefined) return;
      const stopped = { ...live, status: { ...live.status, phase: 'Failed', reason: 'DeadlineExceeded' } };
      store.put(resources.pods, stopped as never);
      judge(job, stopped);
      return;
    }
    const manifest: SnapshotManifest = {
      format: 1,
      snapshotUID: ownerReferences[0]?.uid ?? '',
      snapshot: owner,
      namespace: NAMESPACE,
      cluster: CLUSTER,
      clusterUID: 'quorum',
      clusterID: 'cdf8',
      member: 'demo-0',
      memberID: '8e9e',
      etcdVersion: '3.6.16',
      revision: '7',
      sizeBytes: '20512',
      sha256: 'a'.repeat(64),
      ...(outcome.keyID === undefined ? {} : { encryption: { keyID: outcome.keyID } }),
      takenAt: new Date(now).toISOString(),
    };
    const key = artifactKey(undefined, manifest);
    const claim = job.spec?.template.spec?.volumes?.find(
      (volume) => volume.persistentVolumeClaim,
    )?.persistentVolumeClaim;
    const uri = `${claim === undefined ? 's3://b' : `pvc://${claim.claimName}`}/${key}`;
    const report: AgentReport | ProofReport =
      proof && outcome.proof !== 'hangs'
        ? outcome.proof
        : outcome.snapshot === 'refused'
          ? { done: false, reason: 'AccessDenied', message: 'no' }
          : outcome.snapshot === 'unreachable'
            ? { done: false, reason: 'Unreachable', message: 'no route' }
            : { done: true, uri, key, manifest };
    const container = proof ? 'compare' : 'snapshot';
    const exitCode = report.done ? 0 : report.reason === 'Unreachable' ? 1 : 3;
    const { sidecar } = namespace;
    const agent = { name: container, state: { terminated: { exitCode, message: JSON.stringify(report) } } };
    const { running, waiting } = sidecar?.state ?? {};
    const ended = report.done && sidecar === undefined ? 'Succeeded' : 'Failed';
    const pod = {
      metadata,
      status: {
        phase: waiting !== undefined ? 'Pending' : running !== undefined ? 'Running' : ended,
        containerStatuses: [agent, sidecar ?? []].flat().toSorted((a, b) => a.name.localeCompare(b.name)),
      },
    } as unknown as Pod;
    store.put(resources.pods, pod as never);
    if (hasTerminated(pod)) judge(job, pod);
  };

  const kinds = [
    [resources.etcdclusters, reconcileLastSnapshot],
    [scheduleKind, reconcileSchedule],
    [snapshotKind, reconcileSnapshot],
  ] as const;
  const due = new Map<string, number>();
  /** Reconciles like the controller's work queues until nothing changes and no requeue is due. */
  const settle = async (): Promise<void> => {
    for (let round = 0; round < 200; round += 1) {
      const before = store.version;
      let worked = false;
      for (const [kind, reconcile] of kinds) {
        for (const { metadata } of list(kind as Resource<KubeObject>)) {
          const key = `${kind.plural} ${metadata.name}`;
          if ((due.get(key) ?? Number.POSITIVE_INFINITY) > now) continue;
          due.delete(key);
          worked = true;
          try {
            const requeueAfterMs = await reconcile(ctx, NAMESPACE, metadata.name, new AbortController().signal);
            if (requeueAfterMs !== undefined) due.set(key, now + Math.max(1, requeueAfterMs));
          } catch (error) {
            if (!(error instanceof CrashError)) throw error;
            due.clear();
            enqueueAll();
          }
        }
      }
      if (store.version !== before) enqueueAll();
      else if (!worked) return;
    }
    throw new Error(`reconciliation does not converge: ${writes.slice(-10).join('; ')}`);
  };
  const enqueueAll = (): void => {
    for (const [kind] of kinds)
      for (const { metadata } of list(kind as Resource<KubeObject>)) due.set(`${kind.plural} ${metadata.name}`, now);
  };

  /** Creates an in-memory EtcdCluster that owns the schedule and the EtcdQuorum. */
  const etcdCluster = (): void => {
    const metadata = { name: CLUSTER, namespace: NAMESPACE };
    const owner = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec: { version: '3.6.16' } };
    const { uid } = store.put(resources.etcdclusters, owner).metadata;
    const ownerReferences = [{ apiVersion: API_VERSION, kind: owner.kind, name: CLUSTER, uid, controller: true }];
    store.put(resources.etcdmembers, {
      apiVersion: API_VERSION,
      kind: 'EtcdMember',
      metadata: {
        name: 'demo-0',
        namespace: NAMESPACE,
        labels: { [LABELS.cluster]: CLUSTER },
        finalizers: [MEMBER_FINALIZER],
        ownerReferences: ownerReferences.map((owner) => ({ ...owner, blockOwnerDeletion: true })),
      },
      spec: {
        clusterName: CLUSTER,
        storage: { medium: 'Memory', retention: 'Delete' },
        template: { metadata: {}, spec: { containers: [] } },
      },
    } as never);
    const schedule = store.get({ resource: scheduleKind, namespace: NAMESPACE, name: 'backup' });
    assert.ok(schedule !== undefined);
    store.put(scheduleKind, { ...schedule, metadata: { ...schedule.metadata, ownerReferences } });
    const quorum = store.get({ resource: resources.etcdquorums, ...metadata });
    store.put(resources.etcdquorums, { ...quorum, metadata: { ...quorum?.metadata, ownerReferences } } as never);
    enqueueAll();
  };

  return {
    etcdCluster,
    /** Deletes the EtcdCluster. */
    remove: (propagationPolicy: 'Background' | 'Foreground' | 'Orphan' = 'Background') => {
      store.delete({ resource: resources.etcdclusters, namespace: NAMESPACE, name: CLUSTER }, { propagationPolicy });
      enqueueAll();
    },
    deleteMember: () => {
      store.delete({ resource: resources.etcdmembers, namespace: NAMESPACE, name: 'demo-0' });
      enqueueAll();
    },
    change: <T extends KubeObject>(resource: Resource<T>, name: string, annotations: Record<string, string>) => {
      store.write(
        { resource, namespace: NAMESPACE, name },
        { kind: 'merge', body: { metadata: { annotations } }, manager: 'user' },
      );
      enqueueAll();
    },
    /** Creates or replaces a Secret, or deletes it if there is no `data`. */
    setSecret: (name: string, data?: Record<string, string>) => {
      if (data === undefined) store.delete({ resource: resources.secrets, namespace: NAMESPACE, name });
      else store.put(resources.secrets, { metadata: { name, namespace: NAMESPACE }, data });
      enqueueAll();
    },
    get secrets() {
      return list(resources.secrets);
    },
    watchedSecrets,
    deleteSnapshot: (name: string) => {
      store.delete({ resource: snapshotKind, namespace: NAMESPACE, name });
      enqueueAll();
    },
    /** Whether the EtcdCluster exists. */
    get clusterExists() {
      return store.get({ resource: resources.etcdclusters, namespace: NAMESPACE, name: CLUSTER }) !== undefined;
    },
    get finalizers() {
      return store.get({ resource: resources.etcdclusters, namespace: NAMESPACE, name: CLUSTER })?.metadata.finalizers;
    },
    writes,
    events,
    outcome,
    namespace,
    store,
    ctx,
    setServing,
    crashAt: (at: number, how: 'before' | 'after') => {
      crashPoint = { at, how };
    },
    apply: (spec: Partial<EtcdSnapshotScheduleSpec>) => {
      const present = store.get({ resource: scheduleKind, namespace: NAMESPACE, name: 'backup' });
      store.put(scheduleKind, {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshotSchedule',
        ...present,
        metadata: { name: 'backup', namespace: NAMESPACE, ...present?.metadata },
        spec: {
          clusterRef: { name: CLUSTER },
          schedule: '0 * * * *',
          destination: { s3: { endpoint: 'https://s3', bucket: 'b' } },
          ...spec,
        },
      } as never);
      enqueueAll();
    },
    annotate: (name: string, request: string) => {
      const snapshot = store.get({ resource: snapshotKind, namespace: NAMESPACE, name });
      assert.ok(snapshot !== undefined, name);
      store.put(snapshotKind, {
        ...snapshot,
        metadata: { ...snapshot.metadata, annotations: { [ANNOTATIONS.prove]: request } },
      });
      enqueueAll();
    },
    /** Advances the clock. Timers fire on their exact millisecond, which exposes off-by-one comparisons. */
    advance: async (ms: number): Promise<void> => {
      const end = now + ms;
      for (;;) {
        await settle();
        const open = list(resources.jobs).filter(({ status }) => status?.conditions === undefined);
        const ends = open.map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') + JOB_DURATION_MS);
        // Reconciles that are due now but did not run belong to deleted objects.
        const next = Math.min(...[...due.values(), ...ends].filter((at) => at > now));
        if (next > end) break;
        now = Math.max(now, next);
        for (const job of open) {
          if (Date.parse(job.metadata.creationTimestamp ?? '') + JOB_DURATION_MS > now) continue;
          const version = store.version;
          finish(job);
          if (store.version !== version) enqueueAll();
        }
      }
      now = end;
      await settle();
    },
    /** Advances the clock while the controller is down. */
    stayDownFor: (ms: number) => {
      now += ms;
      enqueueAll();
    },
    get schedule() {
      return store.get({ resource: scheduleKind, namespace: NAMESPACE, name: 'backup' }) as unknown as
        | Stored<EtcdSnapshotSchedule>
        | undefined;
    },
    get snapshots() {
      return list(snapshotKind).toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
    },
    get jobPods() {
      return list(resources.pods).filter(({ metadata }) => metadata.ownerReferences?.[0]?.kind === 'Job');
    },
    get jobs() {
      return list(resources.jobs);
    },
  };
};
