/** What a cluster looks like after a step of the operator has succeeded. The steps of one change are taken together. */
import { incarnationName } from '../../api/names.ts';
import { known } from '../../runtime/core/cluster/fact.ts';
import type { Observed, SeenMember, SeenPod } from '../../runtime/core/cluster/observed.ts';
import type { BeginOperation, Step } from '../../runtime/core/cluster/steps.ts';
import { emptiedStatus } from '../../runtime/core/members/ending.ts';
import { metadataRecord } from '../../runtime/core/pods/template-metadata.ts';
import type { EtcdMember, EtcdMemberStatus } from '../../runtime/ports/etcd.ts';
import { entryFor, healed, idOf, servingPod, volumeFor } from './cluster-copy.ts';

const eachMember = (seen: Observed, change: (member: SeenMember) => SeenMember): Observed => ({
  ...seen,
  members: seen.members.map(change),
});

const eachPod = (seen: Observed, change: (pod: SeenPod) => SeenPod): Observed =>
  eachMember(seen, (member) => ({ ...member, pods: member.pods.map(change) }));

const eachAnswer = (seen: Observed, change: (answer: EtcdMemberStatus) => EtcdMemberStatus): Observed =>
  eachPod(seen, (pod) => (pod.etcd.known ? { ...pod, etcd: known(change(pod.etcd.value)) } : pod));

const listed = (seen: Observed): readonly EtcdMember[] => (seen.membership.known ? seen.membership.value.members : []);

const withList = (seen: Observed, members: readonly EtcdMember[]): Observed =>
  seen.membership.known ? { ...seen, membership: known({ ...seen.membership.value, members }) } : seen;

export const leaderIn = (seen: Observed): string =>
  seen.members.flatMap(({ pods }) => pods.flatMap(({ etcd }) => (etcd.known ? (etcd.value.leaderId ?? []) : [])))[0] ??
  '';

/** Another member leads when the leader ends. Which one is up to etcd. */
const withoutLeader = (seen: Observed, leaving: string): Observed => {
  const next = listed(seen).find(({ id }) => id !== leaving)?.id ?? leaving;
  return leaderIn(seen) === leaving ? eachAnswer(seen, (answer) => ({ ...answer, leaderId: next })) : seen;
};

/** Makes the Pods of these members anew, on the data that they have. */
const restarted = (seen: Observed, isMeant: (member: SeenMember) => boolean): Observed => {
  const led = seen.members
    .filter(isMeant)
    .reduce((before, { status }) => withoutLeader(before, status.memberID ?? ''), seen);
  return eachMember(led, (member) =>
    isMeant(member) && member.status.incarnation !== undefined
      ? { ...member, pods: [servingPod(led, member, member.status.incarnation, leaderIn(led))] }
      : member,
  );
};

/** Five letters, as the runtime draws them. Each member that is added later gets others. */
const tokenFor = (seen: Observed): string => (seen.now % 36 ** 5).toString(36).padStart(5, '0');

const added = (seen: Observed, target: string): Observed => {
  const incarnation = tokenFor(seen);
  const memberID = idOf(incarnation);
  const member = seen.members.find(({ name }) => name === target);
  if (member === undefined) return seen;
  const { clusterID } = seen.quorum?.status ?? {};
  const joined: SeenMember = {
    ...member,
    claimedPod: incarnationName(target, incarnation),
    status: {
      ...member.status,
      phase: 'Voter',
      incarnation,
      memberID,
      ...(clusterID === undefined ? {} : { clusterID }),
    },
  };
  const volume = volumeFor(seen, joined, incarnation);
  const pods = [servingPod(seen, joined, incarnation, leaderIn(seen))];
  const volumes = volume === undefined ? [] : [volume];
  return withList(
    eachMember(seen, (one) => (one === member ? { ...joined, pods, volumes } : one)),
    [...listed(seen), entryFor(seen, joined, incarnation, memberID)],
  );
};

const removed = (seen: Observed, target: string, outcome: 'removed' | 'emptied'): Observed => {
  const leaving = seen.members.find(({ name }) => name === target)?.status.memberID ?? '';
  const led = withoutLeader(seen, leaving);
  return withList(
    eachMember(led, (member) =>
      member.name === target
        ? { ...member, claimedPod: undefined, status: emptiedStatus(member, outcome, seen.now), pods: [], volumes: [] }
        : member,
    ),
    listed(led).filter(({ id }) => id !== leaving),
  );
};

/** The whole change of members that begins with this step. Undefined for a restore or a recovery. */
export const changed = (
  seen: Observed,
  { kind, target }: Pick<BeginOperation, 'kind' | 'target'>,
): Observed | undefined =>
  kind === 'AddMember'
    ? added(seen, target)
    : kind === 'RemoveMember' || kind === 'ReplaceMember'
      ? removed(seen, target, kind === 'RemoveMember' ? 'removed' : 'emptied')
      : undefined;

const recorded = (seen: Observed, authEnabled: boolean): Observed =>
  seen.quorum === undefined
    ? seen
    : { ...seen, quorum: { ...seen.quorum, status: { ...seen.quorum.status, authEnabled } } };

/** Undefined if the step belongs to something that an edit of a healthy cluster does not cause, such as a restore. */
export const carriedOut = (seen: Observed, step: Step): Observed | undefined => {
  switch (step.do) {
    case 'DeletePods': {
      const uids = new Set(step.pods.map(({ uid }) => uid));
      const isMeant = ({ pods }: SeenMember): boolean => pods.some(({ uid }) => uids.has(uid));
      return step.reason === 'Paused'
        ? eachMember(seen, (member) => (isMeant(member) ? { ...member, pods: [] } : member))
        : restarted(seen, isMeant);
    }
    case 'BringUp':
      return healed(restarted(seen, ({ name }) => step.places.some(({ member }) => member.name === name)));
    case 'BeginOperation':
      return changed(seen, step);
    case 'Configure':
      return eachPod(seen, (pod) => ({ ...pod, ...step.pods.find(({ uid }) => uid === pod.uid) }));
    case 'SetBudget':
      return seen.quorum === undefined ? undefined : withBudget(seen, step.minAvailable, step.alwaysEvictUnhealthy);
    case 'WriteMetadata': {
      const uids = new Set([...step.pods, ...step.volumes].map(({ uid }) => uid));
      return eachMember(seen, ({ templateHash, restartHash, spec, ...member }) => {
        const forPod = { metadata: metadataRecord(spec.template.metadata), templateHash, restartHash };
        const forVolume = { metadata: metadataRecord(spec.volumeClaimTemplate?.metadata ?? {}) };
        return {
          ...member,
          ...{ templateHash, restartHash, spec },
          pods: member.pods.map((pod) => (uids.has(pod.uid) ? { ...pod, ...forPod } : pod)),
          volumes: member.volumes.map((volume) => (uids.has(volume.uid) ? { ...volume, ...forVolume } : volume)),
        };
      });
    }
    case 'GrowVolumes':
      return eachMember(seen, (member) => ({
        ...member,
        volumes: member.volumes.map((volume) => ({
          ...volume,
          requested: step.volumes.find(({ uid }) => uid === volume.uid)?.size ?? volume.requested,
        })),
      }));
    case 'UpdatePeer':
      return withList(
        seen,
        listed(seen).map((entry) => (entry.id === step.memberID ? { ...entry, peerURLs: [step.peerURL] } : entry)),
      );
    case 'MoveLeader':
      return eachAnswer(seen, (answer) => ({ ...answer, leaderId: step.to }));
    case 'Downgrade': {
      const target = step.action === 'enable' ? `${step.target}.0` : undefined;
      return eachAnswer(seen, (answer) => ({ ...answer, storageVersion: target, downgradeTarget: target }));
    }
    case 'EnableAuth':
    case 'DisableAuth':
      return recorded(seen, step.do === 'EnableAuth');
    default:
      return undefined;
  }
};

const withBudget = (seen: Observed, minAvailable: number | undefined, alwaysEvictUnhealthy: boolean): Observed => {
  const { quorum, cluster } = seen;
  if (quorum === undefined) return seen;
  const extra = quorum.spec.additionalMetadata;
  const refs =
    minAvailable === undefined ? [] : [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: cluster }];
  return {
    ...seen,
    quorum: { ...quorum, spec: { ...quorum.spec, resourceRefs: refs } },
    budget:
      minAvailable === undefined
        ? undefined
        : {
            uid: 'budget',
            deleting: false,
            controllerUID: quorum.controllerUID,
            minAvailable,
            alwaysEvictUnhealthy,
            metadata: extra === undefined ? undefined : metadataRecord(extra),
          },
  };
};
