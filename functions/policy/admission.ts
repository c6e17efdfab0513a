/**
 * Generates deploy/policy/admission.gen.yaml. Each kind that EtcdPolicies limit gets one ValidatingAdmissionPolicy that
 * denies (Enforce mode) and one that warns (Audit mode). The API server evaluates them with each EtcdPolicy as the
 * parameter, so a new policy takes effect almost immediately and no webhook is needed.
 */
import { GROUP, VERSION } from '../../api/names.ts';
import { LIMITS, type LimitedKind, type LimitName, violationsExpression } from './limits.ts';
import { selectorExpression } from './match.ts';

const RESOURCES: { readonly [Kind in LimitedKind]: string } = {
  EtcdCluster: 'etcdclusters',
  Scale: 'etcdclusters/scale',
  EtcdSnapshot: 'etcdsnapshots',
  EtcdSnapshotSchedule: 'etcdsnapshotschedules',
  EtcdRestore: 'etcdrestores',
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

const NAMES = {
  now: 'variables.now',
  was: 'variables.was',
  limits: 'variables.limits',
  namespace: 'request.namespace',
};

const variables = (kind: LimitedKind): object[] => {
  const limited = (Object.keys(LIMITS) as LimitName[]).flatMap((name) => {
    const expression = violationsExpression(name, kind, NAMES);
    return expression === undefined ? [] : [{ name, expression: `has(${NAMES.limits}.${name}) ? ${expression} : []` }];
  });
  return [
    { name: 'now', expression: 'dyn(object).?spec.orValue({})' },
    { name: 'was', expression: 'oldObject == null ? {} : dyn(oldObject).?spec.orValue({})' },
    { name: 'limits', expression: 'dyn(params).?spec.?limits.orValue({})' },
    { name: 'labels', expression: 'dyn(namespaceObject).?metadata.?labels.orValue({})' },
    { name: 'selector', expression: 'dyn(params).?spec.?match.?namespaces.orValue({})' },
    ...limited,
    { name: 'problems', expression: limited.map(({ name }) => `variables.${name}`).join(' + ') },
  ];
};

/** The name of the ValidatingAdmissionPolicy and of its binding. */
const policyName = (kind: LimitedKind, mode: string): string =>
  `etcd-operator-policy-${RESOURCES[kind].replace('/', '-')}-${mode.toLowerCase()}`;

const policy = (kind: LimitedKind, mode: 'Enforce' | 'Audit'): object => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingAdmissionPolicy',
  metadata: { name: policyName(kind, mode) },
  spec: {
    failurePolicy: 'Fail',
    paramKind: { apiVersion: `${GROUP}/${VERSION}`, kind: 'EtcdPolicy' },
    matchConstraints: {
      resourceRules: [
        { apiGroups: [GROUP], apiVersions: ['*'], operations: ['CREATE', 'UPDATE'], resources: [RESOURCES[kind]] },
      ],
    },
    matchConditions: [
      { name: 'mode', expression: `params.spec.mode == '${mode}'` },
      { name: 'by-a-user', expression: `!(request.userInfo.username in ${JSON.stringify(OPERATOR_ACCOUNTS)})` },
    ],
    variables: variables(kind),
    validations: [
      {
        expression: `!(${selectorExpression('variables.selector', 'variables.labels')}) || variables.problems.size() == 0`,
        reason: 'Forbidden',
        message: 'denied by an EtcdPolicy; ask the platform team which limits apply',
        messageExpression: `[${message(mode)}].map(text, text.size() > ${MAX_MESSAGE_LENGTH} ? text.substring(0, ${MAX_MESSAGE_LENGTH}) + '…' : text)[0]`,
      },
    ],
  },
});

const message = (mode: 'Enforce' | 'Audit'): string =>
  `'EtcdPolicy ' + params.metadata.name + '${mode === 'Enforce' ? ' does not allow: ' : ' would not allow in mode Enforce: '}' + variables.problems.join('; ')`;

const binding = (kind: LimitedKind, mode: 'Enforce' | 'Audit'): object => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingAdmissionPolicyBinding',
  metadata: { name: policyName(kind, mode) },
  spec: {
    policyName: policyName(kind, mode),
    validationActions: mode === 'Enforce' ? ['Deny'] : ['Warn', 'Audit'],
    paramRef: { selector: {}, parameterNotFoundAction: 'Allow' },
  },
});

export const admissionPolicies = (): object[] =>
  (Object.keys(RESOURCES) as LimitedKind[]).flatMap((kind) =>
    (['Enforce', 'Audit'] as const).flatMap((mode) => [policy(kind, mode), binding(kind, mode)]),
  );
