/** Makes what `check` answers: whether this Kubernetes cluster can run the operator, and whether the operator is installed well. */
import { API_VERSION } from '../../../api/names.ts';
import { RUNTIME, RUNTIME_PODS, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { runtimeProblem } from '../../advice/explain.ts';
import type { ExitCode } from '../../cluster/health.ts';
import { ifKnown, known, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { isOlder, minorOf, NEEDED, tagOf } from '../version/model.ts';
import type { ObservedDeployment, ObservedFunction, ObservedGround, ObservedOperator } from './installation.ts';

/** `Warning`: the operator works, but not as well as it could. `Unknown`: a right is missing, or there was no answer. */
export type Result = 'Good' | 'Warning' | 'Bad' | 'Unknown';

export type Check = {
  readonly name: string;
  readonly result: Result;
  readonly says: string;
  /** What a person can do about it. */
  readonly todo?: string;
};

export type CheckGroup = { readonly name: string; readonly checks: readonly Check[] };

export type InstallationCheck = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'InstallationCheck';
  readonly at: string;
  readonly beforeInstall: boolean;
  /** The worst of all results. */
  readonly result: Result;
  readonly groups: readonly CheckGroup[];
};

type Verdict = Omit<Check, 'name'>;

const good = (says: string): Verdict => ({ result: 'Good', says });
const warning = (says: string, todo: string): Verdict => ({ result: 'Warning', says, todo });
const bad = (says: string, todo: string): Verdict => ({ result: 'Bad', says, todo });

const check = <T>(name: string, read: Read<T>, judge: (value: T) => Verdict): Check => ({
  name,
  ...(read.known ? judge(read.value) : { result: 'Unknown', says: read.missing.why }),
});

const INSTALL = 'install the operator again: docs/getting-started/installation.md';

const version = (what: string, found: string, needed: string): Verdict => {
  const older = isOlder(found, needed);
  if (older === undefined) {
    return warning(`${found} does not say which version it is`, `check that ${what} is ${needed} or later`);
  }
  return older ? bad(`${found} is too old`, `upgrade ${what} to ${needed} or later`) : good(found);
};

const accountOf = ({ namespace, account }: ObservedDeployment): string =>
  `system:serviceaccount:${namespace}:${account}`;

const USUAL_ACCOUNT = 'system:serviceaccount:crossplane-system:crossplane';
const ACCOUNT_TODO =
  'set crossplane.namespace and crossplane.serviceAccount of the chart: docs/getting-started/installation.md#what-can-differ-in-your-cluster';

/** Admission policies let only one account of Crossplane write members. Undefined if one of the two is not known. */
const accountCheck = (
  crossplane: ObservedDeployment | undefined,
  operator: ObservedOperator | undefined,
): Check | undefined => {
  const allowed = operator === undefined ? [USUAL_ACCOUNT] : ifKnown(operator.guardFor);
  if (crossplane === undefined || allowed === undefined) return undefined;
  const account = accountOf(crossplane);
  if (allowed.includes(account)) return { name: 'account', ...good(account) };
  // Before the installation, a value of the chart is enough.
  const judge = operator === undefined ? warning : bad;
  return { name: 'account', ...judge(`Crossplane runs as ${account}, which may not write members`, ACCOUNT_TODO) };
};

const crossplaneChecks = ({ served, crossplane }: ObservedGround, operator: ObservedOperator | undefined): Check[] => {
  const needed = `${NEEDED.crossplane} or later`;
  const api = check('API', served, (groups) =>
    groups.has('apiextensions.crossplane.io/v2')
      ? good('Crossplane 2 answers')
      : bad('this cluster has no Crossplane 2', `install Crossplane ${needed}: https://docs.crossplane.io`),
  );
  if (api.result === 'Bad') return [api];
  const account = accountCheck(ifKnown(crossplane)?.[0], operator);
  return [
    api,
    check('version', crossplane, ([found]) =>
      found === undefined
        ? warning('no Deployment has the label app=crossplane', `check that Crossplane is ${needed}`)
        : version('Crossplane', tagOf(found.image), NEEDED.crossplane),
    ),
    ...(account === undefined ? [] : [account]),
  ];
};

const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';
const CHOOSE_CLASS = 'in spec.storage.storageClassName of the claims, or in the defaults of an EtcdPolicy';

const binding = (name: string, mode: string | undefined, zones: number | undefined): Verdict => {
  if (mode === 'WaitForFirstConsumer') return good(`${name} makes volumes where members run`);
  return zones === 1
    ? good(`${name} binds volumes at once, and all nodes are in one zone`)
    : warning(
        `${name} binds volumes at once, perhaps in a zone where the member cannot run`,
        `name a class with volumeBindingMode: WaitForFirstConsumer ${CHOOSE_CLASS}`,
      );
};

const storageChecks = ({ storageClasses, zones }: ObservedGround): Check[] => {
  const main = ifKnown(storageClasses)?.find(({ metadata }) => metadata?.annotations?.[DEFAULT_CLASS] === 'true');
  const name = main?.metadata?.name ?? '';
  const chosen = check('default class', storageClasses, (all) => {
    if (all.length === 0) {
      return bad('there is no StorageClass', 'install a storage driver, or use storage.medium: Memory');
    }
    return main === undefined ? warning('no StorageClass is the default', `name one ${CHOOSE_CLASS}`) : good(name);
  });
  if (main === undefined) return [chosen];
  const growth =
    main.allowVolumeExpansion === true
      ? good(`volumes of ${name} can grow`)
      : warning(
          `volumes of ${name} cannot grow, so storage.size cannot be raised later`,
          `set allowVolumeExpansion: true in StorageClass ${name} if its driver supports it`,
        );
  return [chosen, { name: 'binding', ...binding(name, main.volumeBindingMode, zones) }, { name: 'growth', ...growth }];
};

const USUAL_DOMAIN = 'cluster.local';

const domainCheck = ({ domain }: ObservedGround, operator: ObservedOperator | undefined): Check =>
  check('DNS domain', domain, (found) => {
    const set = operator === undefined ? USUAL_DOMAIN : ifKnown(operator.composition)?.clusterDomain;
    if (found === undefined) return good(`not found in the settings of CoreDNS; ${set ?? USUAL_DOMAIN} is assumed`);
    return set === undefined || set === found
      ? good(found)
      : warning(
          `it is ${found}, and certificates are made for ${set}`,
          `set clusterDomain: ${found} of the chart: docs/getting-started/installation.md#what-can-differ-in-your-cluster`,
        );
  });

const certManagerCheck = ({ served }: ObservedGround, operator: ObservedOperator | undefined): Check => {
  const isInstalled = ifKnown(served)?.has('cert-manager.io/v1');
  if (isInstalled !== false) return check('cert-manager', served, () => good('installed'));
  return check('cert-manager', operator?.certificateSets ?? known(0), (users) =>
    users === 0
      ? good('not installed. Only claims with certManager in spec.tls need it')
      : bad(
          `not installed, but claims with certManager in spec.tls need it: there are ${users}`,
          'install cert-manager',
        ),
  );
};

/** Only a warning: fewer rights may be enough, and a tool such as Argo CD installs with its own. */
const ownRightsCheck = ({ isAdmin }: ObservedGround): Check =>
  check('your rights', isAdmin, (hasAll) =>
    hasAll
      ? good('you may install the operator')
      : warning(
          'you are no admin of this cluster, and the installation makes CRDs, ClusterRoles and admission policies',
          'install with an account that has the ClusterRole cluster-admin',
        ),
  );

/** The plugin reads what the operator writes, so both should have the same version. */
const fitting = (client: string, image: string, says: string): Verdict =>
  minorOf(tagOf(image)) === minorOf(client)
    ? good(says)
    : warning(`${says}. This program has another version, ${client}`, 'use the same version of both');

const functionVerdict = (client: string, found: ObservedFunction | undefined): Verdict => {
  if (found === undefined) return bad('there is no Function function-etcd, so no claim is carried out', INSTALL);
  const ill = ['Installed', 'Healthy']
    .map((type) => found.conditions.find((one) => one.type === type) ?? { type, status: 'Unknown', reason: '' })
    .find(({ status }) => status !== 'True');
  // Beside the Configuration package, the function has no tag that would tell its version.
  if (ill === undefined && /\/[^/:]+@/.test(found.package)) return good('healthy, named by its digest');
  if (ill === undefined) return fitting(client, found.package, `healthy, ${tagOf(found.package)}`);
  const why = [ill.reason, ill.message ?? ''].filter((part) => part !== '').join(': ');
  return bad(
    `not ${ill.type.toLowerCase()}, so no claim is carried out${why === '' ? '' : `. ${why}`}`,
    'see what Crossplane says: kubectl describe function.pkg -l app.kubernetes.io/part-of=etcd-operator',
  );
};

const runtimeVerdict = (client: string, found: ObservedDeployment | undefined): Verdict => {
  if (found === undefined) {
    return bad(`namespace ${SYSTEM_NAMESPACE} has no runtime, so nothing repairs members`, INSTALL);
  }
  const { ready, wanted, image } = found;
  const says = `${ready} of ${wanted} Pods are ready, ${tagOf(image)}`;
  if (ready > 0 && ready >= wanted) return fitting(client, image, says);
  if (wanted === 0) {
    return bad(
      'it is scaled to 0 Pods, so nothing repairs members',
      `start it: kubectl scale deployment/${RUNTIME} --replicas=2 -n ${SYSTEM_NAMESPACE}`,
    );
  }
  const todo = `see why: kubectl describe pods -n ${SYSTEM_NAMESPACE}`;
  return ready === 0 ? bad(says, todo) : warning(says, todo);
};

const operatorChecks = ({ now, client, served }: ObservedGround, operator: ObservedOperator): Check[] => {
  if (ifKnown(served)?.has(API_VERSION) === false) {
    return [
      {
        name: 'installed',
        ...bad('the operator is not installed here', 'install it: docs/getting-started/installation.md'),
      },
    ];
  }
  return [
    check('definitions', operator.missingKinds, (missing) =>
      missing.length === 0
        ? good(`the API server knows all kinds of ${API_VERSION}`)
        : bad(`the API server does not know ${missing.join(', ')}`, INSTALL),
    ),
    check('composition', operator.composition, (found) =>
      found === undefined ? bad('no Composition makes EtcdClusters', INSTALL) : good('makes EtcdClusters'),
    ),
    check('function', operator.function, (found) => functionVerdict(client, found)),
    check('runtime', operator.runtime, (found) => runtimeVerdict(client, found)),
    check('lease', operator.runtimeSeenAt, (seenAt) => {
      const problem = runtimeProblem(now, seenAt);
      if (seenAt !== undefined && problem === undefined) return good('a Pod of the runtime holds it');
      const todo = `read what the runtime says: kubectl logs ${RUNTIME_PODS} --tail=50 -n ${SYSTEM_NAMESPACE}`;
      return bad(problem ?? 'no Pod of the runtime has ever taken it', todo);
    }),
    check('rights', operator.rights, (rights) => {
      const lacking = rights.filter(({ allowed }) => !allowed).map(({ account, to }) => `${account} may not ${to}`);
      return lacking.length === 0
        ? good('Crossplane may make members, and the runtime their Pods')
        : bad(lacking.join(', and '), INSTALL);
    }),
    check('guard', operator.guardFor, (accounts) =>
      accounts === undefined
        ? bad('the admission policy etcd-operator-guard is gone, so users could write members', INSTALL)
        : good('only the operator may write members'),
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

/** Without `operator`, nothing is said about what an installation brings. */
export const checksOf = (ground: ObservedGround, operator: ObservedOperator | undefined): InstallationCheck => {
  // Where the operator is not installed, Kubernetes and Crossplane are judged as before an installation.
  const installed = ifKnown(ground.served)?.has(API_VERSION) === false ? undefined : operator;
  const groups: CheckGroup[] = [
    {
      name: 'Kubernetes',
      checks: [
        check('version', ground.kubernetes, (found) => version('Kubernetes', found, NEEDED.kubernetes)),
        domainCheck(ground, installed),
        certManagerCheck(ground, installed),
        ...(installed === undefined ? [ownRightsCheck(ground)] : []),
      ],
    },
    { name: 'Crossplane', checks: crossplaneChecks(ground, installed) },
    { name: 'Storage', checks: storageChecks(ground) },
    ...(operator === undefined ? [] : [{ name: 'Operator', checks: operatorChecks(ground, operator) }]),
  ];
  const results = new Set(groups.flatMap(({ checks }) => checks.map(({ result }) => result)));
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'InstallationCheck',
    at: new Date(ground.now).toISOString(),
    beforeInstall: operator === undefined,
    result: WORST_FIRST.find((one) => results.has(one)) ?? 'Unknown',
    groups,
  };
};

export const CHECK_CODES: Readonly<Record<Result, ExitCode>> = { Good: 0, Warning: 0, Unknown: 1, Bad: 2 };
