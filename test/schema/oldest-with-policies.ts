import { oldestKubernetes } from '../cluster/versions.ts';
import { runTogether } from './together.ts';

await runTogether('with policies', oldestKubernetes);
