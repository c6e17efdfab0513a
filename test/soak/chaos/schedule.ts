/** Derives the cluster's configuration and the sequence of faults and changes from a seed. */
import { randomFrom } from '../../tools/random.ts';

export const FAULTS = [
  'delete-pod',
  'force-delete-pod',
  'kill-etcd',
  'freeze-etcd',
  'slow-disk',
  'hang-disk',
  'delete-member',
  'delete-volume',
  'wipe-volume',
  'damage-volume',
  'drain',
  'stop-kubelet',
  'power-off',
  'unplug',
  'partition',
  'cut-link',
  'kill-runtime',
  'delete-runtime',
  'delete-crossplane',
  'delete-function',
  'delete-backup-pod',
  'stop-api-server',
] as const;
export const CHANGES = ['scale', 'rollout', 'snapshot', 'move-storage'] as const;

export type ActionKind = (typeof FAULTS)[number] | (typeof CHANGES)[number] | 'take-over';

export type Action = {
  readonly id: number;
  readonly kind: ActionKind;
  readonly afterMs: number;
  /** Applies to faults that have to be undone. */
  readonly durationMs: number;
  /** Selects the target among those that exist at that time. From 0 to 1. */
  readonly choice: number;
};

export type Profile = {
  readonly setup: 'plain' | 'tls' | 'adopted' | 'tls-auth';
  readonly olderEtcd: boolean;
};

/** Not random, so that consecutive seeds cover all setups. */
export const chooseProfile = (seed: number): Profile => ({
  setup: (['plain', 'tls-auth', 'adopted', 'tls'] as const)[seed % 4] ?? 'plain',
  olderEtcd: seed % 3 === 0,
});

/** Deals from a deck that is reshuffled when it is empty, so that even a short run has most kinds. */
function* deal(kinds: readonly ActionKind[], random: () => number): Generator<ActionKind, never> {
  for (;;) {
    const deck = [...kinds];
    while (deck.length > 0) yield* deck.splice(Math.floor(random() * deck.length), 1);
  }
}

/** Without pauses between bursts, the control plane would rarely be up for long enough to start a change. */
const BURST_LENGTH = 7;
const PAUSE_MS = 30_000;

/** A longer run with the same seed begins with the same actions. */
export const planActions = (seed: number, minutes: number): Action[] => {
  const stream = (
    random: () => number,
    first: ActionKind,
    kinds: readonly ActionKind[],
    gapMs: (chance: number, index: number) => number,
  ): Omit<Action, 'id'>[] => {
    const deck = deal(kinds, random);
    const actions: Omit<Action, 'id'>[] = [];
    for (let at = gapMs(random(), 0); at < minutes * 60_000; at += gapMs(random(), actions.length)) {
      const kind = actions.length === 0 ? first : deck.next().value;
      actions.push({
        kind,
        afterMs: Math.round(at),
        durationMs: Math.round(6_000 + random() * 24_000),
        choice: random(),
      });
    }
    return actions;
  };
  const firstChange = chooseProfile(seed).setup === 'adopted' ? 'take-over' : 'scale';
  return [
    // A partition comes first because it gives the control run its stale reads.
    ...stream(randomFrom(2 * seed), 'partition', FAULTS, (chance, index) =>
      index > 0 && index % BURST_LENGTH === 0 ? PAUSE_MS : 2_000 + chance * 12_000,
    ),
    ...stream(randomFrom(2 * seed + 1), firstChange, CHANGES, (chance) => 15_000 + chance * 35_000),
  ]
    .sort((a, b) => a.afterMs - b.afterMs)
    .map((action, id) => ({ id, ...action }));
};
