/** Describes what is left after a quorum loss and how to recover from it, both as a message and as `recoveryOptions`. */

import type { ConditionDetails, RecoveryOption } from '../../../api/conditions.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { KnownSnapshot } from '../store/known-snapshots.ts';
import { artifactDirectory } from '../store/manifest.ts';
import { locationName, storeOf, toStoreFields } from '../store/stores.ts';
import { describeDataLoss } from './recovery-record.ts';
import {
  type ArchiveEnd,
  eligibleSurvivors,
  findArchiveEnd,
  findSnapshots,
  findSurvivors,
  isArchiveAhead,
  lastKnownRevision,
  mayBeCorrupt,
  type Survivor,
} from './survivors.ts';

/** A message together with the recovery options that it mentions. */
export type Advice = { readonly message: string; readonly details?: ConditionDetails };

/** Joins clauses into one message and collects their options, so that the text and the fields cannot disagree. */
export const joinAdvice = (...clauses: readonly (string | Advice | undefined)[]): Advice => {
  const all = clauses.flatMap((clause): Advice[] =>
    typeof clause === 'string' ? [{ message: clause }] : clause === undefined ? [] : [clause],
  );
  const recoveryOptions = all.flatMap(({ details }) => details?.recoveryOptions ?? []);
  return {
    message: all.map(({ message }) => message).join('; '),
    ...(recoveryOptions.length === 0 ? {} : { details: { recoveryOptions } }),
  };
};

const offer = (
  s: ClusterState,
  description: string,
  source: string,
  from: Pick<RecoveryOption, 'survivor' | 'snapshot' | 'archive'> = {},
): Advice => {
  // The cluster ID is quoted because YAML could read it as a number.
  const spec = `recovery: {${source}, clusterID: "${s.clusterID}", acceptDataLoss: true}`;
  return { message: `${description} ${spec}`, details: { recoveryOptions: [{ description, spec, ...from }] } };
};

export const offerSurvivor = (s: ClusterState, description: string, { slot: { member } }: Survivor): Advice =>
  offer(s, description, `survivor: ${member.name}`, { survivor: member.name });

export const offerSnapshot = (s: ClusterState, description: string, { name }: KnownSnapshot): Advice =>
  offer(s, description, `snapshot: "${name}"`, { snapshot: name });

/** Undefined if the cluster has no continuous backup. */
const offerArchive = (s: ClusterState, description: string): Advice | undefined => {
  if (s.observed.archive === undefined) return undefined;
  const from = { archive: locationName(s.observed.archive.location) };
  const latest = 'source: {archive: {latest: true}}';
  const end = findArchiveEnd(s);
  if (end?.earlierID === undefined) return offer(s, description, latest, from);
  return joinAdvice(
    offer(s, description, `source: {archive: {revision: "${end.revision}", clusterID: "${end.earlierID}"}}`, from),
    // The archiver may have stored a base snapshot since it was last observed.
    offer(
      s,
      'or, to keep later writes, first try the current cluster ID, which fails if it has no base snapshot,',
      latest,
      from,
    ),
  );
};

const ADD_TO_SPEC = 'adding this line to the EtcdCluster spec:';

const describeSurvivor = (survivor: Survivor): string => {
  const { slot, revision, source, isLearner } = survivor;
  const notes = [
    ...(mayBeCorrupt(survivor) ? ['may be corrupt: its data differed from the others'] : []),
    ...(isLearner ? ['learner'] : []),
    ...(source === 'metrics' ? ['restarted, not serving reads'] : []),
    ...(source === 'volume' ? ['or later: copied volume'] : []),
    ...(slot.hasMemoryStorage ? ['in memory: data is lost with its Pod'] : []),
  ];
  return `${slot.member.name} at revision ${revision}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`;
};

const describeSnapshot = ({ name, revision, takenAt }: KnownSnapshot): string =>
  `${name} at revision ${revision}${takenAt === undefined ? '' : `, taken ${takenAt}`}`;

const describeArchive = ({ revision, time, earlierID }: ArchiveEnd): string =>
  earlierID === undefined
    ? `at revision ${revision} or later, as of ${time}`
    : `no restorable window is known for this cluster ID, whose data came from revision ${revision} of cluster ${earlierID}`;

/** Lists the survivors, the newest snapshot and the archive, without recovery instructions. */
export const describeRemainingData = (s: ClusterState): readonly string[] => {
  const survivors = findSurvivors(s);
  const [snapshot] = findSnapshots(s);
  const archive = findArchiveEnd(s);
  return [
    ...(survivors.length === 0 ? [] : [`survivors: ${survivors.map(describeSurvivor).join(', ')}`]),
    ...(snapshot === undefined ? [] : [`newest snapshot: ${describeSnapshot(snapshot)}`]),
    ...(archive === undefined ? [] : [`archive: ${describeArchive(archive)}`]),
  ];
};

/** Points out a learner or in-memory member that is ahead of the backup that is being offered. */
const describeUnusableSurvivor = (s: ClusterState, offered: bigint): string | undefined => {
  const [further] = findSurvivors(s);
  return further !== undefined && further.revision > offered
    ? `${further.slot.member.name} has more data, but the operator cannot recover from it: first save that data with "kubectl etcd snapshot save ${further.slot.member.name}"`
    : undefined;
};

const adviseSurvivor = (s: ClusterState, best: Survivor, backups: readonly { readonly revision: bigint }[]): Advice =>
  joinAdvice(
    backups.length === 0
      ? undefined
      : `${best.slot.member.name} has ${backups.every(({ revision }) => best.revision > revision) ? 'more data than' : 'as much data as'} the newest backup`,
    offerSurvivor(
      s,
      `if the other members' data is permanently lost, accept losing any writes that only they had by ${ADD_TO_SPEC}`,
      best,
    ),
    offerArchive(s, 'or try the archive, which is refused if it turns out to have less data,'),
  );

const adviseSnapshot = (s: ClusterState, snapshot: KnownSnapshot, best: Survivor | undefined): Advice => {
  const loss = describeDataLoss({ ...snapshot, last: lastKnownRevision(s) });
  return joinAdvice(
    best === undefined ? describeUnusableSurvivor(s, snapshot.revision) : 'the snapshot has more data',
    offerSnapshot(
      s,
      `if the members' data is permanently lost, accept reverting to that snapshot (${loss}) by ${ADD_TO_SPEC}`,
      snapshot,
    ),
    best && offerSurvivor(s, 'or, if the snapshot turns out to be unusable,', best),
    offerArchive(s, 'or use the archive, which is not known to have as much data,'),
  );
};

const adviseArchive = (
  s: ClusterState,
  { revision, earlierID }: ArchiveEnd,
  snapshot: KnownSnapshot | undefined,
  best: Survivor | undefined,
): Advice => {
  const last = lastKnownRevision(s)?.revision;
  const reached = last !== undefined && last > revision ? ` (the cluster reached at least revision ${last})` : '';
  const lost = earlierID === undefined ? `that were not archived${reached}` : 'since the last restore or recovery';
  const otherwise = 'or, if the archive turns out to be unusable,';
  return joinAdvice(
    describeUnusableSurvivor(s, revision) ?? ((best ?? snapshot) && 'the archive has the most data'),
    offerArchive(s, `if the members' data is permanently lost, accept losing any writes ${lost} by ${ADD_TO_SPEC}`),
    snapshot !== undefined && (best === undefined || snapshot.revision > best.revision)
      ? offerSnapshot(s, otherwise, snapshot)
      : undefined,
    best && offerSurvivor(s, otherwise, best),
  );
};

/** Recovery instructions for the condition message, or undefined if there is nothing to recover from. */
export const recoveryAdvice = (s: ClusterState): Advice | undefined => {
  const [snapshot] = findSnapshots(s);
  const [best] = eligibleSurvivors(s);
  const archive = findArchiveEnd(s);
  const left = describeRemainingData(s);
  if (left.length === 0) return undefined;
  if (archive !== undefined && isArchiveAhead(archive, best?.revision, snapshot?.revision))
    return joinAdvice(...left, adviseArchive(s, archive, snapshot, best));
  if (best !== undefined && (snapshot === undefined || best.revision >= snapshot.revision)) {
    const backups = [snapshot, archive].filter((backup) => backup !== undefined);
    return joinAdvice(...left, adviseSurvivor(s, best, backups));
  }
  return joinAdvice(...left, snapshot && adviseSnapshot(s, snapshot, best));
};

/**
 * How to turn copied volumes into a separate cluster. Undefined while a backup tool may still be restoring all of them.
 */
export const adviceForCopiedVolumes = (s: ClusterState): Advice | undefined => {
  const [best] = eligibleSurvivors(s);
  return best === undefined ? undefined : offerSurvivor(s, `give the copy its own cluster ID by ${ADD_TO_SPEC}`, best);
};

const PLACEHOLDER_LOCATION = '{s3: {endpoint: URL, bucket: BUCKET, key: KEY, credentialsSecretRef: {name: SECRET}}}';

/**
 * The location of scheduled snapshots, as JSON (which is valid YAML). The user has to fill in the file name, which is
 * available only from the store.
 */
const suggestLocation = ({ observed }: ClusterState): string => {
  const [destination] = observed.backups ?? [];
  if (destination === undefined) return PLACEHOLDER_LOCATION;
  const { key, withKey } = storeOf(destination);
  return JSON.stringify(toStoreFields(withKey(`${artifactDirectory(key, observed)}SNAPSHOT.db`)));
};

/** For a cluster that has lost all data and has no complete EtcdSnapshot. */
export const adviceWithoutSnapshot = (s: ClusterState): Advice =>
  joinAdvice(
    'this cluster has no complete EtcdSnapshot',
    offerArchive(s, `its archive is not known to have restorable data, but you can try it by ${ADD_TO_SPEC}`),
    offer(
      s,
      `if a store contains a snapshot anyway, specify its location by ${ADD_TO_SPEC}`,
      `source: ${suggestLocation(s)}`,
    ),
  );

/** For a cluster whose members may still have data, but neither an eligible survivor nor a known backup. */
export const adviceWithoutSource = (s: ClusterState): Advice =>
  joinAdvice(
    describeUnusableSurvivor(s, 0n) ?? "recover only if the members' data is permanently lost",
    adviceWithoutSnapshot(s),
  );
