/** Every kind of object that the function or the controller creates, and what becomes of it in other hands. */
import { LABELS } from '../../../../api/names.ts';
import type { resources } from '../../../../runtime/ports/kube.ts';
import { storeOf } from '../../../tools/bad-commits/clusters.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';
import type { otherResources } from '../../../tools/fakes/fake-crossplane.ts';
import { TAKEOVER } from '../../takeover/old-stateful-set.ts';

export type Kind = keyof typeof resources | keyof typeof otherResources;

export const MANIFESTS = {
  full: {
    replicas: 3,
    tls: { managed: true },
    auth: { enabled: true },
    externalService: { type: 'NodePort', nodePort: 32379, names: ['etcd.example.org'] },
    networkPolicy: { clients: [{ ipBlock: { cidr: '203.0.113.0/24' } }] },
    backup: { destination: storeOf('first', 's3'), second: { destination: storeOf('second', 's3') } },
    defragmentation: {},
  },
  plain: { replicas: 3 },
  /** A cluster that has replaced the members of a StatefulSet. */
  successor: { replicas: 3, takeover: { ...TAKEOVER, mode: 'Join' } },
} as const satisfies Record<string, Patch>;

export type Row = {
  /** The object's name, or the start of a generated one. */
  readonly name: string;
  /** Defaults to `full`. */
  readonly on?: keyof typeof MANIFESTS;
  /** Whether a deleted object comes back with the same content, or a successor with another name takes its place. */
  readonly deleted: 'restored' | 'succeeded';
  /** Merge patches that are taken back. So is the removal of each part of the object, unless it is `immutable`. */
  readonly restored: readonly Patch[];
  /** Merge patches that stay, by the field that the status then names. */
  readonly named?: { readonly [field: string]: Patch };
  /** The parts that are not removed, because only the controller may write them. */
  readonly records?: readonly string[];
  /** The API server rejects changes to its spec. */
  readonly immutable?: true;
  /** The content of an unrelated object with its name, or why there can be none. */
  readonly twin: Patch | string;
  /** The change of the manifest that drops it, or why there is none. */
  readonly droppedBy: Patch | string;
};

export const NEVER_CREATED = 'never created';
/** The controllers of this kind do not run in this harness, and this file has their tests. */
type Elsewhere = { readonly testedIn: string };

const ALWAYS = 'every cluster has one';
const RESERVED = 'an admission policy lets only Crossplane create this kind';
const IN_USE = 'it stays for as long as the members use it';
const GENERATED = 'its name is random';

const FOREIGN_SERVICE = { spec: { selector: { app: 'other' }, ports: [{ name: 'web', port: 80 }] } };

const service = (name: string, ...restored: Patch[]): Omit<Row, 'droppedBy'> => ({
  name,
  deleted: 'restored',
  restored: [
    { spec: { selector: { maintenance: 'today' } } },
    { spec: { selector: { [LABELS.cluster]: 'other' } } },
    ...restored,
  ],
  named: {
    'spec.externalIPs': { spec: { externalIPs: ['203.0.113.7'] } },
    'spec.internalTrafficPolicy': { spec: { internalTrafficPolicy: 'Local' } },
    'spec.ports': { spec: { ports: [{ name: 'more', port: 2381, targetPort: 2381, protocol: 'TCP' }] } },
  },
  twin: FOREIGN_SERVICE,
});

const POLICY = {
  name: 'demo-members',
  deleted: 'restored',
  restored: [
    { spec: { ingress: [{}] } },
    { spec: { podSelector: { matchLabels: { maintenance: 'today' } } } },
    { spec: { policyTypes: ['Egress'] } },
  ],
  named: { 'spec.egress': { spec: { egress: [{}] } } },
  twin: { spec: { podSelector: { matchLabels: { app: 'other' } } } },
} as const;

const schedule = (name: string, droppedBy: Patch): Row => ({
  name,
  deleted: 'restored',
  restored: [{ spec: { schedule: '0 0 1 1 *' } }, { spec: { destination: { s3: { bucket: 'elsewhere' } } } }],
  named: { 'spec.suspend': { spec: { suspend: true } } },
  twin: { spec: { clusterRef: { name: 'other' }, schedule: '0 0 1 1 *', destination: storeOf('source', 's3') } },
  droppedBy,
});

const secret = (name: string, key: string): Row => ({
  name,
  deleted: 'restored',
  restored: [{ data: { [key]: 'AAAA' } }],
  twin: { type: 'Opaque', data: { mine: 'AAAA' } },
  droppedBy: IN_USE,
});

export const TABLE: { readonly [K in Kind]: readonly Row[] | Elsewhere | typeof NEVER_CREATED } = {
  services: [
    { ...service('demo', { spec: { publishNotReadyAddresses: false } }), droppedBy: ALWAYS },
    { ...service('demo-client', { spec: { type: 'NodePort' } }), droppedBy: ALWAYS },
    { ...service('demo-external', { spec: { type: 'ClusterIP' } }), droppedBy: { externalService: null } },
  ],
  networkpolicies: [
    { ...POLICY, droppedBy: { networkPolicy: null } },
    { ...POLICY, on: 'plain', droppedBy: { tls: { managed: true }, auth: { enabled: true } } },
  ],
  configmaps: [
    {
      name: 'demo-connection',
      deleted: 'restored',
      restored: [{ data: { endpoints: 'https://elsewhere:2379' } }, { data: { 'ca.crt': 'another' } }],
      named: { 'data.more': { data: { more: 'x' } } },
      twin: { data: { mine: 'x' } },
      droppedBy: ALWAYS,
    },
  ],
  etcdsnapshotschedules: [schedule('demo', { backup: null }), schedule('demo-second', { backup: { second: null } })],
  etcddefragpolicies: [
    {
      name: 'demo-of-claim',
      deleted: 'restored',
      restored: [{ spec: { schedule: '0 0 1 1 *' } }, { spec: { suspend: true } }],
      named: { 'spec.rule': { spec: { rule: { freeSpaceAbove: '1Gi' } } } },
      twin: { spec: { clusterRef: { name: 'other' }, schedule: '0 0 1 1 *' } },
      droppedBy: { defragmentation: null },
    },
  ],
  etcdcertificatesets: [
    {
      name: 'demo',
      deleted: 'restored',
      restored: [{ spec: { managedCAs: false } }],
      twin: RESERVED,
      droppedBy: IN_USE,
    },
  ],
  etcdquorums: [
    {
      name: 'demo',
      deleted: 'restored',
      restored: [{ spec: { replicas: 1 } }, { spec: { version: '3.5.0' } }],
      twin: RESERVED,
      droppedBy: ALWAYS,
    },
  ],
  etcdmembers: [
    {
      name: 'demo-2',
      on: 'plain',
      deleted: 'succeeded',
      restored: [{ spec: { version: '3.5.0' } }],
      records: ['resourceRefs'],
      twin: RESERVED,
      droppedBy: { replicas: 1 },
    },
  ],
  poddisruptionbudgets: [
    {
      name: 'demo',
      on: 'plain',
      deleted: 'restored',
      restored: [
        { spec: { minAvailable: 0 } },
        { spec: { minAvailable: '10%' } },
        { spec: { minAvailable: null, maxUnavailable: 1 } },
        { spec: { selector: { matchLabels: { maintenance: 'today' } } } },
        { spec: { selector: { matchExpressions: [{ key: LABELS.role, operator: 'In', values: ['diverted'] }] } } },
        { spec: { unhealthyPodEvictionPolicy: 'AlwaysAllow' } },
      ],
      twin: { spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'other' } } } },
      droppedBy: { replicas: 1 },
    },
  ],
  pods: [
    {
      name: 'demo-2-',
      on: 'plain',
      deleted: 'succeeded',
      restored: [{ metadata: { labels: { [LABELS.role]: null } } }],
      immutable: true,
      twin: GENERATED,
      droppedBy: { replicas: 1 },
    },
  ],
  persistentvolumeclaims: [
    {
      name: 'demo-2-',
      on: 'plain',
      deleted: 'succeeded',
      restored: [],
      immutable: true,
      twin: GENERATED,
      droppedBy: { replicas: 1 },
    },
  ],
  secrets: [
    ...['server', 'peer', 'operator-client'].map((purpose) => secret(`demo-${purpose}-in-use`, 'tls.crt')),
    // An edited password is corrected too, but stays in the Secret as a former one.
    { ...secret('demo-root-in-use', 'password'), restored: [] },
  ],
  endpointslices: [
    {
      name: 'demo-old-names',
      on: 'successor',
      deleted: 'restored',
      restored: [
        { endpoints: [{ hostname: 'mydb-0', addresses: ['203.0.113.7'] }] },
        { ports: [{ name: 'other', port: 2379, protocol: 'TCP' }] },
      ],
      twin: { addressType: 'IPv4', endpoints: [] },
      droppedBy: { takeover: null },
    },
  ],
  certificates: [
    {
      name: 'demo-server',
      deleted: 'restored',
      restored: [{ spec: { dnsNames: ['elsewhere'] } }, { spec: { issuerRef: { name: 'servers' } } }],
      twin: { spec: { secretName: 'mine', issuerRef: { name: 'servers', kind: 'Issuer' } } },
      droppedBy: IN_USE,
    },
  ],
  issuers: [
    {
      name: 'demo-managed-client-ca',
      deleted: 'restored',
      restored: [{ spec: { ca: { secretName: 'servers' } } }],
      twin: { spec: { selfSigned: {} } },
      droppedBy: IN_USE,
    },
  ],
  etcdsnapshots: { testedIn: 'test/simulated/snapshots/backups.test.ts' },
  etcddefrags: { testedIn: 'test/simulated/defragmentation/defrag-policy.test.ts' },
  jobs: { testedIn: 'test/simulated/objects/taken-names.test.ts' },
  leases: { testedIn: 'runtime/adapters/kube/leader-lease.test.ts' },
  events: { testedIn: 'runtime/adapters/kube/events.test.ts' },
  customresourcedefinitions: NEVER_CREATED,
  etcdclusters: NEVER_CREATED,
  etcdpolicies: NEVER_CREATED,
  etcdrestores: NEVER_CREATED,
  etcdusers: NEVER_CREATED,
  namespaces: NEVER_CREATED,
  nodes: NEVER_CREATED,
  persistentvolumes: NEVER_CREATED,
  resourcequotas: NEVER_CREATED,
  statefulsets: NEVER_CREATED,
  storageclasses: NEVER_CREATED,
};
