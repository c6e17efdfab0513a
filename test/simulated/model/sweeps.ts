/** The model checker's sweeps. */
import type { Step } from '../../../runtime/core/cluster/steps.ts';
import type { Budget, Sweep } from './explorer.ts';

export const steadyStatePrelude = (replicas: number, how = ''): readonly string[] => [
  `claim replicas=${replicas}${how}`,
  'run',
];

const MOVE = 'claim class=fast replaceVolumes';

const DATA_FAULTS = ['restart %', 'wipe % ended', 'delete pod %', 'delete volume %'] as const;
const NODE_FAULTS = ['lose %', 'cut %', 'lag %', 'fail %'] as const;
const RECORD_FAULTS = ['delete quorum', 'delete member %', 'foreign % ended'] as const;

/** The cluster has acknowledged writes since its snapshot. */
export const restorePrelude = (replicas: number, until?: Step['do']): readonly string[] => [
  ...steadyStatePrelude(replicas),
  'snapshot nightly',
  'turn etcd',
  'restore back from=nightly',
  ...(until === undefined ? [] : [`run until=${until}`]),
];
export const WITHDRAW = 'delete restore back';
/** More revisions than a restore adds as a margin. */
export const BURST = 'write 2000000000';
const POD_FAULTS = ['restart %', 'delete pod %', 'fail %', 'lose %'] as const;
/** Whether it completes or not, a restore must end with a healthy cluster and without manual action. */
export const SETTLES = ['Settled'] as const;

export const QUORUM_LOST = [
  ...steadyStatePrelude(3),
  'snapshot nightly',
  'turn etcd',
  ...['demo-0', 'demo-1'].flatMap((member) => [`delete volume ${member}`, `delete pod ${member}`]),
  'run',
] as const;

export const backedUpPrelude = (replicas: number): readonly string[] => steadyStatePrelude(replicas, ' backup=Restore');
export const BACKUPS_REMAIN = [
  ...backedUpPrelude(1),
  'delete claim background',
  'run',
  'claim replicas=1 backup=Restore',
] as const;
export const VOLUMES_BEHIND = [...backedUpPrelude(3), 'recreate missing=2'] as const;

export const MISSING_SECRET = 'claim tls=missing';
export const REJECTED_LABEL = 'claim label=rejected';

const throughout = true;

const sweep = (
  name: string,
  prelude: readonly string[],
  budget: Budget,
  moves: Partial<Pick<Sweep, 'faults' | 'edits' | 'outcomes' | 'throughout'>> = {},
): Sweep => ({ name, prelude, budget, faults: [], edits: [], ...moves });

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
    '3 with a Secret that is missing',
    [...steadyStatePrelude(3), MISSING_SECRET],
    { edits: 1, faults: 2, deaths: 1 },
    { edits: ['claim tls=off', 'claim replicas=4'], faults: ['delete pod %', 'delete volume %', 'fail %'] },
  ),
  sweep(
    '3 with a label that is rejected',
    [...steadyStatePrelude(3), REJECTED_LABEL],
    { edits: 1, faults: 2, deaths: 1 },
    { edits: ['claim label=blue', 'claim replicas=4'], faults: ['delete pod %', 'delete volume %', 'fail %'] },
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
    ['nodes open=node-1,node-2', ...steadyStatePrelude(3), 'nodes open=node-1,node-2,node-3'],
    { late: 1, edits: 1 },
    { edits: ['claim rebalance=off', 'claim replicas=2'] },
  ),
  sweep(
    '3 with stale reads',
    steadyStatePrelude(3),
    { late: 2, edits: 1, faults: 1 },
    { edits: ['claim replicas=2', 'claim template=2'], faults: ['restart %', 'delete pod %'] },
  ),
  sweep(
    '3 downgraded and relabelled',
    steadyStatePrelude(3),
    { edits: 2, deaths: 1 },
    { edits: ['claim version=3.5.35', 'claim version=3.6.16', 'claim label=blue'] },
  ),
  sweep(
    '1 to 3 without writes',
    [...steadyStatePrelude(1), 'quiet', 'claim replicas=3'],
    { deaths: 1, faults: 1 },
    { faults: ['restart %', 'delete pod %'] },
  ),
  sweep(
    'restore in place of 1',
    restorePrelude(1),
    { edits: 1, deaths: 1, faults: 1 },
    { edits: [WITHDRAW, BURST], faults: [...POD_FAULTS, 'seeding broken'], outcomes: SETTLES, throughout },
  ),
  sweep(
    'restore in place of 3',
    restorePrelude(3),
    { edits: 1, deaths: 1, faults: 1 },
    { edits: [WITHDRAW, BURST], faults: [...POD_FAULTS, 'lose % noticed'], outcomes: SETTLES, throughout },
  ),
  sweep(
    'restore in place with data faults',
    restorePrelude(3),
    { faults: 1 },
    { faults: ['wipe % ended', 'delete volume %'], throughout },
  ),
  sweep(
    'restore in place with record faults',
    restorePrelude(3),
    { edits: 1, faults: 1 },
    { edits: [WITHDRAW], faults: ['delete quorum', 'delete member %'], throughout },
  ),
  sweep(
    'restore in place whose record is lost after the first write',
    [...restorePrelude(3, 'CompleteRestoreInPlace'), 'pass 2', 'turn etcd'],
    { edits: 1, faults: 2 },
    { edits: [WITHDRAW], faults: ['delete quorum', 'restart demo-0', 'delete pod demo-0'], outcomes: SETTLES },
  ),
  sweep(
    'restore in place with spec edits',
    restorePrelude(3),
    { edits: 1 },
    {
      edits: ['claim replicas=0', 'claim replicas=2', 'claim template=2'],
      outcomes: ['Settled', 'Paused'],
      throughout,
    },
  ),
  sweep(
    'restore in place with stale reads',
    restorePrelude(1, 'RecordVerified'),
    { edits: 1, late: 1 },
    { edits: [WITHDRAW], outcomes: SETTLES, throughout },
  ),
  sweep(
    'restore in place that loses a node while it is prepared',
    restorePrelude(3, 'PrepareRestore'),
    { edits: 1, faults: 1 },
    { edits: [WITHDRAW], faults: ['lose % noticed'], outcomes: SETTLES },
  ),
  sweep(
    'restore in place that is withdrawn at the last moment',
    [...restorePrelude(3, 'BringUp'), 'turn', WITHDRAW],
    { deaths: 1, faults: 1, jumps: 1 },
    { faults: [...POD_FAULTS, 'lose % noticed', 'lag %', 'cut %'], outcomes: SETTLES, throughout },
  ),
  sweep(
    'restore into a new cluster',
    ['restore', 'claim replicas=2'],
    { deaths: 1, faults: 1 },
    { faults: [...POD_FAULTS, 'delete volume %', 'seeding broken', 'delete quorum', 'delete member %'], throughout },
  ),
  sweep(
    'recovery from a survivor',
    [...QUORUM_LOST, 'consent demo-2'],
    { edits: 1, deaths: 1, faults: 1 },
    { edits: ['consent off'], faults: [...POD_FAULTS, 'seeding broken'], throughout },
  ),
  sweep(
    'recovery from a snapshot',
    [...QUORUM_LOST, 'delete volume demo-2', 'delete pod demo-2', 'run', 'consent snapshot nightly'],
    { edits: 1, deaths: 1, faults: 1 },
    { edits: ['consent off'], faults: [...POD_FAULTS, 'delete volume %', 'seeding broken'], throughout },
  ),
  sweep(
    'backups of a cluster that is paused and resumed',
    [...backedUpPrelude(3), 'claim replicas=0'],
    { edits: 1, deaths: 1, faults: 1 },
    { edits: ['claim replicas=3'], faults: ['restart %'], outcomes: ['Settled', 'Paused'], throughout },
  ),
  sweep(
    'backups of a cluster that is applied again without volumes',
    BACKUPS_REMAIN,
    { edits: 1, deaths: 1, faults: 1, jumps: 1 },
    { edits: ['claim backup=Wait'], faults: ['delete quorum', 'delete pod %', 'delete volume %'], throughout },
  ),
  sweep(
    'backups that are ahead of recreated volumes',
    VOLUMES_BEHIND,
    { edits: 1, deaths: 1, faults: 1 },
    { edits: ['restore back from=archive'], faults: ['restart %', 'delete quorum'], throughout },
  ),
  sweep(
    'deleted with retained volumes',
    steadyStatePrelude(2, ' retainFor=1h'),
    { edits: 1, deaths: 1, faults: 1 },
    {
      edits: ['claim replicas=2 retainFor=1h'],
      faults: ['delete claim background', 'delete claim foreground', 'delete claim orphan', 'delete claim swept'],
    },
  ),
  sweep(
    'deleted except for its EtcdQuorum, and applied again',
    [
      ...steadyStatePrelude(1),
      ...['claim orphan', 'pod demo-0', 'volume demo-0', 'member demo-0'].map((object) => `delete ${object}`),
      'run',
      'claim replicas=1',
    ],
    { deaths: 1 },
  ),
  sweep(
    'takeover',
    ['old 3', 'claim replicas=3', 'takeover consent'],
    { deaths: 1, faults: 1 },
    { faults: ['restart %', 'delete volume %', 'old stops mydb-0'], throughout },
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
