import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CONDITIONS } from '../../../api/conditions.ts';
import type { EtcdClusterBackup, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { SIMULATED_FEATURES } from '../../controllers/life/table.ts';
import { FEATURES, type Feature } from './table.ts';

type Source = keyof EtcdClusterSpec | `backup.${keyof EtcdClusterBackup}` | keyof typeof CONDITIONS;

/** Crossplane derives these objects from the spec on every reconcile, so there is nothing to lose. */
const STATELESS = 'stateless';

/** A new kind, or a new field of `spec` or `spec.backup`, does not compile until it has a row. */
const ROW_OF = {
  replicas: 'scaling',
  backup: 'snapshot',
  bootstrap: 'rebuild',
  takeover: 'takeover',
  recovery: 'recovery',
  version: 'rollout',
  storage: 'growth',
  resources: 'resize',
  helperPods: 'continuousBackup',
  affinity: 'rollout',
  topologySpreadConstraints: 'rollout',
  tolerations: 'rollout',
  nodeSelector: 'rollout',
  priorityClassName: 'rollout',
  additionalMetadata: STATELESS,
  podMetadata: 'rollout',
  options: 'rollout',
  extraArgs: 'rollout',
  imageRepository: 'rollout',
  imageTagSuffix: 'rollout',
  clientService: STATELESS,
  externalService: STATELESS,
  tls: 'caRotation',
  auth: 'passwordRotation',
  defragmentation: 'defragmentation',
  networkPolicy: STATELESS,
  imagePullSecrets: 'rollout',
  image: 'rollout',
  rebalance: 'replacement',
  slowMembers: STATELESS,
  suspend: STATELESS,
  minReadySeconds: STATELESS,
  progressDeadlineSeconds: STATELESS,
  crossplane: STATELESS,

  'backup.schedule': 'snapshot',
  'backup.timeZone': 'snapshot',
  'backup.suspend': 'snapshot',
  'backup.ifExists': 'rebuild',
  'backup.startingDeadlineSeconds': 'snapshot',
  'backup.concurrencyPolicy': 'snapshot',
  'backup.retention': 'snapshot',
  'backup.continuous': 'continuousBackup',
  'backup.proof': 'restoreTest',
  'backup.destination': 'keyRotation',
  'backup.second': 'secondStore',

  EtcdCluster: 'rebuild',
  EtcdQuorum: 'scaling',
  EtcdMember: 'replacement',
  EtcdCertificateSet: 'certificateRenewal',
  EtcdSnapshot: 'snapshot',
  EtcdSnapshotSchedule: 'snapshot',
  EtcdUser: 'user',
  EtcdRestore: 'restoreInPlace',
  EtcdDefrag: 'defragmentation',
  EtcdDefragPolicy: 'defragmentation',
} as const satisfies Record<Source, Feature | keyof typeof SIMULATED_FEATURES | typeof STATELESS>;

test('every row is that of a field or kind, or a second use of one', () => {
  const used = new Set<string>(Object.values(ROW_OF));
  const others = Object.keys({ ...FEATURES, ...SIMULATED_FEATURES }).filter((row) => !used.has(row));
  // The second uses of EtcdRestore, spec.takeover and spec.storage.
  assert.deepEqual(others, ['keyRestore', 'adoption', 'automaticGrowth']);
});
