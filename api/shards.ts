/**
 * Assigns namespaces to the controller's shards and names their Leases. Replicas of different releases run side by side
 * during an upgrade, so none of these results may ever change.
 */
import { fingerprint } from './util/fingerprint.ts';

/** The controller's Role lists this many Leases. */
export const MAX_SHARDS = 16;

export type Shard = { readonly index: number; readonly count: number };

/** FNV-1a maps similar names to similar values, which the multiplication spreads over the whole range. */
export const shardOf = (namespace: string, count: number): number => {
  const spread = Math.imul(Number.parseInt(fingerprint(namespace), 16), 0x9e3779b1) >>> 0;
  return Math.floor((spread / 2 ** 32) * count);
};

export const shardLeaseName = (mainLease: string, index: number): string => `${mainLease}-${index}`;

/** The identity under which all shards hold the main Lease together. No Pod name contains `=`. */
export const shardsIdentity = (count: number): string => `shards=${count}`;

/** The number of shards, given the holder of the main Lease. */
export const shardCount = (holder: string | undefined): number => Number(/^shards=(\d+)$/.exec(holder ?? '')?.[1] ?? 1);
