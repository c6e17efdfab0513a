/** Takes, tests and restores snapshots of the EtcdCluster `demo`. */
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { eventually, notYet } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

/** Kubernetes, the store and etcd may need this long on a busy machine. */
const SLOW_WAIT = { deadlineMs: 300_000 };

export const takeSnapshot = async (
  ns: TestNamespace,
  name: string,
  destination: EtcdSnapshot['spec']['destination'],
  cluster = 'demo',
  wait = SLOW_WAIT,
): Promise<EtcdSnapshotStatus> => {
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name },
    spec: { clusterRef: { name: cluster }, destination },
  };
  await ns.apply(snapshot);
  return eventually(
    `snapshot ${name} is complete`,
    async () => {
      const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('not found');
      return status?.phase === 'Complete' ? status : notYet(JSON.stringify(status?.conditions));
    },
    wait,
  );
};

export const waitForProof = (
  ns: TestNamespace,
  name: string,
  request: string,
): Promise<NonNullable<EtcdSnapshotStatus['proof']>> =>
  eventually(
    `restore test "${request}" of ${name} has finished`,
    async () => {
      const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('snapshot not found');
      const proven = status?.conditions?.find(({ type }) => type === 'Proven');
      if (status?.proof?.request !== request) notYet(`${proven?.reason}: ${proven?.message}`);
      return status?.proof ?? notYet('no restore test is reported');
    },
    SLOW_WAIT,
  );

export const restoreOf = (name: string, clusterID: string, source: EtcdRestore['spec']['source']): EtcdRestore => ({
  apiVersion: API_VERSION,
  kind: 'EtcdRestore',
  metadata: { name },
  spec: { clusterRef: { name: 'demo' }, source, clusterID, acceptDataLoss: true },
});

export const waitForRestore = (
  ns: TestNamespace,
  name: string,
  phase: string,
  reason?: string,
): Promise<NonNullable<EtcdRestore['status']>> =>
  eventually(
    `EtcdRestore ${name} is ${phase} ${reason ?? ''}`,
    async () => {
      const { status = {} } = (await ns.get(allKinds.etcdrestores, name)) ?? notYet('not found');
      const right = status.phase === phase && (reason === undefined || status.conditions?.[0]?.reason === reason);
      return right ? status : notYet(`${status.phase}: ${JSON.stringify(status.conditions)}`);
    },
    SLOW_WAIT,
  );
