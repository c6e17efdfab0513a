/** Observes the cluster after the last fault. Nothing here helps the operator to repair it. */

import assert from 'node:assert/strict';
import { ANNOTATIONS } from '../../../api/names.ts';
import { createSessionClient, openSession } from '../../../runtime/adapters/etcd/member-client.ts';
import { createIdlePolicy } from '../../../runtime/adapters/etcd/shared-channel.ts';
import { waitUntilArchived } from '../../e2e/support/archive.ts';
import { getQuorum, membersOf, ready, volumesOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet, throughout } from '../../e2e/support/eventually.ts';
import { reachable } from '../../e2e/support/identity.ts';
import { allKinds } from '../../e2e/support/namespace.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';
import { endpointAt, readAll } from './connection.ts';
import type { MemberData, SnapshotRecord } from './records.ts';
import { runsEtcd, type Sampler } from './sampler.ts';
import { CLUSTER, type Subject } from './subject.ts';

/** The kubelet may delay the restart of a container by five minutes, and the pending changes come after that. */
const FINAL_WAIT = { deadlineMs: 900_000, everyMs: 1_000 };
/** The status lags behind a fault, so one good observation is not enough. */
export const STABLE_MS = 5_000;

const assertWhole = async ({ ns, clusterId }: Subject, sampler: Sampler): Promise<void> => {
  const { spec } = await ready(ns, CLUSTER, { deadlineMs: 0 });
  const { status } = await getQuorum(ns, CLUSTER);
  assert.equal(status?.clusterID, clusterId, 'the cluster ID has changed');
  assert.equal(status?.operation, undefined, 'an operation is in progress');
  const { voters, members } = sampler.latest() ?? notYet('there is no sample');
  assert.equal(voters.length, spec.replicas, `the voters are ${voters}`);
  const serving = members.flatMap(({ pod, etcd }) => (etcd?.leader === undefined ? [] : pod)).sort();
  assert.deepEqual(serving, voters, `the voters are ${voters}, but ${serving} have a leader`);
  const volumes = await volumesOf(ns, CLUSTER);
  const pods = (await ns.list(allKinds.pods)).filter(runsEtcd);
  for (const objects of [volumes, pods, await membersOf(ns, CLUSTER)]) {
    const names = objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`).join(', ');
    assert.equal(objects.length, spec.replicas, `expected ${spec.replicas} of ${names}`);
    assert.ok(
      objects.every(({ metadata }) => metadata.deletionTimestamp === undefined),
      `one of ${names} is terminating`,
    );
  }
  const wanted = spec.storage?.storageClassName;
  assert.ok(
    wanted === undefined || volumes.every((volume) => volume.spec?.storageClassName === wanted),
    'a volume has not moved',
  );
};

export const waitUntilWhole = (subject: Subject, sampler: Sampler): Promise<void> =>
  eventually(
    'the cluster is whole',
    () => throughout(STABLE_MS, () => assertWhole(subject, sampler), 1_000),
    FINAL_WAIT,
  );

export const readMemberData = ({ ns, tls }: Subject): Promise<MemberData[]> =>
  eventually('the data of every member is read', async () => {
    const compactions = new Set<bigint>();
    const data = await Promise.all(
      reachable((await ns.list(allKinds.pods)).filter(runsEtcd)).map(async ({ name, ip }) => {
        const session = openSession(endpointAt(ip, tls), { idle: createIdlePolicy(0) });
        const { revision, keys } = await readAll(session);
        const { hash, compactRevision } = await createSessionClient(session).hashKv(BigInt(revision));
        compactions.add(compactRevision);
        return { pod: name, revision, hash, keys };
      }),
    );
    return compactions.size === 1 ? data : notYet('the hashes cover different revisions');
  });

const PROOF_REQUEST = 'chaos';
const CONCURRENT_PROOFS = 2;

/** Takes a last snapshot, and runs a restore test on each completed one, which also compares it with the archive. */
export const testSnapshots = async ({ ns, destination }: Subject): Promise<SnapshotRecord[]> => {
  await waitUntilArchived(ns);
  await takeSnapshot(ns, 'final', destination);
  return eventually(
    'every snapshot has failed or been tested',
    async () => {
      const snapshots = await ns.list(allKinds.etcdsnapshots);
      const open = snapshots.filter(
        ({ status }) => status?.phase !== 'Failed' && status?.proof?.request !== PROOF_REQUEST,
      );
      for (const { metadata } of open
        .filter(({ status }) => status?.phase === 'Complete')
        .slice(0, CONCURRENT_PROOFS)) {
        if (metadata.annotations?.[ANNOTATIONS.prove] === PROOF_REQUEST) continue;
        await ns.kubectl([
          'annotate',
          '--overwrite',
          'etcdsnapshot',
          metadata.name,
          `${ANNOTATIONS.prove}=${PROOF_REQUEST}`,
        ]);
      }
      if (open.length > 0)
        notYet(open.map(({ metadata, status }) => `${metadata.name} is ${status?.phase}`).join(', '));
      return snapshots.map(({ metadata, status }) => ({ name: metadata.name, ...status }));
    },
    FINAL_WAIT,
  );
};
