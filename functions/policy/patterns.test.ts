/** The API server evaluates the same expressions, which `test/contract/api/policy.test.ts` checks with such URLs. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdPolicyLimits } from '../../api/generated/etcdpolicy.gen.ts';
import { randomFrom } from '../../test/tools/random.ts';
import { ENDPOINT_PATTERNS, randomEndpoint } from './endpoints.fixture.ts';
import { findViolations } from './violations.ts';

const SPECS = {
  storeEndpoints: (endpoint) => ({ backup: { destination: { s3: { endpoint, bucket: 'etcd' } } } }),
  imageRepositories: (repository) => ({ image: { repository } }),
  issuers: (issuer) => {
    const [, kind, group, name] = /^(\w+)(?:\.([^/]+))?\/(.*)$/.exec(issuer) ?? [];
    return { tls: { peer: { certManager: { issuerRef: { kind, name, group: group ?? 'cert-manager.io' } } } } };
  },
  certificateNames: (name) => ({ externalService: { names: [name] } }),
  tolerations: (key) => ({ tolerations: [{ key }] }),
  nodeLabels: (key) => ({ nodeSelector: { [key]: '' } }),
  metadata: (key) => ({ podMetadata: { labels: { [key]: '' } } }),
  serviceAnnotations: (key) => ({ externalService: { annotations: { [key]: '' } } }),
  secrets: (name) => ({ imagePullSecrets: [{ name }] }),
} satisfies { [Name in keyof EtcdPolicyLimits]: (value: string) => object };
type Name = keyof typeof SPECS;

const allows = (limit: Name, pattern: string, value: string): boolean =>
  findViolations({ [limit]: [pattern] }, 'EtcdCluster', { now: SPECS[limit](value), was: {}, namespace: 'shop' })
    .length === 0;

type Case = readonly [limit: Name, pattern: string, allowed: readonly string[], refused: readonly string[]];

const CASES: readonly Case[] = [
  [
    'storeEndpoints',
    'https://*.blob.example',
    ['https://a.blob.example', 'https://a.privatelink.blob.example'],
    [...'/\\?#@:'].map((separator) => `https://other.example${separator}.blob.example`),
  ],
  ['storeEndpoints', '*.example', ['https://a.example', 'http://a.b.example'], ['https://other.test/.example']],
  ['storeEndpoints', 'http*://s3.example', ['http://s3.example'], ['https://other.test/://s3.example']],
  [
    'storeEndpoints',
    'https://s3.example:*',
    ['https://s3.example:9000/a/b'],
    ['https://s3.example:x@other.test', 'https://s3.example:1\\@other.test'],
  ],
  ['storeEndpoints', 'https://gw/a/*', ['https://gw/a/b/c'], ['https://gw/a/../b', 'https://gw/a/%2E./b']],
  ['storeEndpoints', '*', ['https://s3.example:9000/a'], []],
  ['imageRepositories', '*.corp.example/etcd', ['eu.corp.example/etcd'], ['other.test/x.corp.example/etcd']],
  ['imageRepositories', '*/etcd', ['localhost:5000/etcd'], ['quay.io/other/etcd']],
  ['imageRepositories', 'quay.io/*/etcd', ['quay.io/coreos/etcd'], ['quay.io/a/b/etcd']],
  ['imageRepositories', 'quay.io/*', ['quay.io/a/b/etcd'], ['quay.io.other.test/etcd']],
  ['issuers', '*Issuer/ca', ['Issuer/ca', 'ClusterIssuer/ca'], ['vault.other.test/Issuer/ca']],
  ['issuers', '*-ca', [], ['ClusterIssuer/root-ca']],
  ['certificateNames', '*.{namespace}.svc', ['a.shop.svc', 'a.b.shop.svc'], ['a.workshop.svc']],
  ['certificateNames', 'etcd-*.example', ['etcd-a.example'], ['etcd-a.bank.example']],
  ['certificateNames', '10.*', ['10.0.0.1'], ['100.0.0.1']],
  ...(['tolerations', 'nodeLabels', 'metadata', 'serviceAnnotations'] as const).flatMap((limit): Case[] => [
    [limit, '*.corp.example/team', ['a.b.corp.example/team'], ['corp.example/team']],
    [limit, 'team*-id', ['team-a-id'], ['team.other.test/role-id']],
    [limit, 'corp.*', ['corp.example/team'], []],
  ]),
  ['secrets', 'etcd-*-tls', ['etcd-a.b-tls'], ['etcd-tls']],
];

describe('a wildcard stays within its part, unless it ends the pattern', () => {
  for (const [limit, pattern, allowed, refused] of CASES) {
    test(`${limit}: ${pattern}`, () => {
      assert.deepEqual(
        [...allowed, ...refused].filter((value) => allows(limit, pattern, value)),
        allowed,
      );
    });
  }
});

const ORDINARY_URL = /^https:\/\/\w[-\w.]*(:\d+)?(\/\w[-\w.]*)*$/;

describe('a URL parser finds every allowed endpoint to be what the pattern means', () => {
  for (const { pattern, means } of ENDPOINT_PATTERNS) {
    test(pattern, () => {
      const random = randomFrom(69);
      const seen = { allowed: 0, misleading: 0 };
      for (let round = 0; round < 3_000; round++) {
        const endpoint = randomEndpoint(pattern, random);
        // No request is sent to an endpoint that does not parse.
        const url = URL.parse(endpoint);
        if (url === null) continue;
        const isMeant = means(url);
        if (!isMeant) seen.misleading++;
        if (!allows('storeEndpoints', pattern, endpoint)) {
          // Only an unusual spelling justifies refusing what the pattern means.
          assert.ok(!isMeant || !ORDINARY_URL.test(endpoint), `${endpoint} is refused`);
          continue;
        }
        seen.allowed++;
        assert.ok(isMeant, `${JSON.stringify(endpoint)} is allowed, but means ${url.href}`);
      }
      assert.ok(seen.allowed >= 50 && seen.misleading >= 20, JSON.stringify(seen));
    });
  }
});
