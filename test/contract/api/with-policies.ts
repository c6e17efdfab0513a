import { runTogether } from './together.ts';

await runTogether('with policies');
