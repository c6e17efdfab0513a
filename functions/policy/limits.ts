/**
 * Everything that an EtcdPolicy can limit. The function and the API server judge by this one table: `judge.ts` runs its expressions,
 * and `admission.ts` writes them into ValidatingAdmissionPolicies. So both give the same answer in the same words.
 *
 * To add a limit, add it here and to the schema in runtime/crds/etcdpolicy.yaml, then run `npm run generate`. Its expressions are in
 * CEL, as Kubernetes 1.30 knows it.
 */
import type { EtcdPolicyLimits } from '../../api/generated/etcdpolicy.gen.ts';
import type { StoreKind, Stores } from '../../api/stores.ts';

/** The kinds that are limited. `kubectl scale` and autoscalers write a `Scale` in place of an EtcdCluster. */
export const LIMITED_KINDS = ['EtcdCluster', 'Scale', 'EtcdSnapshot', 'EtcdSnapshotSchedule', 'EtcdRestore'] as const;
export type LimitedKind = (typeof LIMITED_KINDS)[number];

/** `required` is missing: only the function can check it, since the API server does not know what policies fill in. */
export type LimitName = Exclude<keyof EtcdPolicyLimits, 'required'>;

/** Writes the CEL for a list of texts: the values in a spec. `spec` is the name of that spec. */
type Values = (spec: string) => string;
type ByKind = { readonly [Kind in LimitedKind]?: Values };

type Limit = {
  /** The field that has the values, as messages name it. */
  readonly field: string;
  /** What the limit holds: the patterns that are allowed, the largest quantity, or the range of versions. */
  readonly allows: 'patterns' | 'quantity' | 'versions';
  readonly values: ByKind;
};

/** The values of those optional fields that are there. */
const given = (...fields: readonly string[]): string =>
  `[${fields.join(', ')}].filter(field, field.hasValue()).map(field, string(field.value()))`;

/** One list of texts in place of a list of such lists. CEL cannot do that itself in Kubernetes 1.30. No text may have a space. */
const flat = (lists: string): string =>
  `${lists}.map(list, list.join(' ')).join(' ').split(' ').filter(text, text != '')`;

const cluster = (values: Values): ByKind => ({ EtcdCluster: values });

const oneStore = (field: string): string => `(${field}.hasValue() ? [${field}.value()] : [])`;

/** The places in a spec where snapshots are stored or read. */
const STORES: ByKind = {
  EtcdCluster: (spec) =>
    `[${spec}.?backup.?destination, ${spec}.?bootstrap.?restore.?source, ${spec}.?recovery.?source]` +
    '.filter(store, store.hasValue()).map(store, store.value())',
  EtcdSnapshot: (spec) => oneStore(`${spec}.?destination`),
  EtcdSnapshotSchedule: (spec) => oneStore(`${spec}.?destination`),
  EtcdRestore: (spec) => oneStore(`${spec}.?source`),
};

/** Asks the same of every store in every kind. `value` is the CEL for the answer about `store`, which is an S3 server. */
const ofStores = (value: string, condition = 'true'): ByKind =>
  Object.fromEntries(
    Object.entries(STORES).map(([kind, stores]) => [
      kind,
      (spec: string) => `${stores(spec)}.filter(store, has(store.s3) && ${condition}).map(store, ${value})`,
    ]),
  );

/** The fields of each kind of store that name a Secret. Without its entry here, a policy would allow every Secret in such a field. */
const SECRETS_OF_KINDS: { readonly [Kind in StoreKind]: readonly (keyof Stores[Kind])[] } = {
  s3: ['credentialsSecretRef', 'caBundleSecretRef'],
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
    flat(`${stores(spec)}.map(store, ${given(...SECRETS_OF_STORE.map((secret) => `store.?${secret}.?name`))})`);
};

const secretsOfCluster: Values = (spec) => {
  const named = ['tls.?client.?serverSecretRef', 'tls.?client.?operatorClientSecretRef', 'tls.?peer.?secretRef'];
  const secrets = [...named, 'auth.?rootCredentialsSecretRef'].map((secret) => `${spec}.?${secret}.?name`);
  const pulling = `${spec}.?imagePullSecrets.orValue([]).map(secret, secret.?name.orValue('')).filter(name, name != '')`;
  return [given(...secrets), pulling, secretsOfStores('EtcdCluster')(spec)].join(' + ');
};

const ISSUERS = [
  'client.?certManager.?serverIssuerRef',
  'client.?certManager.?operatorClientIssuerRef',
  'peer.?certManager.?issuerRef',
];

/** The terms of a kind of affinity, required and preferred ones. A preferred term is in a field of its own. */
const affinityTerms = (spec: string, affinity: string, required: string, inPreferred: string): readonly string[] => [
  `${spec}.?affinity.?${affinity}.?requiredDuringSchedulingIgnoredDuringExecution${required}.orValue([])`,
  `${spec}.?affinity.?${affinity}.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(term, term.${inPreferred})`,
];

const nodeLabels: Values = (spec) => {
  const terms = affinityTerms(spec, 'nodeAffinity', '.?nodeSelectorTerms', 'preference');
  const keys = (rules: string): string => `term.?${rules}.orValue([]).map(rule, string(rule.key))`;
  return [
    `${spec}.?nodeSelector.orValue({}).map(key, key)`,
    ...terms.map((list) => flat(`${list}.map(term, ${keys('matchExpressions')} + ${keys('matchFields')})`)),
  ].join(' + ');
};

/** A term with a `namespaceSelector` counts as `*`, since it can select every namespace. */
const affinityNamespaces: Values = (spec) => {
  const terms = ['podAffinity', 'podAntiAffinity'].flatMap((kind) => affinityTerms(spec, kind, '', 'podAffinityTerm'));
  const namespaces =
    "term.?namespaces.orValue([]).map(name, string(name)) + (has(term.namespaceSelector) ? ['*'] : [])";
  return terms.map((list) => flat(`${list}.map(term, ${namespaces})`)).join(' + ');
};

export const LIMITS: { readonly [Name in LimitName]: Limit } = {
  versions: { field: 'spec.version', allows: 'versions', values: cluster((spec) => given(`${spec}.?version`)) },
  replicas: {
    field: 'spec.replicas',
    allows: 'patterns',
    values: {
      EtcdCluster: (spec) => given(`${spec}.?replicas`),
      // A Scale for 0 members has no replicas.
      Scale: (spec) => `[string(${spec}.?replicas.orValue(0))]`,
    },
  },
  storageSize: {
    field: 'spec.storage.size',
    allows: 'quantity',
    values: cluster((spec) => given(`${spec}.?storage.?size`)),
  },
  memory: {
    field: 'the memory in spec.resources',
    allows: 'quantity',
    values: cluster((spec) => given(`${spec}.?resources.?requests.?memory`, `${spec}.?resources.?limits.?memory`)),
  },
  cpu: {
    field: 'the cpu in spec.resources',
    allows: 'quantity',
    values: cluster((spec) => given(`${spec}.?resources.?requests.?cpu`, `${spec}.?resources.?limits.?cpu`)),
  },
  storageClasses: {
    field: 'spec.storage.storageClassName',
    allows: 'patterns',
    values: cluster((spec) => given(`${spec}.?storage.?storageClassName`)),
  },
  imageRepositories: {
    field: 'spec.image.repository',
    allows: 'patterns',
    values: cluster((spec) => given(`${spec}.?image.?repository`)),
  },
  priorityClasses: {
    field: 'spec.priorityClassName',
    allows: 'patterns',
    values: cluster((spec) => given(`${spec}.?priorityClassName`)),
  },
  tolerations: {
    field: 'the key in spec.tolerations',
    allows: 'patterns',
    // A toleration without a key tolerates every taint.
    values: cluster(
      (spec) => `${spec}.?tolerations.orValue([]).map(each, each.?key.orValue('') == '' ? '*' : each.key)`,
    ),
  },
  nodeLabels: {
    field: 'the label of nodes in spec.nodeSelector or spec.affinity',
    allows: 'patterns',
    values: cluster(nodeLabels),
  },
  affinityNamespaces: {
    field: 'the namespace in spec.affinity',
    allows: 'patterns',
    values: cluster(affinityNamespaces),
  },
  metadata: {
    field: 'the key in spec.additionalMetadata',
    allows: 'patterns',
    values: cluster((spec) =>
      ['labels', 'annotations']
        .map((part) => `${spec}.?additionalMetadata.?${part}.orValue({}).map(key, key)`)
        .join(' + '),
    ),
  },
  issuers: {
    field: 'the issuer in spec.tls',
    allows: 'patterns',
    values: cluster(
      (spec) =>
        `[${ISSUERS.map((issuer) => `${spec}.?tls.?${issuer}`).join(', ')}].filter(issuer, issuer.hasValue())` +
        ".map(issuer, issuer.value()).map(issuer, issuer.?kind.orValue('Issuer') + '/' + issuer.name)",
    ),
  },
  certificateNames: {
    field: 'the name in spec.tls.client.certManager',
    allows: 'patterns',
    values: cluster((spec) =>
      ['dnsNames', 'ipAddresses']
        .map((names) => `${spec}.?tls.?client.?certManager.?${names}.orValue([]).map(name, string(name))`)
        .join(' + '),
    ),
  },
  secrets: {
    field: 'the Secret',
    allows: 'patterns',
    values: {
      EtcdCluster: secretsOfCluster,
      EtcdSnapshot: secretsOfStores('EtcdSnapshot'),
      EtcdSnapshotSchedule: secretsOfStores('EtcdSnapshotSchedule'),
      EtcdRestore: secretsOfStores('EtcdRestore'),
    },
  },
  storeEndpoints: { field: 'the endpoint of the S3 store', allows: 'patterns', values: ofStores('store.s3.endpoint') },
  storeIdentities: {
    field: 'the identity at the S3 store',
    allows: 'patterns',
    values: ofStores(
      "has(store.s3.credentialsSecretRef) ? 'Secret' : has(store.s3.serviceAccountName) ? 'ServiceAccount' : 'Node'",
    ),
  },
  serviceAccounts: {
    field: 'the ServiceAccount of the S3 store',
    allows: 'patterns',
    values: ofStores('store.s3.serviceAccountName', 'has(store.s3.serviceAccountName)'),
  },
};

/** The names of what is judged, in an expression. */
export type Names = {
  readonly now: string;
  /** The spec before the change. What was in it is not judged again. For a new object it is empty. */
  readonly was: string;
  readonly limits: string;
  readonly namespace: string;
};

/** Writes the CEL for a list of sentences: one for each value that a limit does not allow. Undefined if the kind has no such value. */
export const refusals = (name: LimitName, kind: LimitedKind, names: Names): string | undefined => {
  const { field, allows, values: byKind } = LIMITS[name];
  const values = byKind[kind];
  if (values === undefined) return undefined;
  const limit = `${names.limits}.${name}`;
  const { refused, allowed } = RULES[allows](limit, names.namespace);
  const changed = `(${values(names.now)}).filter(value, !(value in (${values(names.was)})))`;
  return `${changed}.filter(value, ${refused}).map(value, '${field} ' + value + ' (allowed: ' + (${allowed}) + ')')`;
};

type Rule = (limit: string, namespace: string) => { readonly refused: string; readonly allowed: string };

/** For each form of limit: whether it refuses a `value`, and what it allows, in words. */
const RULES: { readonly [Allows in Limit['allows']]: Rule } = {
  // A pattern has at most one `*`. It stands for any text.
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
