/** Bundles every executable into build/. Used by the Dockerfile, which provides its own Node.js. */
import { bundle, programs } from './bundle.ts';

for (const program of Object.values(programs)) console.log(await bundle(program));
