/** A cluster with a continuous backup that has one gap, and no running member. */
import type { ArchiveWindow } from '../../api/backup/archive.ts';
import { LABELS } from '../../api/names.ts';
import { ARCHIVER_CONTAINER } from '../../runtime/core/archiver/pod.ts';
import { ARCHIVER_REQUEST_ENV } from '../../runtime/core/store/archive.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { createFakeApi, type FakeApi, NAMESPACE } from './user.fixture.ts';

/** The commands run at minute 30. */
export const minute = (count: number): string => `2026-01-01T00:${String(count).padStart(2, '0')}:00Z`;

export const WINDOWS: readonly ArchiveWindow[] = [
  { fromRevision: '10', toRevision: '20', from: minute(5), to: minute(10) },
  { fromRevision: '100', toRevision: '200', from: minute(15), to: minute(27) },
];

export const RESTORED = {
  pastRestores: [{ outcome: 'Complete', lostClusterID: 'c0', since: minute(3), at: minute(4) }],
};

type Overrides = Partial<Record<'spec' | 'quorum' | 'schedule' | 'archive', object>>;

export const json = (value: object) => JSON.parse(JSON.stringify(value));

export const archivedCluster = ({ spec, quorum, schedule, archive }: Overrides = {}): FakeApi => {
  const api = createFakeApi();
  const metadata = { name: 'demo', namespace: NAMESPACE };
  api.store.put(resources.etcdclusters, json({ metadata, spec: { version: '3.6.16', ...spec } }));
  api.store.put(
    resources.etcdquorums,
    json({ metadata, spec: {}, status: { clusterID: 'c1', phase: 'Running', ...quorum } }),
  );
  const reported = {
    uri: 'pvc://backups/team-a/demo_archive',
    clusterID: 'c1',
    archivedUntil: minute(27),
    lagSeconds: 1,
  };
  api.store.put(
    resources.etcdsnapshotschedules,
    json({
      metadata,
      spec: {
        clusterRef: { name: 'demo' },
        continuous: {},
        destination: { pvc: { claimName: 'backups' } },
        ...schedule,
      },
      status: { archive: { ...reported, windows: WINDOWS, ...archive } },
    }),
  );
  return api;
};

export const putArchiver = ({ store }: FakeApi, env: readonly object[] = []): void => {
  store.put(
    resources.pods,
    json({
      metadata: {
        name: 'demo-archiver-x',
        namespace: NAMESPACE,
        labels: { [LABELS.snapshotOf]: 'demo', [LABELS.archiver]: 'demo' },
      },
      spec: {
        nodeName: 'node-7',
        containers: [
          { name: 'sidecar', image: 'mesh:1' },
          { name: ARCHIVER_CONTAINER, image: 'runtime:2', env: [{ name: ARCHIVER_REQUEST_ENV, value: '{}' }, ...env] },
        ],
        volumes: [{ name: 'store', persistentVolumeClaim: { claimName: 'backups' } }],
      },
      status: { phase: 'Running' },
    }),
  );
};
