/** Completes every snapshot Job and every search for backups at once, with the agent's report. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { SearchReport } from '../../../../runtime/core/lineage/search.ts';
import { SNAPSHOT_REQUEST_ENV, type SnapshotRequest } from '../../../../runtime/core/snapshots/snapshot-job.ts';
import type { AgentReport } from '../../../../runtime/core/snapshots/snapshot-plan.ts';
import { artifactKey, type SnapshotManifest } from '../../../../runtime/core/store/manifest.ts';
import { type Kube, resources, type Stored } from '../../../../runtime/ports/kube.ts';
import { versions } from '../../../../scripts/lib/versions.ts';
import { APPLY, refTo, startController, timestamp, writeStatus } from './controller.ts';

const buildReport = ({ snapshot, cluster }: SnapshotRequest): AgentReport => {
  const manifest: SnapshotManifest = {
    format: 1,
    snapshotUID: snapshot.uid,
    snapshot: snapshot.name,
    namespace: cluster.namespace,
    cluster: cluster.name,
    clusterUID: cluster.uid,
    clusterID: cluster.clusterID,
    member: `${cluster.name}-0`,
    memberID: '1',
    etcdVersion: versions.etcd,
    revision: '1',
    sizeBytes: '20512',
    sha256: '0'.repeat(64),
    takenAt: new Date().toISOString(),
  };
  const key = artifactKey(undefined, manifest);
  return { done: true, uri: `s3://etcd/${key}`, key, manifest };
};

const complete = async (kube: Kube, job: Stored<Job>): Promise<Stored<Job>> => {
  const { namespace = '', name, uid } = job.metadata;
  const template = job.spec?.template;
  const agent = template?.spec?.containers[0];
  const request = agent?.env?.find((variable) => variable.name === SNAPSHOT_REQUEST_ENV)?.value;
  if (agent === undefined || request === undefined) throw new Error('only snapshot Jobs are simulated');
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name, uid, controller: true }];
  const metadata = { ...template?.metadata, namespace, name, ownerReferences };
  const pod = await kube.apply(resources.pods, { ...template, metadata }, APPLY);
  const terminated = { exitCode: 0, message: JSON.stringify(buildReport(JSON.parse(request))) };
  await writeStatus(kube, resources.pods, pod, {
    phase: 'Succeeded',
    containerStatuses: [{ name: agent.name, state: { terminated } }],
  });
  const now = timestamp();
  const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: now,
  }));
  return writeStatus(kube, resources.jobs, job, { startTime: now, completionTime: now, succeeded: 1, conditions });
};

export const simulateJobs = (kube: Kube): void => {
  const { cache } = startController(
    { kube, resource: resources.jobs },
    async ([job], key): Promise<number | undefined> => {
      if (job === undefined) {
        const [namespace = '', name = ''] = key.split('/');
        await kube.delete({ resource: resources.pods, namespace, name });
      } else if (job.status?.completionTime === undefined) {
        cache.observe(await complete(kube, job));
      } else if (job.spec?.ttlSecondsAfterFinished !== undefined) {
        const remainingMs =
          Date.parse(job.status.completionTime) + job.spec.ttlSecondsAfterFinished * 1_000 - Date.now();
        if (remainingMs > 0) return remainingMs;
        await kube.delete(refTo(resources.jobs, job), { propagationPolicy: 'Background' });
      }
      return undefined;
    },
  );
};

const NO_BACKUPS: SearchReport = { message: 'the destination has no backups' };

export const simulateSearches = (kube: Kube): void => {
  const labelSelector = 'app.kubernetes.io/component=backup-search';
  startController({ kube, resource: resources.pods, labelSelector }, async ([pod]): Promise<undefined> => {
    if (pod === undefined || pod.status?.phase === 'Succeeded') return;
    const terminated = { exitCode: 0, message: JSON.stringify(NO_BACKUPS), finishedAt: timestamp() };
    const containerStatuses = [{ name: 'report', state: { terminated } }];
    await writeStatus(kube, resources.pods, pod, { phase: 'Succeeded', containerStatuses });
  });
};
