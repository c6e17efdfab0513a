import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterDomainOf } from './cluster-domain.ts';

test('finds the cluster domain only in the search list of a Pod', () => {
  const cases = [
    ['search a.svc.cozy.local svc.cozy.local cozy.local corp.example\nnameserver 10.96.0.10\n', 'cozy.local'],
    ['nameserver 10.96.0.10\nsearch a.svc.cluster.local. svc.cluster.local. cluster.local.', 'cluster.local'],
    ['search corp.example svc.example', undefined],
    ['nameserver 10.96.0.10', undefined],
  ] as const;
  for (const [text, domain] of cases) assert.equal(clusterDomainOf(text), domain);
});
