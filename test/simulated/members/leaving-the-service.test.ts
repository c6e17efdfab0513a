/** A member that is stopped on purpose leaves the client Service first, so that its clients reconnect to another one. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LABELS, ROLE_DIVERTED, ROLE_VOTER } from '../../../api/names.ts';
import { PROPAGATION_MS } from '../../../runtime/core/updates/stopping.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

const roles = ({ pods }: Harness) => pods.map(({ metadata }) => metadata.labels?.[LABELS.role]);
const uids = ({ pods }: Harness) => pods.map(({ metadata }) => metadata.uid);
const untilDiverted = (harness: Harness) =>
  harness.until((now) => roles(now).includes(ROLE_DIVERTED), 'a member is diverted');

/** For each call that stops a member, how long a member has been out of the Service. */
const recordStops = (harness: Harness): number[] => {
  const stops: number[] = [];
  let since = Number.NaN;
  harness.intercept(({ what, patch }, proceed) => {
    if (JSON.stringify(patch ?? {}).includes(`"${ROLE_DIVERTED}"`)) since = harness.clock.now();
    const isRestart = what.startsWith('delete pods') && harness.quorum?.status?.phase === 'Updating';
    if (isRestart || what.startsWith('memberRemove')) {
      stops.push(harness.clock.now() - since);
      since = Number.NaN;
    }
    return proceed();
  });
  return stops;
};

const NEW_OPTIONS = { options: { snapshotCount: 20_000 } };

describe('a member leaves the client Service', () => {
  for (const [when, replicas, edit, count] of [
    ['before it restarts', 3, NEW_OPTIONS, 3],
    ['before it is removed', 5, { replicas: 3 }, 2],
  ] as const) {
    it(
      when,
      withCluster({ replicas }, async (harness) => {
        const stops = recordStops(harness);
        harness.edit(edit);
        await harness.settled();
        assert.deepEqual(stops, Array(count).fill(PROPAGATION_MS));
        assert.deepEqual(roles(harness), Array(3).fill(ROLE_VOTER));
      }),
    );
  }

  it(
    'without a status write, which would cost circuit-breaker budget',
    withCluster({}, async (harness) => {
      const writesWhileDiverted: string[] = [];
      harness.intercept(({ what, writes }, proceed) => {
        const isWaiting = harness.pods.some(
          ({ metadata }) => metadata.labels?.[LABELS.role] === ROLE_DIVERTED && !metadata.deletionTimestamp,
        );
        if (isWaiting && writes && what.includes('/status')) writesWhileDiverted.push(what);
        return proceed();
      });
      harness.edit(NEW_OPTIONS);
      await harness.settled();
      assert.deepEqual(writesWhileDiverted, []);
    }),
  );

  it(
    'unless it is the only one',
    withCluster({ replicas: 1 }, async (harness) => {
      const stops = recordStops(harness);
      harness.edit(NEW_OPTIONS);
      await harness.settled();
      assert.deepEqual(stops, [Number.NaN]);
    }),
  );

  for (const [what, change] of Object.entries({
    'the cluster is suspended': (harness: Harness) => harness.edit({ suspend: true }),
    'the edit is reverted': (harness: Harness) => harness.edit({ options: null }),
    'another member fails': (harness: Harness) => harness.kubelet.kill(harness.podOf(harness.leader()).metadata.name),
  })) {
    it(
      `and returns at once if ${what} meanwhile`,
      withCluster({}, async (harness) => {
        const before = uids(harness);
        harness.edit(NEW_OPTIONS);
        await untilDiverted(harness);
        change(harness);
        await harness.advance(100);
        assert.deepEqual(uids(harness), before);
        assert.equal(harness.steps.get('DivertClients'), 1);
      }),
    );
  }
});
