/** Plans the migration of a cluster of cozystack/etcd-operator, whose EtcdCluster and Services stay. */
import { clientServiceName, LABELS } from '../../../api/names.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import { peerFromNewCA } from './certificates.ts';
import { type Found, foreignMembers } from './discover.ts';
import { readProcess } from './etcd-process.ts';
import { edit, withoutOwners } from './keep.ts';
import type { Plan, Planning } from './migration.ts';
import { planClientAccess } from './network.ts';
import { all, find, idOf, isOwnedBy, type Json, type Kind, type Live } from './objects.ts';
import { usesPeerAutoTLS } from './security.ts';

export const planCozystack = (p: Planning, found: Found, overrides: Json): Omit<Plan, 'warnings'> | undefined => {
  const { objects, settings, target } = p;
  const cluster = find(objects, 'cluster', target);
  if (cluster === undefined) return void p.refuse(`EtcdCluster ${target} no longer exists.`);
  if (settings.mode === 'InPlace')
    p.refuse(
      'The members cannot be adopted in place, because no StatefulSet would restart their Pods. Use --mode join.',
    );
  if (cluster.spec.takeover?.clusterID !== undefined)
    p.refuse('A takeover has already been confirmed in spec.takeover. Complete it or roll it back.');
  if (settings.name ?? settings.serverSecret ?? settings.clientSecret ?? settings.authSecret)
    p.refuse(
      'This EtcdCluster keeps its name, client TLS and authentication. Omit those flags, and edit its spec if necessary.',
    );
  const members = foreignMembers(objects, target);
  const owned = <K extends Kind>(kind: K): Live<K>[] =>
    all(objects, kind).filter((object) => members.some((member) => isOwnedBy(object, member)));
  // Members that its own migration tool adopted from etcd.aenix.io keep that operator's default.
  const hasAutoTLS = owned('pod')
    .flatMap(({ spec }) => readProcess(objects, spec) ?? [])
    .some(usesPeerAutoTLS);
  const peer = hasAutoTLS && cluster.spec.tls?.peer === undefined ? peerFromNewCA(p) : undefined;
  const spec = {
    takeover: { mode: 'Join', ...(hasAutoTLS && { peerAutoTLS: true }) },
    ...(peer && { tls: { peer: { secretRef: { name: peer.name } } } }),
    ...(settings.version !== undefined && { version: settings.version }),
  };
  for (const { metadata } of owned('service'))
    p.warn(
      `The old Pods' DNS names in Service ${metadata.name} stop resolving. First move their clients to Service ${clientServiceName(target)}.`,
    );
  const keepsBackup = cluster.spec.backup !== undefined && settings.backup !== undefined;
  if (keepsBackup) p.warn('The snapshot goes to the destination in spec.backup, not to the one in the flags.');
  const patch = applyMergePatch(spec, { ...overrides, ...(keepsBackup && { backup: null }) });
  const access = planClientAccess(p, owned('pod'), applyMergePatch(cluster.spec, patch));
  return {
    ...found,
    target,
    mode: 'Join',
    pods: owned('pod').map(({ metadata }) => metadata.name),
    cluster: edit('cluster', cluster, { spec: { ...patch, ...access } }),
    prerequisites: peer?.manifests ?? [],
    kept: [],
    owned: [],
    helmReleases: [],
    services: [],
    retired: [],
    schedules: [],
    detached: [
      ...owned('service').map((service) => edit('service', service, { metadata: withoutOwners(service, members) })),
      // With the label, the operator would take these volumes for data that it must not abandon.
      ...owned('volume').map((volume) =>
        edit('volume', volume, { metadata: { ...withoutOwners(volume, members), labels: { [LABELS.cluster]: null } } }),
      ),
    ],
    leftovers: members.map((member) => ({ ...idOf('member', member), uid: member.metadata.uid })),
    volumes: owned('volume').map(({ metadata }) => metadata.name),
  };
};
