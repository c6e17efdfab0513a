/** A recovery from the member that has survived a loss of quorum. */
import assert from 'node:assert/strict';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER } from '../support/harness.ts';
import { reported } from '../support/observe.ts';

export const crashTests: readonly CrashTest[] = [
  {
    name: 'recovers from the survivor of a quorum loss after confirmation, and keeps the old volumes until all members are serving',
    setup: async (harness) => {
      await bootstrapped(harness, {});
      const [first, second] = [harness.podOf(0), harness.podOf(1)];
      const lost = [first, second].map(({ metadata }) => metadata.name);
      const volumes = lost.map((name) => harness.get(resources.persistentvolumeclaims, name));
      // Two nodes are lost with their disks, and a user deletes their Pods and volumes.
      harness.crashFor(1_000);
      for (const name of lost) harness.remove(resources.pods, name);
      for (const volume of volumes)
        if (volume !== undefined) harness.remove(resources.persistentvolumeclaims, volume.metadata.name);
      await harness.until(reported('QuorumLost'), 'quorum loss is reported');
      await harness.advance(10_000);
    },
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID ?? '';
      assert.deepEqual(
        harness.quorum?.status?.survivors?.map(({ member }) => member),
        [`${CLUSTER}-2`],
      );
      harness.edit({ recovery: { survivor: `${CLUSTER}-2`, clusterID, acceptDataLoss: true } });
      await harness.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the cluster has a new ID');
      await harness.settled();
      await harness.until(({ volumes }) => volumes.length === 3, 'the lost volumes are gone');
    },
    verify: async (harness) => {
      await assertCanary(harness);
      const { recovered = [], clusterID } = harness.quorum?.status ?? {};
      assert.equal(recovered.length, 1);
      assert.equal(recovered[0]?.clusterID, clusterID);
      assert.ok(recovered[0]?.verifiedAt, 'the controller compared the members before it deleted the old volumes');
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
    },
  },
];
