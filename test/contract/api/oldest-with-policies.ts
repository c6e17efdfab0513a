import { oldestKubernetes } from '../../../scripts/lib/versions.ts';
import { runTogether } from './together.ts';

await runTogether('with policies', oldestKubernetes);
