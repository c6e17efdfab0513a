import { oldestKubernetes } from '../../../scripts/lib/versions.ts';
import { runTogether } from './together.ts';

await runTogether('without policies', oldestKubernetes);
