/**
 * Reads the other inputs that determine how a cluster is rendered and changed: the Composition, the policies and the
 * cordoned nodes.
 */
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { type KubeObject, type Resource, resources } from '../../runtime/ports/kube.ts';
import type { Installed } from '../cluster/forecast.ts';
import { ifKnown, missingIn, type NotShown } from '../cluster/observed.ts';
import { CommandError } from './command-error.ts';
import { type Reader, tryRead } from './read.ts';

export type Composition = KubeObject & {
  readonly spec: {
    readonly compositeTypeRef: { readonly kind: string };
    readonly pipeline?: readonly { readonly input?: Installed['steps'][number] }[];
  };
};
export const compositions: Resource<Composition> = {
  group: 'apiextensions.crossplane.io',
  version: 'v1',
  plural: 'compositions',
  kind: 'Composition',
  namespaced: false,
};

/** The apiVersion of the inputs of the operator's pipeline steps. */
const INPUT_API_VERSION = 'functions.etcd-operator.cozystack.io/v1alpha1';
const DEFAULT_STEPS = ['Policy', 'Members', 'Network', 'Tls', 'Backup', 'Status', 'Overrides'];

/** The steps of the default Composition. The image repository is inferred from a member's image. */
const defaultSteps = (image: string | undefined): Installed['steps'] =>
  DEFAULT_STEPS.map((kind) => ({
    apiVersion: INPUT_API_VERSION,
    kind,
    ...(kind === 'Members' && image !== undefined ? { imageRepository: image.replace(/:[^/]*$/, '') } : {}),
  }));

/** The operator's own steps in a Composition. */
export const operatorSteps = ({ spec }: Composition): Installed['steps'] | undefined =>
  spec.pipeline?.flatMap(({ input }) => (input?.apiVersion === INPUT_API_VERSION ? [input] : []));

/**
 * Throws if the policies cannot be read and the cluster is new, because unlike a running cluster it has no record of
 * their defaults.
 */
export const readInstalled = async (
  { kube, signal, deadlineMs }: Reader,
  namespace: string,
  etcdCluster: EtcdCluster | undefined,
  image: string | undefined,
): Promise<{ readonly installed: Installed; readonly notShown: readonly NotShown[] }> => {
  const options = { signal, deadlineMs };
  const what = 'the defaults from EtcdPolicies';
  const [found, policies, namespaceObject] = await Promise.all([
    tryRead(
      '',
      '',
      kube.list(compositions, options).then(({ items }) => items),
    ),
    tryRead(
      what,
      'list etcdpolicies',
      kube.list(resources.etcdpolicies, options).then(({ items }) => items),
    ),
    tryRead(what, `get namespace ${namespace}`, kube.get({ resource: resources.namespaces, name: namespace }, options)),
  ]);
  const named = (etcdCluster?.spec as { crossplane?: { compositionRef?: { name?: string } } } | undefined)?.crossplane
    ?.compositionRef?.name;
  const all = (ifKnown(found) ?? []).filter(({ spec }) => spec.compositeTypeRef.kind === 'EtcdCluster');
  const composition = all.find(({ metadata }) => metadata.name === named) ?? all[0];
  const steps = composition === undefined ? undefined : operatorSteps(composition);
  const missing = missingIn([policies, namespaceObject]).slice(0, 1);
  if (missing[0] !== undefined && etcdCluster?.status?.clusterID === undefined) {
    throw new CommandError(
      `Cannot determine whether the EtcdPolicies accept this new cluster or which defaults they set: ${missing[0].why}. Ask an administrator to run this command, or apply the EtcdCluster and check its Accepted condition. If a deleted cluster with this name has retained volumes, it comes back with its data.`,
    );
  }
  return {
    installed: {
      steps: steps ?? defaultSteps(image),
      policies: missing.length > 0 ? [] : (ifKnown(policies) ?? []),
      namespaceLabels: ifKnown(namespaceObject)?.metadata.labels ?? {},
    },
    notShown: missing,
  };
};
