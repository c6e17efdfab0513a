/** The random seed and the number of rounds for tests with random kills. `npm run soak -- kills` sets both. */
import { randomFrom } from '../../tools/random.ts';

const seed = Number(process.env.ETCD_OPERATOR_KILL_SEED ?? Date.now() % 1e6);
export const random = randomFrom(seed);
export const rounds = Number(process.env.ETCD_OPERATOR_KILL_ROUNDS ?? 1);
