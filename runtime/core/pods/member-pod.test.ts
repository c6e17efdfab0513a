import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { DEFAULT_SHAPE, memberSpec } from '../../../test/simulated/scenarios/notation.ts';
import { controlledBy, type Incarnation, incarnationRefs, memberPod, memberVolume } from './member-pod.ts';

const spec = memberSpec(DEFAULT_SHAPE);
const of: Incarnation = {
  namespace: 'team-a',
  member: 'demo-1',
  spec: {
    ...spec,
    template: {
      metadata: {
        labels: { app: 'x', [LABELS.role]: 'voter' },
        annotations: { note: 'y', [ANNOTATIONS.verifiedContainer]: 'z' },
      },
      spec: { containers: [], volumes: [{ name: 'config' }] },
    },
  },
  templateHash: 'hash',
  restartHash: 'restart',
  token: 'k3x9p',
  config: 'name: "demo-1-k3x9p"\n',
  clusterUID: 'claim-1',
};
const inMemory: Incarnation = { ...of, spec: memberSpec({ ...DEFAULT_SHAPE, medium: 'Memory' }) };

describe('the Pod of an incarnation', () => {
  const pod = memberPod(of);

  it('uses the name of the incarnation as its name and host name', () => {
    assert.equal(pod.metadata?.name, 'demo-1-k3x9p');
    assert.equal(pod.spec?.hostname, 'demo-1-k3x9p');
  });

  it('has its configuration, the hashes of its template, and its labels', () => {
    assert.deepEqual(pod.metadata?.annotations, {
      note: 'y',
      [ANNOTATIONS.config]: of.config,
      [ANNOTATIONS.template]: 'hash',
      [ANNOTATIONS.restart]: 'restart',
      [ANNOTATIONS.metadata]: '{"labels":{"app":"x"},"annotations":{"note":"y"}}',
    });
    assert.equal(pod.metadata?.labels?.[LABELS.member], 'demo-1');
    assert.equal(pod.metadata?.labels?.[LABELS.incarnation], 'k3x9p');
    assert.equal(pod.metadata?.labels?.app, 'x');
  });

  it('is not open to clients at first, whatever its template contains', () => {
    assert.equal(pod.metadata?.labels?.[LABELS.role], undefined);
    assert.equal(pod.metadata?.annotations?.[ANNOTATIONS.verifiedContainer], undefined);
  });

  it('is controlled by the EtcdCluster and does not block its deletion', () => {
    assert.deepEqual(pod.metadata?.ownerReferences, [controlledBy('demo', 'claim-1')]);
    assert.deepEqual(controlledBy('demo', 'claim-1'), {
      apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
      kind: 'EtcdCluster',
      name: 'demo',
      uid: 'claim-1',
      controller: true,
      blockOwnerDeletion: false,
    });
  });

  it('has no owner while its cluster is orphaned', () => {
    assert.equal(memberPod({ ...of, clusterUID: undefined }).metadata?.ownerReferences, undefined);
  });

  it("mounts the volume of the same name in addition to the template's volumes", () => {
    assert.deepEqual(pod.spec?.volumes, [
      { name: 'config' },
      { name: 'data', persistentVolumeClaim: { claimName: 'demo-1-k3x9p' } },
    ]);
    assert.deepEqual(memberPod(inMemory).spec?.volumes, []);
  });
});

describe('the volume of an incarnation', () => {
  it('has no owner, so that the garbage collector never deletes it', () => {
    const volume = memberVolume(of);
    assert.equal(volume?.metadata?.name, 'demo-1-k3x9p');
    assert.equal(volume?.metadata?.ownerReferences, undefined);
    assert.equal(volume?.metadata?.annotations?.[ANNOTATIONS.clusterUID], 'claim-1');
    assert.deepEqual(volume?.spec, of.spec.volumeClaimTemplate?.spec);
  });

  it('is not created for an in-memory member', () => assert.equal(memberVolume(inMemory), undefined));
});

describe('the references of an incarnation', () => {
  it('name the Pod and, if there is one, the volume', () => {
    assert.deepEqual(incarnationRefs(of), [
      { apiVersion: 'v1', kind: 'Pod', name: 'demo-1-k3x9p' },
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name: 'demo-1-k3x9p' },
    ]);
    assert.deepEqual(incarnationRefs(inMemory), [{ apiVersion: 'v1', kind: 'Pod', name: 'demo-1-k3x9p' }]);
  });
});
