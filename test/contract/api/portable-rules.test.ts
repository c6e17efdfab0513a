/**
 * The validation rules that are spelled out for older API servers: Kubernetes 1.30 has no CEL functions for addresses, and before
 * 1.34 a rule over all resource requests exceeds the cost budget. Each field has its own copy of its rule.
 */
import assert from 'node:assert/strict';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { withOfflineCheck } from './offline-check.ts';

const GROUP_VERSION = 'etcd-operator.cozystack.io/v1alpha2';
let server: ApiServer;

before(async () => {
  server = withOfflineCheck(await startApiServer());
  await server.define(...(await definitions(join(import.meta.dirname, '../../..'))));
});
after(() => server[Symbol.asyncDispose]());

const validV4 = ['0.0.0.0', '10.99.100.199', '203.0.113.7', '249.250.255.255'];
const validV6 = [
  ...['::', '::1', '1::', 'fd00::7', 'FD00::A', '2001:0db8:0000:0000:0000:0000:0000:0001'],
  ...['1:2:3:4:5:6:7:8', '1:2:3:4:5:6:7::', '::2:3:4:5:6:7:8', '1:2:3::5:6:7:8'],
  ...['64:ff9b::192.0.2.1', '1:2:3:4:5:6:192.0.2.1', '1:2:3:4:5::192.0.2.1'],
];
const invalidV4 = ['etcd.example.com', '1.2.3', '1.2.3.4.5', '256.0.0.1', '1.2.3.260', '01.2.3.4', '1.2.3.', '1x2x3x4'];
const invalidV6 = [
  ...[':', ':::', '1::2::3', ':1::2', '1::2:', 'fd00::g', '12345::1', '[::1]'],
  ...['1:2:3:4:5:6:7', '1:2:3:4:5:6:7:8:9', '1:2:3:4::5:6:7:8', '1:2:3:4:5:6:7:8::', '::1:2:3:4:5:6:7:8'],
  ...['64:ff9b::192.0.2.256', '64:ff9b::192.0.02.1', '1:2:3:4:5:6::192.0.2.1', '::192.0.2.1:1'],
];

const addresses = {
  valid: [...validV4, ...validV6],
  invalid: [...invalidV4, ...invalidV6, '192.0.2.0/24', '192.0.2.1:2379', 'fe80::1%eth0', ' 192.0.2.1', '192.0.2.1\n'],
};
const cidrs = {
  valid: [
    ...validV4.map((address) => `${address}/32`),
    ...validV6.map((address) => `${address}/128`),
    ...['0.0.0.0/0', '10.0.0.0/8', '192.0.2.0/24', '::/0', 'fd00::/8', '2001:db8::/64', '2001:db8::/119'],
  ],
  invalid: [
    ...[...invalidV4, ...invalidV6].map((address) => `${address}/24`),
    ...['192.0.2.0', '192.0.2.0/', '192.0.2.0/33', '192.0.2.0/-1', '10.0.0.0/08', '192.0.2.0/24/24', '/24'],
    ...['fd00::', 'fd00::/129', 'fd00::/064', 'fe80::%eth0/64'],
  ],
};

it("the examples agree with Node.js's isIP", () => {
  assert.deepEqual(
    [...validV4, ...invalidV4, ...validV6, ...invalidV6].filter((text) => isIP(text) !== 0),
    addresses.valid,
  );
});

const certManager = (value: string): object => ({ serverIssuerRef: { name: 'ca' }, ipAddresses: [value] });
const fields = [
  ['tls.client.certManager.ipAddresses', addresses, (ip) => ({ tls: { client: { certManager: certManager(ip) } } })],
  ['networkPolicy.clients', cidrs, (cidr) => ({ networkPolicy: { clients: [{ ipBlock: { cidr } }] } })],
  ['networkPolicy.metrics', cidrs, (cidr) => ({ networkPolicy: { metrics: [{ ipBlock: { cidr } }] } })],
] satisfies [string, typeof addresses, (value: string) => object][];

const kinds = [
  ['EtcdCluster', 'namespaces/default/etcdclusters', 'spec', (spec) => ({ version: '3.6.16', ...spec })],
  ['EtcdPolicy', 'etcdpolicies', 'spec.defaults', (defaults) => ({ mode: 'Audit', defaults })],
] satisfies [string, string, string, (settings: object) => object][];

for (const [kind, path, prefix, toSpec] of kinds) {
  describe(kind, () => {
    /** The fields in the API server's validation errors. Empty if it accepts the object. */
    const refusedFields = async (settings: object): Promise<string[]> => {
      const object = { apiVersion: GROUP_VERSION, kind, metadata: { name: 'addresses' }, spec: toSpec(settings) };
      const url = `/apis/${GROUP_VERSION}/${path}?dryRun=All&fieldValidation=Strict`;
      const { code, body } = await server.request('POST', url, object);
      assert.ok(code === 201 || code === 422, body.message);
      return code === 201 ? [] : body.details.causes.map(({ field }: { field: string }) => field);
    };

    for (const [field, { valid, invalid }, toSettings] of fields) {
      it(`accepts only valid IPv4 and IPv6 values in ${prefix}.${field}`, async () => {
        const accepted: string[] = [];
        for (const value of [...valid, ...invalid]) {
          const refused = await refusedFields(toSettings(value));
          for (const name of refused) assert.ok(name.startsWith(`${prefix}.${field}[0]`), `${value}: ${name}`);
          if (refused.length === 0) accepted.push(value);
        }
        assert.deepEqual(accepted, valid);
      });
    }

    for (const name of ['cpu', 'memory', 'ephemeral-storage']) {
      it(`rejects a request for ${name} only above its limit`, async () => {
        const check = (request: string | number, limits: object): Promise<string[]> =>
          refusedFields({ resources: { requests: { [name]: request }, limits } });
        assert.deepEqual(await check('2001m', { [name]: 2 }), [`${prefix}.resources`]);
        assert.deepEqual(await check(1025, { [name]: '1Ki' }), [`${prefix}.resources`]);
        assert.deepEqual(await check(2, { [name]: '2000m' }), []);
        assert.deepEqual(await check(2, { [name === 'cpu' ? 'memory' : 'cpu']: 1 }), []);
      });
    }
  });
}
