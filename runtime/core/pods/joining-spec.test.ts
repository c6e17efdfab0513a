import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PodSpec } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { LABELS } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { DEFAULT_SHAPE, memberSpec, parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { classify } from '../cluster/state.ts';
import type { Surge } from '../cluster/surge.ts';
import { joiningSpec } from './joining-spec.ts';
import { mayRunOn } from './scheduling.ts';

const labels = { [LABELS.cluster]: 'demo' };
const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } };
const pod: PodSpec = {
  containers: [],
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'spot', operator: 'DoesNotExist' }] }],
      },
    },
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [term],
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
    },
  },
};
const surge: Surge = {
  purpose: 'Deletion',
  member: 'demo-1',
  standIn: 'demo-3',
  why: '',
  clusterID: 'c1',
  since: '',
  settings: '',
  avoidNodes: ['a'],
  avoidZones: ['east'],
};

const podFor = (name: string, status: EtcdQuorumStatus, joining = name, kind = 'AddMember'): PodSpec => {
  const observed = parseObserved(`formed c1\nwant 3\noperation ${kind} ${joining} inc=aaaaa`);
  assert.ok(observed.quorum);
  const s = classify({ ...observed, quorum: { ...observed.quorum, status: { ...observed.quorum.status, ...status } } });
  return joiningSpec(s, { name, spec: { ...memberSpec(DEFAULT_SHAPE), template: { metadata: { labels }, spec: pod } } })
    .template.spec;
};

const counted = ({ affinity }: PodSpec): string[] => {
  const [preferred] = affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  assert.deepEqual(affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution, [term]);
  return ['demo-0', 'demo-1', 'demo-3', 'old'].filter((name) =>
    matchesSelector(
      name === 'old' ? labels : { ...labels, [LABELS.member]: name },
      preferred?.podAffinityTerm.labelSelector ?? {},
    ),
  );
};

it('spreads a joining member only from those that stay', () => {
  assert.deepEqual(counted(podFor('demo-3', { surge })), ['demo-0', 'demo-3', 'old']);
  assert.deepEqual(counted(podFor('demo-1', { surge })), ['demo-0', 'old']);
  const takingOver = { clusterID: 'c1', since: '', size: 1, oldMembers: [{ id: 'e1', name: 'mydb-0' }] };
  assert.deepEqual(counted(podFor('demo-1', { takingOver })), ['demo-0', 'demo-1', 'demo-3']);
});

it('leaves the Pod of a restarting member alone', () => {
  assert.equal(podFor('demo-1', { surge }, 'demo-3'), pod);
});

it('lets a member that was being moved start where a recovery or restore has put its data', () => {
  for (const kind of ['RecoverQuorum', 'RestoreInPlace'])
    assert.equal(podFor('demo-1', { surge: { ...surge, purpose: 'Rebalance' } }, 'demo-1', kind), pod, kind);
});

it("excludes crowded places only when rebalancing, and keeps the user's node affinity", () => {
  const nodes = [
    { name: 'a' },
    { name: 'b', labels: { 'topology.kubernetes.io/zone': 'east' } },
    { name: 'c', labels: { spot: '' } },
    { name: 'd' },
  ];
  const allowed = (purpose: Surge['purpose']): string[] =>
    nodes
      .filter((metadata) => mayRunOn(podFor('demo-1', { surge: { ...surge, purpose } }), { metadata }))
      .map(({ name }) => name);
  assert.deepEqual(allowed('Rebalance'), ['d']);
  assert.deepEqual(allowed('Deletion'), ['a', 'b', 'd']);
});
