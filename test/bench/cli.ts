/**
 * `npm run bench [-- bootstrap function policy breaker settled scale upgrade renewal snapshot archive fold keys users]`
 * measures the operator's latency and resource usage against budgets. Results depend on the machine and its load, so
 * a missed budget is reported but does not fail the command. `pauses`, `large`, `fleet`, `resize` and `stores` run
 * only if named.
 */

import { loadavg } from 'node:os';
import { connect } from '../cluster/cluster.ts';
import { installOperator } from '../cluster/install.ts';
import { benchArchiver, benchFold, benchKeys, benchStores } from './archive.ts';
import { benchBreaker } from './breaker.ts';
import { benchBootstrap, benchScale } from './cluster.ts';
import { benchFleet } from './fleet/fleet.ts';
import { benchFunction, type Measurement } from './function.ts';
import { benchLarge } from './pauses/large.ts';
import { benchPauses } from './pauses/pauses.ts';
import { benchPolicy } from './policy.ts';
import { printMeasurement } from './print.ts';
import { benchRenewal } from './renewal.ts';
import { benchResize } from './resize.ts';
import { benchSettled } from './settled.ts';
import { benchSnapshot } from './snapshot.ts';
import { benchUpgrade } from './upgrade.ts';
import { benchUsers } from './users.ts';

const onCluster =
  (bench: () => Promise<Measurement[]>): (() => Promise<Measurement[]>) =>
  async () => {
    // If this variable is set, the user already runs a controller for the namespaces with this prefix.
    if (process.env.ETCD_OPERATOR_E2E_PREFIX === undefined) await installOperator(await connect());
    return bench();
  };

const benches: Readonly<Record<string, () => Promise<Measurement[]>>> = {
  function: benchFunction,
  policy: benchPolicy,
  bootstrap: onCluster(benchBootstrap),
  scale: onCluster(benchScale),
  upgrade: onCluster(benchUpgrade),
  renewal: onCluster(benchRenewal),
  snapshot: benchSnapshot,
  archive: benchArchiver,
  fold: benchFold,
  keys: benchKeys,
  stores: benchStores,
  breaker: onCluster(benchBreaker),
  settled: onCluster(benchSettled),
  users: onCluster(benchUsers),
  pauses: onCluster(benchPauses),
  large: onCluster(benchLarge),
  fleet: benchFleet,
  resize: benchResize,
};
/** The first three take up to an hour each, `resize` replaces the local cluster, and `stores` installs two emulators. */
const ONLY_IF_NAMED = ['pauses', 'large', 'fleet', 'resize', 'stores'];

const requested = process.argv.slice(2);
const unknown = requested.filter((name) => !(name in benches));
if (unknown.length > 0) {
  console.error(`unknown benchmark ${unknown.join(', ')}; available: ${Object.keys(benches).join(', ')}`);
  process.exitCode = 1;
} else {
  for (const [name, bench] of Object.entries(benches)) {
    if (requested.length > 0 ? !requested.includes(name) : ONLY_IF_NAMED.includes(name)) continue;
    console.log(`\n== ${name} (load average at start: ${(loadavg()[0] ?? 0).toFixed(1)})`);
    for (const measurement of await bench()) printMeasurement(measurement);
  }
  // Open watches and connections would keep the process running.
  process.exit(0);
}
