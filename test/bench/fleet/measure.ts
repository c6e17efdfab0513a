/** Measures one fleet. `fleet.ts` runs this file in the fleet's network and mount namespaces. */
import { openFleet } from './context.ts';
import { requirePrivateNamespaces } from './layout.ts';
import { measureSettledFleet } from './settled-fleet.ts';
import { measureStuckFleet } from './stuck-fleet.ts';

requirePrivateNamespaces();
const [kind, directory = ''] = process.argv.slice(2);
const fleet = await openFleet(directory);
await (kind === 'stuck' ? measureStuckFleet(fleet) : measureSettledFleet(fleet));
// Open watches would keep the process running.
process.exit(0);
