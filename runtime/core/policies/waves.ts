/**
 * Decides which clusters receive a changed EtcdPolicy next. A cluster joins the wave, gets the change from the
 * composition function, and leaves once it has been ready for a while. Until then it gets every further change of that
 * policy at once, so a correction reaches the clusters that the mistake broke.
 */
import type { ConditionType } from '../../../api/conditions.ts';
import type { EtcdClusterStatus } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import type { JoinedAs } from '../../../api/policy-wave.ts';
import type { Reason } from '../../../api/reasons.ts';

export const WAVE_DEFAULTS = { maxConcurrent: 10, maxFailed: 0, minReadySeconds: 30 } as const;

export type WaveCluster = {
  /** `namespace/name`. */
  readonly key: string;
  readonly status: EtcdClusterStatus;
  /** Undefined unless it is in this policy's wave. */
  readonly joinedAs: JoinedAs | undefined;
};

/** When each cluster in the wave was first seen ready with the change, in monotonic milliseconds. */
export type ReadySince = ReadonlyMap<string, number>;

export type WavePlan = {
  readonly join: readonly { readonly key: string; readonly as: JoinedAs }[];
  readonly leave: readonly string[];
  readonly readySince: ReadySince;
  /** The failed clusters, if there are more than the policy tolerates. */
  readonly stoppedBy: readonly string[];
};

export const changesExisting = ({ spec }: Pick<EtcdPolicy, 'spec'>): boolean =>
  spec.mode === 'Enforce' && spec.existing === 'Change';

const conditionOf = ({ status }: WaveCluster, type: ConditionType<'EtcdCluster'>) =>
  status.conditions?.find((condition) => condition.type === type);

const is = (cluster: WaveCluster, type: ConditionType<'EtcdCluster'>): boolean =>
  conditionOf(cluster, type)?.status === 'True';

const hasProblem = (cluster: WaveCluster): boolean =>
  is(cluster, 'Degraded') ||
  is(cluster, 'Stalled') ||
  conditionOf(cluster, 'Synced')?.status === 'False' ||
  conditionOf(cluster, 'Progressing')?.reason === ('DeadlineExceeded' satisfies Reason);

/** A paused or suspended cluster restarts no member, so it says nothing about the change. */
const isIdle = (cluster: WaveCluster): boolean =>
  cluster.status.phase === 'Paused' ||
  conditionOf(cluster, 'Progressing')?.reason === ('ClusterSuspended' satisfies Reason);

const isHealthy = (cluster: WaveCluster): boolean => is(cluster, 'Ready') && !hasProblem(cluster) && !isIdle(cluster);

/** A cluster need not lose a warning that it already had. */
const hasComeBack = (cluster: WaveCluster): boolean =>
  is(cluster, 'Synced') &&
  (isIdle(cluster) || (cluster.joinedAs === 'Healthy' ? isHealthy(cluster) : is(cluster, 'Ready')));

const keysOf = (clusters: readonly WaveCluster[]): string[] => clusters.map(({ key }) => key).sort();

export const planWave = (
  { metadata: { name = '' }, spec }: EtcdPolicy,
  clusters: readonly WaveCluster[],
  readyBefore: ReadySince,
  now: number,
): WavePlan => {
  const { maxConcurrent, maxFailed, minReadySeconds } = { ...WAVE_DEFAULTS, ...spec.rollout };
  const lacksChange = ({ status }: WaveCluster): boolean => Object.hasOwn(status.policy?.waiting ?? {}, name);
  const inWave = clusters.filter(({ joinedAs }) => joinedAs !== undefined);
  const updated = inWave.filter((cluster) => !lacksChange(cluster) && hasComeBack(cluster));
  const readySince = new Map(updated.map(({ key }) => [key, readyBefore.get(key) ?? now]));
  const leave = [...readySince].filter(([, since]) => now - since >= minReadySeconds * 1_000).map(([key]) => key);

  const staying = (as: JoinedAs) => inWave.filter(({ key, joinedAs }) => joinedAs === as && !leave.includes(key));
  const failed = staying('Healthy').filter(hasProblem);
  if (failed.length > maxFailed) return { join: [], leave, readySince, stoppedBy: keysOf(failed) };

  const waiting = clusters.filter((cluster) => cluster.joinedAs === undefined && lacksChange(cluster));
  const healthy = waiting.filter(isHealthy);
  const updating = staying('Healthy').length - failed.length;
  // Unhealthy clusters go last and have their own limit, because they may stay in the wave for good.
  const [as, candidates, taken] =
    healthy.length + updating > 0
      ? (['Healthy', healthy, updating] as const)
      : (['Unhealthy', waiting, staying('Unhealthy').length] as const);
  const next = keysOf(candidates).slice(0, Math.max(0, maxConcurrent - taken));
  return { join: next.map((key) => ({ key, as })), leave, readySince, stoppedBy: [] };
};
