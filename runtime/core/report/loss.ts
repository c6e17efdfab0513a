/** Records a quorum loss: when it started, and which members and backups still have data. */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ClusterState } from '../cluster/state.ts';
import { isSameConfirmation, toRecordedConfirmation } from '../quorum-loss/confirmation.ts';
import {
  type ArchiveEnd,
  findArchiveEnd,
  findSnapshots,
  findSurvivors,
  isArchiveAhead,
  lastKnownRevision,
} from '../quorum-loss/survivors.ts';

const MAX_SNAPSHOTS_SHOWN = 3;

/** Both lists are sorted by descending revision. The survivor wins a tie, because its data needs no download. */
const mostRecentSource = (
  archive: ArchiveEnd | undefined,
  [survivor]: EtcdQuorumStatus['survivors'] & object = [],
  [snapshot]: EtcdQuorumStatus['snapshots'] & object = [],
): EtcdQuorumStatus['furthest'] => {
  const [survived, stored] = [survivor, snapshot].map((source) => source && BigInt(source.revision));
  if (archive !== undefined && isArchiveAhead(archive, survived, stored))
    return { kind: 'Archive', name: archive.uri, revision: String(archive.revision) };
  if (survivor !== undefined && (snapshot === undefined || BigInt(survivor.revision) >= BigInt(snapshot.revision))) {
    return { kind: 'Survivor', name: survivor.member, revision: survivor.revision };
  }
  return snapshot === undefined ? undefined : { kind: 'Snapshot', name: snapshot.name, revision: snapshot.revision };
};

/**
 * The status fields for a cluster without quorum. The loss stays recorded whichever rule fires in the meantime, because
 * a confirmation is valid only for this loss. The survivors are frozen as last observed, because a recovery stops them.
 */
export const buildLossStatus = (
  s: ClusterState,
  { isLost }: { readonly isLost: boolean },
): Pick<EtcdQuorumStatus, 'loss' | 'survivors' | 'snapshots' | 'archive' | 'furthest'> => {
  const { status, spec } = s.quorum ?? {};

  // While a snapshot is being downloaded, the old members keep running, and an unreachable one may come back.
  const isUntouched = status?.operation?.kind === 'RecoverQuorum' ? status.operation.step === 'filling' : isLost;
  if (s.observed.membership.known || (status?.loss === undefined && !isLost)) return {};
  const consent = spec?.recovery?.clusterID === s.clusterID ? spec?.recovery : undefined;
  const prior =
    status?.loss !== undefined
      ? status.loss.priorConsent
      : consent === undefined
        ? undefined
        : toRecordedConfirmation(consent);
  const last = lastKnownRevision(s);
  const loss = {
    since: status?.loss?.since ?? new Date(s.observed.now).toISOString(),
    ...omitUndefined({
      lastRevision: last === undefined ? undefined : String(last.revision),
      lastSeenAt: last?.at,
      priorConsent: prior === undefined || !isSameConfirmation(prior, consent) ? undefined : prior,
    }),
  };
  const snapshots = findSnapshots(s)
    .slice(0, MAX_SNAPSHOTS_SHOWN)
    .map(({ name, revision, takenAt, uri }) => ({
      name,
      revision: String(revision),
      ...omitUndefined({ takenAt }),
      uri,
    }));
  const survivors = isUntouched
    ? findSurvivors(s).map(({ slot, revision, source, isLearner }) => ({
        member: slot.member.name,
        revision: String(revision),
        source,
        readable: source === 'status',
        learner: isLearner,
      }))
    : status?.survivors;
  const archive = findArchiveEnd(s);
  const furthest = mostRecentSource(archive, survivors, snapshots);
  return {
    loss,
    ...(survivors === undefined || survivors.length === 0 ? {} : { survivors }),
    ...(snapshots.length === 0 ? {} : { snapshots }),
    ...omitUndefined({
      archive: archive && { uri: archive.uri, revision: String(archive.revision), time: archive.time },
      furthest,
    }),
  };
};
