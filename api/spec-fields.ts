/** Declares how the code treats each top-level field of an EtcdCluster's spec. A field without an entry is a compile error. */
import type { EtcdClusterSpec } from './generated/etcdcluster.gen.ts';

type Traits = {
  /**
   * Set if the member Pod's spec has a field of the same name, to the type that the functions require after a policy
   * step. A failed rollout then names the field and the policy that has set it.
   */
  readonly pod?: 'an object' | 'a list of objects' | 'a string';
  /** Set if it depends on the platform, so that a drill copies it. It must not refer to the cluster's name or data. */
  readonly drill?: true;
};

const SPEC_FIELDS = {
  affinity: { pod: 'an object' },
  imagePullSecrets: { pod: 'a list of objects', drill: true },
  nodeSelector: { pod: 'an object', drill: true },
  priorityClassName: { pod: 'a string', drill: true },
  tolerations: { pod: 'a list of objects', drill: true },
  topologySpreadConstraints: { pod: 'a list of objects' },

  helperPods: { drill: true },
  image: { drill: true },
  imageRepository: { drill: true },
  imageTagSuffix: { drill: true },
  networkPolicy: { drill: true },
  podMetadata: { drill: true },
  resources: { drill: true },
  version: { drill: true },

  additionalMetadata: {},
  auth: {},
  backup: {},
  bootstrap: {},
  clientService: {},
  crossplane: {},
  defragmentation: {},
  externalService: {},
  extraArgs: {},
  minReadySeconds: {},
  options: {},
  progressDeadlineSeconds: {},
  rebalance: {},
  recovery: {},
  replicas: {},
  slowMembers: {},
  storage: {},
  suspend: {},
  takeover: {},
  tls: {},
} as const satisfies Record<keyof EtcdClusterSpec, Traits>;

type Table = typeof SPEC_FIELDS;
type FieldWith<T extends keyof Traits> = { [F in keyof Table]: T extends keyof Table[F] ? F : never }[keyof Table];

const fieldsWith = <T extends keyof Traits>(trait: T): readonly FieldWith<T>[] =>
  Object.entries(SPEC_FIELDS).flatMap(([field, traits]) => (trait in traits ? [field as FieldWith<T>] : []));

export const POD_SPEC_FIELDS = fieldsWith('pod');
export const POD_SPEC_TYPES = Object.fromEntries(POD_SPEC_FIELDS.map((field) => [field, SPEC_FIELDS[field].pod]));
export const DRILL_FIELDS = fieldsWith('drill');
