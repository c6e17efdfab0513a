/** An object that is refused or cannot work stalls its cluster, which names what to correct. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy, EtcdPolicyPatchOperation } from '../../api/generated/etcdpolicy.gen.ts';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { asRecord } from '../composing/cluster.ts';
import { POLICY_CRD } from '../policy/pipeline.ts';
import { clusterSpec, namespaceWith, policy } from '../policy/policy.fixture.ts';
import { type Admission, type Stored, simulateComposite } from './composite.fixture.ts';

type Spec = Partial<EtcdClusterSpec>;

const CERT_MANAGER = {
  kind: 'CustomResourceDefinition',
  metadata: { name: 'certificates.cert-manager.io' },
  spec: { versions: [{ name: 'v1', served: true }] },
  status: { conditions: [{ type: 'Established', status: 'True' }] },
};

const READY = { type: 'Ready', status: 'True' };
const QUORUM = {
  phase: 'Running',
  clusterID: 'c1',
  externalAccess: { mutualTLS: true, missingNames: [] },
  conditions: [READY, ...['Progressing', 'Stalled'].map((type) => ({ type, status: 'False', reason: 'Settled' }))],
};

const issuedBy = (issuer: object): Spec =>
  ({ tls: { client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: { name: 'ca' } } } } }) as Spec;
const TLS = issuedBy({ name: 'ca' });
const EXTERNAL = { externalService: { type: 'LoadBalancer', names: ['etcd.example.org'] } } satisfies Spec;
const destination = { pvc: { claimName: 'backups' } };
const QUOTA = 'is forbidden: exceeded quota: team';

const healthyStatus = ({ kind, spec, status }: Stored): object | undefined => {
  if (kind === 'EtcdQuorum') return status ?? QUORUM;
  if (spec?.schedule !== '0 25 * * *') return kind.startsWith('EtcdCert') || kind === 'Service' ? status : undefined;
  return { conditions: [{ type: 'Active', status: 'False', reason: 'ScheduleInvalid', message: 'no hour 25' }] };
};

/** A cluster that is ready with this spec. */
const running = (base: Spec = {}) => {
  const specOf = (spec: Spec): object => clusterSpec({ replicas: 1, ...base, ...spec });
  const steps = ['Policy', 'Members', 'Network', 'Tls', 'Backup', 'Status', 'Overrides'] as const;
  const cluster = simulateComposite(steps, specOf({}));
  const environment = [POLICY_CRD, namespaceWith(), CERT_MANAGER];
  Object.assign(cluster, { others: [...environment, policy('gold')], statusOf: healthyStatus });
  cluster.advance(10);
  const state = (): string =>
    `Ready=${cluster.condition('Ready')?.status} Stalled=${cluster.condition('Stalled')?.status}`;
  const assertReady = (): void => {
    assert.equal(state(), 'Ready=True Stalled=False');
    const { stalledBy, refusedObjects } = cluster.composite().status;
    assert.deepEqual([stalledBy, refusedObjects], [undefined, undefined]);
  };
  assertReady();
  return Object.assign(cluster, {
    assertReady,
    assertStalled: (reason: string, message: RegExp): void => {
      assert.equal(`${state()} ${cluster.condition('Stalled')?.reason}`, `Ready=False Stalled=True ${reason}`);
      assert.match(cluster.condition('Stalled')?.message ?? '', message);
      const { metadata, status } = cluster.composite();
      assert.equal(status.observedGeneration, metadata.generation, 'GitOps tools see the outcome');
    },
    /** A cluster receives the policy with its next edit. */
    commit: (spec: Spec, gold?: Partial<EtcdPolicy['spec']>): void => {
      cluster.others = [...environment, policy('gold', gold)];
      cluster.edit(specOf(spec));
      cluster.advance(12);
    },
    report: (key: string, status: object): void => {
      Object.assign(cluster.objects.get(key) ?? {}, { status });
      cluster.notify();
      cluster.advance(5);
    },
  });
};

const refusing =
  (error: string, matches: (object: Stored) => boolean): Admission =>
  (object, existing) =>
    matches(object) && !equalJson({ ...object, status: undefined }, { ...existing, status: undefined })
      ? error
      : undefined;

const AN_EDIT: Spec = { progressDeadlineSeconds: 601 };

const patchServices = (...operations: EtcdPolicyPatchOperation[]): Partial<EtcdPolicy['spec']> => ({
  patches: [{ target: 'Service', operations }],
});

const REFUSED: readonly (readonly [object: string, edit: Spec, check: string, base?: Spec])[] = [
  ['Service/demo-client', { clientService: { ipFamilyPolicy: 'RequireDualStack' } }, 'spec.clientService'],
  ['Service/demo-external', EXTERNAL, 'spec.externalService', TLS],
  ['Service/demo', { additionalMetadata: { labels: { a: 'b' } } }, 'spec.additionalMetadata'],
  ['ConfigMap/demo-connection', { additionalMetadata: { labels: { a: 'b' } } }, 'spec.additionalMetadata'],
  ['EtcdQuorum/demo', { additionalMetadata: { labels: { a: 'b' } } }, 'spec.additionalMetadata'],
  ['EtcdMember/demo-1', { replicas: 2 }, 'spec.replicas'],
  ['NetworkPolicy/demo-members', { networkPolicy: {} }, 'spec.networkPolicy'],
  ['EtcdCertificateSet/demo', issuedBy({ name: 'other' }), 'spec.tls', TLS],
  ['EtcdSnapshotSchedule/demo', { backup: { destination } }, 'spec.backup'],
  ['EtcdDefragPolicy/demo-of-claim', { defragmentation: {} }, 'spec.defragmentation'],
];

for (const error of ['Invalid', QUOTA]) {
  describe(`the API server answers "${error}"`, () => {
    for (const [id, edit, field, base] of REFUSED) {
      test(`for ${id}, which stalls the cluster until ${field} is reverted`, () => {
        const cluster = running(base);
        cluster.admit = refusing(error, ({ kind, metadata }) => `${kind}/${metadata.name}` === id);
        cluster.commit(edit);
        cluster.assertStalled('ObjectRefused', new RegExp(`^The API server refuses ${id}: .*\\. Check ${field}\\.$`));
        assert.equal(cluster.condition('Accepted')?.reason, 'ObjectRefused');
        cluster.commit({});
        cluster.assertReady();
      });
    }

    test('for many objects at once, while the rest of the spec is applied', () => {
      const cluster = running();
      cluster.admit = refusing(error, ({ kind }) => kind !== 'EtcdMember');
      cluster.commit({ additionalMetadata: { labels: { a: 'b' } } });
      cluster.assertStalled('ObjectRefused', /refuses Service\/demo-client/);
      const labels = [...cluster.objects.values()].map(({ kind, metadata }) => `${kind} ${metadata.labels?.a}`);
      assert.deepEqual(
        labels.filter((label) => !label.endsWith('undefined')),
        ['EtcdMember b'],
      );
      assert.equal(labels.length, 6, 'nothing is deleted');
    });

    test("for a policy's patch, which is named", () => {
      const cluster = running();
      cluster.admit = refusing(error, ({ spec }) => spec?.sessionAffinity !== undefined);
      cluster.commit(AN_EDIT, patchServices({ op: 'add', path: '/spec/sessionAffinity', value: 'x' }));
      cluster.assertStalled('ObjectRefused', /\. Check EtcdPolicy gold \(patch of Service\)\.$/);
    });
  });
}

describe('an object that ends the reconcile', () => {
  const isPolicy = ({ kind }: Stored): boolean => kind === 'NetworkPolicy';

  for (const error of [
    'admission webhook "guard" denied the request: no',
    "is forbidden: ValidatingAdmissionPolicy 'guard' with binding 'guard' denied request: no",
    'failed to create typed patch object: .spec.typo: field not declared in schema',
  ]) {
    test(`with "${error}" is tried once a minute until it is accepted`, () => {
      const cluster = running();
      cluster.admit = refusing(error, isPolicy);
      cluster.commit({ networkPolicy: {} });
      cluster.advance(200);
      cluster.assertStalled('ObjectRefused', new RegExp(error));
      assert.equal(cluster.failedAttempts, 4);
      cluster.admit = () => undefined;
      cluster.advance(60);
      cluster.assertReady();
      assert.ok(cluster.objects.has('network-policy'));
    });
  }

  test('is tried at once after an edit', () => {
    const cluster = running();
    cluster.admit = refusing(QUOTA, isPolicy);
    cluster.commit({ networkPolicy: {} });
    cluster.admit = () => undefined;
    cluster.commit({ networkPolicy: { clients: [] } });
    cluster.assertReady();
  });

  test('is not withheld after an error that says nothing about it', () => {
    const cluster = running();
    cluster.admit = refusing('failed calling webhook "guard": connection refused', isPolicy);
    cluster.commit({ networkPolicy: {} });
    cluster.admit = () => undefined;
    cluster.advance(1);
    cluster.assertReady();
  });

  test('gets its correction even if the API server refuses the existing object too', () => {
    const cluster = running();
    cluster.admit = ({ kind, metadata }) =>
      kind === 'Service' && metadata.labels?.team === undefined ? 'denied the request: no team' : undefined;
    cluster.commit({});
    cluster.commit({ additionalMetadata: { labels: { team: 'a' } } });
    cluster.advance(20);
    cluster.assertReady();
  });

  test('can still be closed, if it is the external Service', () => {
    const cluster = running({ ...TLS, ...EXTERNAL });
    cluster.admit = ({ spec }) => (spec?.type === 'NodePort' ? QUOTA : undefined);
    cluster.commit({ externalService: { ...EXTERNAL.externalService, type: 'NodePort' } });
    assert.equal(cluster.condition('ExternalServiceReady')?.reason, 'ExternalServiceRejected');
    cluster.report('quorum', { ...QUORUM, externalAccess: { mutualTLS: false } });
    assert.notEqual(asRecord(cluster.objects.get('external-service')?.spec?.selector)[LABELS.role], ROLE_VOTER);
  });
});

describe("a policy's patch with a typo in the port", () => {
  test('stalls the cluster, and leaves all of the Service as it is', () => {
    const cluster = running();
    const restrict = { op: 'add', path: '/spec/loadBalancerSourceRanges', value: ['10.0.0.0/8'] } as const;
    cluster.commit(AN_EDIT, patchServices(restrict));
    const before = cluster.objects.get('client-service')?.spec;
    cluster.commit({}, patchServices(restrict, { op: 'replace', path: '/spec/ports/0/targetPort', value: 2397 }));
    cluster.assertStalled('PolicyBroken', /^EtcdPolicy gold, patch of Service: clients could not reach etcd/);
    assert.deepEqual(cluster.objects.get('client-service')?.spec, before);
  });
});

describe('a schedule that never runs', () => {
  const schedule = '0 25 * * *';
  const patches = (target: 'EtcdCluster' | 'EtcdSnapshotSchedule', path: string): Partial<EtcdPolicy['spec']> => ({
    patches: [{ target, operations: [{ op: 'add', path, value: schedule }] }],
  });
  const daily: Spec = { backup: { destination, schedule: '0 1 * * *' } };
  const cases: readonly (readonly [string, Spec, Partial<EtcdPolicy['spec']>?])[] = [
    ['spec.backup.schedule', { backup: { destination, schedule } }],
    [
      'EtcdPolicy gold (patch of EtcdSnapshotSchedule)',
      { backup: { destination, second: { destination } } },
      {
        patches: [
          {
            target: 'EtcdSnapshotSchedule',
            operations: [
              { op: 'test', path: '/metadata/name', value: 'demo-second' },
              { op: 'add', path: '/spec/schedule', value: schedule },
            ],
          },
        ],
      },
    ],
    ['spec.defragmentation.schedule', { defragmentation: { schedule } }],
    [
      'EtcdPolicy gold (default for spec.backup.schedule)',
      { backup: { destination } },
      { defaults: { backup: { destination, schedule } } },
    ],
    ['EtcdPolicy gold (patch of spec.backup.schedule)', daily, patches('EtcdCluster', '/spec/backup/schedule')],
    [
      'spec.backup.schedule, and EtcdPolicy gold (patch of EtcdSnapshotSchedule)',
      daily,
      patches('EtcdSnapshotSchedule', '/spec/schedule'),
    ],
  ];
  for (const [source, spec, gold] of cases) {
    test(`names ${source}`, () => {
      const cluster = running();
      cluster.commit(spec, gold);
      cluster.assertStalled('ScheduleInvalid', /never runs: no hour 25/);
      assert.equal(cluster.condition('Stalled')?.message.split('. Check ')[1], `${source}.`);
      cluster.commit({});
      cluster.assertReady();
    });
  }
});

describe('the external Service', () => {
  const ADDRESS = { loadBalancer: { ingress: [{ ip: '203.0.113.7' }] } };

  test('may take until the progress deadline to get an address', () => {
    const cluster = running(TLS);
    cluster.commit({ ...EXTERNAL, progressDeadlineSeconds: 900 });
    cluster.advance(880);
    cluster.assertReady();
    cluster.advance(20);
    cluster.assertStalled('ExternalServicePending', /has no address yet.* Check spec\.externalService\.$/);
    cluster.report('external-service', ADDRESS);
    cluster.assertReady();
  });

  test('stalls the cluster if the certificate never gets its name', () => {
    const cluster = running({ ...TLS, ...EXTERNAL });
    cluster.report('external-service', ADDRESS);
    cluster.report('quorum', { ...QUORUM, externalAccess: { mutualTLS: true, missingNames: ['etcd.example.org'] } });
    cluster.assertReady();
    cluster.advance(600);
    cluster.assertStalled('ExternalNameMissing', /Check spec\.externalService\.names\.$/);
  });

  test('stalls the cluster at once if a quota has no room for it', () => {
    const cluster = running(TLS);
    const status = { hard: { 'services.loadbalancers': '0' } };
    cluster.others.push({ kind: 'ResourceQuota', metadata: { name: 'team', namespace: 'shop' }, status });
    cluster.edit(clusterSpec({ replicas: 1, ...TLS, ...EXTERNAL }));
    cluster.advance(10);
    cluster.assertStalled('ExternalServiceRejected', /^ResourceQuota team allows 0/);
  });

  test('is published with the port that a policy gives it', () => {
    const cluster = running(TLS);
    const isBalancer = { op: 'test', path: '/spec/type', value: 'LoadBalancer' } as const;
    cluster.commit(EXTERNAL, patchServices(isBalancer, { op: 'replace', path: '/spec/ports/0/port', value: 443 }));
    cluster.report('external-service', ADDRESS);
    assert.equal(cluster.composite().status.external?.endpoint, 'https://etcd.example.org:443');
  });
});

describe('a certificate', () => {
  /** Runs the EtcdCertificateSet beside its cluster. cert-manager only issues what has the issuer `ca`. */
  const withCertificates = (...issuers: readonly object[]) => {
    const cluster = running(TLS);
    const setSpec = (): object => cluster.objects.get('certificates')?.spec ?? {};
    const set = simulateComposite(['Certificates'], setSpec());
    set.others = [CERT_MANAGER, ...issuers];
    set.statusOf = ({ spec, status }) => {
      if (asRecord(spec?.issuerRef).name === 'ca') return { conditions: [READY] };
      const waiting = { type: 'Ready', status: 'False', message: 'issuing', lastTransitionTime: set.now() };
      return equalJson(status, { conditions: [READY] }) ? { conditions: [waiting] } : status;
    };
    set.advance(10);
    /** Both clocks move alike. */
    const commit = (spec: Spec, gold?: Partial<EtcdPolicy['spec']>): void => {
      cluster.commit(spec, gold);
      set.advance(12);
      set.edit(setSpec());
    };
    const advance = (seconds: number): void => {
      set.advance(seconds);
      cluster.advance(seconds - 5);
      const { status } = set.composite();
      // The simulated set has no generation in the cluster's copy.
      const conditions = status.conditions?.map(({ observedGeneration: _, ...condition }) => condition);
      cluster.report('certificates', { ...status, conditions });
    };
    return { cluster, set, commit, advance };
  };

  for (const kind of ['Issuer', 'ClusterIssuer']) {
    test(`whose ${kind} is misspelt stalls the cluster within two minutes, and not after the revert`, () => {
      const { cluster, commit, advance } = withCertificates();
      commit(issuedBy({ kind, name: 'typo' }));
      advance(25);
      cluster.assertReady();
      advance(90);
      const cause = `${kind}/typo does not exist. Check spec.tls.client.certManager.serverIssuerRef.$`;
      cluster.assertStalled('CertificateNotIssued', new RegExp(cause));
      commit({});
      advance(5);
      cluster.assertReady();
    });
  }

  for (const issuer of [{ kind: 'Issuer' }, { kind: 'AWSPCAIssuer', group: 'awspca.cert-manager.io' }]) {
    test(`may take until the progress deadline with a slow ${issuer.kind}, and again after a correction`, () => {
      const { cluster, commit, advance } = withCertificates({
        kind: 'Issuer',
        metadata: { name: 'slow', namespace: 'shop' },
      });
      commit(issuedBy({ ...issuer, name: 'slow' }));
      advance(590);
      cluster.assertReady();
      advance(20);
      cluster.assertStalled('CertificateNotIssued', /^Certificate demo-server: issuing\. Check/);
      commit(issuedBy({ name: 'slow', kind: 'Other', group: 'example.org' }));
      advance(300);
      cluster.assertReady();
    });
  }

  test("names the policy if the issuer is that policy's default", () => {
    const { cluster, commit, advance } = withCertificates();
    commit(AN_EDIT, { defaults: { tls: { peer: { certManager: { issuerRef: { name: 'typo' } } } } } });
    const unissued = { name: 'demo-peer', missingIssuer: 'Issuer/typo' };
    advance(10);
    cluster.report('certificates', { unissued });
    cluster.assertStalled(
      'CertificateNotIssued',
      /Check EtcdPolicy gold \(default for spec.tls.peer.certManager.issuerRef\)/,
    );
  });

  for (const [error, seconds] of [
    ['Invalid', 10],
    [QUOTA, 10],
    ['failed calling webhook', 620],
  ] as const) {
    test(`that fails with "${error}" stalls the cluster after ${seconds} seconds`, () => {
      const { cluster, set, commit, advance } = withCertificates();
      set.admit = () => error;
      commit({});
      if (seconds > 10) {
        advance(500);
        cluster.assertReady();
      }
      advance(seconds);
      cluster.assertStalled('CertificateNotIssued', /^EtcdCertificateSet\/demo is not applied: .*Check spec\.tls\.$/);
    });
  }

  test('stalls the cluster if cert-manager is not installed', () => {
    const cluster = running(TLS);
    cluster.others = [POLICY_CRD, namespaceWith()];
    cluster.notify();
    cluster.advance(10);
    cluster.assertStalled('CertManagerNotInstalled', /Check spec\.tls\.$/);
  });
});
