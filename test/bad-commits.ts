/** Mistakes that pass validation, for the tests with fake components and on the real cluster. */
import type { EtcdPolicy } from '../api/generated/etcdpolicy.gen.ts';
import type { Reason } from '../api/reasons.ts';

type Operation = NonNullable<EtcdPolicy['spec']['patches']>[number]['operations'][number];

export type BadCommit = {
  readonly name: string;
  /** A merge patch of the EtcdCluster's spec, or a policy's patch of the EtcdMembers. */
  readonly change: { readonly spec: Record<string, unknown> } | { readonly patch: Operation };
  /** When the operator finds out: in the image check, from the Pod's placement, or only once a member starts. */
  readonly found: 'image' | 'placement' | 'start';
  /** The field that the Stalled condition names. */
  readonly field: string;
  readonly causes: readonly Reason[];
};

/** The repository of an image that has etcd's tag, but not etcd. */
export const NOT_ETCD = 'localhost/not-etcd';
const BUSYBOX = 'docker.io/library/busybox:stable';

const SIDECARS = 'the containers that a policy or Composition adds';

const addSidecar = (container: object): BadCommit['change'] => {
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  const value = { name: 'agent', imagePullPolicy: 'IfNotPresent', securityContext, ...container };
  return { patch: { op: 'add', path: '/spec/template/spec/containers/-', value } };
};

const image = (name: string, field: string, spec: Record<string, unknown>): BadCommit => ({
  name,
  change: { spec },
  found: 'image',
  field,
  causes: ['ImagePullFailed'],
});

const placement = (name: string, field: string, spec: Record<string, unknown>): BadCommit => ({
  name,
  change: { spec },
  found: 'placement',
  field,
  causes: ['Unschedulable'],
});

export const BAD_COMMITS: readonly BadCommit[] = [
  image('a missing tag', 'spec.version', { version: '3.6.99' }),
  image('a missing tag of the next minor version', 'spec.version', { version: '3.7.99' }),
  image('a wrong repository', 'spec.image', { image: { repository: 'registry.invalid/ectd' } }),
  image('a missing pull Secret', 'spec.imagePullSecrets', {
    image: { repository: 'registry.invalid/private/etcd' },
    imagePullSecrets: [{ name: 'missing' }],
  }),
  {
    name: 'an image that is not etcd',
    change: { spec: { image: { repository: NOT_ETCD } } },
    found: 'image',
    field: 'spec.image',
    causes: ['CrashLooping'],
  },
  placement('CPU that no node has', 'spec.resources', { resources: { requests: { cpu: '50', memory: '128Mi' } } }),
  placement('memory that no node has', 'spec.resources', { resources: { requests: { cpu: '100m', memory: '900Gi' } } }),
  placement('a node selector that matches nothing', 'spec.nodeSelector', { nodeSelector: { pool: 'ectd' } }),
  {
    name: 'a memory limit that is too low',
    change: { spec: { resources: { requests: { memory: '8Mi' }, limits: { memory: '8Mi' } } } },
    found: 'start',
    field: 'spec.resources',
    causes: ['OutOfMemory', 'CrashLooping', 'ContainerNotCreated'],
  },
  {
    name: 'an option that etcd rejects',
    change: { spec: { options: { autoCompactionMode: 'periodic', autoCompactionRetention: '9999999999999h' } } },
    found: 'start',
    field: 'spec.options.autoCompactionRetention',
    causes: ['OptionsRefused'],
  },
  {
    name: 'a sidecar that crashes',
    change: addSidecar({ image: BUSYBOX, command: ['sh', '-c', 'sleep 2; exit 1'] }),
    found: 'start',
    field: SIDECARS,
    causes: ['OtherContainerFails'],
  },
  {
    name: 'a sidecar whose Secret is missing',
    change: addSidecar({ image: BUSYBOX, command: ['sleep', '3600'], envFrom: [{ secretRef: { name: 'missing' } }] }),
    found: 'start',
    field: SIDECARS,
    causes: ['OtherContainerFails'],
  },
];

/** Whether a Pod is deleted during the `nth` commit: in every other run, unless it holds the only copy of the data. */
export const losesPod = (nth: number, replicas: number, isInMemory: boolean): boolean =>
  isInMemory ? replicas > 1 && nth % 2 === 1 : replicas > 1 === (nth % 2 === 0);
