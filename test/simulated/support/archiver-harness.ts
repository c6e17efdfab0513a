/** Extends the backup harness with a kubelet that runs archiver Pods, and with the archivers' reports. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ArchiveWindow } from '../../../api/backup/archive.ts';
import type { EtcdSnapshotScheduleSpec } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import type { ArchiverProblem, ArchiverReport, ArchiverRequest } from '../../../runtime/core/store/archive.ts';
import { type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { createBackupHarness, NAMESPACE } from './backup-harness.ts';

const START = '2026-11-30T08:10:00.000Z';
const STEP_SECONDS = 5;

export const windowOf = (from: number, to: number): ArchiveWindow => ({
  fromRevision: String(from),
  toRevision: String(to),
  from: START,
  to: START,
});

export const requestOf = (pod: Pod | undefined): ArchiverRequest =>
  JSON.parse(pod?.spec?.containers[0]?.env?.[0]?.value ?? '');

export type ArchiverHarness = ReturnType<typeof createArchiverHarness>;

export const createArchiverHarness = (spec: Partial<EtcdSnapshotScheduleSpec> = {}) => {
  const base = createBackupHarness(START);
  const { store, ctx } = base;
  const pods = (): readonly Stored<Pod>[] => ctx.caches.archivers.byIndex(NAMESPACE);
  const agent = {
    responds: true,
    problems: [] as ArchiverProblem[],
    archive: {} as Partial<NonNullable<ArchiverReport['archive']>>,
  };
  const kubelet: { node: string; status?: Pod['status'] | undefined } = { node: 'a' };
  const askArchiver = async (url: string): Promise<ArchiverReport | undefined> => {
    const pod = pods().find(({ status }) => url === `http://${status?.podIP}:8080/status`);
    const { cluster, damaged = [] } = requestOf(pod);
    const archivedUntil = new Date(ctx.clock.now() - 1_500).toISOString();
    const healthy = { archivedRevision: '7', archivedUntil, lagMs: 1_500, sizeBytes: 100, needsBase: false, damaged };
    const archive = { ...healthy, windows: [windowOf(1, 7)], ...agent.archive };
    return agent.responds ? { clusterID: cluster.clusterID, problems: agent.problems, archive } : undefined;
  };
  Object.assign(ctx, { askArchiver });

  const update = <T extends KubeObject>(resource: Resource<T>, name: string, fields: object): void => {
    const metadata = { name, ...(resource.namespaced ? { namespace: NAMESPACE } : {}) };
    store.put(resource, { metadata, ...store.get({ resource, ...metadata }), ...fields } as never);
  };
  const setNode = (name: string, status: string): void =>
    update(resources.nodes, name, { status: { conditions: [{ type: 'Ready', status, lastTransitionTime: START }] } });
  const runKubelet = (): void => {
    for (const { metadata, spec: podSpec, status } of pods()) {
      const { name, uid, deletionTimestamp } = metadata;
      if (deletionTimestamp !== undefined) {
        store.delete({ resource: resources.pods, namespace: NAMESPACE, name }, { gracePeriodSeconds: 0 });
      } else if (status?.podIP === undefined && status?.phase !== 'Failed') {
        const containerStatuses = [{ name: 'archiver', state: { running: {} } }];
        update(resources.pods, name, {
          spec: { ...podSpec, nodeName: kubelet.node },
          status: kubelet.status ?? { phase: 'Running', podIP: uid, containerStatuses },
        });
      }
    }
  };
  const apply = (change: Partial<EtcdSnapshotScheduleSpec>): void => base.apply({ continuous: {}, ...spec, ...change });
  for (const node of ['a', 'b']) setNode(node, 'True');
  apply({});
  base.etcdCluster();

  return {
    base,
    agent,
    kubelet,
    apply,
    update,
    setNode,
    pods,
    /** The only archiver Pod. */
    pod: (): Stored<Pod> => {
      const [pod, ...others] = pods();
      assert.ok(pod !== undefined && others.length === 0, `${pods().length} archivers`);
      return pod;
    },
    run: async (seconds: number, beforeStep: () => void = () => {}): Promise<void> => {
      for (let elapsed = 0; elapsed < seconds; elapsed += STEP_SECONDS) {
        beforeStep();
        runKubelet();
        await base.advance(STEP_SECONDS * 1_000);
      }
    },
    archive: () => base.schedule?.status?.archive,
    health: (schedule = 'backup'): string => {
      const { conditions } = ctx.caches.schedules.get(NAMESPACE, schedule)?.status ?? {};
      const { status, reason, message } = conditions?.find(({ type }) => type === 'BackupHealthy') ?? {};
      return `${status} ${reason}: ${message}`;
    },
    countWrites: (prefix: string): number => base.writes.filter((write) => write.startsWith(prefix)).length,
  };
};

/** Returns a harness whose backups are healthy, with no writes or Events recorded. */
export const startArchiving = async (spec: Partial<EtcdSnapshotScheduleSpec> = {}): Promise<ArchiverHarness> => {
  const harness = createArchiverHarness(spec);
  await harness.run(30);
  assert.match(harness.health(), /^True/);
  harness.base.writes.length = 0;
  harness.base.events.length = 0;
  return harness;
};
