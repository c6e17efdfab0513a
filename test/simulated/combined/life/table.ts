/**
 * The rows of the life test's table that a cluster from the README's manifest cannot reach. They run against fakes, and
 * run-cell.ts has what must be true after every cell.
 */
import type { Event } from '../../../soak/life/table.ts';
import type { Moment } from './operations.ts';

/**
 * - `completes`: the operation finishes by itself.
 * - `asks`: it may stop for a decision, and following the advice finishes it.
 */
export type Cell =
  | { readonly outcome: 'completes' | 'asks'; readonly at: readonly Moment[] }
  | { readonly testedIn: string; readonly title: string }
  | { readonly cannotOccur: string };

const completes = (...at: readonly Moment[]): Cell => ({ outcome: 'completes', at });
const asks = (...at: readonly Moment[]): Cell => ({ outcome: 'asks', at });
const testedIn = (file: string, title: string): Cell => ({ testedIn: file, title });

const FIRST_SNAPSHOT_FAILS = testedIn('simulated/scenarios/takeover-snapshot.txt', 'The snapshot fails');

export const SIMULATED_FEATURES = {
  takeover: {
    keptIn: "etcd's member list and the confirmed ID in the spec, from which the EtcdQuorum's record is written again",
    after: {
      pause: completes(['takeover', 'secondLearner']),
      suspend: completes(['takeover', 'firstRemoval']),
      // While old members remain, the API server allows only orphaning.
      reinstall: completes(['takeover', 'secondLearner']),
      reinstallTwice: completes(['takeover', 'end']),
      namespaceLost: asks(['takeover', 'firstRemoval']),
      namespaceRestored: completes(['takeover', 'firstLearner']),
      namespaceCopied: asks(['takeover', 'firstLearner'], ['takeover', 'secondLearner']),
      detach: completes(['takeover', 'firstRemoval']),
      operatorRestart: testedIn('simulated/takeover/takeover.crashes.ts', 'takes over an existing cluster'),
      secretLost: completes(['takeover', 'firstLearner']),
      storeDown: FIRST_SNAPSHOT_FAILS,
      quota: completes(['takeover', 'secondLearner']),
    },
  },
  adoption: {
    keptIn: "the same as a takeover, and the labels on the StatefulSet's Pods",
    after: {
      pause: completes(['adoption', 'firstLabel']),
      suspend: completes(['adoption', 'firstLabel']),
      reinstall: completes(['replacement', 'end']),
      reinstallTwice: completes(['adoption', 'end']),
      namespaceLost: asks(['adoption', 'end']),
      namespaceRestored: completes(['adoption', 'end'], ['replacement', 'firstRemoval']),
      // A copy is recognized by its volumes, which adopted members do not have. docs/reference/takeovers.md states the limit.
      namespaceCopied: asks(['replacement', 'secondLearner']),
      detach: completes(['adoption', 'end']),
      operatorRestart: testedIn('simulated/takeover/adoption.crashes.ts', 'replaces all adopted members'),
      secretLost: completes(['adoption', 'end']),
      storeDown: FIRST_SNAPSHOT_FAILS,
      quota: completes(['replacement', 'firstLearner']),
    },
  },
  recovery: {
    keptIn: "the EtcdQuorum's operation until the new member serves, and from then on the notes on its volume",
    after: {
      pause: completes(['survivor', 'seeding']),
      suspend: completes(['snapshot', 'starting']),
      reinstall: asks(['survivor', 'starting']),
      reinstallTwice: completes(['snapshot', 'firstMember']),
      namespaceLost: completes(['snapshot', 'seeding']),
      namespaceRestored: asks(['survivor', 'seeding']),
      namespaceCopied: asks(['survivor', 'firstMember']),
      detach: asks(['survivor', 'starting'], ['snapshot', 'firstMember']),
      operatorRestart: testedIn(
        'simulated/quorum-loss/survivor.crashes.ts',
        'recovers from the survivor of a quorum loss',
      ),
      secretLost: completes(['survivor', 'seeding']),
      storeDown: completes(['snapshot', 'seeding']),
      quota: completes(['survivor', 'starting']),
    },
  },
  automaticGrowth: {
    keptIn: "the EtcdQuorum's status.growth, and its copy on each volume",
    after: {
      pause: completes(['growth', 'rollout']),
      suspend: completes(['growth', 'expansion']),
      reinstall: completes(['growth', 'rollout']),
      reinstallTwice: completes(['growth', 'end']),
      namespaceLost: testedIn('acceptance/updates/growth.test.ts', 'a restore finds the size again'),
      namespaceRestored: completes(['growth', 'end']),
      namespaceCopied: asks(['growth', 'end']),
      detach: completes(['growth', 'end']),
      operatorRestart: completes(['growth', 'expansion']),
      secretLost: completes(['growth', 'rollout']),
      storeDown: { cannotOccur: 'the volumes and the quota grow without reading or writing a store' },
      quota: completes(['growth', 'expansion']),
    },
  },
} as const satisfies Record<string, { readonly keptIn: string; readonly after: Readonly<Record<Event, Cell>> }>;
