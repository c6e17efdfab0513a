/** Builds the Secrets in which the controller keeps copies of the certificates and passwords currently in use. */

import type { Secret } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, clusterLabels, IN_USE_TYPE, type InUsePurpose, inUseSecretName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import { clusterOwners } from './secret-owners.ts';

export type InUse = {
  readonly namespace: string;
  readonly cluster: string;
  readonly quorum: Pick<ObservedQuorum, 'uid' | 'controllerUID'>;
  readonly purpose: InUsePurpose;
  /** For a Secret that the controller generates, and from which it then makes the copy for this purpose. */
  readonly name?: string;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  /** Base64-encoded, as in any Secret. */
  readonly data: Readonly<Record<string, string>>;
};

/**
 * The root passwords in the controller's Secret. Until etcd has confirmed `next`, either `password` or `next` may be
 * valid. A `former` one becomes valid again when an older snapshot is restored.
 */
export type RootPasswords = {
  readonly password?: string | undefined;
  readonly next?: string | undefined;
  /** Newest first. */
  readonly former?: readonly string[];
};

/** In bytes. A login may use a longer password than etcd can set, because bcrypt ignores the excess. */
export const MAX_PASSWORD_LENGTH = 1_024;
/** etcd rejects a longer new password. */
export const MAX_NEW_PASSWORD_BYTES = 72;

/** How many former passwords are kept. Every wrong attempt costs a member time, because bcrypt is slow by design. */
const MAX_FORMER_PASSWORDS = 8;

/** The Secret data for these passwords. All previous passwords become former ones. */
export const rootData = (
  before: RootPasswords,
  { password, next }: Pick<RootPasswords, 'password' | 'next'>,
): Readonly<Record<string, string>> => {
  const former = [...new Set([before.password, before.next, ...(before.former ?? [])])]
    .filter((earlier) => earlier !== undefined && earlier !== password && earlier !== next)
    .slice(0, MAX_FORMER_PASSWORDS);
  return {
    ...omitUndefined({ password, next }),
    ...(former.length === 0 ? {} : { former: JSON.stringify(former) }),
  };
};

/** The former root passwords, newest first. Empty if the entry is not a list of passwords. */
export const formerPasswords = (stored: string | undefined): readonly string[] => {
  try {
    const all: unknown = JSON.parse(stored ?? '[]');
    // The Secret may have been edited, and the controller would try every password in it.
    return Array.isArray(all)
      ? all
          .filter((password): password is string => typeof password === 'string' && password !== '')
          .slice(0, MAX_FORMER_PASSWORDS)
      : [];
  } catch {
    return [];
  }
};

export const inUseSecret = ({ namespace, cluster, quorum, purpose, name, annotations, data }: InUse) =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    type: IN_USE_TYPE,
    metadata: {
      name: name ?? inUseSecretName(cluster, purpose),
      namespace,
      labels: clusterLabels(cluster),
      annotations: { ...annotations, [ANNOTATIONS.namespace]: namespace },
      ownerReferences: clusterOwners(cluster, quorum),
    },
    data,
  }) satisfies Secret;
