/** Installs the operator for the benchmarks that need a Kubernetes cluster. */
import assert from 'node:assert/strict';
import {
  freshCluster,
  installChart,
  onlyLocal,
  publishEarlierRelease,
  publishThisCommit,
  runningImages,
  timeout,
} from '../acceptance/support/releases.ts';
import { etcdCluster, ready } from '../e2e/support/etcd-cluster.ts';
import { allKinds, TEST_NAMESPACE_LABEL, type TestNamespace } from '../e2e/support/namespace.ts';
import { connect } from '../tools/cluster/cluster.ts';
import { installOperator } from '../tools/cluster/install.ts';
import { down } from '../tools/cluster/lifecycle.ts';
import { inPlace } from './cluster.ts';
import type { Measurement } from './function.ts';
import { printMeasurement } from './print.ts';
import { type Comparison, compareInTurns } from './turns.ts';

export type Bench = () => Promise<readonly Measurement[]>;

/** Helm also removes what only the other commit installs, such as an admission policy. */
const switchTo = async (ns: TestNamespace, commit: string | undefined): Promise<void> => {
  // The clusters of the previous turn would still use the machine.
  const previous = [allKinds.namespaces.plural, `--selector=${TEST_NAMESPACE_LABEL}`];
  await ns.cluster.kubectl(['delete', ...previous, '--timeout=10m'], { timeoutMs: 610_000 });
  await installChart(ns.cluster, await (commit === undefined ? publishThisCommit() : publishEarlierRelease(commit)));
  console.log((await runningImages(ns))[0]);
  // The charts of earlier commits do not wait until the API server admits the new kinds.
  await inPlace(async (place) => {
    await place.apply(etcdCluster('warm-up'));
    await ready(place, 'warm-up', timeout);
  });
};

const compare = async (bench: Bench, comparison: Comparison): Promise<readonly Measurement[]> => {
  assert.equal(onlyLocal.skip, false, 'two commits can be compared only on the local cluster');
  const ns = await freshCluster('cert-manager', 's3');
  try {
    return await compareInTurns(comparison, async (commit) => {
      await switchTo(ns, commit);
      const measurements = await bench();
      for (const measurement of measurements) printMeasurement(measurement);
      return measurements;
    });
  } finally {
    // A kubelet that has pulled an image refuses to use it under another name without a pull, so the tests could not
    // load theirs.
    await down();
  }
};

export const onCluster =
  (bench: Bench, comparison: Comparison | undefined): Bench =>
  async () => {
    if (comparison !== undefined) return compare(bench, comparison);
    // If this variable is set, the user already runs a controller for the namespaces with this prefix.
    if (process.env.ETCD_OPERATOR_E2E_PREFIX === undefined) await installOperator(await connect());
    return bench();
  };
