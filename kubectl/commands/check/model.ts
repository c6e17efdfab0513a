/**
 * Builds the result of `check`: whether this Kubernetes cluster can run the operator, and whether it is installed
 * correctly.
 */

import { API_VERSION } from '../../../api/names.ts';
import { isDefaultClass } from '../../../api/util/default-class.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { RUNTIME, RUNTIME_PODS, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { runtimeProblem } from '../../advice/explain.ts';
import type { ExitCode } from '../../cluster/health.ts';
import { ifKnown, known, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { isOlder, MIN_VERSIONS, minorOf, tagOf } from '../version/model.ts';
import type { ObservedDeployment, ObservedFunction, ObservedOperator, ObservedPrerequisites } from './installation.ts';
import type { Check, Result } from './result.ts';
import { type InstalledCluster, upgradeChecks } from './upgrade.ts';

export type CheckGroup = { readonly name: string; readonly checks: readonly Check[] };

export type InstallationCheck = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'InstallationCheck';
  readonly at: string;
  readonly beforeInstall: boolean;
  /** Whether the API server serves the operator's resources. Absent if unknown. */
  readonly installed?: boolean;
  /** The worst of all results. */
  readonly result: Result;
  readonly groups: readonly CheckGroup[];
};

type CheckOutcome = Omit<Check, 'name'>;

const good = (says: string): CheckOutcome => ({ result: 'Good', says });
const warning = (says: string, todo: string): CheckOutcome => ({ result: 'Warning', says, todo });
const bad = (says: string, todo: string): CheckOutcome => ({ result: 'Bad', says, todo });

const check = <T>(name: string, read: Read<T>, evaluate: (value: T) => CheckOutcome): Check => ({
  name,
  ...(read.known ? evaluate(read.value) : { result: 'Unknown', says: read.missing.why }),
});

const INSTALL = 'reinstall the operator: docs/getting-started/installation.md';

const checkKinds = (missing: readonly string[]): CheckOutcome =>
  missing.length === 0
    ? good(`the API server serves all kinds of ${API_VERSION}`)
    : bad(`the API server does not serve ${missing.join(', ')}`, INSTALL);

const checkVersion = (what: string, found: string, needed: string): CheckOutcome => {
  const older = isOlder(found, needed);
  if (older === undefined) {
    return warning(`cannot determine the version from ${found}`, `check that ${what} is ${needed} or later`);
  }
  return older ? bad(`${found} is too old`, `upgrade ${what} to ${needed} or later`) : good(found);
};

const accountOf = ({ namespace, account }: ObservedDeployment): string =>
  `system:serviceaccount:${namespace}:${account}`;

const DEFAULT_ACCOUNT = 'system:serviceaccount:crossplane-system:crossplane';
const ACCOUNT_TODO =
  'set the chart values crossplane.namespace and crossplane.serviceAccount: docs/reference/installation.md#what-can-differ-in-your-cluster';

/**
 * The admission policy allows only one Crossplane account to write EtcdMembers. Undefined if either account is unknown.
 */
const accountCheck = (
  crossplane: ObservedDeployment | undefined,
  operator: ObservedOperator | undefined,
): Check | undefined => {
  const allowed = operator === undefined ? [DEFAULT_ACCOUNT] : ifKnown(operator.guardFor);
  if (crossplane === undefined || allowed === undefined) return undefined;
  const account = accountOf(crossplane);
  if (allowed.includes(account)) return { name: 'account', ...good(account) };
  // Before the installation this is only a warning, because a chart value fixes it.
  const evaluate = operator === undefined ? warning : bad;
  return {
    name: 'account',
    ...evaluate(`Crossplane runs as ${account}, which is not allowed to write EtcdMembers`, ACCOUNT_TODO),
  };
};

const crossplaneChecks = (
  { served, crossplane }: ObservedPrerequisites,
  operator: ObservedOperator | undefined,
): Check[] => {
  const needed = `${MIN_VERSIONS.crossplane} or later`;
  const api = check('API', served, (groups) =>
    groups.has('apiextensions.crossplane.io/v2')
      ? good('Crossplane 2 is installed')
      : bad('Crossplane 2 is not installed', `install Crossplane ${needed}: https://docs.crossplane.io`),
  );
  if (api.result === 'Bad') return [api];
  const account = accountCheck(ifKnown(crossplane)?.[0], operator);
  return [
    api,
    check('version', crossplane, ([found]) =>
      found === undefined
        ? warning('no Deployment has the label app=crossplane', `check that Crossplane is ${needed}`)
        : checkVersion('Crossplane', tagOf(found.image), MIN_VERSIONS.crossplane),
    ),
    ...(account === undefined ? [] : [account]),
  ];
};

const CHOOSE_CLASS = 'in spec.storage.storageClassName of each EtcdCluster, or in the defaults of an EtcdPolicy';

const checkBindingMode = (name: string, mode: string | undefined, zones: number | undefined): CheckOutcome => {
  if (mode === 'WaitForFirstConsumer') return good(`${name} provisions volumes where members are scheduled`);
  return zones === 1
    ? good(`${name} binds volumes immediately, and all nodes are in one zone`)
    : warning(
        `${name} binds volumes immediately, possibly in a zone where the member cannot run`,
        `specify a class with volumeBindingMode: WaitForFirstConsumer ${CHOOSE_CLASS}`,
      );
};

const storageChecks = ({ storageClasses, zones }: ObservedPrerequisites): Check[] => {
  const main = ifKnown(storageClasses)?.find(isDefaultClass);
  const name = main?.metadata?.name ?? '';
  const chosen = check('default class', storageClasses, (all) => {
    if (all.length === 0) {
      return bad('there is no StorageClass', 'install a storage driver, or use storage.medium: Memory');
    }
    return main === undefined ? warning('there is no default StorageClass', `specify one ${CHOOSE_CLASS}`) : good(name);
  });
  if (main === undefined) return [chosen];
  const growth =
    main.allowVolumeExpansion === true
      ? good(`${name} allows volume expansion`)
      : warning(
          `${name} does not allow volume expansion, so storage.size cannot be raised later`,
          `set allowVolumeExpansion: true in StorageClass ${name} if its driver supports it`,
        );
  return [
    chosen,
    { name: 'binding', ...checkBindingMode(name, main.volumeBindingMode, zones) },
    { name: 'growth', ...growth },
  ];
};

const domainCheck = ({ domain }: ObservedPrerequisites, operator: ObservedOperator | undefined): Check =>
  check('DNS domain', domain, (found) => {
    const set = operator && ifKnown(operator.composition)?.clusterDomain;
    if (found === undefined)
      return good(
        `not found in the CoreDNS configuration; ${set === undefined ? 'the operator detects it' : `assuming ${set}`}`,
      );
    return set === undefined || set === found
      ? good(found)
      : warning(
          `the cluster domain is ${found}, but certificates are issued for ${set}`,
          `remove the chart value clusterDomain, or set it to ${found}. See docs/reference/installation.md#what-can-differ-in-your-cluster`,
        );
  });

/** Only a warning, because a chart can change the label by which the Deployment is found. */
const checkCertManagerRuns = (found: readonly ObservedDeployment[]): CheckOutcome =>
  found.some(({ ready }) => ready > 0)
    ? good('installed')
    : warning(
        'its CRDs exist, but no Deployment with the label app=cert-manager has a ready Pod',
        'check that cert-manager runs, because its CRDs remain after an uninstall',
      );

const certManagerCheck = (
  { served, certManager }: ObservedPrerequisites,
  operator: ObservedOperator | undefined,
): Check => {
  if (!served.known) return { name: 'cert-manager', result: 'Unknown', says: served.missing.why };
  if (served.value.has('cert-manager.io/v1')) return check('cert-manager', certManager, checkCertManagerRuns);
  return check('cert-manager', operator?.certificateSets ?? known(0), (users) =>
    users === 0
      ? good('not installed, and only needed by clusters with certManager in spec.tls')
      : bad(
          `not installed, but needed by clusters with certManager in spec.tls (found ${users})`,
          'install cert-manager',
        ),
  );
};

/** Only a warning, because fewer permissions may suffice and a tool such as Argo CD installs with its own account. */
const adminCheck = ({ isAdmin }: ObservedPrerequisites): Check =>
  check('your rights', isAdmin, (hasAll) =>
    hasAll
      ? good('you have permission to install the operator')
      : warning(
          'you are not a cluster administrator, and the installation creates CRDs, ClusterRoles and admission policies',
          'install with an account that has the cluster-admin ClusterRole',
        ),
  );

/** The plugin reads what the operator writes, so both should have the same version. */
const checkVersionSkew = (client: string, image: string, says: string): CheckOutcome =>
  minorOf(tagOf(image)) === minorOf(client)
    ? good(says)
    : warning(
        `${says}. The plugin has a different version, ${client}`,
        'use matching versions of the plugin and the operator',
      );

const checkFunction = (client: string, found: ObservedFunction | undefined): CheckOutcome => {
  if (found === undefined)
    return bad('the Function function-etcd is missing, so EtcdClusters are not reconciled', INSTALL);
  const failing = ['Installed', 'Healthy']
    .map(
      (type) =>
        found.conditions.find((condition) => condition.type === type) ?? { type, status: 'Unknown', reason: '' },
    )
    .find(({ status }) => status !== 'True');
  // When installed with the Configuration package, the function is referenced by digest and has no version tag.
  if (failing === undefined && /\/[^/:]+@/.test(found.package)) return good('healthy, pinned by digest');
  if (failing === undefined) return checkVersionSkew(client, found.package, `healthy, ${tagOf(found.package)}`);
  const why = [failing.reason, failing.message ?? ''].filter((part) => part !== '').join(': ');
  return bad(
    `not ${failing.type.toLowerCase()}, so EtcdClusters are not reconciled${why === '' ? '' : `. ${why}`}`,
    'check its status: kubectl describe function.pkg -l app.kubernetes.io/part-of=etcd-operator',
  );
};

const checkController = (client: string, found: ObservedDeployment | undefined): CheckOutcome => {
  if (found === undefined) {
    return bad(
      `the controller Deployment is missing from namespace ${SYSTEM_NAMESPACE}, so members are not repaired`,
      INSTALL,
    );
  }
  const { ready, wanted, image } = found;
  const says = `${ready} of ${wanted} Pods are ready, ${tagOf(image)}`;
  if (ready > 0 && ready >= wanted) return checkVersionSkew(client, image, says);
  if (wanted === 0) {
    return bad(
      'scaled to 0 replicas, so members are not repaired',
      `scale it up: kubectl scale deployment/${RUNTIME} --replicas=2 -n ${SYSTEM_NAMESPACE}`,
    );
  }
  const todo = `check the Pods: kubectl describe pods -n ${SYSTEM_NAMESPACE}`;
  return ready === 0 ? bad(says, todo) : warning(says, todo);
};

const operatorChecks = ({ now, client, served }: ObservedPrerequisites, operator: ObservedOperator): Check[] => {
  if (ifKnown(served)?.has(API_VERSION) === false) {
    return [
      {
        name: 'installed',
        ...bad('the operator is not installed', 'install it: docs/getting-started/installation.md'),
      },
    ];
  }
  return [
    check('definitions', operator.missingKinds, checkKinds),
    check('composition', operator.composition, (found) =>
      found === undefined
        ? bad('there is no Composition for EtcdClusters', INSTALL)
        : good('installed for EtcdClusters'),
    ),
    check('function', operator.function, (found) => checkFunction(client, found)),
    check('runtime', operator.runtime, (found) => checkController(client, found)),
    check('lease', operator.runtimeSeenAt, (seenAt) => {
      const problem = runtimeProblem(now, seenAt);
      if (seenAt !== undefined && problem === undefined) return good('held by a controller Pod');
      const todo = `check the operator logs: kubectl logs ${RUNTIME_PODS} --tail=50 -n ${SYSTEM_NAMESPACE}`;
      return bad(problem ?? 'never acquired by a controller Pod', todo);
    }),
    check('rights', operator.permissions, (permissions) => {
      const lacking = permissions
        .filter(({ allowed }) => !allowed)
        .map(({ account, to }) => `${account} lacks permission to ${to}`);
      return lacking.length === 0
        ? good('Crossplane can create EtcdMembers, and the controller can create Pods')
        : bad(lacking.join(', and '), INSTALL);
    }),
    check('guard', operator.guardFor, (accounts) =>
      accounts === undefined
        ? bad('the admission policy etcd-operator-guard is missing, so users could write EtcdMembers', INSTALL)
        : good('only the operator can write EtcdMembers'),
    ),
    check('policies', operator.policies, (count) =>
      count === 0
        ? warning(
            'there is no EtcdPolicy, so users have no limits',
            'apply the baseline: docs/guides/policies.md#the-baseline',
          )
        : good(count === 1 ? '1 EtcdPolicy' : `${count} EtcdPolicies`),
    ),
  ];
};

const WORST_FIRST = ['Bad', 'Unknown', 'Warning', 'Good'] as const satisfies readonly Result[];

/** Without `operator`, only the prerequisites are checked. */
export const runChecks = (
  prerequisites: ObservedPrerequisites,
  operator: ObservedOperator | undefined,
  clusters: Read<readonly InstalledCluster[]> = known([]),
): InstallationCheck => {
  // If the operator is not installed, Kubernetes and Crossplane are checked as with --before-install.
  const installed = ifKnown(prerequisites.served)?.has(API_VERSION) === false ? undefined : operator;
  const upgrade = installed === undefined ? [] : upgradeChecks(clusters);
  const groups: CheckGroup[] = [
    {
      name: 'Kubernetes',
      checks: [
        check('version', prerequisites.kubernetes, (found) =>
          checkVersion('Kubernetes', found, MIN_VERSIONS.kubernetes),
        ),
        domainCheck(prerequisites, installed),
        certManagerCheck(prerequisites, installed),
        ...(installed === undefined ? [adminCheck(prerequisites)] : []),
      ],
    },
    { name: 'Crossplane', checks: crossplaneChecks(prerequisites, installed) },
    { name: 'Storage', checks: storageChecks(prerequisites) },
    ...(operator === undefined ? [] : [{ name: 'Operator', checks: operatorChecks(prerequisites, operator) }]),
    ...(upgrade.length === 0 ? [] : [{ name: 'Upgrade', checks: upgrade }]),
  ];
  const results = new Set(groups.flatMap(({ checks }) => checks.map(({ result }) => result)));
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'InstallationCheck',
    at: new Date(prerequisites.now).toISOString(),
    beforeInstall: operator === undefined,
    ...omitUndefined({ installed: ifKnown(prerequisites.served)?.has(API_VERSION) }),
    result: WORST_FIRST.find((result) => results.has(result)) ?? 'Unknown',
    groups,
  };
};

export const CHECK_EXIT_CODES: Readonly<Record<Result, ExitCode>> = { Good: 0, Warning: 0, Unknown: 1, Bad: 2 };
