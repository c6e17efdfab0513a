import { LABELS } from './names.ts';

type AnyMember = {
  readonly metadata?: { readonly labels?: Readonly<Record<string, string>> };
  readonly spec?: { readonly template?: { readonly spec?: { readonly containers?: unknown } } };
};

/**
 * Whether an EtcdMember was created by cozystack/etcd-operator, which uses the same kind. The name does not show that:
 * its migration tool names members after the Pods of a StatefulSet, just as this operator numbers its slots.
 */
export const isForeignMember = ({ metadata, spec }: AnyMember): boolean =>
  metadata?.labels?.[LABELS.member] === undefined && spec?.template?.spec?.containers === undefined;
