/** Runs the command of the image check with real etcd, and reads its output as the kubelet does. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { checkOutcome, versionArguments } from '../../../runtime/core/pods/image-check-pod.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { EtcdWorkbench, etcdBinary } from '../support/etcd-process.ts';

/** The kubelet keeps this much of the end of a termination message. */
const MAX_MESSAGE_BYTES = 4096;

const runCheck = async (version: string, env: Readonly<Record<string, string>> = {}) => {
  await using bench = await EtcdWorkbench.open();
  await bench.write('', 'message');
  const { status, stderr } = spawnSync(await etcdBinary(version), versionArguments(bench.path('message')), {
    env,
    timeout: 20_000,
  });
  const written = await bench.read('message');
  const message = (written.length > 0 ? written : stderr).subarray(-MAX_MESSAGE_BYTES).toString();
  return checkOutcome({ code: status ?? -1, message });
};

for (const version of memberEtcdVersions) {
  test(`etcd ${version} reports its version in the image check`, async () => {
    assert.deepEqual(await runCheck(version), { hasRun: true, version });
  });

  test(`etcd ${version} passes the image check if its image sets a conflicting variable`, async () => {
    assert.deepEqual(await runCheck(version, { ETCD_DATA_DIR: '/proc/other' }), { hasRun: true, version: undefined });
  });
}
