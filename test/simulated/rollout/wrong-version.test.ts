/** An image that runs another etcd version than its tag says, where no image check has found that out. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { IMAGE_CHECK_ROLE, LABELS } from '../../../api/names.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

/** The image with the tag suffix -other runs this version. */
const mislabelled = (version: string) => (harness: Harness) =>
  harness.kubelet.failPods(({ spec }) => (spec?.containers[0]?.image?.endsWith('-other') ? { version } : undefined));

const SPEC = { version: '3.6.16', imageTagSuffix: '-other' };

const degraded = ({ etcdCluster }: Harness) => etcdCluster?.status?.conditions?.find(({ type }) => type === 'Degraded');

const warnings = ({ events }: Harness): number => events.filter(({ reason }) => reason === 'VersionUnsupported').length;

const assertReported = async (harness: Harness): Promise<void> => {
  await harness.until(() => degraded(harness)?.status === 'True', 'the cluster is degraded');
  assert.equal(degraded(harness)?.reason, 'VersionUnsupported');
  assert.match(degraded(harness)?.message ?? '', /:v3\.6\.16-other runs etcd 3\.6\.12, but spec\.version is 3\.6\.16/);
};

for (const [what, correction] of [
  ['image', { imageTagSuffix: null }],
  ['version', { version: '3.6.12' }],
] as const) {
  it(
    `a new cluster is Degraded until its ${what} is corrected`,
    withCluster(
      SPEC,
      async (harness) => {
        await assertReported(harness);
        assert.equal(warnings(harness), 1);
        harness.edit(correction);
        await harness.settled();
        assert.equal(degraded(harness)?.status, 'False');
        await assertCanary(harness);
      },
      mislabelled('3.6.12'),
    ),
  );
}

it(
  'the change is rolled back if the Pods of the image check are refused',
  withCluster(
    { version: '3.6.16' },
    async (harness) => {
      harness.store.setAdmission(({ kind, metadata }) => {
        if (kind === 'Pod' && metadata?.labels?.[LABELS.role] === IMAGE_CHECK_ROLE)
          throw new StatusError(403, 'Forbidden', 'exceeded quota');
      });
      harness.edit(SPEC);
      await harness.until(({ quorum }) => quorum?.status?.trial?.failure !== undefined, 'the change has failed');
      const { reason, message = '' } = harness.quorum?.status?.trial?.failure ?? {};
      assert.equal(reason, 'VersionUnsupported');
      assert.match(message, /runs etcd 3\.6\.12, but spec\.version is 3\.6\.16/);
    },
    mislabelled('3.6.12'),
  ),
);

it(
  "neither a build's own suffix nor an upgrade is reported",
  withCluster(
    SPEC,
    async (harness) => {
      harness.edit({ version: '3.6.17', imageTagSuffix: null });
      await harness.settled();
      assert.equal(warnings(harness), 0);
    },
    mislabelled('3.6.16-fips'),
  ),
);
