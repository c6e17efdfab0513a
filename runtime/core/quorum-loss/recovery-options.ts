/** Describes what is left after a quorum loss and how to recover from it, both as a message and as `recoveryOptions`. */
import type { ConditionDetails, RecoveryOption } from '../../../api/conditions.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { KnownSnapshot } from '../store/known-snapshots.ts';
import { artifactDirectory } from '../store/manifest.ts';
import { storeOf, toStoreFields } from '../store/stores.ts';
import { describeDataLoss } from './recovery-record.ts';
import { eligibleSurvivors, findSnapshots, findSurvivors, lastKnownRevision, type Survivor } from './survivors.ts';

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
  from: Pick<RecoveryOption, 'survivor' | 'snapshot'> = {},
): Advice => {
  // The cluster ID is quoted because YAML could read it as a number.
  const spec = `recovery: {${source}, clusterID: "${s.clusterID}", acceptDataLoss: true}`;
  return { message: `${description} ${spec}`, details: { recoveryOptions: [{ description, spec, ...from }] } };
};

export const offerSurvivor = (s: ClusterState, description: string, { slot: { member } }: Survivor): Advice =>
  offer(s, description, `survivor: ${member.name}`, { survivor: member.name });

export const offerSnapshot = (s: ClusterState, description: string, { name }: KnownSnapshot): Advice =>
  offer(s, description, `snapshot: "${name}"`, { snapshot: name });

const ADD_TO_SPEC = 'adding this line to the EtcdCluster spec:';

const describeSurvivor = ({ slot, revision, source, isLearner }: Survivor): string => {
  const notes = [
    ...(isLearner ? ['learner'] : []),
    ...(source === 'metrics' ? ['restarted, not serving reads'] : []),
    ...(source === 'volume' ? ['or later: copied volume'] : []),
    ...(slot.volatile ? ['in memory: data is lost with its Pod'] : []),
  ];
  return `${slot.member.name} at revision ${revision}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`;
};

const describeSnapshot = ({ name, revision, takenAt }: KnownSnapshot): string =>
  `${name} at revision ${revision}${takenAt === undefined ? '' : `, taken ${takenAt}`}`;

/** Lists the survivors and the newest snapshot, without recovery instructions. */
export const describeRemainingData = (s: ClusterState): readonly string[] => {
  const survivors = findSurvivors(s);
  const [snapshot] = findSnapshots(s);
  return [
    ...(survivors.length === 0 ? [] : [`survivors: ${survivors.map(describeSurvivor).join(', ')}`]),
    ...(snapshot === undefined ? [] : [`newest snapshot: ${describeSnapshot(snapshot)}`]),
  ];
};

/** Recovery instructions for the condition message, or undefined if there is nothing to recover from. */
export const recoveryAdvice = (s: ClusterState): Advice | undefined => {
  const survivors = findSurvivors(s);
  const [snapshot] = findSnapshots(s);
  const [best] = eligibleSurvivors(s);
  const left = describeRemainingData(s);
  if (left.length === 0) return undefined;
  if (best !== undefined && (snapshot === undefined || best.revision >= snapshot.revision)) {
    const more =
      snapshot === undefined
        ? []
        : [`${best.slot.member.name} has ${best.revision > snapshot.revision ? 'more' : 'as much'} data`];
    return joinAdvice(
      ...left,
      ...more,
      offerSurvivor(
        s,
        `if the other members' data is permanently lost, accept losing any writes that only they had by ${ADD_TO_SPEC}`,
        best,
      ),
    );
  }
  if (snapshot === undefined) return joinAdvice(...left);
  const [further] = survivors;
  const more =
    best !== undefined
      ? ['the snapshot has more data']
      : further !== undefined && further.revision > snapshot.revision
        ? [
            `${further.slot.member.name} has more data, but the operator cannot recover from it: first save that data by running "etcdctl snapshot save" against its Pod`,
          ]
        : [];
  const loss = describeDataLoss({ ...snapshot, last: lastKnownRevision(s) });
  return joinAdvice(
    ...left,
    ...more,
    offerSnapshot(
      s,
      `if the members' data is permanently lost, accept reverting to that snapshot (${loss}) by ${ADD_TO_SPEC}`,
      snapshot,
    ),
    best && offerSurvivor(s, 'or, if the snapshot turns out to be unusable,', best),
  );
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
    offer(
      s,
      `if a store contains a snapshot anyway, specify its location by ${ADD_TO_SPEC}`,
      `source: ${suggestLocation(s)}`,
    ),
  );
