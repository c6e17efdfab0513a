/**
 * Generates deploy/policy/admission.gen.yaml. Each kind that EtcdPolicies limit gets ValidatingAdmissionPolicies that
 * deny and one that warns (Audit mode). The API server evaluates them with each EtcdPolicy as the
 * parameter, so a new policy takes effect almost immediately and no webhook is needed.
 *
 * A restarted API server may not know the EtcdPolicy kind for 30 seconds. It then applies `failurePolicy` to every
 * request in `matchConstraints`, without looking at `matchConditions` or at the binding's actions. A policy that fails
 * closed must therefore not match what the operator writes. See docs/design/tenancy.md#api-server-restarts.
 */
import { GROUP, LABELS, VERSION } from '../../api/names.ts';
import { bind, LIMITED_KINDS, LIMITS, type LimitedKind, type LimitName, violationsExpression } from './limits.ts';
import { selectorExpression } from './match.ts';

const RESOURCES: { readonly [Kind in LimitedKind]: string } = {
  EtcdCluster: 'etcdclusters',
  Scale: 'etcdclusters/scale',
  EtcdSnapshot: 'etcdsnapshots',
  EtcdSnapshotSchedule: 'etcdsnapshotschedules',
  EtcdRestore: 'etcdrestores',
  EtcdUser: 'etcdusers',
};

/** The API server replaces a message longer than 5 KiB with "failed expression". */
const MAX_MESSAGE_LENGTH = 4000;

/**
 * These accounts are exempt because their writes derive from admitted EtcdClusters, which could otherwise never be
 * applied.
 */
export const OPERATOR_ACCOUNTS = [
  'system:serviceaccount:crossplane-system:crossplane',
  'system:serviceaccount:etcd-operator-system:etcd-operator-runtime',
];

/**
 * Crossplane applies this object for a Composition of another kind, such as a platform's own, whose values may come from
 * a tenant. It always makes the composite resource the controller, and has other field managers for its own writes to an
 * EtcdCluster.
 */
const COMPOSED_BY_ANOTHER_KIND =
  "dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') && " +
  'dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, ' +
  `owner.?controller.orValue(false) && !owner.apiVersion.startsWith('${GROUP}/'))`;

export const BY_A_USER = {
  name: 'by-a-user',
  expression: `!(request.userInfo.username in ${JSON.stringify(OPERATOR_ACCOUNTS)}) || ${COMPOSED_BY_ANOTHER_KIND}`,
};

/** Crossplane's own permissions do not count, because they are not those of the tenant for whom it composes. */
export const mayOnPods = (verb: 'create' | 'delete'): string =>
  `!(${COMPOSED_BY_ANOTHER_KIND}) && ` +
  `authorizer.group('').resource('pods').namespace(request.namespace).check('${verb}').allowed()`;

type Requests = { readonly operations: readonly ('CREATE' | 'UPDATE')[]; readonly objectSelector?: object };

const WRITES: Requests = { operations: ['CREATE', 'UPDATE'] };
const CREATES: Requests = { operations: ['CREATE'] };

const byLabel = (operator: 'Exists' | 'DoesNotExist', requests: Requests): Requests => ({
  ...requests,
  objectSelector: { matchExpressions: [{ key: LABELS.generated, operator }] },
});

/**
 * Divides the requests that can violate a limit. Only users send those in `users`, which fail closed. The operator also
 * sends those in `managed`, which fail open and so need a second check: the function for an EtcdCluster, and
 * {@link labelGuard} for snapshots and schedules. The update of an EtcdUser has none. The specs of EtcdSnapshots and
 * EtcdRestores are immutable.
 */
const REQUESTS: { readonly [Kind in LimitedKind]: { readonly users: Requests; readonly managed?: Requests } } = {
  EtcdCluster: { users: CREATES, managed: { operations: ['UPDATE'] } },
  Scale: { users: WRITES },
  EtcdSnapshot: { users: byLabel('DoesNotExist', CREATES), managed: byLabel('Exists', CREATES) },
  EtcdSnapshotSchedule: { users: byLabel('DoesNotExist', WRITES), managed: byLabel('Exists', WRITES) },
  EtcdRestore: { users: CREATES },
  EtcdUser: { users: CREATES, managed: { operations: ['UPDATE'] } },
};

const NAMES = {
  now: 'variables.now',
  was: 'variables.was',
  limits: 'variables.limits',
  namespace: 'request.namespace',
};

/**
 * An image runs with any Secret of its namespace, and a ServiceAccount brings its cloud identity. Both give a user what
 * otherwise takes the permission to create Pods, so without that permission these limits hold in Audit mode too.
 */
const POD_LIMITS: readonly LimitName[] = ['imageRepositories', 'serviceAccounts'];

const IS_ENFORCED = "params.spec.mode == 'Enforce'";

const IS_SELECTED = bind(
  'labels',
  'dyn(namespaceObject).?metadata.?labels.orValue({})',
  bind('selector', 'dyn(params).?spec.?match.?namespaces.orValue({})', selectorExpression('selector', 'labels')),
);

const violationsOf = (names: readonly LimitName[]): string => names.map((name) => `variables.${name}`).join(' + ');

/** @param always the limits that count in Audit mode too, if the others do not */
const variables = (kind: LimitedKind, always: readonly LimitName[]): object[] => {
  const limited = (Object.keys(LIMITS) as LimitName[]).flatMap((name) => {
    const expression = violationsExpression(name, kind, NAMES);
    return expression === undefined ? [] : [{ name, expression: `has(${NAMES.limits}.${name}) ? ${expression} : []` }];
  });
  const all = violationsOf(limited.map(({ name }) => name));
  return [
    { name: 'now', expression: 'dyn(object).?spec.orValue({})' },
    { name: 'was', expression: 'oldObject == null ? {} : dyn(oldObject).?spec.orValue({})' },
    { name: 'limits', expression: 'dyn(params).?spec.?limits.orValue({})' },
    ...limited,
    { name: 'problems', expression: always.length === 0 ? all : `${IS_ENFORCED} ? ${all} : ${violationsOf(always)}` },
  ];
};

type Mode = 'Enforce' | 'Audit';

const matchConstraints = (kinds: readonly LimitedKind[], { operations, ...selector }: Requests): object => ({
  resourceRules: [
    { apiGroups: [GROUP], apiVersions: ['*'], operations, resources: kinds.map((kind) => RESOURCES[kind]) },
  ],
  ...selector,
});

const policyAndBinding = (suffix: string, policy: object, binding: object): object[] => {
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const name = `etcd-operator-policy-${suffix}`;
  return [
    { apiVersion, kind: 'ValidatingAdmissionPolicy', metadata: { name }, spec: policy },
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata: { name },
      spec: { policyName: name, ...binding },
    },
  ];
};

/** The API server starts a warning with "Validation failed", which reads like a rejection. */
const message = (mode: Mode): string =>
  mode === 'Enforce'
    ? `'EtcdPolicy ' + params.metadata.name + ' does not allow' + (${IS_ENFORCED} ? '' : ' without permission to create Pods') + ': ' + variables.problems.join('; ')`
    : "'accepted, but EtcdPolicy ' + params.metadata.name + ' would not allow in mode Enforce: ' + variables.problems.join('; ')";

const VARIANTS = {
  enforce: { mode: 'Enforce', failurePolicy: 'Fail' },
  'enforce-managed': { mode: 'Enforce', failurePolicy: 'Ignore' },
  audit: { mode: 'Audit', failurePolicy: 'Ignore' },
} as const;

const limitPolicy = (kind: LimitedKind, variant: keyof typeof VARIANTS, requests: Requests): object[] => {
  const { mode, failurePolicy } = VARIANTS[variant];
  const always = mode === 'Enforce' ? POD_LIMITS.filter((name) => LIMITS[name].values[kind] !== undefined) : [];
  const inMode = { name: 'mode', expression: `params.spec.mode == '${mode}'` };
  const isExempt = always.length === 0 ? '' : ` || (!(${IS_ENFORCED}) && ${mayOnPods('create')})`;
  const policy = {
    failurePolicy,
    paramKind: { apiVersion: `${GROUP}/${VERSION}`, kind: 'EtcdPolicy' },
    matchConstraints: matchConstraints([kind], requests),
    matchConditions: [...(always.length === 0 ? [inMode] : []), BY_A_USER],
    variables: variables(kind, always),
    validations: [
      {
        expression: `!${IS_SELECTED} || variables.problems.size() == 0${isExempt}`,
        reason: 'Forbidden',
        message: 'denied by an EtcdPolicy; ask the platform team which limits apply',
        messageExpression: `[${message(mode)}].map(text, text.size() > ${MAX_MESSAGE_LENGTH} ? text.substring(0, ${MAX_MESSAGE_LENGTH}) + '…' : text)[0]`,
      },
    ],
  };
  return policyAndBinding(`${RESOURCES[kind].replace('/', '-')}-${variant}`, policy, {
    validationActions: mode === 'Enforce' ? ['Deny'] : ['Warn', 'Audit'],
    paramRef: { selector: {}, parameterNotFoundAction: 'Allow' },
  });
};

/**
 * Keeps tenants from choosing a store under the operator's label. It has no parameter, so a restart does not affect it.
 * Backup tools must be able to restore such objects, and whoever can create Pods can use any Secret or store anyway.
 */
const labelGuard = (): object[] =>
  policyAndBinding(
    'managed-label',
    {
      failurePolicy: 'Fail',
      matchConstraints: matchConstraints(['EtcdSnapshot', 'EtcdSnapshotSchedule'], byLabel('Exists', WRITES)),
      matchConditions: [BY_A_USER],
      validations: [
        {
          expression:
            '(oldObject != null && dyn(object).spec.destination == dyn(oldObject).spec.destination) || ' +
            mayOnPods('create'),
          reason: 'Forbidden',
          message:
            `you need permission to create Pods to set spec.destination of an object labelled ${LABELS.generated}; ` +
            'change spec.backup of the EtcdCluster or, if this object is your own, remove the label first',
        },
      ],
    },
    { validationActions: ['Deny'] },
  );

export const admissionPolicies = (): object[] => [
  ...labelGuard(),
  ...LIMITED_KINDS.flatMap((kind) => {
    const { users, managed } = REQUESTS[kind];
    return [
      // First, so that an upgrade covers these requests before it removes them from the next policy.
      ...(managed === undefined ? [] : limitPolicy(kind, 'enforce-managed', managed)),
      ...limitPolicy(kind, 'enforce', users),
      ...limitPolicy(kind, 'audit', WRITES),
    ];
  }),
];
