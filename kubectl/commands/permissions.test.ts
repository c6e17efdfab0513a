/** A read that is forbidden must be reported with the missing permission, and never as an empty result. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { resources } from '../../runtime/ports/kube.ts';
import { CLUSTER, createHarness, type Harness } from '../../test/simulated/support/harness.ts';
import { explain } from './explain/command.ts';
import { manifests } from './manifests/command.ts';
import { recover } from './recover/command.ts';
import { snapshotTakeCommand } from './snapshot/command.ts';
import { status } from './status/command.ts';
import { forbidding, runAs } from './user.fixture.ts';

let harness: Harness;

before(async () => {
  harness = createHarness();
  harness.apply({ replicas: 1 });
  await harness.settled();
});
after(() => harness.close());

describe('a missing permission', () => {
  it('is not mistaken by recover for a cluster that has quorum', async () => {
    await assert.rejects(
      runAs(forbidding(harness, 'get etcdquorums'), recover, { name: CLUSTER }),
      /Cannot determine whether demo has lost quorum: you lack permission to get etcdquorums/,
    );
  });

  it('is named by manifests', async () => {
    await assert.rejects(
      runAs(forbidding(harness, 'list pods'), manifests, { name: CLUSTER }),
      /cannot be read: you lack permission to list pods/,
    );
  });

  it('is not mistaken for a cluster without spec.backup', async () => {
    await assert.rejects(
      runAs(forbidding(harness, 'get etcdclusters'), snapshotTakeCommand, { name: CLUSTER }),
      /Cannot read spec.backup of demo: you lack permission to get etcdclusters/,
    );
  });

  it('is not mistaken for a cluster that does not exist, nor hides that it does not', async () => {
    await assert.rejects(
      runAs(forbidding(harness, 'get etcdclusters'), status, { name: 'other' }),
      /Cluster other cannot be read: you lack permission to get etcdclusters/,
    );
    await assert.rejects(
      runAs(forbidding(harness, 'list etcdclusters'), status, { name: 'other' }),
      /has no EtcdCluster other\. To see all namespaces/,
    );
  });

  it('is named to a tenant who looks for a deleted cluster, together with the way back', async () => {
    harness.remove(resources.etcdclusters, CLUSTER);
    await harness.until(({ quorum, members }) => quorum === undefined && members.length === 0, 'it is deleted');
    await assert.rejects(runAs(harness, explain, { name: CLUSTER }), /was deleted\. Its volumes are retained until/);
    const tenant = forbidding(harness, 'list persistentvolumeclaims');
    await assert.rejects(
      runAs(tenant, explain, { name: CLUSTER }),
      /you lack permission to list persistentvolumeclaims in namespace team-a\. .*apply the same EtcdCluster again/,
    );
    const { code, output } = await runAs(tenant, status, {});
    assert.equal(code, 0);
    assert.match(output, /Not shown +deleted clusters .*: you lack permission to list persistentvolumeclaims/);
  });
});
