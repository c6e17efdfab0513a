import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { clusterSpec, policy, reconcile } from '../policy/policy.fixture.ts';

const [OLD, NEW] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`) as [string, string];

const imageOf = (spec: Partial<EtcdClusterSpec>, house: Partial<EtcdPolicy['spec']> = {}): string | undefined => {
  const { desired } = reconcile({ claim: clusterSpec(spec), policies: [policy('house', house)] });
  return (desired?.resources?.['member-0']?.resource as EtcdMember | undefined)?.spec.template.spec.containers[0]
    ?.image;
};

test('the image has the repository, the tag suffix and the digest of its tag', () => {
  const digests = { 'v3.6.16': OLD, 'v3.6.16-fips': NEW };
  assert.equal(
    imageOf({ imageRepository: 'a.example.org:5000/etcd', imageTagSuffix: '-fips', image: { digests } }),
    `a.example.org:5000/etcd:v3.6.16-fips@${NEW}`,
  );
});

test("a policy's digests pin each version that they list, and no other", () => {
  const house = { defaults: { image: { digests: { 'v3.6.16': OLD, 'v3.6.17': NEW } } } };
  assert.equal(imageOf({}, house), `quay.io/coreos/etcd:v3.6.16@${OLD}`);
  assert.equal(imageOf({ version: '3.6.17' }, house), `quay.io/coreos/etcd:v3.6.17@${NEW}`);
  assert.equal(imageOf({ version: '3.6.18' }, house), 'quay.io/coreos/etcd:v3.6.18');
  assert.equal(imageOf({ image: { repository: 'own/etcd', digests: {} } }, house), 'own/etcd:v3.6.16');
});

test('policies treat imageRepository as image.repository', () => {
  const own = { imageRepository: 'own/etcd' };
  assert.equal(imageOf(own, { defaults: { image: { repository: 'house/etcd' } } }), 'own/etcd:v3.6.16');
  const operations = [{ op: 'add' as const, path: '/spec/image/repository', value: 'house/etcd' }];
  assert.equal(imageOf(own, { patches: [{ target: 'EtcdCluster', operations }] }), 'house/etcd:v3.6.16');
  assert.equal(imageOf(own, { limits: { imageRepositories: ['house/*'] } }), undefined);
});
