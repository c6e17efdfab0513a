import { runTogether } from './together.ts';

await runTogether(0, 2);
