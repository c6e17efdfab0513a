/** The Secrets that the runtime makes: copies of the certificates and passwords that the cluster uses now. */

import type { Secret } from 'kubernetes-types/core/v1.js';
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import { API_VERSION, clusterLabels, IN_USE_TYPE, type InUsePurpose, inUseName } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';

export type InUse = {
  readonly namespace: string;
  readonly cluster: string;
  readonly quorum: Pick<ObservedQuorum, 'uid' | 'controllerUID'>;
  readonly purpose: InUsePurpose;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  /** Base64, as in any Secret. */
  readonly data: Readonly<Record<string, string>>;
};

/**
 * Both objects own the Secret, so Kubernetes deletes it only when both are gone. While members run, the EtcdQuorum can be
 * deleted and made again, or the EtcdCluster orphaned and applied again. No other object has the certificates and passwords
 * that the cluster uses.
 */
const owners = (cluster: string, { uid, controllerUID }: InUse['quorum']): OwnerReference[] =>
  [
    { kind: 'EtcdQuorum', uid },
    ...(controllerUID === undefined ? [] : [{ kind: 'EtcdCluster', uid: controllerUID }]),
  ].map((owner) => ({ apiVersion: API_VERSION, name: cluster, blockOwnerDeletion: false, ...owner }));

/**
 * The passwords in the runtime's Secret for root. Until etcd has confirmed `next`, either `password` or `next` may be valid. A
 * `former` one is valid again after an older snapshot was restored.
 */
export type RootPasswords = {
  readonly password?: string | undefined;
  readonly next?: string | undefined;
  /** The newest first. */
  readonly former?: readonly string[];
};

/** In bytes. A login may have a longer password than etcd can set, because bcrypt ignores the rest. */
export const MAX_PASSWORD_LENGTH = 1_024;
/** etcd refuses to set a longer password. */
export const MAX_NEW_PASSWORD_BYTES = 72;

/** How many former passwords are kept. Each wrong one costs a member time, since checking a password is slow by design. */
const FORMER_PASSWORDS = 8;

/** The Secret's data with these passwords. All passwords that it had before become former ones. */
export const rootData = (
  before: RootPasswords,
  { password, next }: Pick<RootPasswords, 'password' | 'next'>,
): Readonly<Record<string, string>> => {
  const former = [...new Set([before.password, before.next, ...(before.former ?? [])])]
    .filter((one) => one !== undefined && one !== password && one !== next)
    .slice(0, FORMER_PASSWORDS);
  return {
    ...present({ password, next }),
    ...(former.length === 0 ? {} : { former: JSON.stringify(former) }),
  };
};

/** Passwords that root had before, the newest first. Empty if the entry is not a list of passwords. */
export const formerPasswords = (stored: string | undefined): readonly string[] => {
  try {
    const all: unknown = JSON.parse(stored ?? '[]');
    // A person may have edited the Secret. The runtime would try each of a million passwords.
    return Array.isArray(all)
      ? all.filter((one): one is string => typeof one === 'string' && one !== '').slice(0, FORMER_PASSWORDS)
      : [];
  } catch {
    return [];
  }
};

export const inUseSecret = ({ namespace, cluster, quorum, purpose, annotations, data }: InUse) =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    type: IN_USE_TYPE,
    metadata: {
      name: inUseName(cluster, purpose),
      namespace,
      labels: clusterLabels(cluster),
      ...present({ annotations }),
      ownerReferences: owners(cluster, quorum),
    },
    data,
  }) satisfies Secret;
