/**
 * Decides which clusters receive a changed EtcdPolicy next. A cluster joins the wave, gets the change from the
 * composition function, and leaves once it has been ready for a while. Until then it gets every further change of that
 * policy at once, so a correction reaches the clusters that the mistake broke.
 */

import type { ConditionType } from '../../../api/conditions.ts';
import type { EtcdClusterStatus } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import type { JoinedAs } from '../../../api/policy-wave.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';

/** How long a cluster that was unhealthy anyway keeps its place if the change does not make it ready. */
const UNHEALTHY_TIMEOUT_MS = 600_000;

const WAVE_DEFAULTS = { maxConcurrent: 10, maxFailed: 0, minReadySeconds: 30 } as const;

export type WaveCluster = {
  /** `namespace/name`. */
  readonly key: string;
  readonly status: EtcdClusterStatus;
  /** Undefined unless it is in this policy's wave. */
  readonly joinedAs: JoinedAs | undefined;
};

/** Since when each cluster in the wave has had the change and shown no harm, in monotonic milliseconds. */
export type PassingSince = ReadonlyMap<string, number>;

export type WavePlan = {
  readonly join: readonly { readonly key: string; readonly as: JoinedAs }[];
  readonly leave: readonly string[];
  readonly passingSince: PassingSince;
  /** The failed clusters, if there are more than the policy tolerates. */
  readonly stoppedBy: readonly string[];
};

export const changesExisting = ({ spec }: Pick<EtcdPolicy, 'spec'>): boolean =>
  spec.mode === 'Enforce' && spec.existing === 'Change';

const conditionOf = ({ status }: WaveCluster, type: ConditionType<'EtcdCluster'>) =>
  status.conditions?.find((condition) => condition.type === type);

const is = (cluster: WaveCluster, type: ConditionType<'EtcdCluster'>): boolean =>
  conditionOf(cluster, type)?.status === 'True';

/** The owner has set Crossplane's `paused` annotation. */
const isIgnored = (cluster: WaveCluster): boolean => conditionOf(cluster, 'Synced')?.reason === 'ReconcilePaused';

/** Whether the conditions are current. Crossplane sets those of the functions to Unknown when it cannot run them. */
const isReported = (cluster: WaveCluster): boolean =>
  !isIgnored(cluster) &&
  (['Synced', 'Accepted'] as const).every((type) => conditionOf(cluster, type)?.status !== 'Unknown');

const hasExternalReason = (cluster: WaveCluster, ...reasons: readonly Reason[]): boolean =>
  reasons.some((reason) => reason === conditionOf(cluster, 'ExternalServiceReady')?.reason);

/** A cluster is `Ready` while only its external clients are kept out. */
const locksClientsOut = (cluster: WaveCluster): boolean =>
  hasExternalReason(cluster, 'ExternalServiceClosed', 'ExternalNameMissing', 'ExternalClientsNotAllowed');

/** A load balancer may take minutes. If it takes too long, the cluster becomes `Stalled`. */
const isReachable = (cluster: WaveCluster): boolean =>
  is(cluster, 'Ready') && !hasExternalReason(cluster, 'ExternalServicePending', 'NotReported');

const hasProblem = (cluster: WaveCluster): boolean =>
  locksClientsOut(cluster) ||
  is(cluster, 'Degraded') ||
  is(cluster, 'Stalled') ||
  conditionOf(cluster, 'Progressing')?.reason === ('DeadlineExceeded' satisfies Reason) ||
  (['Synced', 'Accepted', 'BackupHealthy', 'CertificatesValid'] as const)
    .map((type) => conditionOf(cluster, type))
    .some(
      (found) =>
        found?.status === 'False' && found.reason !== 'ReconcilePaused' && !hasTrait(found.reason, 'transient'),
    );

/** A paused or suspended cluster restarts no member, so it says nothing about the change. */
const isIdle = (cluster: WaveCluster): boolean =>
  cluster.status.phase === 'Paused' ||
  conditionOf(cluster, 'Progressing')?.reason === ('ClusterSuspended' satisfies Reason);

/** Undefined while the cluster is busy with another change, which ends in one of the two states. */
const stateOf = (cluster: WaveCluster): JoinedAs | undefined => {
  if (!isReported(cluster)) return undefined;
  if (hasProblem(cluster) || isIdle(cluster)) return 'Unhealthy';
  return isReachable(cluster) ? 'Healthy' : undefined;
};

const isAtRest = (cluster: WaveCluster): boolean => isReachable(cluster) || isIdle(cluster);

const showsNoHarm = (cluster: WaveCluster): boolean =>
  isReported(cluster) && (cluster.joinedAs === 'Unhealthy' || (isAtRest(cluster) && !hasProblem(cluster)));

const keysOf = (clusters: readonly WaveCluster[]): string[] => clusters.map(({ key }) => key).sort();

export const planWave = (
  { metadata: { name = '' }, spec }: EtcdPolicy,
  clusters: readonly WaveCluster[],
  passingBefore: PassingSince,
  now: number,
): WavePlan => {
  const { maxConcurrent, maxFailed, minReadySeconds } = { ...WAVE_DEFAULTS, ...spec.rollout };
  const lacksChange = ({ status }: WaveCluster): boolean => Object.hasOwn(status.policy?.waiting ?? {}, name);
  const since = ({ key }: WaveCluster): number => passingBefore.get(key) ?? now;
  const inWave = clusters.filter(({ joinedAs }) => joinedAs !== undefined);
  const passing = inWave.filter((cluster) => !lacksChange(cluster) && showsNoHarm(cluster));
  const passingSince = new Map(passing.map((cluster) => [cluster.key, since(cluster)]));
  const leave = keysOf([
    ...passing.filter(
      (cluster) => now - since(cluster) >= (isAtRest(cluster) ? minReadySeconds * 1_000 : UNHEALTHY_TIMEOUT_MS),
    ),
    ...inWave.filter((cluster) => isIgnored(cluster) && (cluster.joinedAs === 'Unhealthy' || !hasProblem(cluster))),
  ]);

  const staying = inWave.filter(({ key }) => !leave.includes(key));
  const failed = staying.filter((cluster) => cluster.joinedAs === 'Healthy' && hasProblem(cluster));
  if (failed.length > maxFailed) return { join: [], leave, passingSince, stoppedBy: keysOf(failed) };

  // Unhealthy clusters have their own places, because the change may be their cure, and they must not delay the rest.
  const join = (['Healthy', 'Unhealthy'] as const).flatMap((as) => {
    const taken = staying.filter((cluster) => cluster.joinedAs === as && !failed.includes(cluster)).length;
    const waiting = clusters.filter(
      (cluster) => cluster.joinedAs === undefined && lacksChange(cluster) && stateOf(cluster) === as,
    );
    return keysOf(waiting)
      .slice(0, Math.max(0, maxConcurrent - taken))
      .map((key) => ({ key, as }));
  });
  return { join, leave, passingSince, stoppedBy: [] };
};
