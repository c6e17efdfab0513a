import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { present } from '../../api/present.ts';
import { composeMembers } from '../members/compose.ts';
import { composeStatus } from '../status/compose.ts';
import { composeTls } from '../tls/compose.ts';
import { EFFECTIVE_CLUSTER, record } from './cluster.ts';
import type { Compose, Condition, RunFunctionRequest } from './exchange.ts';
import { observedCluster } from './observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from './step-input.ts';

type Tls = NonNullable<EtcdClusterSpec['tls']>;

const life = { duration: '720h', renewBefore: '240h', privateKey: { algorithm: 'RSA', size: 3072 } } as const;
const CLIENT: Readonly<Record<string, Tls['client']>> = {
  off: undefined,
  'from a Secret': { serverSecretRef: { name: 'mine' } },
  'from Secrets, mutual': { serverSecretRef: { name: 'mine' }, operatorClientSecretRef: { name: 'operator' } },
  issued: { certManager: { serverIssuerRef: { name: 'ca' } } },
  'issued, mutual, with every setting': {
    certManager: {
      serverIssuerRef: { name: 'servers', kind: 'ClusterIssuer' },
      operatorClientIssuerRef: { name: 'clients' },
      dnsNames: ['etcd.example.org', 'localhost'],
      ipAddresses: ['203.0.113.7'],
      consumer: { commonName: 'app' },
      ...life,
    },
  },
};
const PEER: Readonly<Record<string, Tls['peer']>> = {
  off: undefined,
  'from a Secret': { secretRef: { name: 'among-us' } },
  issued: { certManager: { issuerRef: { name: 'members', kind: 'ClusterIssuer' }, ...life } },
};

const ID = 'ef37ad9dc622a7c4';
type Observed = Record<string, object>;

const asked = (
  step: string,
  spec: object,
  more: { observed?: Observed; effective?: object; clusterID?: string },
): RunFunctionRequest => ({
  input: { apiVersion: INPUT_API_VERSION, kind: step },
  observed: {
    composite: observedCluster(spec, present({ clusterID: more.clusterID })),
    resources: Object.fromEntries(Object.entries(more.observed ?? {}).map(([key, resource]) => [key, { resource }])),
  },
  ...(more.effective === undefined
    ? {}
    : { context: { [EFFECTIVE_CLUSTER]: { spec: { version: '3.6.16', ...more.effective } } } }),
});

/** Every object of the two steps that render TLS. The ConfigMap is without the data that comes from the runtime. */
const rendered = (spec: object, more: Parameters<typeof asked>[2]): Observed => {
  const of = (compose: Compose, step: string): Observed =>
    Object.fromEntries(
      Object.entries(compose(asked(step, spec, more)).desired?.resources ?? {}).map(([key, { resource }]) => [
        key,
        resource ?? {},
      ]),
    );
  return { ...of(composeMembers, 'Members'), ...of(composeTls, 'Tls') };
};

const running = (objects: Observed): Observed => ({
  ...objects,
  quorum: { ...objects.quorum, status: { phase: 'Running', clusterID: ID, version: '3.6.16', clientCA: 'PEM' } },
});

const acceptedOf = (spec: object, more: Parameters<typeof asked>[2]): Condition | undefined =>
  composeStatus(asked('Status', spec, more)).conditions?.find(({ type }) => type === 'Accepted');

describe('TLS of a running cluster', () => {
  for (const [how, client] of Object.entries(CLIENT)) {
    for (const [among, peer] of Object.entries(PEER)) {
      if (client === undefined && peer === undefined) continue;
      test(`clients ${how}, members ${among}: if a policy removes TLS, nothing changes, and the refusal names the field`, () => {
        const tls = present({ client, peer });
        const observed = running(rendered({}, { effective: { tls } }));
        const before = rendered({}, { observed, effective: { tls }, clusterID: ID });
        assert.deepEqual(rendered({}, { observed, effective: {}, clusterID: ID }), before);
        const condition = acceptedOf({}, { observed, effective: {}, clusterID: ID });
        assert.equal(condition?.reason, 'TlsRemovalRefused');
        assert.equal(condition?.message?.includes('spec.tls.client'), client !== undefined);
        assert.equal(condition?.message?.includes('spec.tls.peer'), peer !== undefined);
        assert.equal(acceptedOf({}, { observed, effective: { tls }, clusterID: ID })?.status, 'True');
      });
    }
  }

  test('between members waits in a paused cluster until they run again, because they could not find each other', () => {
    const observed = running(rendered({}, {}));
    const peerIn = (spec: object, phase: string): unknown => {
      const { quorum } = observed as { quorum: { status: object } };
      const now = { ...observed, quorum: { ...quorum, status: { ...quorum.status, phase } } };
      const { quorum: next } = rendered(
        { tls: { peer: PEER['from a Secret'] }, ...spec },
        { observed: now, clusterID: ID },
      );
      return record(record(record(next).spec).tls).peer;
    };
    assert.equal(peerIn({ replicas: 0 }, 'Running'), undefined);
    for (const phase of ['Paused', 'Resuming', 'QuorumLost']) assert.equal(peerIn({}, phase), undefined);
    assert.deepEqual(peerIn({}, 'Running'), { source: 'Secret', secretName: 'among-us' });
  });

  test('that is replaced or made stricter is carried out, because clients can follow', () => {
    const observed = running(rendered({ tls: { client: CLIENT['from a Secret'] } }, {}));
    const tls = { client: CLIENT['issued, mutual, with every setting'] };
    const { quorum } = rendered({ tls }, { observed, clusterID: ID });
    assert.partialDeepStrictEqual(record(quorum).spec, { tls: { client: { source: 'CertManager', mutual: true } } });
    assert.equal(acceptedOf({ tls }, { observed, clusterID: ID })?.status, 'True');
  });

  for (const [from, to] of [
    ['from Secrets, mutual', 'issued'],
    ['issued, mutual, with every setting', 'from a Secret'],
  ] as const) {
    test(`stays mutual ${from} when the claim changes to ${to} and forgets the clients' certificates`, () => {
      const before = { tls: { client: CLIENT[from] } };
      const after = { tls: { client: CLIENT[to] } };
      const observed = running(rendered(before, {}));
      const kept = rendered(before, { observed, clusterID: ID });
      assert.deepEqual(rendered(after, { observed, clusterID: ID }), kept);
      const condition = acceptedOf(after, { observed, clusterID: ID });
      assert.equal(condition?.reason, 'TlsRemovalRefused');
      assert.match(condition?.message ?? '', /operatorClientIssuerRef .*operatorClientSecretRef/);
    });
  }

  test('stops being mutual when the claim removes only the field that turned it on, and then takes any source', () => {
    const observed = running(rendered({ tls: { client: CLIENT['from Secrets, mutual'] } }, {}));
    const off = { tls: { client: CLIENT['from a Secret'] } };
    assert.equal(acceptedOf(off, { observed, clusterID: ID })?.status, 'True');
    const observedOff = running(rendered(off, { observed, clusterID: ID }));
    const issued = { tls: { client: CLIENT.issued } };
    const { quorum } = rendered(issued, { observed: observedOff, clusterID: ID });
    assert.partialDeepStrictEqual(record(quorum).spec, { tls: { client: { source: 'CertManager', mutual: false } } });
    assert.equal(acceptedOf(issued, { observed: observedOff, clusterID: ID })?.status, 'True');
  });

  test('keeps the names of its Secrets if there is no record of their issuer', () => {
    const { certificates: _, ...observed } = running(rendered({ tls: { peer: PEER.issued } }, {}));
    const { quorum } = rendered({}, { observed, clusterID: ID });
    assert.partialDeepStrictEqual(record(quorum).spec, { tls: { peer: { secretName: 'demo-peer-tls' } } });
  });

  test('that has not formed yet follows its claim, because no client has connected', () => {
    const made = rendered({ tls: { peer: PEER['from a Secret'] } }, {});
    const observed = { ...made, quorum: { ...made.quorum, status: { phase: 'Pending' } } };
    const { quorum } = rendered({}, { observed });
    assert.equal('tls' in record(record(quorum).spec), false);
    assert.equal(acceptedOf({}, { observed })?.status, 'True');
  });

  test('stays while the runtime has not reported whether the cluster has formed, and nothing is refused', () => {
    const observed = rendered({ tls: { peer: PEER['from a Secret'] } }, {});
    assert.deepEqual(rendered({}, { observed }), observed);
    assert.equal(acceptedOf({}, { observed })?.status, 'True');
  });

  for (const clusterID of [ID, undefined]) {
    test(`stops the rendering when the EtcdQuorum is lost, and the claim has ${clusterID === undefined ? 'no' : 'a'} cluster ID`, () => {
      const tls = { client: CLIENT['from Secrets, mutual'], peer: PEER.issued };
      const { quorum: _, ...observed } = rendered({ tls }, {});
      const rest = { tls: { peer: PEER.issued } };
      const { results } = composeMembers(asked('Members', rest, { observed, ...present({ clusterID }) }));
      assert.deepEqual(
        results?.map(({ severity }) => severity),
        ['Fatal'],
      );
      assert.match(results?.[0]?.message ?? '', /the claim has no spec\.tls\.client: .*Put the field back/);
      assert.ok('quorum' in rendered({ tls }, { observed }), 'with the field, the EtcdQuorum is made again');
    });
  }
});
