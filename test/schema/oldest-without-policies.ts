import { oldestKubernetes } from '../cluster/versions.ts';
import { runTogether } from './together.ts';

await runTogether('without policies', oldestKubernetes);
