import { peerURL } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { KnownSnapshot } from '../../../runtime/core/store/known-snapshots.ts';
import type { OwnArchive } from '../../../runtime/core/store/sources.ts';
import { locationName } from '../../../runtime/core/store/stores.ts';
import type { EtcdMember } from '../../../runtime/ports/etcd.ts';
import { CLUSTER, NAMESPACE } from './notation.ts';
import { type Disk, hash, minorNumber, type SimPod, type Simulation } from './simulation.ts';

/** The snapshot that EtcdClusters bootstrap from, and its data. */
export const STORED = 'pvc://backups/orders.db';
export const STORED_DISK = { clusterID: 'of the snapshot', revision: 42n };

export const currentState = (sim: Simulation, name: string): Simulation['stored'][number] => {
  const { id: clusterID = '', revision = 0n } = sim.etcd.find(({ id }) => id === sim.quorum?.status.clusterID) ?? {};
  return { name, clusterID, revision: String(revision), takenAt: new Date(sim.now).toISOString() };
};

export const storeSnapshot = (sim: Simulation, name: string): void => {
  sim.stored = [...sim.stored, currentState(sim, name)];
};

export const ARCHIVE = { kind: 'pvc', claimName: 'backups', subPath: 'demo_archive' } as const;

export const storeArchive = (sim: Simulation, isClosed = false): void => {
  sim.archived = { ...currentState(sim, locationName(ARCHIVE)), ...(isClosed ? { isClosed } : {}) };
};

export const observedArchive = ({ archived, archiver }: Simulation): OwnArchive | undefined => {
  if (archived === undefined) return undefined;
  const { name: uri, clusterID, revision, takenAt, isClosed } = archived;
  const windows = [{ fromRevision: '1', toRevision: revision, from: takenAt, to: takenAt }];
  const progress = omitUndefined({ lagSeconds: archiver && 0, finalRevision: isClosed && revision });
  return { location: ARCHIVE, status: { uri, clusterID, windows, ...progress } };
};

export const observedSnapshot = ({
  name,
  clusterID,
  revision,
  takenAt,
}: Simulation['stored'][number]): KnownSnapshot => ({
  name,
  uri: `pvc://backups/${name}.db`,
  location: { kind: 'pvc', claimName: 'backups', subPath: `${name}.db` },
  revision: BigInt(revision),
  takenAt,
  clusterID,
  etcdVersion: '3.6.16',
  sha256: 'a'.repeat(64),
});

export const storedAt = (sim: Simulation, uri: string): Source | undefined =>
  uri === STORED
    ? STORED_DISK
    : sim.archived !== undefined && uri.endsWith('_archive')
      ? observedSnapshot(sim.archived)
      : sim.stored.map(observedSnapshot).find((snapshot) => snapshot.uri === uri);

export type Source = { readonly clusterID: string | undefined; readonly revision: bigint };

/** Creates a new single-member cluster from this data. */
export const restored = (
  sim: Simulation,
  pod: SimPod,
  { clusterID: lost, revision: before }: Source,
  { to, token, bump }: { readonly to: string; readonly token: string; readonly bump: string },
): Disk => {
  const id = hash(`${token}|${to}`);
  const memberID = hash(`${token}|member|${to}`);
  const revision = before + BigInt(bump);
  const url = peerURL(CLUSTER, NAMESPACE, to);
  const members: EtcdMember[] = [{ id: memberID, name: to, peerURLs: [url], clientURLs: [], isLearner: false }];
  const minor = sim.etcd.find((etcd) => etcd.id === lost)?.minor ?? minorNumber(pod.version);
  sim.etcd = [...sim.etcd.filter((etcd) => etcd.id !== id)];
  sim.etcd.push({
    id,
    members,
    revision,
    leader: undefined,
    foreign: false,
    served: false,
    minor,
    downgradeTo: undefined,
    origin: { clusterID: lost, revision: before },
  });
  return { directory: to, clusterID: id, memberID, revision };
};
