import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { canSpread, criticalDomains, locate, TOPOLOGY_KEYS } from './domains.ts';
import { placementRank } from './rank.ts';
import { betterPlaces, memberToRebalance } from './rebalance.ts';

/** The first letter of a node is its zone, and `!` marks it as unavailable. Member 0 is the leader by default. */
const cluster = (voters: string, nodes = '', spec = {}, leaderID = '0'): ClusterState =>
  ({
    leaderID,
    occupied: voters.split(' ').map((node, ordinal) => ({
      member: { name: `demo-${ordinal}`, ordinal, spec: { template: { metadata: {}, spec } } },
      memberID: `${ordinal}`,
      entry: { known: true, value: { isLearner: false } },
      pod: node === '?' ? undefined : { node, zone: node[0] },
    })),
    observed: {
      membership: { known: false },
      places: nodes.split(' ').map((node) => ({ node, zone: node[0], available: !node.endsWith('!') })),
    },
  }) as unknown as ClusterState;

const NODES = ['a1', 'a2', 'a3', 'b1', 'b2', 'c1', 'd1'];
const placements = (minLength: number) => fc.array(fc.constantFrom(...NODES), { minLength, maxLength: 9 });

describe('a scale-down by rank', () => {
  it('keeps three members on as many nodes and zones as possible', async () => {
    await fc.assert(
      fc.property(placements(4), (nodes) => {
        const before = cluster(nodes.join(' '));
        let s = before;
        while (s.occupied.length > 3) {
          const ranks = s.occupied.map((slot) => placementRank(s, slot, 3));
          s = { ...s, occupied: s.occupied.toSpliced(ranks.indexOf(Math.min(...ranks)), 1) };
        }
        for (const level of ['node', 'zone'] as const) {
          const count = ({ occupied }: ClusterState): number =>
            new Set(occupied.map((slot) => locate(slot)[level])).size;
          assert.equal(count(s), Math.min(3, count(before)));
        }
      }),
    );
  });
});

describe('rebalancing', () => {
  for (const [name, voters, nodes] of [
    ['one member', 'a1', 'a1 b1 c1'],
    ['two members', 'a1 a1', 'a1 b1 c1'],
    ['two nodes', 'a1 a1 a1', 'a1 a2'],
    ['two zones', 'a1 a2 a3', 'a1 a2 a3 b1 b2'],
    ['an unavailable free node', 'a1 a1 a2', 'a1 a2 a3!'],
    ['an unknown node', 'a1 a1 ?', 'a1 a2 a3 a4'],
    ['two of five on a node', 'a1 a1 a2 a2 a3', 'a1 a2 a3 a4 a5'],
  ] as const) {
    it(`moves nothing with ${name}`, () => assert.equal(memberToRebalance(cluster(voters, nodes)), undefined));
  }

  it('waits for the old members of a takeover to leave, but no longer', () => {
    const withOld = (oldMembers: object[]) =>
      memberToRebalance({
        ...cluster('a1 a1 a2', 'a1 a2 a3'),
        quorum: { status: { takingOver: { oldMembers } } },
      } as ClusterState);
    assert.equal(withOld([{ id: 'e1' }]), undefined);
    assert.ok(withOld([]));
  });

  it('spares the leader', () => {
    const moved = (leader: string) => memberToRebalance(cluster('a1 a1 a2', 'a1 a2 a3', {}, leader))?.slot.memberID;
    assert.deepEqual([moved('0'), moved('1')], ['1', '0']);
  });

  it('respects required anti-affinity between the members', () => {
    const terms = [{ topologyKey: TOPOLOGY_KEYS.node, labelSelector: {} }];
    const spec = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } };
    const nodes = 'a1 a2 a3 b1 c1';
    assert.equal(memberToRebalance(cluster(nodes, nodes))?.why, 'zone a holds 3 of 5 voters');
    assert.equal(memberToRebalance(cluster(nodes, nodes, spec)), undefined);
  });

  it("lets the successor of a well-placed member use that member's node", () => {
    const s = cluster('a1 a2 a3', 'a1 a2 a3');
    assert.deepEqual(betterPlaces(s, s.occupied[0] as Slot), { avoidNodes: ['a2', 'a3'], avoidZones: [] });
  });

  it('ends without an avoidable risk, whichever allowed node the scheduler picks', async () => {
    await fc.assert(
      fc.property(placements(3), fc.shuffledSubarray(NODES, { minLength: 1 }), (initial, nodes) => {
        const voters = [...initial];
        const state = (): ClusterState => cluster(voters.join(' '), nodes.join(' '));
        for (const _ of initial) {
          const slot = memberToRebalance(state())?.slot;
          if (slot === undefined) break;
          const { avoidNodes, avoidZones } = betterPlaces(state(), slot) ?? assert.fail('no restriction');
          voters[slot.member.ordinal] =
            nodes.find((node) => !avoidNodes.includes(node) && !avoidZones.includes(node.charAt(0))) ??
            assert.fail('no node');
        }
        assert.equal(memberToRebalance(state()), undefined);
        const locations = state().occupied.map(locate);
        for (const level of ['node', 'zone'] as const) {
          if (canSpread(locations, level, state().observed.places ?? []))
            assert.deepEqual(criticalDomains(locations, level), []);
        }
      }),
    );
  });
});
