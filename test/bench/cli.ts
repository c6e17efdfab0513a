/**
 * `npm run bench [-- bootstrap function policy breaker idle settled scale upgrade renewal snapshot archive fold keys users outages api-server]`
 * measures the operator's latency and resource usage against budgets. Results depend on the machine and its load, so
 * a missed budget is reported but does not fail the command. `pauses`, `large`, `fleet` and `stores` run
 * only if named. `ETCD_OPERATOR_BENCH_AGAINST=COMMIT` compares with that commit; see turns.ts.
 */

import { loadavg } from 'node:os';
import { benchApiServer } from './api-server.ts';
import { benchArchiver, benchFold, benchKeys, benchStores } from './archive.ts';
import { benchBreaker } from './breaker.ts';
import { benchBootstrap, benchScale } from './cluster.ts';
import { benchFleet } from './fleet/fleet.ts';
import { benchFunction } from './function.ts';
import { type Bench, onCluster } from './on-cluster.ts';
import { benchOutages } from './outages.ts';
import { benchLarge } from './pauses/large.ts';
import { benchPauses } from './pauses/pauses.ts';
import { benchPolicy } from './policy.ts';
import { printMeasurement } from './print.ts';
import { benchRenewal } from './renewal.ts';
import { benchFewIdle, benchSettled } from './settled.ts';
import { benchSnapshot } from './snapshot.ts';
import { readComparison } from './turns.ts';
import { benchUpgrade } from './upgrade.ts';
import { benchUsers } from './users.ts';

const comparison = readComparison();

const benches: Readonly<Record<string, Bench>> = {
  function: benchFunction,
  policy: benchPolicy,
  'api-server': () => benchApiServer(comparison),
  bootstrap: onCluster(benchBootstrap, comparison),
  scale: onCluster(benchScale, comparison),
  upgrade: onCluster(benchUpgrade, comparison),
  renewal: onCluster(benchRenewal, comparison),
  snapshot: benchSnapshot,
  archive: benchArchiver,
  fold: benchFold,
  keys: benchKeys,
  stores: benchStores,
  breaker: onCluster(benchBreaker, comparison),
  idle: onCluster(benchFewIdle, comparison),
  settled: onCluster(benchSettled, comparison),
  users: onCluster(benchUsers, comparison),
  outages: onCluster(benchOutages, comparison),
  pauses: onCluster(benchPauses, comparison),
  large: onCluster(benchLarge, comparison),
  fleet: () => benchFleet(comparison),
};
/** The first three take up to an hour each, and `stores` installs two emulators. */
const ONLY_IF_NAMED = ['pauses', 'large', 'fleet', 'stores'];
/** These run the sources of the working tree directly, so no other commit can take their place. */
const NOT_COMPARABLE = ['function', 'policy', 'snapshot', 'archive', 'fold', 'keys', 'stores'];

const requested = process.argv.slice(2);
const unknown = requested.filter((name) => !(name in benches));
if (unknown.length > 0) {
  console.error(`unknown benchmark ${unknown.join(', ')}; available: ${Object.keys(benches).join(', ')}`);
  process.exitCode = 1;
} else if (comparison && (requested.length === 0 || requested.some((name) => NOT_COMPARABLE.includes(name)))) {
  const comparable = Object.keys(benches).filter((name) => !NOT_COMPARABLE.includes(name));
  console.error(`to compare with ${comparison.against}, name one or more of: ${comparable.join(', ')}`);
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
