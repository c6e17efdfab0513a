/** fast-check with a fixed seed, so that tests are deterministic. `npm run soak -- properties` tries other seeds. */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.PROPERTY_SEED ?? 1) });

export { fc };
