/** Runs one row: the commit, a lost Pod, the check of how it ends, and the revert. */
import assert from 'node:assert/strict';
import { ANNOTATIONS, IMAGE_CHECK_ROLE, LABELS } from '../../../../api/names.ts';
import { applyMergePatch } from '../../../../kubectl/util/merge-patch.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { type BadCommit, canLosePod, type Shape, specAfter } from '../../../tools/bad-commits/table.ts';
import type { Cluster } from './cluster.ts';
import { isHarmed, putPolicy, putSecret } from './platform.ts';

/** The client misses one write if the Pod is lost while another member restarts. */
const MAX_GAP_MS = 10_000;
/** Longer than a member is watched, so that a change that was going to spread has done so. */
const AFTERMATH_MS = 60_000;

const uidsOf = (cluster: Cluster): string[] => cluster.memberPods().map(({ metadata }) => metadata.uid);
const hashesOf = (cluster: Cluster) =>
  new Set(cluster.memberPods().map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.restart]));

const commit = (cluster: Cluster, bad: BadCommit): string => {
  const { harness, original } = cluster;
  if (bad.secret !== undefined) putSecret(harness, bad.secret.name, bad.secret.entries);
  if (bad.policy !== undefined) putPolicy(harness, bad.policy);
  cluster.schedules.commit = bad;
  return cluster.apply(specAfter(original, bad, harness.quorum?.status?.clusterID ?? ''));
};

const revert = (cluster: Cluster, bad: BadCommit): string => {
  if (bad.secret !== undefined) putSecret(cluster.harness, bad.secret.name, bad.keeps);
  if (bad.policy !== undefined) putPolicy(cluster.harness, undefined);
  cluster.schedules.commit = undefined;
  return cluster.apply(cluster.original);
};

/** Deletes the Pod of a member that still works, and returns its UID. */
const losePod = (cluster: Cluster): string | undefined => {
  const pod = cluster.memberPods().find((pod) => !isHarmed(pod) && pod.metadata.deletionTimestamp === undefined);
  if (pod !== undefined) cluster.harness.remove(resources.pods, pod.metadata.name);
  return pod?.metadata.uid;
};

/** Returns a function that ends the watch, and says how many members the mistake has harmed at the same time. */
const watchHarm = (cluster: Cluster): (() => number) => {
  let most = 0;
  const stop = cluster.harness.store.onChange(({ object }) => {
    if (object.kind !== 'Pod') return;
    most = Math.max(
      most,
      cluster.memberPods().filter((pod) => !pod.metadata.deletionTimestamp && isHarmed(pod)).length,
    );
  });
  return () => {
    stop();
    return most;
  };
};

/** Waits until the cluster is as the row says, and checks that it stays so. */
const reachOutcome = async (cluster: Cluster, { ends, stops, found }: BadCommit): Promise<void> => {
  const by = ends.is === 'refused' ? undefined : ends.by;
  const isReported = () => {
    const { status, reason } = (by && cluster.condition(by)) ?? {};
    // With a snapshot every minute, one is overdue before the cause is known.
    return status === (by === 'Stalled' ? 'True' : 'False') && reason !== 'BackupOverdue';
  };
  const isBack = () => cluster.isWhole() && !cluster.memberPods().some(isHarmed);
  // The scheduler gets longer, because an autoscaler may be adding a node.
  const limitMs = ends.is === 'rolled back' && found !== 'placement' ? 300_000 : undefined;
  const hasEnded = {
    members: () => cluster.condition('Available')?.reason === 'Paused',
    repairs: () => cluster.condition('Progressing')?.reason === 'ClusterSuspended',
    nothing: () => (by === undefined ? cluster.isReady() : isReported()) && isBack(),
  }[stops ?? 'nothing'];
  await cluster.until(hasEnded, `the commit is ${ends.is}${by === undefined ? '' : `, as ${by} reports`}`, limitMs);
  if (ends.is === 'refused' || ends.is === 'intended') return;
  await cluster.run(AFTERMATH_MS);
  await cluster.until(hasEnded, `the commit stays ${ends.is}`);
};

const takeWayBack = async (cluster: Cluster, refusal: string, { names, patch }: NonNullable<BadCommit['wayBack']>) => {
  if (refusal === '')
    await cluster.until(() => cluster.condition('Stalled')?.status === 'True', 'the revert is held back');
  const message = refusal || (cluster.condition('Stalled')?.message ?? '');
  assert.ok(message.includes(names), `the refusal of the revert does not name ${names}: ${message}`);
  assert.equal(cluster.apply(applyMergePatch(cluster.original, patch)), '');
  await cluster.until(cluster.isSettled, 'the way back is complete');
};

/** Returns the message of the refusal or the condition, if the row has one. */
export const runRow = async (cluster: Cluster, bad: BadCommit, shape: Shape): Promise<string | undefined> => {
  const { harness } = cluster;
  const { ends } = bad;
  const [before, hashes] = [uidsOf(cluster), hashesOf(cluster)];
  const events = harness.events.length;
  const mostHarmed = watchHarm(cluster);
  cluster.takeLongestGapMs();

  const refusal = commit(cluster, bad);
  assert.equal(refusal !== '', ends.is === 'refused', refusal || 'the API server accepts the commit');
  await cluster.run(10_000);
  const lost = canLosePod(shape) ? losePod(cluster) : undefined;
  if (bad.actsOnNewPods) {
    await cluster.until(
      () => cluster.isReady() || cluster.condition('Stalled')?.status === 'True',
      'the rollout has ended',
    );
    losePod(cluster);
  }
  await reachOutcome(cluster, bad);
  const message = ends.is === 'refused' ? refusal : ends.by && (cluster.condition(ends.by)?.message ?? '');

  assert.ok(mostHarmed() <= 1, 'the mistake harms more than one member at a time');
  if (ends.is !== 'intended') assert.deepEqual(hashesOf(cluster), hashes, 'a member has the new settings');
  if (ends.is === 'refused' || ends.is === 'held back') {
    const stopped = before.filter((uid) => uid !== lost && !uidsOf(cluster).includes(uid));
    assert.deepEqual(stopped, [], 'a member was stopped');
  }
  if (ends.is !== 'refused' && ends.by === 'Stalled') assert.equal(cluster.condition('Ready')?.status, 'False');

  if (ends.is !== 'refused' && ends.by === 'Stalled' && cluster.condition('Stalled')?.reason === 'RolloutFailed')
    assert.ok(
      harness.events.slice(events).some(({ type, reason }) => type === 'Warning' && reason === 'RolloutFailed'),
      'no Event',
    );

  const restored = uidsOf(cluster);
  const refusedRevert = revert(cluster, bad);
  if (bad.wayBack !== undefined) await takeWayBack(cluster, refusedRevert, bad.wayBack);
  else {
    assert.equal(refusedRevert, '', `the revert is refused: ${refusedRevert}`);
    await cluster.until(cluster.isSettled, 'the cluster is ready after the revert');
  }
  if (ends.is !== 'intended') assert.deepEqual(uidsOf(cluster), restored, 'the revert restarts a member');
  assert.ok(
    !harness.pods.some(({ metadata }) => metadata.labels?.[LABELS.role] === IMAGE_CHECK_ROLE),
    'an image check is left',
  );

  if (ends.is !== 'intended') assert.equal(harness.quorum?.status?.trial, undefined);

  const gapMs = cluster.takeLongestGapMs();
  if (shape.replicas > 1 && bad.stops !== 'members') assert.ok(gapMs <= MAX_GAP_MS, `writes failed for ${gapMs} ms`);
  assert.deepEqual(harness.violations, []);
  return message;
};
