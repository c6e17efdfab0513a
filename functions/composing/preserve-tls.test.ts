import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { composeMembers } from '../members/compose.ts';
import { composeStatus } from '../status/compose.ts';
import { composeTls } from '../tls/compose.ts';
import { asRecord, EFFECTIVE_SPEC_KEY } from './cluster.ts';
import { observedCluster } from './observed-cluster.fixture.ts';
import type { Compose, Condition, RunFunctionRequest } from './protocol.ts';
import { INPUT_API_VERSION } from './step-input.ts';

type Tls = NonNullable<EtcdClusterSpec['tls']>;

const lifetime = { duration: '720h', renewBefore: '240h', privateKey: { algorithm: 'RSA', size: 3072 } } as const;
const external = { name: 'pca', kind: 'AWSPCAIssuer', group: 'awspca.cert-manager.io' };
const CLIENT: Readonly<Record<string, Tls['client']>> = {
  off: undefined,
  'from a Secret': { serverSecretRef: { name: 'mine' } },
  'from Secrets, mutual': { serverSecretRef: { name: 'mine' }, operatorClientSecretRef: { name: 'operator' } },
  'from Secrets, with one for the JSON gateway': {
    serverSecretRef: { name: 'mine' },
    operatorClientSecretRef: { name: 'operator' },
    gatewayClientSecretRef: { name: 'gateway' },
  },
  issued: { certManager: { serverIssuerRef: { name: 'ca' } } },
  'issued, mutual, with every setting': {
    certManager: {
      serverIssuerRef: { name: 'servers', kind: 'ClusterIssuer' },
      operatorClientIssuerRef: { name: 'clients' },
      dnsNames: ['etcd.example.org', 'localhost'],
      ipAddresses: ['203.0.113.7'],
      consumer: { commonName: 'app' },
      ...lifetime,
    },
  },
  'issued externally, for password logins': {
    certManager: {
      serverIssuerRef: external,
      operatorClientIssuerRef: external,
      includeCommonName: true,
      consumer: { commonName: '' },
    },
  },
};
const PEER: Readonly<Record<string, Tls['peer']>> = {
  'from a Secret': { secretRef: { name: 'among-us' } },
  issued: { certManager: { issuerRef: { name: 'members', kind: 'ClusterIssuer' }, ...lifetime } },
  'issued externally': { certManager: { issuerRef: external, includeCommonName: true } },
};

const ID = 'ef37ad9dc622a7c4';
type Observed = Record<string, object>;

const buildRequest = (
  step: string,
  spec: object,
  options: { observed?: Observed; effective?: object; clusterID?: string },
): RunFunctionRequest => ({
  input: { apiVersion: INPUT_API_VERSION, kind: step },
  observed: {
    composite: observedCluster(spec, omitUndefined({ clusterID: options.clusterID })),
    resources: Object.fromEntries(Object.entries(options.observed ?? {}).map(([key, resource]) => [key, { resource }])),
  },
  ...(options.effective === undefined
    ? {}
    : { context: { [EFFECTIVE_SPEC_KEY]: { spec: { version: '3.6.16', ...options.effective } } } }),
});

/** The objects of the two steps that render TLS. The ConfigMap lacks the data that comes from the controller. */
const rendered = (spec: object, options: Parameters<typeof buildRequest>[2]): Observed => {
  const run = (compose: Compose, step: string): Observed =>
    Object.fromEntries(
      Object.entries(compose(buildRequest(step, spec, options)).desired?.resources ?? {}).map(([key, { resource }]) => [
        key,
        resource ?? {},
      ]),
    );
  return { ...run(composeMembers, 'Members'), ...run(composeTls, 'Tls') };
};

const running = (objects: Observed): Observed => ({
  ...objects,
  quorum: { ...objects.quorum, status: { phase: 'Running', clusterID: ID, version: '3.6.16', clientCA: 'PEM' } },
});

const acceptedCondition = (spec: object, options: Parameters<typeof buildRequest>[2]): Condition | undefined =>
  composeStatus(buildRequest('Status', spec, options)).conditions?.find(({ type }) => type === 'Accepted');

const GENERATED = { source: 'Generated', secretName: 'demo-generated-peer' };
const peerOf = ({ quorum }: Observed): unknown => asRecord(asRecord(asRecord(quorum).spec).tls).peer;

describe('TLS in a running cluster', () => {
  for (const [clientMode, client] of Object.entries(CLIENT)) {
    if (client === undefined) continue;
    test(`is kept for clients when a policy removes it, and the rejection names the field (${clientMode})`, () => {
      const tls = { client };
      const observed = running(rendered({}, { effective: { tls } }));
      const before = rendered({}, { observed, effective: { tls }, clusterID: ID });
      assert.deepEqual(rendered({}, { observed, effective: {}, clusterID: ID }), before);
      const condition = acceptedCondition({}, { observed, effective: {}, clusterID: ID });
      assert.equal(condition?.reason, 'TlsRemovalRefused');
      assert.match(condition?.message ?? '', /^spec\.tls\.client /);
      assert.equal(acceptedCondition({}, { observed, effective: { tls }, clusterID: ID })?.status, 'True');
    });
  }

  for (const [peerMode, peer] of Object.entries(PEER)) {
    test(`continues for peers with a generated certificate when the spec no longer names one (${peerMode})`, () => {
      const observed = running(rendered({ tls: { peer } }, {}));
      assert.deepEqual(peerOf(rendered({}, { observed, clusterID: ID })), GENERATED);
      assert.equal(acceptedCondition({}, { observed, clusterID: ID })?.status, 'True');
    });
  }

  test('is not enabled for peers until a paused cluster runs again, because members could not reach each other', () => {
    const observed = running(rendered({}, {}));
    const peerIn = (spec: object, status: object): unknown => {
      const { quorum } = observed as { quorum: { status: object } };
      const now = { ...observed, quorum: { ...quorum, status: { ...quorum.status, servedSettings: {}, ...status } } };
      return peerOf(rendered(spec, { observed: now, clusterID: ID }));
    };
    for (const [spec, expected] of [
      [{ tls: { peer: PEER['from a Secret'] } }, { source: 'Secret', secretName: 'among-us' }],
      [{ tls: { client: CLIENT['from a Secret'] } }, GENERATED],
      [{ auth: { enabled: true, allowPlaintext: true } }, GENERATED],
    ] as const) {
      assert.equal(peerIn({ ...spec, replicas: 0 }, {}), undefined);
      assert.equal(peerIn(spec, { servedSettings: undefined }), undefined);
      for (const phase of ['Paused', 'Resuming', 'QuorumLost']) assert.equal(peerIn(spec, { phase }), undefined);
      assert.deepEqual(peerIn(spec, {}), expected);
    }
  });

  test('is generated for peers only once the old members of a takeover have left, which would not trust it', () => {
    const spec = { tls: { client: CLIENT['from a Secret'] }, takeover: { service: 'old' } };
    const observed = rendered(spec, {});
    const peerWith = (oldMembers?: readonly object[]): unknown => {
      const status = { phase: 'Running', clusterID: ID, servedSettings: {}, takingOver: oldMembers && { oldMembers } };
      return peerOf(
        rendered(spec, { observed: { ...observed, quorum: { ...observed.quorum, status } }, clusterID: ID }),
      );
    };
    assert.deepEqual([peerOf(observed), peerWith([{ id: 'a1' }]), peerWith([])], [undefined, undefined, GENERATED]);
    assert.deepEqual(peerWith(), GENERATED, 'after the record of a finished takeover was lost');
  });

  test('can be replaced or made stricter, because clients can adapt', () => {
    const observed = running(rendered({ tls: { client: CLIENT['from a Secret'] } }, {}));
    const tls = { client: CLIENT['issued, mutual, with every setting'] };
    const { quorum } = rendered({ tls }, { observed, clusterID: ID });
    assert.partialDeepStrictEqual(asRecord(quorum).spec, { tls: { client: { source: 'CertManager', mutual: true } } });
    assert.equal(acceptedCondition({ tls }, { observed, clusterID: ID })?.status, 'True');
  });

  for (const [from, to] of [
    ['from Secrets, mutual', 'issued'],
    ['issued, mutual, with every setting', 'from a Secret'],
  ] as const) {
    test(`stays mutual when the spec changes from "${from}" to "${to}" and omits the client certificates`, () => {
      const before = { tls: { client: CLIENT[from] } };
      const after = { tls: { client: CLIENT[to] } };
      const observed = running(rendered(before, {}));
      const kept = rendered(before, { observed, clusterID: ID });
      assert.deepEqual(rendered(after, { observed, clusterID: ID }), kept);
      const condition = acceptedCondition(after, { observed, clusterID: ID });
      assert.equal(condition?.reason, 'TlsRemovalRefused');
      assert.match(condition?.message ?? '', /operatorClientIssuerRef .*operatorClientSecretRef/);
    });
  }

  test('stops being mutual when only the field that enabled it is removed, and can then change to any source', () => {
    const observed = running(rendered({ tls: { client: CLIENT['from Secrets, mutual'] } }, {}));
    const off = { tls: { client: CLIENT['from a Secret'] } };
    assert.equal(acceptedCondition(off, { observed, clusterID: ID })?.status, 'True');
    const observedOff = running(rendered(off, { observed, clusterID: ID }));
    const issued = { tls: { client: CLIENT.issued } };
    const { quorum } = rendered(issued, { observed: observedOff, clusterID: ID });
    assert.partialDeepStrictEqual(asRecord(quorum).spec, { tls: { client: { source: 'CertManager', mutual: false } } });
    assert.equal(acceptedCondition(issued, { observed: observedOff, clusterID: ID })?.status, 'True');
  });

  test('keeps its Secret names if their issuer is not recorded', () => {
    const { certificates: _, ...observed } = running(rendered({ tls: { client: CLIENT.issued } }, {}));
    const { quorum } = rendered({}, { observed, clusterID: ID });
    assert.partialDeepStrictEqual(asRecord(quorum).spec, { tls: { client: { serverSecretName: 'demo-server-tls' } } });
  });

  test('follows the spec until the cluster is bootstrapped, because no client has connected yet', () => {
    const composed = rendered({ tls: { peer: PEER['from a Secret'] } }, {});
    const observed = { ...composed, quorum: { ...composed.quorum, status: { phase: 'Pending' } } };
    const { quorum } = rendered({}, { observed });
    assert.equal('tls' in asRecord(asRecord(quorum).spec), false);
    assert.equal(acceptedCondition({}, { observed })?.status, 'True');
  });

  test('is kept without a rejection until the controller reports whether the cluster is bootstrapped', () => {
    const observed = rendered({ tls: { client: CLIENT['from a Secret'] } }, {});
    assert.deepEqual(rendered({}, { observed }), observed);
    assert.equal(acceptedCondition({}, { observed })?.status, 'True');
  });

  for (const clusterID of [ID, undefined]) {
    test(`cannot be removed while the EtcdQuorum is lost and the EtcdCluster has ${clusterID === undefined ? 'no' : 'a'} cluster ID`, () => {
      const tls = { client: CLIENT['from Secrets, mutual'], peer: PEER.issued };
      const { quorum: _, ...observed } = rendered({ tls }, {});
      const rest = { tls: { peer: PEER.issued } };
      const { results } = composeMembers(buildRequest('Members', rest, { observed, ...omitUndefined({ clusterID }) }));
      assert.deepEqual(
        results?.map(({ severity }) => severity),
        ['Fatal'],
      );
      assert.match(results?.[0]?.message ?? '', /the EtcdCluster has no spec\.tls\.client, .*Add the field back/);
      assert.ok('quorum' in rendered({ tls }, { observed }), 'the EtcdQuorum is recreated once the field is back');
    });
  }
});

describe('plaintextClients', () => {
  const specOf = (objects: Observed, key: string) => asRecord(asRecord(objects[key]).spec);
  const withStatus = (objects: Observed, status: object): Observed => ({
    ...objects,
    quorum: { ...objects.quorum, status: { phase: 'Running', clusterID: ID, ...status } },
  });
  const plaintext = { tls: { managed: true, plaintextClients: true } };
  const managed = rendered({ tls: { managed: true } }, {});

  test('keeps the certificates until no member uses them, and then those of the peers', () => {
    const begun = rendered(plaintext, { observed: running(managed), clusterID: ID });
    assert.deepEqual(Object.keys(asRecord(specOf(begun, 'member-0').tls)), ['peer']);
    assert.deepEqual(begun.certificates, managed.certificates);
    assert.deepEqual(rendered(plaintext, { observed: running(begun), clusterID: ID }), begun);
    const ended = rendered(plaintext, { observed: withStatus(begun, { pendingTLS: ['Client'] }), clusterID: ID });
    assert.deepEqual(Object.keys(asRecord(specOf(ended, 'quorum').tls)), ['peer', 'managedCAs']);
    assert.deepEqual(ended.certificates, rendered(plaintext, {}).certificates);
  });

  for (const [what, status, effective, message] of [
    ['a policy sets client TLS', {}, { tls: { ...plaintext.tls, client: CLIENT.issued } }, /an EtcdPolicy sets/],
    ['old members remain', { takingOver: { oldMembers: [{ id: 'a1' }] } }, plaintext, /complete the takeover/],
  ] as const) {
    test(`is rejected while ${what}`, () => {
      const options = { observed: withStatus(managed, status), effective, clusterID: ID };
      assert.ok('client' in asRecord(specOf(rendered(plaintext, options), 'member-0').tls));
      assert.match(acceptedCondition(plaintext, options)?.message ?? '', message);
    });
  }

  test('goes on once it has begun, because members without TLS may exist', () => {
    const auth = { enabled: true, allowPlaintext: true };
    const before = rendered({ tls: { managed: true }, auth }, {});
    const begun = rendered({ ...plaintext, auth }, { observed: running(before), clusterID: ID });
    const disabling = { ...plaintext, auth: { enabled: false } };
    const next = (objects: Observed): Observed =>
      rendered(disabling, { observed: withStatus(objects, { authEnabled: true }), clusterID: ID });
    assert.deepEqual(next(next(begun))['member-0'], begun['member-0']);
  });
});

describe('TLS that has not taken effect', () => {
  const withPending = (objects: Observed, pendingTLS: readonly string[] | undefined, more = {}): Observed => {
    const { quorum, ...others } = running(objects);
    const status = { ...(quorum as { status: object }).status, ...omitUndefined({ pendingTLS }), ...more };
    return { ...others, quorum: { ...quorum, status } };
  };
  const tlsOf = (objects: Observed): unknown[] =>
    ['quorum', 'member-0'].map((key) => asRecord(asRecord(objects[key]).spec).tls);
  const own = { client: CLIENT['from a Secret'] };
  const issued = { client: CLIENT['issued, mutual, with every setting'] };
  const peer = { peer: PEER.issued };

  for (const [what, before, mistake, pending] of [
    ['client TLS', undefined, own, ['Client', 'Peer']],
    ['peer TLS', own, { ...own, ...peer }, ['Peer']],
    ['mutual TLS from another source', own, issued, ['Mutual']],
    ['managed TLS', undefined, { managed: true }, ['Client', 'Mutual', 'Peer']],
    ['managed TLS in place of a Secret', own, { managed: true }, ['Mutual', 'Peer']],
  ] as const) {
    test(`${what} can be reverted, and stays so while the objects are updated one after another`, () => {
      const spec = omitUndefined({ tls: before });
      const [original, mistaken] = [rendered(spec, {}), rendered({ tls: mistake }, {})];
      for (const observed of [
        withPending(mistaken, pending),
        withPending({ ...original, quorum: mistaken.quorum ?? {} }, pending),
        withPending({ ...mistaken, quorum: original.quorum ?? {} }, pending),
        withPending({ ...mistaken, quorum: original.quorum ?? {} }, undefined),
      ]) {
        const reverted = rendered(spec, { observed, clusterID: ID });
        assert.deepEqual(tlsOf(reverted), tlsOf(original));
        assert.equal(reverted.certificates, undefined);
        assert.equal(acceptedCondition(spec, { observed, clusterID: ID })?.status, 'True');
      }
    });
  }

  test('does not allow the removal of the parts that members use', () => {
    const composed = rendered({ tls: { ...issued, ...peer } }, {});
    const observed = withPending(composed, ['Peer']);
    assert.deepEqual(tlsOf(rendered({}, { observed, clusterID: ID })), tlsOf(rendered({ tls: issued }, {})));
    assert.match(acceptedCondition({}, { observed, clusterID: ID })?.message ?? '', /^spec\.tls\.client cannot/);
    assert.equal(acceptedCondition({ tls: own }, { observed, clusterID: ID })?.reason, 'TlsRemovalRefused');
    const onlyMutual = { observed: withPending(composed, ['Mutual']), clusterID: ID };
    assert.match(acceptedCondition({}, onlyMutual)?.message ?? '', /^spec\.tls\.client cannot/);
  });

  test("is in the EtcdCluster's status only while its own EtcdQuorum reports it", () => {
    const composed = rendered({ tls: own }, {});
    const projected = (observed: Observed): unknown => {
      const request = buildRequest('Members', { tls: own }, { observed });
      const { resource } = observedCluster({ tls: own }, { clusterID: ID, pendingTLS: ['Client'] });
      const composite = { resource: { ...resource, metadata: { name: 'demo', namespace: 'team-a', uid: 'u' } } };
      const { desired } = composeMembers({ ...request, observed: { ...request.observed, composite } });
      return asRecord(asRecord(desired?.composite?.resource).status).pendingTLS;
    };
    assert.deepEqual(projected(withPending(composed, ['Client'])), ['Client']);
    assert.equal(projected(withPending(composed, undefined)), undefined);
    assert.equal(projected(withPending(composed, ['Client'], { clusterUID: 'of-an-earlier-cluster' })), undefined);
    assert.equal(projected(composed), undefined);
  });
});
