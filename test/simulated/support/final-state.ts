/**
 * Summarizes the final state of a test so that two runs can be compared. Omits tokens, timestamps, the leader and
 * slot numbers.
 */
import assert from 'node:assert/strict';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { CLUSTER, type Harness, NAMESPACE } from './harness.ts';

export type FinalState = {
  readonly etcdCluster: unknown;
  readonly quorum: unknown;
  readonly members: unknown;
  readonly pods: unknown;
  readonly volumes: unknown;
  readonly budget: unknown;
  readonly etcd: unknown;
};

/** Leaves out the placement, because the fake scheduler's choice depends on how many Pods were created before. */
const summarizeConditions = (
  conditions: readonly { type: string; status: string; reason: string }[] | undefined,
): string[] =>
  (conditions ?? [])
    .filter(({ type }) => type !== 'PlacementHealthy')
    .map(({ type, status, reason }) => `${type}=${status} ${reason}`)
    .toSorted();

export const captureFinalState = async (harness: Harness): Promise<FinalState> => {
  const { etcdCluster, quorum, members, pods, volumes, budget } = harness;
  const membership = await harness.membership();
  const clusterID = quorum?.status?.clusterID;
  const names = [...members].map(({ metadata }) => metadata.name).toSorted();
  const nth = (name: string): string => (names.includes(name) ? `member ${names.indexOf(name)}` : name);
  const slot = ({ metadata }: { metadata: { labels?: Record<string, string> } }): string =>
    nth(metadata.labels?.[LABELS.member] ?? '');
  return {
    etcdCluster:
      etcdCluster === undefined
        ? undefined
        : {
            deleting: etcdCluster.metadata.deletionTimestamp !== undefined,
            conditions: summarizeConditions(
              etcdCluster.status?.conditions as Parameters<typeof summarizeConditions>[0],
            ),
            sameID: etcdCluster.status?.clusterID === clusterID,
            members: etcdCluster.status?.members,
          },
    quorum:
      quorum === undefined
        ? undefined
        : {
            phase: quorum.status?.phase,
            recorded: clusterID !== undefined,
            members: quorum.status?.members,
            voters: quorum.status?.voters?.map(nth),
            learners: quorum.status?.learners?.map(nth),
            operation: quorum.status?.operation,
            etcdCluster: quorum.status?.clusterUID === etcdCluster?.metadata.uid,
            conditions: summarizeConditions(quorum.status?.conditions),
            refs: (quorum.spec.resourceRefs ?? []).map(({ kind, name }) => `${kind}/${name}`),
          },
    members: members.map(({ metadata, spec, status }) => ({
      name: nth(metadata.name),
      deleting: metadata.deletionTimestamp !== undefined,
      finalizers: metadata.finalizers,
      phase: status?.phase,
      sameID: status?.clusterID === clusterID,
      voter: status?.isVoter,
      etcdCluster: status?.clusterUID === etcdCluster?.metadata.uid,
      // Whether the Pod and volume named in the status actually exist.
      pod: pods.some((pod) => pod.metadata.uid === status?.podUID && pod.metadata.name === status?.podName),
      volume: volumes.some((volume) => volume.metadata.name === status?.pvcName),
      refs: (spec.resourceRefs ?? []).map(({ kind, name }) => `${kind} ${name === status?.podName ? 'own' : name}`),
      listed: membership?.members.some(({ id }) => id === status?.memberID),
      conditions: summarizeConditions(status?.conditions),
    })),
    pods: pods
      .map((pod) => ({
        slot: slot(pod),
        role: pod.metadata.labels?.[LABELS.role],
        owner: pod.metadata.ownerReferences?.map(({ kind, uid }) => `${kind} ${uid === etcdCluster?.metadata.uid}`),
        proven:
          pod.metadata.annotations?.[ANNOTATIONS.verifiedContainer] === pod.status?.containerStatuses?.[0]?.containerID,
        phase: pod.status?.phase,
      }))
      .toSorted((a, b) => (a.slot < b.slot ? -1 : 1)),
    volumes: volumes
      .map((volume) => ({
        slot: slot(volume),
        deleting: volume.metadata.deletionTimestamp !== undefined,
        sameID: volume.metadata.annotations?.[ANNOTATIONS.clusterID] === clusterID,
        etcdCluster: volume.metadata.annotations?.[ANNOTATIONS.clusterUID] === etcdCluster?.metadata.uid,
        kept: volume.metadata.labels?.[LABELS.retained],
      }))
      .toSorted((a, b) => (`${a.slot} ${a.sameID}` < `${b.slot} ${b.sameID}` ? -1 : 1)),
    budget:
      budget === undefined
        ? undefined
        : {
            minAvailable: budget.spec?.minAvailable,
            policy: budget.spec?.unhealthyPodEvictionPolicy,
            owner: budget.metadata.ownerReferences?.map(({ uid }) => uid === etcdCluster?.metadata.uid),
          },
    etcd:
      membership === undefined
        ? undefined
        : {
            voters: membership.members.filter(({ isLearner }) => !isLearner).length,
            learners: membership.members.filter(({ isLearner }) => isLearner).length,
          },
  };
};

/** Asserts the invariants that must hold at the end of every test. */
export const assertInvariants = (harness: Harness): void => {
  assert.deepEqual(harness.violations, []);
  const bound = harness.pods.flatMap(({ spec }) =>
    spec?.volumes?.flatMap((v) => v.persistentVolumeClaim?.claimName ?? []),
  );
  for (const { metadata } of harness.volumes) {
    if (metadata.labels?.[LABELS.retained] !== undefined) continue;
    const replaced = metadata.annotations?.[ANNOTATIONS.clusterID];
    if (replaced !== undefined && harness.restores.some(({ spec }) => spec.clusterID === replaced)) continue;
    const paused = harness.quorum?.spec.replicas === 0;
    const failed = harness.members.some(({ status }) => status?.phase === 'Failed' && status.pvcName === metadata.name);
    assert.ok(paused || failed || bound.includes(metadata.name), `volume ${metadata.name} belongs to a Pod`);
  }
};

/** Asserts that none of the cluster's objects remain, apart from this number of volumes. */
export const assertGone = (harness: Harness, volumes = 0): void => {
  for (const resource of [
    resources.etcdclusters,
    resources.etcdquorums,
    resources.etcdmembers,
    resources.pods,
    resources.poddisruptionbudgets,
    resources.services,
  ]) {
    const left = harness.store.list(resource, NAMESPACE).map(({ metadata }) => metadata.name);
    assert.deepEqual(left, [], `no ${resource.plural} of ${CLUSTER} remain`);
  }
  assert.equal(harness.volumes.length, volumes, 'number of remaining volumes');
};
