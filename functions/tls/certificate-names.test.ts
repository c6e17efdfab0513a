import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  clientServiceName,
  clientURL,
  incarnationName,
  MAX_CLUSTER_NAME_LENGTH,
  memberName,
  peerHost,
  peerServiceName,
  peerURL,
} from '../../api/names.ts';
import { fc } from '../../test/tools/property.ts';
import { type CertificateNames, peerNames, serverNames } from './certificate-names.ts';

const label = (maxLength: number): fc.Arbitrary<string> =>
  fc.stringMatching(/^[a-z][a-z0-9-]{0,20}$/).map((text) => text.slice(0, maxLength).replace(/-+$/, 'x'));
const cluster = fc.oneof(label(MAX_CLUSTER_NAME_LENGTH), fc.constant('e'.repeat(MAX_CLUSTER_NAME_LENGTH)));
const namespace = fc.oneof(label(63), fc.constant('n'.repeat(63)));
const domain = fc.oneof(
  fc.constant('cluster.local'),
  fc.array(label(20), { minLength: 1, maxLength: 4 }).map((labels) => labels.join('.')),
);
const location = fc.record({ cluster, namespace, domains: fc.array(domain, { minLength: 1, maxLength: 2 }) });
const ordinal = fc.nat({ max: 30 });
const token = fc.stringMatching(/^[a-z0-9]{5}$/);

/** As in RFC 6125 and Go, a wildcard matches exactly the leftmost label. */
const covers = ({ dnsNames }: CertificateNames, host: string): boolean =>
  dnsNames.some((name) =>
    name.startsWith('*.') ? host.split('.').slice(1).join('.') === name.slice(2) : host === name,
  );

const hostOf = (url: string): string => new URL(url).hostname;

describe('certificate names', () => {
  test('cover every name that peers and clients use to reach a member', async () => {
    await fc.assert(
      fc.property(location, ordinal, token, (at, number, of) => {
        const incarnation = incarnationName(memberName(at.cluster, number), of);
        const host = peerHost(at.cluster, at.namespace, incarnation);
        const peer = hostOf(peerURL(at.cluster, at.namespace, incarnation, 'https'));
        const client = hostOf(clientURL(at.cluster, at.namespace, incarnation, 'https'));
        for (const names of [peerNames(at), serverNames(at, {})]) {
          for (const name of [host, peer, client, `${host}.${at.domains.at(-1)}`]) assert.ok(covers(names, name), name);
        }
      }),
    );
  });

  test('cover every name that a Pod in any namespace can use to reach the two Services', async () => {
    await fc.assert(
      fc.property(location, (at) => {
        const names = serverNames(at, {});
        for (const service of [clientServiceName(at.cluster), peerServiceName(at.cluster)]) {
          const short = `${service}.${at.namespace}`;
          for (const name of [service, short, `${short}.svc`, `${short}.svc.${at.domains.at(-1)}`]) {
            assert.ok(covers(names, name), name);
          }
        }
        assert.ok(covers(names, 'localhost'));
        assert.deepEqual(names.ipAddresses, ['127.0.0.1', '::1']);
      }),
    );
  });

  test('do not cover another cluster, even one with a similar name', async () => {
    await fc.assert(
      fc.property(location, label(20), ordinal, token, (at, other, number, of) => {
        for (const name of [`${at.cluster}-${other}`, `${other}-${at.cluster}`]) {
          const host = peerHost(name, at.namespace, incarnationName(memberName(name, number), of));
          assert.ok(!covers(peerNames(at), host) && !covers(serverNames(at, {}), host), host);
        }
        const elsewhere = peerHost(at.cluster, `${at.namespace}x`, incarnationName(memberName(at.cluster, number), of));
        assert.ok(!covers(peerNames(at), elsewhere));
      }),
    );
  });

  test("let etcd verify a connecting peer's address, even if the configured domain is wrong", async () => {
    await fc.assert(
      fc.property(location, (at) => {
        // etcd resolves each name without a wildcard, and the headless Service resolves to all members.
        const exact = peerNames(at).dnsNames.filter((name) => !name.startsWith('*.'));
        assert.ok(exact.includes(`${peerServiceName(at.cluster)}.${at.namespace}.svc`));
      }),
    );
  });

  test('are valid and unique', async () => {
    await fc.assert(
      fc.property(location, fc.array(label(20), { maxLength: 5 }), (at, more) => {
        const { dnsNames } = serverNames(at, { dnsNames: [...more, ...more, 'localhost'], ipAddresses: ['::1'] });
        assert.equal(new Set(dnsNames).size, dnsNames.length);
        for (const name of [...dnsNames, ...peerNames(at).dnsNames]) {
          assert.ok(name.length <= 253 && name.split('.').every((part) => part.length <= 63), name);
          assert.match(name, /^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/);
        }
        for (const name of more) assert.ok(dnsNames.includes(name));
      }),
    );
  });
});
