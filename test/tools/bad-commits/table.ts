/**
 * A plausible mistake for every field of the EtcdCluster and for every Secret that it names. Each one runs under writes,
 * loses a Pod and is reverted; see docs/development/testing.md.
 */
import assert from 'node:assert/strict';
import { applyMergePatch } from '../../../kubectl/util/merge-patch.ts';
import { etcdCluster, inMemory } from '../../e2e/support/etcd-cluster.ts';
import { BACKUPS, MAINTENANCE } from './backups.ts';
import { CLUSTER_ID, CLUSTERS, type ClusterName } from './clusters.ts';
import { BOOTSTRAP, RECOVERY, TAKEOVER } from './existing-data.ts';
import { IN_SECRET, type Key } from './fields.ts';
import { IMAGE, OPERATION, OPTIONS, PODS, STORAGE } from './members.ts';
import { NETWORK } from './network.ts';
import { POLICIES } from './policies.ts';
import type { Patch, Row, Rows } from './row.ts';
import { AUTH, TLS } from './security.ts';

const TABLE: Readonly<Record<Key, Rows>> = {
  ...IMAGE,
  ...PODS,
  ...STORAGE,
  ...OPTIONS,
  ...OPERATION,
  ...NETWORK,
  ...TLS,
  ...AUTH,
  ...BACKUPS,
  ...MAINTENANCE,
  ...BOOTSTRAP,
  ...RECOVERY,
  ...TAKEOVER,
};

export type BadCommit = Row & {
  readonly name: string;
  /** Undefined for a policy's patch. */
  readonly field: string | undefined;
  readonly names: string;
};

/** Each of these configures other objects as a whole. If such an object is refused, the operator cannot tell for which part. */
const BLOCK = /^(additionalMetadata|podMetadata|clientService|externalService|networkPolicy)\b/;

const toCommit = (key: string, row: Row): BadCommit => {
  const field = key.replace(IN_SECRET, '');
  const block = row.ends.is === 'refused' ? undefined : BLOCK.exec(field)?.[0];
  const names = row.secret ? `Secret ${row.secret.name}` : `spec.${block ?? field.replace(/\.name$|\[\].*/, '')}`;
  return { names, ...row, field, name: `${key}: ${row.mistake}` };
};

export const BAD_COMMITS: readonly BadCommit[] = [
  ...Object.entries(TABLE).flatMap(([key, rows]) => [rows].flat().map((row) => toCommit(key, row))),
  ...POLICIES.map((row) => ({ names: '', ...row, field: undefined, name: `a policy: ${row.mistake}` })),
];

/** Replaces the value at a path, where `[]` stands for the first item of a list. Null removes it. */
const withValue = (target: unknown, [step = '', ...rest]: readonly string[], value: unknown): Patch => {
  const name = step.replace('[]', '');
  const { [name]: present, ...others } = (target ?? {}) as Patch;
  if (rest.length === 0) return value === null ? others : { ...others, [name]: value };
  const child = name === step ? withValue(present, rest, value) : [withValue((present as unknown[])[0], rest, value)];
  return { ...others, [name]: child };
};

/** The spec of a cluster before the commit, and after its revert. */
export const specBefore = (name: ClusterName, { replicas, isInMemory }: Shape): Patch => ({
  ...etcdCluster('demo', { replicas, ...(isInMemory && { storage: inMemory }), ...CLUSTERS[name] }).spec,
});

/** The spec that the commit makes of `before`. */
export const specAfter = (before: Patch, { field, value, with: rest = {} }: BadCommit, clusterID: string): Patch => {
  const patched = applyMergePatch(before, rest);
  const spec = field === undefined || value === undefined ? patched : withValue(patched, field.split('.'), value);
  return JSON.parse(JSON.stringify(spec).replaceAll(`"${CLUSTER_ID}"`, `"${clusterID}"`));
};

const isObject = (value: unknown): value is Patch =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The merge patch that `kubectl apply` sends to get from one manifest to another. */
export const mergePatchBetween = (from: Patch, to: Patch): Patch =>
  Object.fromEntries(
    Object.keys({ ...from, ...to }).map((key) => {
      const [before, after] = [from[key], to[key]];
      return [key, isObject(before) && isObject(after) ? mergePatchBetween(before, after) : (after ?? null)];
    }),
  );

export type Shape = { readonly replicas: number; readonly isInMemory: boolean };

/** The shapes on which the rows run that a kubelet finds. All other rows run on the first. */
export const SHAPES: readonly [Shape, ...Shape[]] = [
  { replicas: 3, isInMemory: false },
  { replicas: 3, isInMemory: true },
  { replicas: 1, isInMemory: false },
  { replicas: 1, isInMemory: true },
];

export const describeShape = ({ replicas, isInMemory }: Shape): string =>
  `${replicas} ${isInMemory ? 'in memory' : 'on volumes'}`;

/** A single member in memory would lose the data with its Pod. */
export const canLosePod = ({ replicas, isInMemory }: Shape): boolean => replicas > 1 || !isInMemory;

/** Checks the message of the refusal or of the condition. */
export const assertNames = (message: string, { names, causes }: BadCommit, shape: Shape): void => {
  assert.ok(message.includes(names), `the message does not name ${names}: ${message}`);
  // The operator does not try a change on the only copy of the data, so it knows no cause.
  if (causes === undefined || !canLosePod(shape)) return;
  assert.ok(
    causes.some((cause) => message.includes(cause)),
    `the message names none of ${causes}: ${message}`,
  );
};
