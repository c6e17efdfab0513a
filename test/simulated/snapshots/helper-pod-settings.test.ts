/** Follows the settings of an EtcdCluster and its policies through the pipeline into every kind of helper Pod. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Container, Pod, PodTemplateSpec } from 'kubernetes-types/core/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember, EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy, EtcdPolicyPatchOperation } from '../../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { helperSource } from '../../../api/helper-pod.ts';
import { LABELS, memberSelector, voterSelector } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import { readExamplePolicies } from '../../../functions/policy/guide.fixture.ts';
import { clusterSpec, policy, reconcile } from '../../../functions/policy/policy.fixture.ts';
import { buildEtcdctlPod } from '../../../kubectl/cluster/etcdctl-pod.ts';
import { templateHash } from '../../../runtime/controllers/template-hash.ts';
import { placeholderPod } from '../../../runtime/core/pods/placeholder.ts';
import { seedPod } from '../../../runtime/core/restore/seeding.ts';
import { downloadPod } from '../../../runtime/core/snapshots/download-pod.ts';
import { proofJob } from '../../../runtime/core/snapshots/proof-job.ts';
import { snapshotJob } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { defaultDeny } from '../../tools/cluster/restricted/network-policies.ts';
import { allowances, type Direction } from '../../tools/cluster/restricted/policy-rules.ts';
import { type BackupHarness, createBackupHarness, MINUTE, NAMESPACE } from '../support/backup-harness.ts';

const render = (spec: Partial<EtcdClusterSpec>, policies: readonly EtcdPolicy[] = []): EtcdMember => {
  const { desired } = reconcile({ claim: clusterSpec(spec), policies });
  return (desired?.resources?.['member-0']?.resource as EtcdMember | undefined) ?? assert.fail('no member is rendered');
};

const helpersOf = (
  { spec: member }: { readonly spec: EtcdMemberSpec },
  identity: object = { credentialsSecretRef: { name: 's3' } },
) => {
  const s3 = { endpoint: 'https://s3.example.org', bucket: 'b', ...identity };
  const location = { kind: 's3', key: 'k.db', ...s3 } as const;
  const common = { namespace: 'shop', agentImage: 'agent:1', installation: DEFAULT_INSTALLATION, clusterUID: 'u' };
  const job = { ...common, name: 'nightly', uid: 's', cluster: 'demo', member };
  const incarnation = { ...common, member: 'demo-0', spec: member, token: 'aaaaa' };
  const seeding = { ...incarnation, clusterToken: 't', bump: 1n, credentials: undefined };
  const jobs = {
    snapshot: snapshotJob({ ...job, destination: location, sources: [], clusterID: 'c', access: {} }),
    proof: proofJob({
      ...job,
      request: 'now',
      source: location,
      sha256: 'a',
      sizeBytes: 1n,
      etcdVersion: '3.6.16',
      storageClasses: [],
    }),
  };
  const stored = {
    metadata: { name: 'nightly' },
    spec: { clusterRef: { name: 'demo' }, destination: { s3 } },
    status: { phase: 'Complete', revision: '7', artifact: { uri: 's3://b/k.db' } },
  } as EtcdSnapshot;
  const running = { metadata: { name: 'demo-0-aaaaa' }, spec: member.template.spec };
  const quorum = { metadata: { name: 'demo' }, spec: {} } as EtcdQuorum;
  const pods = {
    snapshot: jobs.snapshot.spec?.template ?? assert.fail(),
    proof: jobs.proof.spec?.template ?? assert.fail(),
    download: downloadPod(stored, 'download', { image: 'agent:1', nodeIdentity: false }, member) ?? assert.fail(),
    etcdctl: buildEtcdctlPod(quorum, { pod: running, endpoints: '', tls: false }, 'etcdctl', member),
    restore: seedPod({ ...seeding, source: { from: 'snapshot', location, sha256: undefined, opened: true } }),
    recovery: seedPod({ ...seeding, source: { from: 'survivor', volume: 'demo-1-bbbbb', clusterID: 'c' } }),
    placeholder: placeholderPod(incarnation),
  } satisfies Record<string, PodTemplateSpec>;
  return { jobs, pods, all: Object.entries<PodTemplateSpec>(pods) };
};

const containersOf = ({ spec }: PodTemplateSpec): Container[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
];

const patching = (target: 'EtcdMember' | 'HelperPod', ...operations: EtcdPolicyPatchOperation[]): EtcdPolicy =>
  policy(target.toLowerCase(), { patches: [{ target, operations }] });

describe('every helper Pod', () => {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'pool', operator: 'In', values: ['etcd'] }] }];
  const placed = {
    imagePullSecrets: [{ name: 'registry' }],
    nodeSelector: { disk: 'ssd' },
    tolerations: [{ key: 'dedicated', operator: 'Exists' }],
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
    additionalMetadata: { labels: { team: 'a' } },
    podMetadata: { annotations: { 'linkerd.io/inject': 'disabled' } },
  };

  it("has the members' pull Secrets, placement and metadata, and so has its Job", () => {
    const { all, jobs } = helpersOf(render(placed));
    for (const [kind, { spec }] of all) {
      assert.deepEqual(
        [spec?.imagePullSecrets, spec?.nodeSelector, spec?.tolerations?.at(-1), spec?.affinity?.nodeAffinity],
        [placed.imagePullSecrets, placed.nodeSelector, placed.tolerations[0], placed.affinity.nodeAffinity],
        kind,
      );
    }
    for (const [kind, { metadata }] of [...all, ...Object.entries(jobs)]) {
      assert.deepEqual([metadata?.labels?.team, metadata?.annotations?.['linkerd.io/inject']], ['a', 'disabled'], kind);
    }
  });

  it('is never ready, and only the placeholder counts as a member', () => {
    for (const [kind, { metadata, spec }] of helpersOf(render(placed)).all) {
      const isSelected = (matchLabels: Record<string, string>) =>
        matchesSelector(metadata?.labels ?? {}, { matchLabels });
      assert.deepEqual(
        [isSelected(memberSelector('demo')), isSelected(voterSelector('demo')), spec?.readinessGates?.length],
        [kind === 'placeholder', false, 1],
        kind,
      );
    }
  });

  it('reaches the members, the store and the token services under examples/default-deny.yaml', async () => {
    const pod = (podIP: string, namespace: string, labels: Readonly<Record<string, string>> = {}): Pod => ({
      metadata: { namespace, labels },
      status: { podIP },
    });
    const rendered = render({});
    const member = pod('member', 'shop', rendered.spec.template.metadata.labels);
    const application = pod('application', 'shop');
    const others = [pod('dns', 'kube-system'), pod('store', 's3'), pod('operator', 'etcd-operator-system')];
    const policies = (await defaultDeny('shop')) as NetworkPolicy[];
    const allowed = (of: Pod, direction: Direction, ...more: Pod[]): string[] =>
      allowances(of, direction, { policies, pods: [member, application, ...others, ...more] }).map(
        ({ peer, port }) => `${peer} ${port}`,
      );
    const forAll = ['dns udp/53', 'dns tcp/53', 'member tcp/2379'];
    assert.deepEqual([allowed(application, 'Egress'), allowed(application, 'Ingress')], [forAll, []]);
    assert.deepEqual(allowed(member, 'Egress'), [...forAll, 'member tcp/2380']);

    // A placeholder has the members' labels too, and connects to nothing.
    for (const [kind, { metadata }] of helpersOf(rendered).all.filter(([name]) => name !== 'placeholder')) {
      const helper = pod('helper', 'shop', metadata?.labels);
      const tokenServices = ['169.254.170.23/32 tcp/80', 'fd00:ec2::23/128 tcp/80', '169.254.169.252/32 tcp/988'];
      const stores = ['store tcp/7070', '0.0.0.0/0 tcp/443', '::/0 tcp/443'];
      assert.deepEqual(
        allowed(helper, 'Egress'),
        [...forAll, ...stores, ...tokenServices, '169.254.169.254/32 tcp/80'],
        kind,
      );
      assert.deepEqual(allowed(helper, 'Ingress'), ['operator tcp/8080'], kind);
      assert.ok(allowed(member, 'Ingress', helper).includes('helper tcp/2379'), kind);
    }
  });

  it("omits the labels that the members' anti-affinity and spread constraints select", () => {
    const selecting = (key: string) => ({ topologyKey: 'host', labelSelector: { matchLabels: { [key]: 'x' } } });
    const member = render({
      additionalMetadata: { labels: { app: 'x', tier: 'x', team: 'x' } },
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [selecting('app')] } },
      topologySpreadConstraints: [{ ...selecting('tier'), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }],
    });
    for (const [kind, { metadata, spec }] of helpersOf(member).all) {
      const { app, tier, team } = metadata?.labels ?? {};
      const expected = kind === 'placeholder' ? ['x', 'x', 'x', true] : [undefined, undefined, 'x', false];
      assert.deepEqual([app, tier, team, spec?.affinity !== undefined], expected, kind);
    }
  });

  it('omits annotations that only make sense on a member', () => {
    const annotations = {
      'container.apparmor.security.beta.kubernetes.io/etcd': 'runtime/default',
      'prometheus.io/scrape': 'true',
      'pre.hook.backup.velero.io/container': 'etcd',
    };
    for (const [kind, { metadata }] of helpersOf(render({ additionalMetadata: { annotations } })).all) {
      assert.deepEqual(
        Object.keys(metadata?.annotations ?? {}).filter((key) => key in annotations),
        [],
        kind,
      );
    }
  });

  it('does not ask for a sidecar because the members do', () => {
    const additionalMetadata = {
      labels: { 'sidecar.istio.io/inject': 'true' },
      annotations: { 'linkerd.io/inject': 'enabled', 'vault.hashicorp.com/agent-inject': 'true' },
    };
    const { all } = helpersOf(render({ additionalMetadata }));
    const injected = all.filter(([, { metadata }]) => JSON.stringify(metadata).includes('inject'));
    assert.deepEqual(
      injected.map(([kind]) => kind),
      ['placeholder'],
    );
  });

  it("has the members' priority only if a member waits for it", () => {
    const { all } = helpersOf(render({ priorityClassName: 'high' }));
    assert.deepEqual(
      all.filter(([, { spec }]) => spec?.priorityClassName === 'high').map(([kind]) => kind),
      ['restore', 'recovery'],
    );
  });

  it('inherits the Pod-level patches of members, but not their sidecars, ServiceAccount or host network', () => {
    const add = (field: string, value: unknown): EtcdPolicyPatchOperation => ({
      op: 'add',
      path: `/spec/template/spec/${field}`,
      value,
    });
    const patch = patching(
      'EtcdMember',
      add('runtimeClassName', 'gvisor'),
      add('securityContext/runAsUser', 1000),
      add('serviceAccountName', 'members'),
      add('hostNetwork', true),
      add('containers/-', { name: 'logs' }),
    );
    for (const [kind, pod] of helpersOf(render({}, [patch])).all) {
      assert.deepEqual([pod.spec?.runtimeClassName, pod.spec?.securityContext?.runAsUser], ['gvisor', 1000], kind);
      if (kind === 'placeholder') continue;
      assert.doesNotMatch(JSON.stringify(pod), /serviceAccountName|hostNetwork|"logs"/, kind);
    }
  });
});

it("a Pod with a store's ServiceAccount has no annotation with which the user could choose an image", () => {
  const image = 'sidecar.istio.io/proxyImage';
  const annotations = { [image]: 'example.org/mine', 'sidecar.istio.io/inject': 'false' };
  const byPolicy = patching('HelperPod', { op: 'add', path: '/metadata/annotations/team', value: 'platform' });
  const { all } = helpersOf(render({ additionalMetadata: { annotations } }, [byPolicy]), {
    serviceAccountName: 'backup',
  });
  const withAccount = all.filter(([, { spec }]) => spec?.serviceAccountName === 'backup');
  assert.deepEqual(
    withAccount.map(([kind]) => kind),
    ['snapshot', 'proof', 'download', 'restore'],
  );
  for (const [kind, { metadata: { annotations: has = {} } = {} }] of withAccount) {
    assert.deepEqual([has[image], has['sidecar.istio.io/inject'], has.team], [undefined, 'false', 'platform'], kind);
  }
});

it("inherits nothing from another cluster's member, or from one of another operator, which has no template", () => {
  const own = render({});
  const others = [
    { metadata: { name: 'demo-0' }, spec: { clusterName: 'demo' } },
    { ...own, spec: { ...own.spec, clusterName: 'other' } },
  ] as EtcdMember[];
  assert.equal(helperSource('demo', others, undefined), undefined);
  assert.equal(helperSource('demo', [...others, own], undefined), own.spec);
});

describe('the resources of helper Pods', () => {
  const amount = (quantity: string | number | undefined): number => quantityToNumber(quantity ?? '') ?? Number.NaN;

  it('have small requests, however large the members are', () => {
    const { pods } = helpersOf(render({ resources: { limits: { cpu: '4', memory: '8Gi' } } }));
    const requests = (pod: PodTemplateSpec, index = -1) =>
      Object.values(containersOf(pod).at(index)?.resources?.requests ?? {}).join(' ');
    assert.deepEqual(
      [
        requests(pods.snapshot),
        requests(pods.proof),
        requests(pods.proof, -2),
        requests(pods.download),
        requests(pods.restore),
        requests(pods.etcdctl),
      ],
      ['50m 128Mi', '1Gi 50m 96Mi', '100m 128Mi', '50m 96Mi', '50m 64Mi', '10m 32Mi'],
    );
    const cpuLimits = [pods.snapshot, pods.restore].map(({ spec }) => spec?.containers[0]?.resources?.limits?.cpu);
    assert.deepEqual(cpuLimits, ['500m', '4000m']);
  });

  for (const member of [
    { requests: { cpu: '100m', memory: '128Mi' }, limits: { cpu: '200m', memory: '256Mi' } },
    { requests: { cpu: '20m', memory: '64Mi' }, limits: { cpu: '1', memory: '1Gi' } },
    { requests: { cpu: '10m', memory: '300M' }, limits: { cpu: '30m', memory: '400M' } },
    { requests: { cpu: '4', memory: '8Gi' }, limits: { cpu: '4', memory: '8Gi' } },
  ]) {
    it(`pass a quota on limits and a LimitRange whose maximum just admits ${JSON.stringify(member)}`, () => {
      for (const [kind, pod] of helpersOf(render({ resources: member })).all) {
        for (const { name, resources: { limits = {}, requests = limits } = {} } of containersOf(pod)) {
          for (const resource of ['cpu', 'memory'] as const) {
            const [limit, request] = [amount(limits[resource]), amount(requests[resource])];
            assert.ok(
              request <= limit && limit <= amount(member.limits[resource]),
              `${kind}/${name} ${resource}: ${request} to ${limit}`,
            );
          }
        }
      }
    });
  }

  it("come from spec.helperPods, except for etcd's memory limit and the containers that fill a member's volume", () => {
    const own = { requests: { cpu: '1', memory: '1Gi' }, limits: { cpu: '2', memory: '4Gi' } };
    const set = { requests: { cpu: '300m', memory: '200Mi' }, limits: { cpu: '400m', memory: '300Mi' } };
    const { all } = helpersOf(render({ resources: own, helperPods: { resources: set } }));
    for (const [kind, pod] of all) {
      for (const { name, image, resources: has } of containersOf(pod)) {
        const etcd = kind === 'proof' ? { ...set, limits: { ...set.limits, memory: '4Gi' } } : own;
        const disk = name === 'compare' ? { 'ephemeral-storage': '1Gi' } : {};
        const agent = { requests: { ...set.requests, ...disk }, limits: { ...set.limits, ...disk } };
        assert.deepEqual(has, image === 'agent:1' || kind === 'etcdctl' ? agent : etcd, `${kind}/${name}`);
      }
    }
  });

  it('never have a request above the limit, if only one of them is set', () => {
    const helperPods = { resources: { requests: { memory: '1Gi' }, limits: { cpu: '50m' } } };
    assert.deepEqual(helpersOf(render({ helperPods })).pods.snapshot.spec?.containers[0]?.resources, {
      requests: { cpu: '50m', memory: '1Gi' },
      limits: { cpu: '50m', memory: '1Gi' },
    });
  });
});

it('the example policy moves backups to other nodes, but neither members nor their volumes, and restarts nothing', async () => {
  const spec = { nodeSelector: { disk: 'ssd' } };
  const member = render(spec, await readExamplePolicies('helper-pods.yaml'));
  assert.equal(templateHash(member.spec), templateHash(render(spec).spec));
  const { all, pods } = helpersOf(member);
  for (const [kind, pod] of all) {
    const isForMember = ['restore', 'recovery', 'placeholder'].includes(kind);
    assert.deepEqual(pod.spec?.nodeSelector, isForMember ? spec.nodeSelector : { 'example.com/pool': 'batch' }, kind);
    assert.equal(pod.metadata?.annotations?.['karpenter.sh/do-not-disrupt'], 'true', kind);
  }
  assert.deepEqual(pods.proof.spec?.volumes?.[0]?.ephemeral?.volumeClaimTemplate?.spec, {
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'scratch',
    resources: { requests: { storage: '4Gi' } },
  });
});

it("the controller gives its Jobs the cluster's settings, and checks the reclaim policy of the StorageClass", async () => {
  for (const reclaimPolicy of ['Delete', 'Retain']) {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    const { spec } = render({ imagePullSecrets: [{ name: 'registry' }], storage: { storageClassName: 'fast' } });
    const metadata = { name: 'demo-0', namespace: NAMESPACE, labels: { [LABELS.cluster]: 'demo' } };
    harness.store.put(resources.etcdmembers, { metadata, spec } as never);
    harness.store.put(resources.storageclasses, { metadata: { name: 'fast' }, reclaimPolicy });
    const created: string[] = [];
    harness.store.setAdmission((object) => {
      if (object.kind === 'Job') created.push(JSON.stringify(object));
    });
    harness.apply({ proof: { every: 1 } });
    await harness.advance(MINUTE);
    assert.deepEqual(
      created.map((job) => job.includes('"imagePullSecrets":[{"name":"registry"}]')),
      [true, true],
    );
    assert.equal(created[1]?.includes('"emptyDir"'), reclaimPolicy === 'Retain');
  }
});

describe("the controller's Jobs", () => {
  const ZONE = 'topology.kubernetes.io/zone';
  const inZone = (zone: string) => ({
    nodeSelectorTerms: [{ matchExpressions: [{ key: ZONE, operator: 'In', values: [zone] }] }],
  });
  type Setup = (store: BackupHarness['store']) => void;

  /** The Pods of a snapshot on the volume `backups`, and of its restore test. */
  const podsOf = async ({ spec }: EtcdMember, setup: Setup = () => {}): Promise<PodTemplateSpec[]> => {
    const harness = createBackupHarness('2026-11-30T08:10:00Z');
    const { store } = harness;
    const metadata = { name: 'demo-0', namespace: NAMESPACE, labels: { [LABELS.cluster]: 'demo' } };
    store.put(resources.etcdmembers, { metadata, spec } as never);
    store.put(resources.nodes, { metadata: { name: 'n1', labels: { [ZONE]: 'a', pool: 'etcd' } } });
    store.put(resources.nodes, { metadata: { name: 'n2', labels: { [ZONE]: 'b', pool: 'other' } } });
    setup(store);
    const pods = new Map<unknown, PodTemplateSpec>();
    harness.namespace.rejectPod = (pod) => void pods.set(pod.metadata?.labels?.['app.kubernetes.io/name'], pod);
    harness.apply({ destination: { pvc: { claimName: 'backups' } }, proof: { every: 1 } });
    await harness.advance(MINUTE);
    assert.equal(pods.size, 2);
    return [...pods.values()];
  };
  const boundIn =
    (zone: string | undefined): Setup =>
    (store) => {
      store.put(resources.persistentvolumeclaims, {
        metadata: { name: 'backups', namespace: NAMESPACE },
        spec: { volumeName: 'pv' },
      });
      store.put(resources.persistentvolumes, {
        metadata: { name: 'pv' },
        spec: zone === undefined ? {} : { nodeAffinity: { required: inZone(zone) } },
      });
    };

  for (const [what, setup, isKept] of [
    ['is not bound yet', undefined, true],
    ['can be mounted anywhere', boundIn(undefined), true],
    ["is in the members' zone", boundIn('a'), true],
    ['is in another zone', boundIn('b'), false],
    ['is in a zone that has no node at present', boundIn('c'), false],
  ] as const) {
    it(`${isKept ? 'keep' : 'omit'} the members' placement if the store's volume ${what}`, async () => {
      const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: inZone('a') } };
      for (const placement of [{ nodeSelector: { pool: 'etcd' } }, { affinity }]) {
        for (const { spec } of await podsOf(render(placement), setup))
          assert.equal((spec?.nodeSelector ?? spec?.affinity) !== undefined, isKept);
      }
    });
  }

  it('keep a conflicting placement only if a HelperPod patch has set it', async () => {
    for (const [path, expected] of [
      ['/spec/nodeSelector', { pool: 'batch' }],
      ['/metadata/labels', undefined],
    ] as const) {
      const patch = patching('HelperPod', { op: 'add', path, value: { pool: 'batch' } });
      for (const { spec } of await podsOf(render({ nodeSelector: { pool: 'etcd' } }, [patch]), boundIn('b')))
        assert.deepEqual(spec?.nodeSelector, expected);
    }
  });

  it("run as the user that owns the files on the store's volume, unless a HelperPod patch applies", async () => {
    const user = patching('EtcdMember', {
      op: 'add',
      path: '/spec/template/spec/securityContext/runAsUser',
      value: 1000,
    });
    const helper = patching('HelperPod', { op: 'add', path: '/spec/securityContext/runAsUser', value: 1000 });
    const users = async (...policies: EtcdPolicy[]) =>
      (await podsOf(render({}, policies))).map(({ spec }) => spec?.securityContext?.runAsUser);
    assert.deepEqual(await users(user), [65532, 65532]);
    assert.deepEqual(await users(user, helper), [1000, 1000]);
  });
});

it("a download from a volume ignores the members' node affinity, which may exclude that volume", () => {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'pool', operator: 'Exists' }] }];
  const { spec } = render({
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  });
  const stored = {
    metadata: { name: 'nightly' },
    spec: { clusterRef: { name: 'demo' }, destination: { pvc: { claimName: 'backups' } } },
    status: { phase: 'Complete', revision: '7', artifact: { uri: 'pvc://backups/k.db' } },
  } as EtcdSnapshot;
  const pod = downloadPod(stored, 'download', { image: 'agent:1', nodeIdentity: false }, spec) ?? assert.fail();
  assert.equal(pod.spec?.affinity, undefined);
});
