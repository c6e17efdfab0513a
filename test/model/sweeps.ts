/** The model checker's sweeps. Each is small enough that all or nearly all of its states can be explored. */
import type { Budget, Sweep } from './explorer.ts';

const steadyStatePrelude = (replicas: number, how = ''): readonly string[] => [
  `claim replicas=${replicas}${how}`,
  'run',
];

const MOVE = 'claim class=fast replaceVolumes';

const DATA_FAULTS = ['restart %', 'wipe % ended', 'delete pod %', 'delete volume %'] as const;
const NODE_FAULTS = ['lose %', 'cut %', 'lag %', 'fail %'] as const;
const RECORD_FAULTS = ['delete quorum', 'delete member %', 'foreign % ended'] as const;

const sweep = (
  name: string,
  prelude: readonly string[],
  budget: Budget,
  { faults = [], edits = [] }: { readonly faults?: readonly string[]; readonly edits?: readonly string[] } = {},
): Sweep => ({ name, prelude, budget, faults, edits });

/** Ordered smallest first. Under a time limit, each sweep gets a share of the time. */
export const sweeps: readonly Sweep[] = [
  sweep(
    'bootstrap of 1',
    ['claim replicas=1'],
    { deaths: 1, faults: 1, jumps: 1 },
    { faults: [...DATA_FAULTS, 'delete quorum', 'delete member %'] },
  ),
  sweep('bootstrap of 3', ['claim replicas=3'], { deaths: 1, faults: 1 }, { faults: DATA_FAULTS }),
  sweep(
    'bootstrap that is resized, with stale reads',
    ['claim replicas=2'],
    { edits: 1, late: 1, deaths: 1 },
    { edits: ['claim replicas=1', 'claim replicas=3'] },
  ),
  sweep(
    'bootstrap in memory',
    ['claim replicas=3 memory'],
    { deaths: 1, faults: 1 },
    { faults: ['restart %', 'delete pod %', 'fail %'] },
  ),
  sweep(
    '1 to 2, with crashes',
    steadyStatePrelude(1),
    { edits: 1, deaths: 1, faults: 1 },
    { edits: ['claim replicas=2'], faults: [...DATA_FAULTS, ...NODE_FAULTS] },
  ),
  sweep(
    '1 to 2 and back, with stale reads',
    steadyStatePrelude(1),
    { edits: 2, late: 1 },
    { edits: ['claim replicas=2', 'claim replicas=1'] },
  ),
  sweep(
    '3 to 2 to 1, with crashes',
    steadyStatePrelude(3),
    { edits: 2, deaths: 1 },
    { edits: ['claim replicas=2', 'claim replicas=1'] },
  ),
  sweep(
    '3 to 5',
    steadyStatePrelude(3),
    { edits: 1, faults: 1 },
    { edits: ['claim replicas=5'], faults: ['restart %', 'lose %', 'cut %'] },
  ),
  sweep(
    '5 to 3',
    steadyStatePrelude(5),
    { edits: 1, faults: 1 },
    { edits: ['claim replicas=3'], faults: ['restart %', 'lose %'] },
  ),
  sweep('3 with data faults', steadyStatePrelude(3), { faults: 2, deaths: 1 }, { faults: DATA_FAULTS }),
  sweep('3 with node faults', steadyStatePrelude(3), { faults: 2, jumps: 1 }, { faults: NODE_FAULTS }),
  sweep('3 with record faults', steadyStatePrelude(3), { faults: 2, deaths: 1 }, { faults: RECORD_FAULTS }),
  sweep(
    '3 in memory',
    steadyStatePrelude(3, ' memory'),
    { faults: 1, deaths: 1, edits: 1 },
    { faults: ['restart %', 'delete pod %', 'lose %', 'cut %'], edits: ['claim replicas=2'] },
  ),
  sweep(
    '3 paused and resumed',
    steadyStatePrelude(3),
    { edits: 2, deaths: 1, faults: 1 },
    { edits: ['claim replicas=0', 'claim replicas=3', 'claim replicas=1'], faults: ['delete volume %', 'restart %'] },
  ),
  sweep(
    '3 rolled and upgraded',
    steadyStatePrelude(3, ' version=3.5.35'),
    { edits: 2, faults: 1, deaths: 1 },
    { edits: ['claim version=3.6.16', 'claim template=2', 'claim version=3.5.35'], faults: ['restart %', 'cut %'] },
  ),
  sweep(
    '3 with settings that cannot start',
    steadyStatePrelude(3),
    { edits: 2, faults: 1, deaths: 1 },
    {
      edits: ['claim template=crashing', 'claim template=2', 'claim replicas=4', 'claim replicas=0'],
      faults: ['restart %', 'delete pod %', 'delete volume %', 'fail %'],
    },
  ),
  sweep(
    '3 in memory with settings that cannot start',
    [...steadyStatePrelude(3, ' memory'), 'claim template=crashing'],
    { faults: 1, deaths: 1 },
    { faults: ['restart %', 'delete pod %'] },
  ),
  sweep(
    '1 moved to another class',
    steadyStatePrelude(1),
    { edits: 2, deaths: 1, jumps: 1 },
    { edits: [MOVE, 'claim replaceVolumes=off', 'claim replicas=0', 'claim replicas=2'] },
  ),
  sweep(
    '3 moved to another class',
    [...steadyStatePrelude(3), MOVE],
    { faults: 1 },
    { faults: [...DATA_FAULTS, 'lose %', 'delete quorum', 'delete member %'] },
  ),
  sweep(
    '3 rebalanced, with stale reads',
    ['nodes open=node-1,node-2', ...steadyStatePrelude(3, ' rebalance'), 'nodes open=node-1,node-2,node-3'],
    { late: 1, edits: 1 },
    { edits: ['claim rebalance=off', 'claim replicas=2'] },
  ),
  sweep(
    '3 with stale reads',
    steadyStatePrelude(3),
    { late: 2, edits: 1, faults: 1 },
    { edits: ['claim replicas=2', 'claim template=2'], faults: ['restart %', 'delete pod %'] },
  ),
];

/** Builds the sweep described by the command-line options. */
export const buildCustomSweep = (size: number, budget: Budget): Sweep =>
  sweep(`${size} members`, steadyStatePrelude(size), budget, {
    faults: [...DATA_FAULTS, ...NODE_FAULTS, ...RECORD_FAULTS],
    edits: [
      ...[0, 1, 2, 3, 5].filter((n) => n !== size).map((n) => `claim replicas=${n}`),
      'claim version=3.6.17',
      'claim template=2',
    ],
  });
