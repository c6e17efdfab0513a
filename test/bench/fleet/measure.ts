/** Measures one fleet. `fleet.ts` runs this file in the fleet's network and mount namespaces. */
import { openFleet } from './context.ts';
import { measurementsPath, requirePrivateNamespaces, type Task } from './layout.ts';
import { measureSettledFleet } from './settled-fleet.ts';
import { measureStuckFleet } from './stuck-fleet.ts';
import { countCompositions, recordMeasurements, waitUntilCalm } from './usage.ts';

requirePrivateNamespaces();
const { kind, directory, size, sources }: Task = JSON.parse(process.argv[2] ?? '');
recordMeasurements(measurementsPath(directory));
const fleet = await openFleet(directory, sources);
// The runtime could lose its Lease if it started while Crossplane composes every cluster again.
if (fleet.hasSwitched) {
  const existing = fleet.clusters.list().length;
  await fleet.waitFor('compositions', existing, countCompositions);
  await waitUntilCalm(fleet, existing);
}
await (kind === 'stuck' ? measureStuckFleet : measureSettledFleet)(fleet, size);
// Open watches would keep the process running.
process.exit(0);
