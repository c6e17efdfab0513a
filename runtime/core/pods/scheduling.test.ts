import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Node, PodSpec } from 'kubernetes-types/core/v1.js';
import { placementConflict, seedAffinity } from './scheduling.ts';

const ZONE = 'topology.kubernetes.io/zone';
const node = (
  name: string,
  labels: Record<string, string>,
  taints: NonNullable<Node['spec']>['taints'] = [],
): Node => ({
  metadata: { name, labels },
  spec: { taints },
});
const pod = (spec: Partial<PodSpec>): PodSpec => ({ containers: [], ...spec });
const requiring = (...nodeSelectorTerms: object[]) => ({
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
});
const term = (key: string, operator: string, ...values: string[]) => ({
  matchExpressions: [{ key, operator, values }],
});

describe('a Pod with a local volume', () => {
  const conflict = (spec: Partial<PodSpec>, taints?: Parameters<typeof node>[2]) =>
    placementConflict(pod(spec), { nodes: [node('n1', { [ZONE]: 'a', cores: '8' }, taints)], isZonal: false });

  it('fits if any one term of its node affinity matches', () => {
    for (const fitting of [
      term(ZONE, 'In', 'a', 'b'),
      term('disk', 'NotIn', 'hdd'),
      term('cores', 'Exists'),
      term('disk', 'DoesNotExist'),
      term('cores', 'Gt', '4'),
      term('cores', 'Lt', '16'),
      { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] },
    ]) {
      assert.equal(conflict(requiring(term(ZONE, 'In', 'b'), fitting)), undefined, JSON.stringify(fitting));
    }
  });

  it('conflicts with a node that its selector or affinity excludes', () => {
    assert.match(conflict({ nodeSelector: { disk: 'ssd' } }) ?? '', /node n1, which the nodeSelector/);
    for (const other of [term(ZONE, 'NotIn', 'a'), term('disk', 'Exists'), term('disk', 'Gt', '1')]) {
      assert.match(conflict(requiring(other)) ?? '', /node affinity/, JSON.stringify(other));
    }
  });

  it('must tolerate the taints that keep Pods off its node, except those of a cordon or a node condition', () => {
    const taint = { key: 'dedicated', value: 'etcd', effect: 'NoSchedule' };
    assert.match(conflict({}, [taint]) ?? '', /taint dedicated/);
    assert.match(conflict({ tolerations: [{ ...taint, value: 'other' }] }, [taint]) ?? '', /taint dedicated/);
    assert.equal(conflict({ tolerations: [taint] }, [taint]), undefined);
    assert.equal(conflict({ tolerations: [{ operator: 'Exists' }] }, [taint]), undefined);
    assert.equal(conflict({}, [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }]), undefined);
    assert.equal(conflict({}, [{ ...taint, effect: 'PreferNoSchedule' }]), undefined);
    assert.equal(conflict({}, [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }]), undefined);
  });
});

describe('a Pod with a zonal volume', () => {
  const conflict = (spec: Partial<PodSpec>, nodes = [node('n1', { [ZONE]: 'a' })]) =>
    placementConflict(pod(spec), { nodes, isZonal: true });

  it('conflicts with another zone', () => assert.match(conflict(requiring(term(ZONE, 'In', 'b'))) ?? '', /in a zone/));

  it('may require a node that an autoscaler has yet to add', () => {
    assert.equal(conflict({ nodeSelector: { pool: 'new' } }), undefined);
    assert.equal(conflict({ nodeSelector: { 'example.com/security-zone': 'new' } }), undefined);
    assert.equal(conflict(requiring(term(ZONE, 'In', 'b')), []), undefined);
  });
});

it('gives a seed Pod the required affinity to other workloads, but not that among the members', () => {
  const about = (app: string) => ({ topologyKey: ZONE, labelSelector: { matchLabels: { app } } });
  const required = (...terms: object[]) => ({ requiredDuringSchedulingIgnoredDuringExecution: terms });
  const affinityFor = (podAntiAffinity: object) =>
    seedAffinity({ metadata: { labels: { app: 'etcd' } }, spec: pod({ affinity: { podAntiAffinity } }) });
  assert.equal(affinityFor(required(about('etcd'))), undefined);
  assert.deepEqual(affinityFor(required(about('etcd'), about('batch'))), { podAntiAffinity: required(about('batch')) });
});
