/** Follows the runbooks on each kind of cluster while a client writes, and prints what their commands show. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { searchPodName } from '../../../api/names.ts';
import { applyMergePatch } from '../../../kubectl/util/merge-patch.ts';
import { type Bucket, ensureBucket } from '../../e2e/support/bucket.ts';
import { SLOW } from '../../e2e/support/disaster.ts';
import { createDocsRunner } from '../../e2e/support/docs-runner.ts';
import { edit, etcdCluster, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, connected, inNamespace, withDiagnostics } from '../../e2e/support/namespace.ts';
import { keySecret } from '../../e2e/support/secured-cluster.ts';
import { ALL, KINDS, type Kind, README_BACKUP } from '../../simulated/kubectl/advice/clusters.ts';
import { object } from '../migration/sources.ts';
import { NOT_FOLLOWED, readCommands } from './runbooks/commands.ts';
import { INCIDENTS, QUOTA_BYTES } from './runbooks/incidents.ts';
import { openSession, readClientSettings, type Session, whileWriting } from './runbooks/session.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the local cluster';
const commands = await readCommands();

/** Every kind gets what the runbooks need: the README's backups with encryption, and a quota that is soon reached. */
const specOf = (kind: Kind, bucket: Bucket): Partial<EtcdClusterSpec> => {
  const destination = { s3: bucket.location, encryption: { keySecretRef: { name: 'backup-keys' } } };
  const additions = { options: { quotaBackendBytes: QUOTA_BYTES } };
  return { ...applyMergePatch(KINDS[kind], additions), backup: { ...README_BACKUP, destination } };
};

/** The cluster starts only once it has its names and a node. */
const createWithObstacles = async ({ ns, follow, until }: Session, spec: Partial<EtcdClusterSpec>): Promise<void> => {
  await ns.apply(object('v1', 'Service', 'demo-client', { spec: { ports: [{ name: 'client', port: 2379 }] } }));
  await ns.apply(etcdCluster('demo', { ...spec, nodeSelector: { disk: 'none' } }));
  await until('Accepted', { reason: 'NameTaken' });
  assert.match(await follow('README', 'Find the affected cluster'), new RegExp(`${ns.namespace} +demo`));
  await follow('change-stuck', 'A name is taken', { OBJECT: 'service/demo-client', KEY: 'client-service' });

  // The first Pod of such a cluster is the one that looks for earlier backups.
  const POD = searchPodName('demo', false);
  await eventually('there is a Pod', async () => assert.ok(await ns.get(allKinds.pods, POD)), SLOW);
  await eventually('the cause is known', async () =>
    assert.match(await follow('change-stuck', 'Diagnosis'), /or nodeSelector/),
  );
  assert.match(await follow('pod-not-running', 'Diagnosis', { POD }), /FailedScheduling/);
  await edit(ns, 'demo', { nodeSelector: null });
  await ready(ns, 'demo', SLOW);
  assert.match(await follow('node-failure', 'The member is unschedulable'), /^demo-0-/m);
};

const testKind = (kind: Kind) =>
  inNamespace('runbooks', async (ns, t) => {
    await using reader = await createDocsRunner(ns);
    const followed = new Set<string>();
    const bucket = await ensureBucket(cluster, 'e2e-runbooks');
    const spec = specOf(kind, bucket);
    const members = spec.replicas ?? 3;
    await ns.apply(bucket.secret('s3'), keySecret('backup-keys'));
    await createWithObstacles(openSession(ns, t, reader, followed), spec);
    const settings = await readClientSettings(ns);

    for (const { name, impact, needsSurvivor, handle } of INCIDENTS) {
      if (needsSurvivor && members === 1) continue;
      await t.test(name, async (own) => {
        const session = openSession(ns, own, reader, followed);
        const work = () => withDiagnostics(ns, handle(session, { members, bucket, settings }));
        own.diagnostic(await whileWriting(session, settings, impact[members === 1 ? 1 : 0], work));
      });
    }

    const isExcepted = (command: string): boolean =>
      NOT_FOLLOWED.some(({ commands, on = kind }) => on === kind && commands.test(command));
    assert.deepEqual(
      [...followed].filter((command) => !commands.has(command)),
      [],
      'these commands are in no runbook',
    );
    assert.deepEqual(
      [...commands].filter((command) => followed.has(command) === isExcepted(command)),
      [],
      'each command is either followed or listed in NOT_FOLLOWED',
    );
  });

describe('the runbooks', { skip }, () => {
  for (const kind of ALL) test(`on ${kind}`, testKind(kind));
});
