/** Adds the controllers of schedules and snapshots to the harness, with a Job controller and stores. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Pod, PodStatus } from 'kubernetes-types/core/v1.js';
import { secondScheduleName } from '../../../../api/backup/second.ts';
import { ANNOTATIONS } from '../../../../api/names.ts';
import { parseSnapshotKey } from '../../../../runtime/adapters/encryption-keys.ts';
import { defragPolicyKind, reconcileDefragPolicy } from '../../../../runtime/controllers/defragmentation/policies.ts';
import { defragKind } from '../../../../runtime/controllers/defragmentation/status.ts';
import { reconcileSchedule, scheduleKind } from '../../../../runtime/controllers/snapshots/schedules.ts';
import { snapshotKind } from '../../../../runtime/controllers/snapshots/snapshot-jobs.ts';
import { reconcileSnapshot } from '../../../../runtime/controllers/snapshots/snapshots.ts';
import type { ProofReport } from '../../../../runtime/core/snapshots/proof-plan.ts';
import type { AgentReport } from '../../../../runtime/core/snapshots/snapshot-plan.ts';
import type { StoreLocation } from '../../../../runtime/core/store/location.ts';
import { artifactKey, type SnapshotManifest } from '../../../../runtime/core/store/manifest.ts';
import { readLocation, storeOf } from '../../../../runtime/core/store/stores.ts';
import { type Resource, resources, type Stored } from '../../../../runtime/ports/kube.ts';
import type { BadCommit } from '../../../tools/bad-commits/table.ts';
import { createBackupContext, storeCache } from '../../support/backup-context.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { fitsNoNode, STORAGE_CLASSES } from './platform.ts';

const CLAIMS = ['first', 'second'];
const PROVEN: ProofReport = {
  done: true,
  etcdVersion: '3.6.16',
  revision: '7',
  keys: '3',
  hash: 1,
  compared: ['sha256'],
};

export type Schedules = {
  /** The commit that is in force, for what its store answers. */
  commit: BadCommit | undefined;
  work(): Promise<void>;
};

export const startSchedules = (harness: Harness): Schedules => {
  const { store, clock } = harness;
  const backups = createBackupContext({ store, kube: harness.server.kube, now: clock.now, recordEvent: () => {} });
  const caches = {
    ...backups.caches,
    defrags: storeCache(store, defragKind, ({ spec }) => spec.clusterRef.name),
    defragPolicies: storeCache(store, defragPolicyKind, ({ spec }) => spec.clusterRef.name),
  };
  const ctx = { ...backups, caches };
  for (const name of CLAIMS)
    store.put(resources.persistentvolumeclaims, {
      metadata: { name, namespace: NAMESPACE },
      spec: { accessModes: ['ReadWriteMany'] },
      status: { phase: 'Bound' },
    });

  const warn = ({ uid }: { readonly uid: string }, reason: string, message: string): void => {
    const [metadata, lastTimestamp] = [{ name: uid, namespace: NAMESPACE }, new Date(clock.now()).toISOString()];
    store.put(resources.events, { metadata, involvedObject: { uid }, type: 'Warning', reason, message, lastTimestamp });
  };

  const whyUnschedulable = (pod: Pod): string | undefined => {
    if (fitsNoNode(pod)) return '0/3 nodes are available: 3 Insufficient cpu.';
    for (const { persistentVolumeClaim, ephemeral } of pod.spec?.volumes ?? []) {
      if (persistentVolumeClaim && !CLAIMS.includes(persistentVolumeClaim.claimName))
        return `0/3 nodes are available: persistentvolumeclaim "${persistentVolumeClaim.claimName}" not found.`;
      if (!STORAGE_CLASSES.includes(ephemeral?.volumeClaimTemplate?.spec.storageClassName ?? 'standard'))
        return '0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.';
    }
    return undefined;
  };

  const missingSecret = ({ spec }: Pod): string | undefined =>
    [
      ...(spec?.volumes ?? []).map(({ secret }) => secret?.secretName),
      ...(spec?.containers ?? []).flatMap(({ env = [] }) => env.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name)),
    ].find((name) => name !== undefined && harness.get(resources.secrets, name) === undefined);

  const reportOf = (job: Stored<Job>): AgentReport => {
    const snapshot = harness.get(snapshotKind, job.metadata.ownerReferences?.[0]?.name ?? '');
    if (snapshot === undefined) throw new Error(`Job ${job.metadata.name} has no EtcdSnapshot`);
    const { metadata, spec } = snapshot;
    const { field, storeAnswers } = self.commit ?? {};
    const isInSecond = metadata.name.startsWith(secondScheduleName(CLUSTER));
    if (storeAnswers !== undefined && field?.startsWith('backup.second') === isInSecond)
      return { done: false, reason: storeAnswers, message: `the agent failed with ${storeAnswers}` };
    const keys = harness.get(resources.secrets, spec.destination.encryption?.keySecretRef.name ?? '');
    const manifest: SnapshotManifest = {
      format: 1,
      snapshotUID: metadata.uid,
      snapshot: metadata.name,
      namespace: NAMESPACE,
      cluster: CLUSTER,
      clusterUID: harness.quorum?.status?.clusterUID ?? '',
      clusterID: harness.quorum?.status?.clusterID ?? '',
      member: 'demo-0',
      memberID: '8e9e',
      etcdVersion: '3.6.16',
      revision: '7',
      sizeBytes: '20512',
      sha256: 'a'.repeat(64),
      encryption: { keyID: parseSnapshotKey('key', atob(keys?.data?.key ?? '')).id },
      takenAt: new Date(clock.now()).toISOString(),
    };
    const bucket = storeOf(readLocation(spec.destination) as StoreLocation);
    const key = artifactKey(bucket.key, manifest);
    return { done: true, uri: `${bucket.uri}/${key}`, key, manifest };
  };

  /** Each Job has one Pod, which the fake kubelet leaves alone because it has not scheduled it. */
  const runJob = (job: Stored<Job>): void => {
    const { name, uid, annotations } = job.metadata;
    const template = job.spec?.template ?? {};
    const account = template.spec?.serviceAccountName;
    if (account !== undefined) {
      const cause = `error looking up service account ${NAMESPACE}/${account}: serviceaccount "${account}" not found`;
      warn(job.metadata, 'FailedCreate', `Error creating: pods "${name}-" is forbidden: ${cause}`);
      return;
    }
    const metadata = harness.get(resources.pods, name)?.metadata ?? {
      name,
      namespace: NAMESPACE,
      labels: { 'batch.kubernetes.io/controller-uid': uid },
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, uid, controller: true }],
    };
    const putPod = (status: PodStatus) =>
      store.put(resources.pods, { metadata, spec: { nodeName: 'jobs' }, status } as never);
    const message = whyUnschedulable(template);
    if (message !== undefined) {
      putPod({
        phase: 'Pending',
        conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
      });
      return;
    }
    const secret = missingSecret(template);
    if (secret !== undefined) {
      warn(
        putPod({ phase: 'Pending' }).metadata,
        'FailedMount',
        `MountVolume.SetUp failed: secret "${secret}" not found`,
      );
      return;
    }
    const isProof = annotations?.[ANNOTATIONS.prove] !== undefined;
    const report = isProof ? PROVEN : reportOf(job);
    const state = { terminated: { exitCode: report.done ? 0 : 3, message: JSON.stringify(report) } };
    const container = {
      name: isProof ? 'compare' : 'snapshot',
      image: '',
      imageID: '',
      ready: false,
      restartCount: 0,
      state,
    };
    putPod({ phase: report.done ? 'Succeeded' : 'Failed', containerStatuses: [container] });
    const conditions = [{ type: report.done ? 'Complete' : 'Failed', status: 'True' }];
    store.put(resources.jobs, { ...job, status: { conditions } } as never);
  };

  const controllers = [
    [scheduleKind, reconcileSchedule],
    [snapshotKind, reconcileSnapshot],
    [scheduleKind, reconcileSchedule],
    [defragPolicyKind, reconcileDefragPolicy],
  ] as const;

  const reconcileAll = async (): Promise<void> => {
    for (const [kind, reconcile] of controllers)
      for (const { metadata } of store.list(kind as Resource))
        await reconcile(ctx, NAMESPACE, metadata.name, new AbortController().signal);
  };

  const self: Schedules = {
    commit: undefined,
    work: async () => {
      await reconcileAll();
      const open = (store.list(resources.jobs) as unknown as Stored<Job>[]).filter(
        ({ metadata, status }) => status?.conditions === undefined && metadata.deletionTimestamp === undefined,
      );
      open.forEach(runJob);
      if (open.length > 0) await reconcileAll();
      for (const { metadata, spec } of harness.pods)
        if (spec?.nodeName === 'jobs' && metadata.deletionTimestamp !== undefined)
          store.delete(
            { resource: resources.pods, namespace: NAMESPACE, name: metadata.name },
            { gracePeriodSeconds: 0 },
          );
    },
  };
  return self;
};
