/**
 * The table of everything that an EtcdPolicy can limit. The function evaluates its expressions, and `admission.ts`
 * embeds them in ValidatingAdmissionPolicies, so both produce the same results and messages.
 *
 * To add a limit, add it here and to the schema in runtime/crds/etcdpolicy.yaml, then run `npm run generate`.
 * Expressions may only use the CEL features of Kubernetes 1.30.
 */

import { type BucketKind, GCS_ENDPOINT, STORE_KINDS, type StoreKind, type Stores } from '../../api/backup/stores.ts';
import type { EtcdPolicyLimits } from '../../api/generated/etcdpolicy.gen.ts';

/** The kinds that limits apply to. `kubectl scale` and autoscalers write a `Scale` instead of an EtcdCluster. */
export const LIMITED_KINDS = ['EtcdCluster', 'Scale', 'EtcdSnapshot', 'EtcdSnapshotSchedule', 'EtcdRestore'] as const;
export type LimitedKind = (typeof LIMITED_KINDS)[number];

/**
 * Excludes what the API server cannot check. It does not see the policy defaults that count for `required`, and only the
 * controller can count EtcdUsers.
 */
export type LimitName = Exclude<keyof EtcdPolicyLimits, 'required' | 'maxUsersPerNamespace'>;

/**
 * Builds a CEL expression that lists the limited values, which are strings except for a switch. `spec` is the CEL
 * variable holding the spec.
 */
type Values = (spec: string) => string;
type ByKind = { readonly [Kind in LimitedKind]?: Values };

type Limit = {
  /** How messages refer to the field. */
  readonly field: string;
  /** The form of the limit: allowed patterns, a maximum quantity, a version range, or all or nothing. */
  readonly allows: 'patterns' | 'quantity' | 'versions' | 'switch';
  readonly values: ByKind;
};

/** The values of the optional fields that are set. */
const presentValues = (...fields: readonly string[]): string =>
  `[${fields.join(', ')}].filter(field, field.hasValue()).map(field, string(field.value()))`;

/** Flattens a list of string lists, which Kubernetes 1.30 has no CEL function for. Strings must not contain spaces. */
const flatten = (lists: string): string =>
  `${lists}.map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '')`;

const cluster = (values: Values): ByKind => ({ EtcdCluster: values });

const oneStore = (field: string): string => `(${field}.hasValue() ? [${field}.value()] : [])`;

/** The fields in each kind's spec that refer to a snapshot store. */
const STORES: ByKind = {
  EtcdCluster: (spec) =>
    `[${spec}.?backup.?destination, ${spec}.?backup.?second.?destination, ` +
    `${spec}.?bootstrap.?restore.?source, ${spec}.?recovery.?source]` +
    '.filter(store, store.hasValue()).map(store, store.value())',
  EtcdSnapshot: (spec) => oneStore(`${spec}.?destination`),
  EtcdSnapshotSchedule: (spec) => oneStore(`${spec}.?destination`),
  EtcdRestore: (spec) => oneStore(`${spec}.?source`),
};

const BUCKET_KINDS = STORE_KINDS.filter((kind): kind is BucketKind => kind !== 'pvc');

/**
 * Lists a value of every bucket in every kind. `value` gets the CEL expression of a bucket and returns that of a string,
 * which is left out if it is empty.
 */
const forEachBucket = (value: (bucket: string) => string): ByKind => {
  const ofStore = BUCKET_KINDS.map((kind) => `has(store.${kind}) ? (${value(`store.${kind}`)}) : `).join('');
  return Object.fromEntries(
    Object.entries(STORES).map(([kind, stores]) => [
      kind,
      (spec: string) => `${stores(spec)}.map(store, ${ofStore}'').filter(text, text != '')`,
    ]),
  );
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

const secretsOfStores = (kind: LimitedKind): Values => {
  const stores = STORES[kind];
  if (stores === undefined) throw new Error(`${kind} has no store`);
  return (spec) =>
    flatten(
      `${stores(spec)}.map(store, ${presentValues(...SECRETS_OF_STORE.map((secret) => `store.?${secret}.?name`))})`,
    );
};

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
  return [presentValues(...secrets), pullSecrets, secretsOfStores('EtcdCluster')(spec)].join(' + ');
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
    field: 'spec.storage.size',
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
    field: 'spec.resources memory',
    allows: 'quantity',
    values: cluster(amountsOf('memory')),
  },
  cpu: {
    field: 'spec.resources cpu',
    allows: 'quantity',
    values: cluster(amountsOf('cpu')),
  },
  storageClasses: {
    field: 'spec.storage.storageClassName',
    allows: 'patterns',
    values: cluster((spec) =>
      presentValues(`${spec}.?storage.?storageClassName`, `${spec}.?helperPods.?proofVolume.?storageClassName`),
    ),
  },
  imageRepositories: {
    field: 'spec.image.repository',
    allows: 'patterns',
    values: cluster((spec) => presentValues(`${spec}.?image.?repository`)),
  },
  priorityClasses: {
    field: 'spec.priorityClassName',
    allows: 'patterns',
    values: cluster((spec) => presentValues(`${spec}.?priorityClassName`)),
  },
  tolerations: {
    field: 'spec.tolerations',
    allows: 'patterns',
    // A toleration without a key tolerates every taint.
    values: cluster(
      (spec) => `${spec}.?tolerations.orValue([]).map(each, each.?key.orValue('') == '' ? '*' : each.key)`,
    ),
  },
  nodeLabels: {
    field: 'spec.nodeSelector or spec.affinity node label',
    allows: 'patterns',
    values: cluster(nodeLabels),
  },
  affinityNamespaces: {
    field: 'spec.affinity namespace',
    allows: 'patterns',
    values: cluster(affinityNamespaces),
  },
  metadata: {
    field: 'spec.podMetadata or spec.additionalMetadata key',
    allows: 'patterns',
    values: cluster((spec) =>
      ['additionalMetadata', 'podMetadata']
        .flatMap((field) => ['labels', 'annotations'].map((part) => `${field}.?${part}`))
        .map((map) => `${spec}.?${map}.orValue({}).map(key, key)`)
        .join(' + '),
    ),
  },
  issuers: {
    field: 'spec.tls issuer',
    allows: 'patterns',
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
    values: cluster((spec) => `${spec}.?externalService.?annotations.orValue({}).map(key, key)`),
  },
  secrets: {
    field: 'Secret',
    allows: 'patterns',
    values: {
      EtcdCluster: secretsOfCluster,
      EtcdSnapshot: secretsOfStores('EtcdSnapshot'),
      EtcdSnapshotSchedule: secretsOfStores('EtcdSnapshotSchedule'),
      EtcdRestore: secretsOfStores('EtcdRestore'),
    },
  },
  storeEndpoints: {
    field: 'store endpoint',
    allows: 'patterns',
    // The other kinds require an endpoint.
    values: forEachBucket((bucket) => `${bucket}.?endpoint.orValue('${GCS_ENDPOINT}')`),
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
  const { field, allows, values: byKind } = LIMITS[name];
  const values = byKind[kind];
  if (values === undefined) return undefined;
  const limit = `${names.limits}.${name}`;
  const changed = `(${values(names.now)}).filter(value, !(value in (${values(names.was)})))`;
  if (allows === 'switch') return `(${limit} || ${changed}.size() == 0 ? [] : ['${field} (allowed: none)'])`;
  const { refused, allowed } = RULES[allows](limit, names.namespace);
  return `${changed}.filter(value, ${refused}).map(value, '${field} ' + value + ' (allowed: ' + (${allowed}) + ')')`;
};

type Rule = (limit: string, namespace: string) => { readonly refused: string; readonly allowed: string };

/** For each form of limit, the CEL that tests whether `value` violates it and the CEL that describes what it allows. */
const RULES: { readonly [Allows in Exclude<Limit['allows'], 'switch'>]: Rule } = {
  // A pattern has at most one `*`, which matches any string.
  patterns: (limit, namespace) => {
    const patterns = `${limit}.map(pattern, string(pattern).replace('{namespace}', ${namespace}))`;
    const matches =
      'parts.size() == 1 ? value == parts[0] : ' +
      'value.size() >= parts[0].size() + parts[1].size() && value.startsWith(parts[0]) && value.endsWith(parts[1])';
    return {
      refused: `!${patterns}.map(pattern, pattern.split('*')).exists(parts, ${matches})`,
      allowed: `${limit}.size() == 0 ? 'none' : ${patterns}.join(', ')`,
    };
  },
  quantity: (limit) => ({
    refused: `quantity(value).compareTo(quantity(string(${limit}))) > 0`,
    allowed: `'at most ' + string(${limit})`,
  }),
  versions: (limit) => {
    const from = `${limit}.?from.orValue('0.0.0')`;
    const below = `${limit}.?below.orValue('999.0.0')`;
    const number = (version: string): string =>
      `[${version}.split('.')].map(parts, int(parts[0]) * 1000000 + int(parts[1]) * 1000 + int(parts[2]))[0]`;
    return {
      refused: `${number('value')} < ${number(from)} || ${number('value')} >= ${number(below)}`,
      allowed: `'from ' + ${from} + ', below ' + ${below}`,
    };
  },
};
