/** The keys of the table. They are derived from the generated spec, so a new field does not compile without a row. */
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';

/** Fields whose types Kubernetes defines. Their parts need no rows of their own. */
type KubernetesField =
  | 'affinity'
  | 'clients'
  | 'imagePullSecrets'
  | 'metrics'
  | 'namespaceSelector'
  | 'resources'
  | 'tolerations'
  | 'topologySpreadConstraints';

/** The paths of the leaves of an object, such as `storage.size` or `auth.allowUsers[].access`. A map is a leaf. */
export type Leaves<T> = {
  [K in keyof T & string]-?: K extends KubernetesField ? K : Paths<K, NonNullable<T[K]>>;
}[keyof T & string];

type Paths<K extends string, T> = [T] extends [readonly (infer Item)[]]
  ? [Item] extends [object]
    ? `${K}[].${Leaves<Item>}`
    : K
  : [T] extends [object]
    ? string extends keyof T
      ? K
      : `${K}.${Leaves<T>}`
    : K;

/** Crossplane adds `crossplane` to every composite resource, and acts on it before the operator sees the spec. */
export type Field = Leaves<Omit<EtcdClusterSpec, 'crossplane'>>;

type SecretReference = `${string}${'s' | 'S'}ecretRef.name` | 'imagePullSecrets';

export const IN_SECRET = ', in its Secret';

/** These fields, and the content of each Secret that one of them names. */
export type WithSecrets<F extends string> = F | `${Extract<F, SecretReference>}${typeof IN_SECRET}`;

export type Key = WithSecrets<Field>;
