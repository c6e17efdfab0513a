/** The problems that the runbooks describe, each with the commands that its runbook gives. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import type { EtcdMemberClient } from '../../../../runtime/ports/etcd.ts';
import { waitUntilArchived } from '../../../e2e/support/archive.ts';
import type { Bucket } from '../../../e2e/support/bucket.ts';
import { SLOW } from '../../../e2e/support/disaster.ts';
import { edit, getCluster, podOf } from '../../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import { allKinds } from '../../../e2e/support/namespace.ts';
import { endpointAt, withClient } from '../../takeover/application.ts';
import type { ClientSettings, Impact, Session } from './session.ts';

type Cluster = { readonly members: number; readonly bucket: Bucket; readonly settings: ClientSettings };

export type Incident = {
  readonly name: string;
  /** For a cluster of three members, and for a single one. */
  readonly impact: readonly [Impact, Impact];
  readonly needsSurvivor?: true;
  handle(session: Session, cluster: Cluster): Promise<void>;
};

const NONE = ['none', 'none'] as const;
const LOSS = ['writes are lost', 'writes are lost'] as const;

export const QUOTA_BYTES = 8 * 2 ** 20;

const asApplication = async (
  { ns }: Session,
  { settings: { tls, auth } }: Cluster,
  use: (client: EtcdMemberClient) => Promise<unknown>,
): Promise<void> => {
  const ip = (await podOf(ns, 'demo-0')).status?.podIP ?? '';
  await withClient({ ...endpointAt(ip, tls), ...omitUndefined({ auth }) }, use);
};

/** Small values leave so little free space in the file that the operator's defragmentation cannot help. */
const fillDatabase = async (session: Session, cluster: Cluster): Promise<void> => {
  const filling = asApplication(session, cluster, async (client) => {
    for (let key = 0; ; key += 1) await client.put(`/some/prefix/${key}`, 'x'.repeat(30_000), { deadlineMs: 30_000 });
  });
  await assert.rejects(filling, /database space exceeded/);
  await session.until('Stalled', { reason: 'SpaceExhausted' });
};

const clusterID = async ({ ns }: Session): Promise<string> =>
  (await getCluster(ns, 'demo')).status?.clusterID ?? assert.fail('the cluster has no ID');

/** Leaves only the member `demo-2`, if there is one, or none at all. Returns the ID of the lost cluster. */
const loseVolumes = async (session: Session, members: number): Promise<string> => {
  const { ns, until } = session;
  const id = await clusterID(session);
  // The README's cluster moves members that an earlier incident has left on one node.
  await eventually(
    'no member is being moved',
    async () => assert.equal((await ns.get(allKinds.etcdquorums, 'demo'))?.status?.surge?.standIn, undefined),
    SLOW,
  );
  const pods = await Promise.all(Array.from({ length: members }, (_, ordinal) => podOf(ns, `demo-${ordinal}`)));
  const names = pods.map(({ metadata }) => metadata.name);
  await ns.kubectl(['delete', 'pods,pvc', '--wait=false', ...names]);
  await until('Available', { reason: ['QuorumLost', 'AllDataLost'], pattern: /acceptDataLoss/ });
  return id;
};

const waitForRecovery = (session: Session, lost: string): Promise<void> =>
  eventually('the cluster has a new ID', async () => assert.notEqual(await clusterID(session), lost), SLOW);

/** In this order, because the later ones use the earlier ones' snapshot and quota. */
export const INCIDENTS: readonly Incident[] = [
  {
    name: 'a healthy cluster and its operator are examined',
    impact: NONE,
    handle: async ({ follow, type }) => {
      assert.match(await follow('README', 'Diagnose a cluster'), /is serving clients/);
      await type(`kubectl get etcdclusters -A
        kubectl get etcdcluster demo
        kubectl describe etcdcluster demo
        kubectl get etcdmembers
        kubectl get etcdquorum demo -o yaml
        kubectl get pvc
        kubectl get leases -n etcd-operator-system
        kubectl etcd status demo
        kubectl etcd check`);
      assert.match(await type('kubectl etcd logs demo'), /ready to serve client requests/);
      assert.match(await follow('slow-disk', 'Diagnose leader changes'), /became leader/);
      assert.match(await type('kubectl etcd ctl demo -- endpoint hashkv --cluster'), /2379, \d+/);
      assert.match(await type('kubectl etcd ctl demo -- endpoint status --cluster -w json'), /"revision"/);
      await follow('certificate-expiring', 'Diagnosis');
      await follow('change-stuck', 'A policy rollout has stopped');
      await follow('change-stuck', 'Rollouts are queued');
      assert.match(await follow('operator-down', 'The operator is not running'), /^\[pod\/etcd-operator-runtime/m);
      assert.match(await follow('operator-down', 'Crossplane is not updating clusters'), /SYNCED/);
      await follow('operator-down', 'Reconciles are failing');
      assert.match(await follow('operator-down', 'A safety check blocked a step'), /demo-report-.*tar\.gz/);
    },
  },
  {
    name: 'a suspended cluster is resumed',
    impact: NONE,
    handle: async ({ ns, type, run }) => {
      await edit(ns, 'demo', { suspend: true });
      await eventually('it is suspended', async () => assert.match(await run('kubectl etcd explain demo'), /suspend/));
      await type(`export KUBE_EDITOR="sed -i '/^  suspend: true/d'"\nkubectl edit etcdcluster demo`);
      assert.equal((await getCluster(ns, 'demo')).spec.suspend, undefined);
    },
  },
  {
    name: 'an unknown member is removed',
    impact: NONE,
    handle: async (session, cluster) => {
      const { ns, type, follow, until } = session;
      const peerURL = `http://other.${ns.namespace}.svc.cluster.local:2380`;
      await asApplication(session, cluster, (client) => client.memberAddLearner([peerURL]));
      await until('Stalled', { reason: 'MemberListUnknownMember' });
      const [, ID = ''] = /^(\w+), unstarted/m.exec(await follow('unexpected-members', 'Diagnosis')) ?? [];
      await type('kubectl etcd ctl demo --write -- member remove ID', { ID });
      await until('Stalled', { status: 'False' });
    },
  },
  {
    name: 'keys are deleted from a full database',
    impact: ['requests fail', 'requests fail'],
    handle: async (session, cluster) => {
      const { follow, until } = session;
      await fillDatabase(session, cluster);
      assert.match(await follow('database-full', 'Diagnosis', {}, 'endpoint status'), /"DBSizeInUse" : \d{7}/);
      assert.match(await follow('database-full', 'Diagnosis', {}, 'etcd space'), /\/some\//);
      await follow('database-full', 'Writes are refused', {}, ' del ');
      await until('Stalled', { status: 'False' });
    },
  },
  {
    name: 'the quota of a full database is raised',
    impact: ['requests fail', 'requests fail'],
    handle: async (session, cluster) => {
      await fillDatabase(session, cluster);
      await session.follow('database-full', 'Raise the quota');
      await session.until('Stalled', { status: 'False' });
    },
  },
  {
    name: 'the database is defragmented',
    impact: ['none', 'requests fail'],
    handle: async ({ follow }) => {
      await follow('database-full', 'Writes are refused', {}, 'compact');
      await follow('database-full', 'Defragment');
    },
  },
  {
    name: "the store's credentials are corrected",
    impact: NONE,
    handle: async ({ ns, follow, run, type, until }, { bucket }) => {
      await ns.apply(bucket.secret('s3', 'wrong'));
      await until('BackupHealthy', { reason: 'ArchiveLagging', pattern: /cannot write to the store/ });
      assert.match(await follow('archive-unhealthy', 'Diagnosis'), /ArchiveLagging/);
      assert.match(await follow('backup-unhealthy', 'Diagnosis'), /cannot write to the store/);
      await ns.apply(bucket.secret('s3'));
      assert.match(await follow('backup-unhealthy', 'Remedy'), /is complete/);
      await until('BackupHealthy', { status: 'True' });
      await run('kubectl etcd snapshot take demo nightly');
      await type('kubectl etcd snapshot prove NAME', { NAME: 'nightly' });
    },
  },
  {
    name: 'an overwritten encryption key is put back',
    impact: NONE,
    handle: async ({ ns, follow, type, until }) => {
      const key = atob((await ns.get(allKinds.secrets, 'backup-keys'))?.data?.key ?? '');
      const overwrite = JSON.stringify({ stringData: { key: randomBytes(32).toString('base64') } });
      await ns.kubectl(['patch', 'secret', 'backup-keys', '-p', overwrite]);
      await until('BackupHealthy', { reason: 'BackupKeyMissing' });
      await type('kubectl etcd restore demo', { demo: 'demo || [ $? -ne 1 ]' });
      await follow('backup-unhealthy', 'BackupKeyMissing', { 'OLD-KEY': key });
      await until('BackupHealthy', { status: 'True' });
    },
  },
  {
    name: "a namespace's keys are restored",
    impact: NONE,
    handle: async ({ ns, run, follow }) => {
      const keys = '/registry/namespaces/shop /registry/secrets/shop/token';
      await run(`for key in ${keys}; do kubectl etcd ctl demo --write -- put $key kept; done`);
      await run('kubectl etcd ctl demo --write -- del /registry/ --prefix');
      await waitUntilArchived(ns);
      const history = await follow('namespace-deleted', 'Restore the namespace', {}, 'etcd history');
      const [, revision = ''] = /--at (\d+)/.exec(history) ?? [];
      await follow('namespace-deleted', 'Restore the namespace', { 90411: `${revision} --yes` }, 'etcd restore');
      assert.equal((await run('kubectl etcd ctl demo -- get /registry/ --prefix')).match(/^kept$/gm)?.length, 2);
    },
  },
  {
    name: 'a member is moved off a slow disk',
    impact: NONE,
    handle: async ({ ns, follow }) => {
      const { metadata, spec } = await podOf(ns, 'demo-0');
      const NODE = spec?.nodeName ?? assert.fail('the Pod has no node');
      try {
        await follow('slow-disk', 'Move a member off a slow disk', { MEMBER: 'demo-0', POD: metadata.name, NODE });
      } catch (error) {
        await ns.cluster.kubectl(['uncordon', NODE]);
        throw error;
      }
      assert.notEqual((await podOf(ns, 'demo-0')).metadata.name, metadata.name);
    },
  },
  {
    name: 'a snapshot is restored',
    impact: LOSS,
    handle: async ({ type }) => {
      assert.match(await type('kubectl etcd snapshot list demo'), /nightly/);
      const printed = await type('kubectl etcd restore demo nightly', { nightly: 'nightly --yes' });
      assert.match(printed, /is serving the restored data/);
    },
  },
  {
    name: 'the plugin recovers from a quorum loss',
    impact: LOSS,
    handle: async (session, { members }) => {
      const { ns, run, follow } = session;
      const heading = 'Recover from a survivor or a snapshot';
      await run('kubectl etcd ctl demo --write -- put greeting hello');
      await waitUntilArchived(ns);
      await loseVolumes(session, Math.min(members, 2));
      assert.match(await follow('quorum-loss', 'Diagnosis'), /kubectl etcd recover demo/);
      if (members > 1) {
        const { from } = JSON.parse(await follow('quorum-loss', heading, { 'demo-2': 'demo-2 -o json' }, 'save'));
        // Without quorum, etcd accepts a certificate but no password.
        assert.equal(from, (await getCluster(ns, 'demo')).spec.tls === undefined ? 'volume' : 'etcd');
        await run('etcdutl snapshot restore demo-2.db && grep -q greeting default.etcd/member/snap/db');
      }
      assert.match(await follow('quorum-loss', heading, {}, 'recover'), /demo has quorum/);
      assert.match(await run('kubectl etcd ctl demo -- get greeting'), /hello/);
    },
  },
  {
    name: 'a patch recovers from a survivor',
    impact: LOSS,
    needsSurvivor: true,
    handle: async (session) => {
      const lost = await loseVolumes(session, 2);
      await session.type('kubectl describe etcdcluster demo');
      const values = { affbbe47a559108: lost };
      await session.follow('quorum-loss', 'Recover without the plugin', values, '"survivor":"');
      await waitForRecovery(session, lost);
    },
  },
  {
    name: 'a patch recovers from a snapshot',
    impact: LOSS,
    handle: async (session, { members }) => {
      await session.run('kubectl etcd snapshot take demo last');
      const lost = await loseVolumes(session, members);
      const values = { affbbe47a559108: lost, 'nightly-8f2k1': 'last' };
      await session.follow('quorum-loss', 'Recover without the plugin', values, '"snapshot":"');
      await waitForRecovery(session, lost);
    },
  },
];
