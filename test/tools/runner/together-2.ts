import { runTogether } from './together.ts';

await runTogether(1, 2);
