/** Observes the continuous backup of the EtcdCluster `demo`. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { addressURL, LABELS } from '../../../api/names.ts';
import { AGENT_PORT } from '../../../runtime/core/snapshots/snapshot-job.ts';
import type { ArchiverReport } from '../../../runtime/core/store/archive.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { getQuorum } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

export const archiverPod = async (ns: TestNamespace): Promise<Stored<Pod>> =>
  (await ns.list(allKinds.pods, `${LABELS.archiver}=demo`)).find(
    ({ metadata, status }) => metadata.deletionTimestamp === undefined && status?.podIP !== undefined,
  ) ?? notYet('no archiver is running');

export const archiverReport = async (ns: TestNamespace): Promise<ArchiverReport> => {
  const url = `${addressURL('http', (await archiverPod(ns)).status?.podIP ?? '', AGENT_PORT)}/status`;
  const response = await fetch(url, { signal: AbortSignal.timeout(5_000) }).catch((error) => notYet(String(error)));
  return (await response.json()) as ArchiverReport;
};

/** Waits until all writes so far are restorable. It asks the archiver, because the status is written only rarely. */
export const waitUntilArchived = (
  ns: TestNamespace,
  wait = { deadlineMs: 300_000 },
): Promise<NonNullable<ArchiverReport['archive']>> => {
  const now = Date.now();
  return eventually(
    'all writes are archived',
    async () => {
      const report = await archiverReport(ns);
      const { clusterID, archive } = report;
      assert.equal(clusterID, (await getQuorum(ns, 'demo')).status?.clusterID);
      const isArchived = archive?.needsBase === false && Date.parse(archive.archivedUntil ?? '') > now;
      return isArchived ? archive : notYet(JSON.stringify(report));
    },
    wait,
  );
};
