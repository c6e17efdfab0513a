/** Creates the EtcdCluster under test. */
import { randomBytes } from 'node:crypto';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshotDestination } from '../../../api/generated/etcdsnapshot.gen.ts';
import { clientServiceName } from '../../../api/names.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { edit, etcdCluster, OLDER_VERSION, ready, VERSION } from '../../e2e/support/etcd-cluster.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import { oldCluster } from '../../e2e/support/old-cluster.ts';
import {
  authSpec,
  certificatesOf,
  mutualTlsSpec,
  rootCertificate,
  rootSecret,
  securedCluster,
} from '../../e2e/support/secured-cluster.ts';
import { discoveredClusterID } from '../../e2e/support/takeover.ts';
import type { Credentials } from './connection.ts';
import type { Profile } from './schedule.ts';

export const CLUSTER = 'demo';
export const STATEFUL_SET = 'old';
const SETUP_WAIT = { deadlineMs: 300_000 };

export type Subject = {
  readonly ns: TestNamespace;
  readonly clusterId: string;
  /** The address of the client Service. */
  readonly ip: string;
  readonly tls: Credentials | undefined;
  readonly destination: EtcdSnapshotDestination;
};

export const createSubject = async (ns: TestNamespace, { setup, olderEtcd }: Profile): Promise<Subject> => {
  const version = olderEtcd ? OLDER_VERSION : VERSION;
  const bucket = await ensureBucket(ns.cluster, ns.namespace);
  const destination = { s3: bucket.location };
  const specs: Record<Profile['setup'], Partial<EtcdClusterSpec>> = {
    plain: {},
    tls: { tls: mutualTlsSpec(CLUSTER) },
    'tls-auth': { tls: mutualTlsSpec(CLUSTER), auth: authSpec },
    adopted: { takeover: { mode: 'InPlace', service: STATEFUL_SET, statefulSet: STATEFUL_SET } },
  };
  if (setup === 'adopted') await oldCluster(ns, STATEFUL_SET, version);
  await ns.apply(
    bucket.secret('s3'),
    rootSecret(randomBytes(12).toString('hex')),
    ...certificatesOf(ns, CLUSTER),
    etcdCluster(CLUSTER, {
      version,
      storage: { size: '1Gi', replaceVolumes: true },
      // With the tests' usual request, starting Pods would starve the members of CPU.
      resources: { requests: { cpu: '250m', memory: '64Mi' } },
      options: { autoCompactionRetention: '5m' },
      backup: { schedule: '0 0 1 1 *', continuous: {}, destination },
      ...specs[setup],
    }),
  );
  if (setup === 'adopted') await edit(ns, CLUSTER, { takeover: { clusterID: await discoveredClusterID(ns, CLUSTER) } });
  if (setup === 'tls-auth') await securedCluster(ns, CLUSTER, SETUP_WAIT).waitForAuth();
  const clusterId = (await ready(ns, CLUSTER, SETUP_WAIT)).status?.clusterID;
  const service = clientServiceName(CLUSTER);
  const ip = (await ns.get(allKinds.services, service))?.spec?.clusterIP;
  if (clusterId === undefined || ip === undefined) throw new Error('the cluster is ready but has no ID or no Service');
  const tls = specs[setup].tls && { ...rootCertificate(), serverName: `${service}.${ns.namespace}.svc` };
  return { ns, clusterId, ip, tls, destination };
};
