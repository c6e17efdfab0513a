/**
 * Reads and watches the individual Secrets that clusters reference. This port never lists Secrets, so the controller
 * does not need that permission.
 */
import type { Secret } from 'kubernetes-types/core/v1.js';
import type { Stored } from './kube.ts';

/** Returns a key's decoded value, as the kubelet would mount it, or undefined if the key is missing or empty. */
export const secretBytes = (secret: Secret, key: string): Buffer | undefined => {
  const bytes = Buffer.from(secret.data?.[key] ?? '', 'base64');
  return bytes.length === 0 ? undefined : bytes;
};

export type SecretView =
  | { readonly is: 'there'; readonly secret: Stored<Secret> }
  | { readonly is: 'absent' }
  /** The Secret has not been read yet or cannot be read. `why` is one line. */
  | { readonly is: 'unread'; readonly why: string };

export type NamedSecrets = {
  /**
   * Sets the Secrets to watch for `cluster` (`namespace/name`), replacing its previous set. A watch stops when no
   * cluster references its Secret. Waits up to about a second for the initial read of each.
   */
  follow(cluster: string, namespace: string, names: readonly string[]): Promise<ReadonlyMap<string, SecretView>>;
  /** Returns the cached state of a watched Secret, or `unread` if no cluster references it. */
  get(namespace: string, name: string): SecretView;
  /** Stores the Secret returned by a write, so that the next reconcile sees it. */
  keep(secret: Stored<Secret>): void;
  forget(cluster: string): void;
  /** Registers a listener that is called with each cluster that references a changed Secret. */
  onChange(listener: (cluster: string) => void): void;
  stop(): Promise<void>;
};
