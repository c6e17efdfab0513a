/** Writes the folder of every program below build/. The Dockerfile uses it, and brings its own Node.js. */
import { bundle, programs } from './bundle.ts';

for (const program of Object.values(programs)) console.log(await bundle(program));
