/**
 * The table of everything that an EtcdPolicy can limit. The function evaluates its expressions, and `admission.ts`
 * embeds them in ValidatingAdmissionPolicies, so both produce the same results and messages.
 *
 * To add a limit, add it here and to the schema in runtime/crds/etcdpolicy.yaml, then run `npm run generate`.
 * Expressions may only use the CEL features of Kubernetes 1.30.
 */

import {
  type BucketKind,
  GCS_ENDPOINT,
  STORE_KINDS,
  type StoreKind,
  type Stores,
  URI_PARTS,
} from '../../api/backup/stores.ts';
import { ETCD_OPTIONS } from '../../api/etcd-options.ts';
import type { EtcdPolicyLimits } from '../../api/generated/etcdpolicy.gen.ts';
import { matchExpression, STRUCTURES, type Structure } from './patterns.ts';

/** The kinds that limits apply to. `kubectl scale` and autoscalers write a `Scale` instead of an EtcdCluster. */
export const LIMITED_KINDS = [
  'EtcdCluster',
  'Scale',
  'EtcdSnapshot',
  'EtcdSnapshotSchedule',
  'EtcdRestore',
  'EtcdUser',
] as const;
export type LimitedKind = (typeof LIMITED_KINDS)[number];

/**
 * Excludes what the API server cannot check. It does not see the policy defaults that count for `required`, and only the
 * controller can count EtcdUsers.
 */
export type LimitName = Exclude<keyof EtcdPolicyLimits, 'required' | 'maxUsersPerNamespace'>;

/**
 * Builds a CEL expression that lists the limited values, which are strings except for a switch. The arguments are
 * the CEL variables that hold the spec and its namespace.
 */
type Values = (spec: string, namespace: string) => string;
type ByKind = { readonly [Kind in LimitedKind]?: Values };

type Limit = {
  /** How messages refer to the field. A value that several fields can have is called by what it is. */
  readonly field: string;
  readonly fieldByKind?: { readonly [Kind in LimitedKind]?: string };
  /** The form of the limit: allowed patterns, a maximum quantity, a version range, or all or nothing. */
  readonly allows: 'patterns' | 'quantity' | 'versions' | 'switch';
  /** For patterns, unless the values have no parts. */
  readonly structure?: Structure;
  readonly values: ByKind;
};

/** Evaluates `value` once, however often `body` uses it, which saves cost. Kubernetes has no `cel.bind`. */
export const bind = (name: string, value: string, body: string): string => `[${value}].map(${name}, ${body})[0]`;

/** The values of the optional fields that are set. */
const presentValues = (...fields: readonly string[]): string =>
  `[${fields.join(', ')}].filter(field, field.hasValue()).map(field, string(field.value()))`;

/** Flattens a list of string lists, which Kubernetes 1.30 has no CEL function for. Strings must not contain spaces. */
const flatten = (lists: string): string =>
  `${lists}.map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '')`;

const cluster = (values: Values): ByKind => ({ EtcdCluster: values });

/** The fields in each kind's spec that refer to a snapshot store. A destination has a prefix, and a source a whole key. */
const STORE_FIELDS = {
  EtcdCluster: {
    destinations: ['backup.?destination', 'backup.?second.?destination'],
    sources: ['bootstrap.?restore.?source', 'recovery.?source'],
  },
  EtcdSnapshot: { destinations: ['destination'], sources: [] },
  EtcdSnapshotSchedule: { destinations: ['destination'], sources: [] },
  EtcdRestore: { destinations: [], sources: ['source'] },
} as const satisfies { [Kind in LimitedKind]?: StoreFields };

type StoreFields = { readonly destinations: readonly string[]; readonly sources: readonly string[] };

const presentStores = (spec: string, fields: readonly string[]): string =>
  `[${fields.map((field) => `${spec}.?${field}`).join(', ')}].filter(store, store.hasValue()).map(store, store.value())`;

const allStores = (spec: string, { destinations, sources }: StoreFields): string =>
  presentStores(spec, [...destinations, ...sources]);

const forKindsWithStores = (values: (fields: StoreFields) => Values): ByKind =>
  Object.fromEntries(Object.entries(STORE_FIELDS).map(([kind, fields]) => [kind, values(fields)]));

/** Maps a list of stores to strings, leaving out empty ones and stores of other kinds. */
const mapStores = <Kind extends StoreKind>(
  stores: string,
  kinds: readonly Kind[],
  value: (store: string, kind: Kind) => string,
): string => {
  const ofStore = kinds.map((kind) => `has(store.${kind}) ? (${value(`store.${kind}`, kind)}) : `).join('');
  return `${stores}.map(store, ${ofStore}'').filter(text, text != '')`;
};

const BUCKET_KINDS = STORE_KINDS.filter((kind): kind is BucketKind => kind !== 'pvc');

/**
 * Lists a value of every bucket in every kind. `value` gets the CEL expression of a bucket and returns that of a string,
 * which is left out if it is empty.
 */
const forEachBucket = (value: (bucket: string) => string): ByKind =>
  forKindsWithStores((fields) => (spec) => mapStores(allStores(spec, fields), BUCKET_KINDS, value));

const withSlash = (text: string): string => bind('text', text, "text == '' || text.endsWith('/') ? text : text + '/'");

/**
 * The URI of a bucket or volume, with a slash. A path in the endpoint precedes the bucket in every request and could
 * name another one, so such an endpoint takes the place of the scheme.
 */
const storeRoot = (store: string, kind: StoreKind): string => {
  const [scheme, name] = URI_PARTS[kind];
  const hasPath = `has(${store}.endpoint) && !${store}.endpoint.matches(r'^https?://[-\\w.:\\[\\]]+/?$')`;
  const start = kind === 'pvc' ? `'${scheme}://'` : `(${hasPath} ? ${withSlash(`${store}.endpoint`)} : '${scheme}://')`;
  return `${start} + ${store}.${name} + '/'`;
};

const storeKey = (store: string, kind: StoreKind): string => `${store}.?${URI_PARTS[kind][2]}.orValue('')`;

/** What each source reads, and the directory in which each destination has the namespace's clusters: see `artifactKey`. */
const storeLocations =
  ({ destinations, sources }: StoreFields): Values =>
  (spec, namespace) => {
    const directory = (store: string, kind: StoreKind): string => {
      const prefix = bind('key', storeKey(store, kind), "key.startsWith('/') ? key.substring(1) : key");
      return `${storeRoot(store, kind)} + ${withSlash(prefix)} + ${namespace} + '/'`;
    };
    const object = (store: string, kind: StoreKind): string => `${storeRoot(store, kind)} + ${storeKey(store, kind)}`;
    return [
      ...(destinations.length === 0 ? [] : [mapStores(presentStores(spec, destinations), STORE_KINDS, directory)]),
      ...(sources.length === 0 ? [] : [mapStores(presentStores(spec, sources), STORE_KINDS, object)]),
    ].join(' + ');
  };

/** The fields that reference a Secret, by store type. Policies would allow any Secret in a field not listed here. */
const SECRETS_OF_KINDS: { readonly [Kind in StoreKind]: readonly (keyof Stores[Kind])[] } = {
  s3: ['credentialsSecretRef', 'caBundleSecretRef'],
  azure: ['credentialsSecretRef', 'caBundleSecretRef'],
  gcs: ['credentialsSecretRef', 'caBundleSecretRef'],
  pvc: [],
};
const SECRETS_OF_STORE = [
  ...Object.entries(SECRETS_OF_KINDS).flatMap(([kind, fields]) => fields.map((field) => `${kind}.?${field}`)),
  'encryption.?keySecretRef',
];

const secretsOfStores =
  (fields: StoreFields) =>
  (spec: string): string =>
    flatten(
      `${allStores(spec, fields)}.map(store, ${presentValues(...SECRETS_OF_STORE.map((secret) => `store.?${secret}.?name`))})`,
    );

const secretsOfCluster: Values = (spec) => {
  const named = [
    'tls.?client.?serverSecretRef',
    'tls.?client.?operatorClientSecretRef',
    'tls.?client.?gatewayClientSecretRef',
    'tls.?peer.?secretRef',
  ];
  const secrets = [...named, 'auth.?rootCredentialsSecretRef', 'auth.?jwt.?secretRef'].map(
    (secret) => `${spec}.?${secret}.?name`,
  );
  const pullSecrets = `${spec}.?imagePullSecrets.orValue([]).map(secret, secret.?name.orValue('')).filter(name, name != '')`;
  return [presentValues(...secrets), pullSecrets, secretsOfStores(STORE_FIELDS.EtcdCluster)(spec)].join(' + ');
};

const ISSUERS = [
  'client.?certManager.?serverIssuerRef',
  'client.?certManager.?operatorClientIssuerRef',
  'peer.?certManager.?issuerRef',
];

/** An external kind is lowercase and includes its group, so that no pattern for Issuer or ClusterIssuer matches it. */
const ISSUER_KIND =
  "issuer.?group.orValue('cert-manager.io') == 'cert-manager.io' ? issuer.?kind.orValue('Issuer') : " +
  "string(issuer.?kind.orValue('Issuer')).lowerAscii() + '.' + issuer.group";

/** The required and preferred terms of one type of affinity. A preferred term is nested in the field `inPreferred`. */
const affinityTerms = (spec: string, affinity: string, required: string, inPreferred: string): readonly string[] => [
  `${spec}.?affinity.?${affinity}.?requiredDuringSchedulingIgnoredDuringExecution${required}.orValue([])`,
  `${spec}.?affinity.?${affinity}.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term, term.${inPreferred})`,
];

const nodeLabels: Values = (spec) => {
  const terms = affinityTerms(spec, 'nodeAffinity', '.?nodeSelectorTerms', 'preference');
  const keys = (rules: string): string => `term.?${rules}.orValue([]).map(rule, string(rule.key))`;
  return [
    `${spec}.?nodeSelector.orValue({}).map(key, key)`,
    ...terms.map((list) => flatten(`${list}.map(term, ${keys('matchExpressions')} + ${keys('matchFields')})`)),
  ].join(' + ');
};

/** A term with a `namespaceSelector` counts as `*`, since it can select every namespace. */
const affinityNamespaces: Values = (spec) => {
  const terms = ['podAffinity', 'podAntiAffinity'].flatMap((kind) => affinityTerms(spec, kind, '', 'podAffinityTerm'));
  const namespaces =
    "term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])";
  return terms.map((list) => flatten(`${list}.map(term, ${namespaces})`)).join(' + ');
};

/** The requests and limits for one resource, of the members and of helper Pods. */
const amountsOf =
  (resource: string): Values =>
  (spec) =>
    presentValues(
      ...['resources', 'helperPods.?resources'].flatMap((field) =>
        ['requests', 'limits'].map((part) => `${spec}.?${field}.?${part}.?${resource}`),
      ),
    );

const metadataKeys =
  (...fields: readonly string[]): Values =>
  (spec) =>
    fields
      .flatMap((field) => ['labels', 'annotations'].map((part) => `${field}.?${part}`))
      .map((map) => `${spec}.?${map}.orValue({}).map(key, key)`)
      .join(' + ');

/** An option counts as its flag, and a flag counts without `experimental-`, so that no spelling escapes the limit. */
const flags: Values = (spec) => {
  const byOption = Object.entries(ETCD_OPTIONS).map(([name, { key }]) => `'${name}': '${key}'`);
  return [
    `${spec}.?options.orValue({}).map(name, {${byOption.join(', ')}}[name])`,
    `${spec}.?extraArgs.orValue({}).map(flag, string(flag).replace('experimental-', ''))`,
  ].join(' + ');
};

export const LIMITS: { readonly [Name in LimitName]: Limit } = {
  versions: { field: 'spec.version', allows: 'versions', values: cluster((spec) => presentValues(`${spec}.?version`)) },
  replicas: {
    field: 'spec.replicas',
    allows: 'patterns',
    values: {
      EtcdCluster: (spec) => presentValues(`${spec}.?replicas`),
      // A Scale omits replicas if it is 0.
      Scale: (spec) => `[string(${spec}.?replicas.orValue(0))]`,
    },
  },
  storageSize: {
    field: 'volume size',
    allows: 'quantity',
    values: cluster((spec) =>
      presentValues(
        `${spec}.?storage.?size`,
        `${spec}.?storage.?growUpTo`,
        `${spec}.?helperPods.?proofVolume.?minSize`,
      ),
    ),
  },
  memory: {
    field: 'memory request or limit',
    allows: 'quantity',
    values: cluster(amountsOf('memory')),
  },
  cpu: {
    field: 'CPU request or limit',
    allows: 'quantity',
    values: cluster(amountsOf('cpu')),
  },
  storageClasses: {
    field: 'StorageClass',
    allows: 'patterns',
    values: cluster((spec) =>
      presentValues(`${spec}.?storage.?storageClassName`, `${spec}.?helperPods.?proofVolume.?storageClassName`),
    ),
  },
  imageRepositories: {
    field: 'spec.image.repository',
    allows: 'patterns',
    structure: STRUCTURES.path,
    values: cluster((spec) => presentValues(`${spec}.?image.?repository`, `${spec}.?imageRepository`)),
  },
  imageTagSuffixes: {
    field: 'spec.imageTagSuffix',
    allows: 'patterns',
    values: cluster((spec) => `[${spec}.?imageTagSuffix.orValue('')].filter(suffix, suffix != '')`),
  },
  imageDigests: {
    field: 'spec.image.digests',
    allows: 'patterns',
    // With its tag, because an allowed digest under another tag would escape the limit on versions.
    values: cluster((spec) =>
      bind(
        'digests',
        `${spec}.?image.?digests.orValue({})`,
        "digests.map(tag, string(tag) + '@' + string(digests[tag]))",
      ),
    ),
  },
  flags: { field: 'etcd flag', allows: 'patterns', values: cluster(flags) },
  priorityClasses: {
    field: 'spec.priorityClassName',
    allows: 'patterns',
    values: cluster((spec) => presentValues(`${spec}.?priorityClassName`)),
  },
  tolerations: {
    field: 'spec.tolerations',
    allows: 'patterns',
    structure: STRUCTURES.path,
    // A toleration without a key tolerates every taint.
    values: cluster(
      (spec) => `${spec}.?tolerations.orValue([]).map(each, each.?key.orValue('') == '' ? '*' : each.key)`,
    ),
  },
  nodeLabels: {
    field: 'spec.nodeSelector or spec.affinity node label',
    allows: 'patterns',
    structure: STRUCTURES.path,
    values: cluster(nodeLabels),
  },
  affinityNamespaces: {
    field: 'spec.affinity namespace',
    allows: 'patterns',
    values: cluster(affinityNamespaces),
  },
  metadata: {
    field: 'spec.podMetadata or spec.additionalMetadata key',
    fieldByKind: { EtcdUser: 'spec.secret label or annotation' },
    allows: 'patterns',
    structure: STRUCTURES.path,
    values: { EtcdCluster: metadataKeys('additionalMetadata', 'podMetadata'), EtcdUser: metadataKeys('secret') },
  },
  issuers: {
    field: 'spec.tls issuer',
    allows: 'patterns',
    structure: STRUCTURES.path,
    values: cluster(
      (spec) =>
        `[${ISSUERS.map((issuer) => `${spec}.?tls.?${issuer}`).join(', ')}].filter(issuer, issuer.hasValue())` +
        `.map(issuer, issuer.value()).map(issuer, (${ISSUER_KIND}) + '/' + issuer.name)` +
        ` + (${spec}.?tls.?managed.orValue(false) ? ['Issuer/managed'] : [])`,
    ),
  },
  certificateNames: {
    field: 'spec.tls.client.certManager or spec.externalService name',
    allows: 'patterns',
    structure: STRUCTURES.dnsName,
    values: cluster((spec) =>
      ['tls.?client.?certManager.?dnsNames', 'tls.?client.?certManager.?ipAddresses', 'externalService.?names']
        .map((names) => `${spec}.?${names}.orValue([]).map(name, string(name))`)
        .join(' + '),
    ),
  },
  serviceTypes: {
    field: 'spec.externalService.type',
    allows: 'patterns',
    values: cluster((spec) => presentValues(`${spec}.?externalService.?type`)),
  },
  serviceAnnotations: {
    field: 'spec.externalService annotation',
    allows: 'patterns',
    structure: STRUCTURES.path,
    values: cluster((spec) => `${spec}.?externalService.?annotations.orValue({}).map(key, key)`),
  },
  secrets: {
    field: 'Secret',
    allows: 'patterns',
    values: { ...forKindsWithStores(secretsOfStores), EtcdCluster: secretsOfCluster },
  },
  storeEndpoints: {
    field: 'store endpoint',
    allows: 'patterns',
    structure: STRUCTURES.url,
    // The other kinds require an endpoint.
    values: forEachBucket((bucket) => `${bucket}.?endpoint.orValue('${GCS_ENDPOINT}')`),
  },
  storeLocations: {
    field: 'store location',
    allows: 'patterns',
    structure: STRUCTURES.location,
    values: forKindsWithStores(storeLocations),
  },
  ifBackupExists: {
    field: 'spec.backup.ifExists',
    allows: 'patterns',
    values: cluster((spec) => presentValues(`${spec}.?backup.?ifExists`)),
  },
  storeIdentities: {
    field: 'store identity',
    allows: 'patterns',
    values: forEachBucket(
      (bucket) =>
        `has(${bucket}.credentialsSecretRef) ? 'Secret' : ${bucket}.?serviceAccountName.orValue('') != '' ? 'ServiceAccount' : 'Node'`,
    ),
  },
  serviceAccounts: {
    field: 'store ServiceAccount',
    allows: 'patterns',
    values: forEachBucket((bucket) => `${bucket}.?serviceAccountName.orValue('')`),
  },
  allowUsers: {
    field: 'spec.auth.allowUsers',
    allows: 'switch',
    values: cluster((spec) => `${spec}.?auth.?allowUsers.orValue([])`),
  },
  allowPlaintext: {
    field: 'spec.auth.allowPlaintext',
    allows: 'switch',
    values: cluster((spec) => `[${spec}.?auth.?allowPlaintext.orValue(false)].filter(isOn, isOn)`),
  },
};

/** The names of the CEL variables that an expression reads. */
export type CelVariables = {
  readonly now: string;
  /** The spec before the change, whose values are not checked again. Empty for a new object. */
  readonly was: string;
  readonly limits: string;
  readonly namespace: string;
};

/**
 * Builds a CEL expression that lists one message per value that violates the limit. Undefined if the limit does not
 * apply to the kind.
 */
export const violationsExpression = (name: LimitName, kind: LimitedKind, names: CelVariables): string | undefined => {
  const { fieldByKind, allows, structure, values: byKind } = LIMITS[name];
  const field = fieldByKind?.[kind] ?? LIMITS[name].field;
  const values = byKind[kind];
  if (values === undefined) return undefined;
  const limit = `${names.limits}.${name}`;
  // The API server's memory grows with the length of an expression, and its time to compile one even faster.
  const both = `[${names.was}, ${names.now}].map(spec, ${values('spec', names.namespace)})`;
  const changed = bind('both', both, 'both[1].filter(value, !(value in both[0]))');
  if (allows === 'switch') return `(${limit} || ${changed}.size() == 0 ? [] : ['${field} (allowed: none)'])`;
  const { refused, allowed } = RULES[allows](changed, limit, names.namespace, structure);
  return `${refused}.map(value, '${field} ' + value + ' (allowed: ' + (${allowed}) + ')')`;
};

type Rule = (
  values: string,
  limit: string,
  namespace: string,
  structure: Structure | undefined,
) => { readonly refused: string; readonly allowed: string };

/** For each form of limit, the CEL that lists the values that violate it and the CEL that describes what it allows. */
const RULES: { readonly [Allows in Exclude<Limit['allows'], 'switch'>]: Rule } = {
  patterns: (values, limit, namespace, structure) => {
    const patterns = `${limit}.map(pattern, string(pattern).replace('{namespace}', ${namespace}))`;
    const unmatched = `${values}.filter(value, !patterns.exists(parts, ${matchExpression(structure)}))`;
    return {
      refused: bind('patterns', `${patterns}.map(pattern, pattern.split('*'))`, unmatched),
      allowed: `${limit}.size() == 0 ? 'none' : ${patterns}.join(', ')`,
    };
  },
  quantity: (values, limit) => ({
    refused: `${values}.filter(value, quantity(value).compareTo(quantity(string(${limit}))) > 0)`,
    allowed: `'at most ' + string(${limit})`,
  }),
  versions: (values, limit) => {
    const from = `${limit}.?from.orValue('0.0.0')`;
    const below = `${limit}.?below.orValue('999.0.0')`;
    const number = (version: string): string =>
      `[${version}.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 + int(parts[2]))[0]`;
    return {
      refused: `${values}.filter(value, ${number('value')} < ${number(from)} || ${number('value')} >= ${number(below)})`,
      allowed: `'from ' + ${from} + ', below ' + ${below}`,
    };
  },
};
