import { runTogether } from './together.ts';

await runTogether('without policies');
