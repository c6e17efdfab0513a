import assert from 'node:assert/strict';
import { test } from 'node:test';
import { incarnationName, MAX_CLUSTER_NAME_LENGTH, memberName, peerHost } from '../names.ts';
import { clusterDomainOf, resolvableName } from './cluster-domain.ts';

test('finds the cluster domain only in the search list of a Pod', () => {
  const cases = [
    ['search a.svc.cozy.local svc.cozy.local cozy.local corp.example\nnameserver 10.96.0.10\n', 'cozy.local'],
    ['nameserver 10.96.0.10\nsearch a.svc.cluster.local. svc.cluster.local. cluster.local.', 'cluster.local'],
    ['search corp.example svc.example', undefined],
    ['nameserver 10.96.0.10', undefined],
  ] as const;
  for (const [text, domain] of cases) assert.equal(clusterDomainOf(text), domain);
});

test("completes a member's name only if the search would make it too long", () => {
  const namespace = 'n'.repeat(63);
  const resolvConf = `search ${namespace}.svc.cozy.local svc.cozy.local cozy.local\noptions ndots:5\n`;
  const hostOf = (cluster: string) => peerHost(cluster, namespace, incarnationName(memberName(cluster, 0), 'abcde'));
  const longest = hostOf('c'.repeat(MAX_CLUSTER_NAME_LENGTH));
  assert.equal(resolvableName(resolvConf, longest), `${longest}.cozy.local.`);
  assert.equal(resolvableName(resolvConf, hostOf('demo')), hostOf('demo'));
  assert.equal(resolvableName('', longest), longest);
});
