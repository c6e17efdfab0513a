/** Checks a person's consent to recover a cluster that has lost its quorum. Also tells how to give a valid one. */

import type { EtcdQuorumLoss, EtcdQuorumRecovery } from '../../../api/generated/etcdquorum.gen.ts';
import { present } from '../../../api/present.ts';
import { compareMinors } from '../../../api/upgrade-path.ts';
import { mayOldMembersRun } from '../cluster/old-members.ts';
import type { Situation, Slot } from '../cluster/situation.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import type { KnownSnapshot, StoredSource } from '../store/known-snapshots.ts';
import { artifactFolder } from '../store/manifest.ts';
import { fieldsOf, locationName, nameIn, readLocation, storeOf } from '../store/stores.ts';
import { OLD_MEMBERS_FIRST } from './old-members.ts';
import { lossSentence } from './recovery-record.ts';
import { ableSurvivors, lastSeenOf, type Survivor, snapshotsOf, survivorsOf } from './survivors.ts';

/** The line to copy into the claim. The cluster ID is in quotes, since YAML could read it as a number. */
const consentTo = (s: Situation, what: string): string =>
  `recovery: {${what}, clusterID: "${s.clusterID}", acceptDataLoss: true}`;
const toSurvivor = (s: Situation, { slot }: Survivor): string => consentTo(s, `survivor: ${slot.member.name}`);
const toSnapshot = (s: Situation, { name }: KnownSnapshot): string => consentTo(s, `snapshot: "${name}"`);

const ADD = 'adding this line to spec of the EtcdCluster:';

const listed = ({ slot, revision, source, isLearner }: Survivor): string => {
  const notes = [
    ...(isLearner ? ['learner'] : []),
    ...(source === 'metrics' ? ['restarted, serves no reads'] : []),
    ...(source === 'volume' ? ['or later: a copied volume'] : []),
    ...(slot.volatile ? ['in memory: its data ends with its Pod'] : []),
  ];
  return `${slot.member.name} at revision ${revision}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`;
};

const described = ({ name, revision, takenAt }: KnownSnapshot): string =>
  `${name} at revision ${revision}${takenAt === undefined ? '' : `, taken ${takenAt}`}`;

/** The survivors and the newest snapshot, without a word on how to recover from them. */
export const whatIsLeft = (s: Situation): readonly string[] => {
  const survivors = survivorsOf(s);
  const [snapshot] = snapshotsOf(s);
  return [
    ...(survivors.length === 0 ? [] : [`survivors: ${survivors.map(listed).join(', ')}`]),
    ...(snapshot === undefined ? [] : [`newest snapshot: ${described(snapshot)}`]),
  ];
};

/** Tells a person who reads the condition how to recover the cluster. Undefined if nothing is left to recover it from. */
export const advice = (s: Situation): string | undefined => {
  const survivors = survivorsOf(s);
  const [snapshot] = snapshotsOf(s);
  const [best] = ableSurvivors(s);
  const left = whatIsLeft(s);
  if (left.length === 0) return undefined;
  if (best !== undefined && (snapshot === undefined || best.revision >= snapshot.revision)) {
    const more =
      snapshot === undefined
        ? []
        : [`${best.slot.member.name} has ${best.revision > snapshot.revision ? 'more' : 'as much'} data`];
    return [
      ...left,
      ...more,
      `if the others' data is lost for good, consent to losing what only they had by ${ADD} ${toSurvivor(s, best)}`,
    ].join('; ');
  }
  if (snapshot === undefined) return left.join('; ');
  const [further] = survivors;
  const more =
    best !== undefined
      ? ['the snapshot has more data']
      : further !== undefined && further.revision > snapshot.revision
        ? [
            `${further.slot.member.name} has more data, but the runtime cannot recover the cluster from it: save that data with "etcdctl snapshot save" against its Pod before anything else`,
          ]
        : [];
  return [
    ...left,
    ...more,
    `if the members' data is lost for good, consent to going back to that snapshot (${lossSentence({ ...snapshot, last: lastSeenOf(s) })}) by ${ADD} ${toSnapshot(s, snapshot)}${best === undefined ? '' : `; or, if the snapshot turns out to be unusable, ${toSurvivor(s, best)}`}`,
  ].join('; ');
};

/** How to turn copied volumes into a cluster of their own. Undefined while a backup tool may still be filling all of them. */
export const adviceOnCopy = (s: Situation): string | undefined => {
  const [best] = ableSurvivors(s);
  return best === undefined ? undefined : `give the copy a cluster ID of its own by ${ADD} ${toSurvivor(s, best)}`;
};

const SOME_PLACE = '{s3: {endpoint: URL, bucket: BUCKET, key: KEY, credentialsSecretRef: {name: SECRET}}}';

/**
 * Where the schedule stores snapshots. A person fills in the end of the key, which only the store knows. JSON is valid YAML.
 */
const placeIn = ({ seen }: Situation): string => {
  const [destination] = seen.backups ?? [];
  if (destination === undefined) return SOME_PLACE;
  const { key, withKey } = storeOf(destination);
  return JSON.stringify(fieldsOf(withKey(`${artifactFolder(key, seen)}SNAPSHOT.db`)));
};

/** For a cluster that has lost all data and has no complete EtcdSnapshot. */
export const adviceOnPlace = (s: Situation): string =>
  `this cluster has no complete EtcdSnapshot; if a store has a snapshot all the same, name its place by ${ADD} ${consentTo(s, `source: ${placeIn(s)}`)}`;

export type Consent =
  | { readonly is: 'absent' }
  | { readonly is: 'refused'; readonly why: string }
  | { readonly is: 'given'; readonly to: 'survivor'; readonly survivor: Survivor }
  | { readonly is: 'given'; readonly to: 'snapshot'; readonly stored: StoredSource; readonly target: Slot };

const refused = (why: string): Consent => ({ is: 'refused', why });

/**
 * Whether the claim consents to giving up data in this loss. A consent that names another cluster ID does not count: a claim in
 * Git can still have the consent to a loss that is long over.
 */
export const consentOf = (s: Situation): Consent => {
  const consent = s.quorum?.spec.recovery;
  const loss = s.quorum?.status.loss;
  // The runtime records the loss first, together with a consent that was in the claim before it.
  if (consent?.acceptDataLoss !== true || consent.clusterID !== s.clusterID || loss === undefined)
    return { is: 'absent' };
  if (isSame(loss.priorConsent, consent)) {
    return refused(
      'spec.recovery was in the claim before quorum was lost, so it is no consent to this loss: remove it from the claim, then add it again',
    );
  }
  if (mayOldMembersRun(s)) return refused(OLD_MEMBERS_FIRST);
  const answer = consent.survivor === undefined ? toStored(s, consent) : toSurvivorNamed(s, consent.survivor);
  return answer.is === 'given' && s.seen.agentImage === undefined ? refused(agentImageUnknown.message) : answer;
};

const toSurvivorNamed = (s: Situation, name: string): Consent => {
  const able = ableSurvivors(s);
  const named = survivorsOf(s).find(({ slot }) => slot.member.name === name);
  const [best] = able;
  if (named === undefined) {
    return refused(
      `spec.recovery.survivor is ${name}, which does not answer${best === undefined ? '' : `; a valid consent is ${toSurvivor(s, best)}`}`,
    );
  }
  const { slot, isLearner, revision, source } = named;
  if (slot.volatile) {
    return refused(
      `${name} keeps its data in memory and loses it with its Pod: save the data with "etcdctl snapshot save" against that Pod, put the file where spec.recovery.source can name it, and recover from that file`,
    );
  }
  if (slot.volume?.deleting !== false) {
    return refused(
      `the volume of ${name} is being deleted and goes when its Pod ends: save its data with "etcdctl snapshot save" against that Pod`,
    );
  }
  if (isLearner) return refused(`${name} is a learner, and a cluster cannot be recovered from a learner`);
  // A snapshot with more data does not rule a survivor out: until it is fetched, the runtime cannot know whether it is usable.
  // Nor do the notes on copied volumes, which are only lower bounds.
  if (best !== undefined && revision < best.revision && source !== 'volume') {
    return refused(
      `${name} has data up to revision ${revision}, and ${best.slot.member.name} up to ${best.revision}, so more would be lost than necessary; a valid consent is ${toSurvivor(s, best)}`,
    );
  }
  return { is: 'given', to: 'survivor', survivor: named };
};

const toStored = (s: Situation, { snapshot: name, source }: EtcdQuorumRecovery): Consent => {
  const target = s.slots.find(({ member }) => !member.deleting);
  if (target === undefined) return { is: 'absent' };
  if (source !== undefined) {
    const location = readLocation(source);
    return location.kind === 'unclear'
      ? refused(`spec.recovery.source ${location.why}`)
      : { is: 'given', to: 'snapshot', target, stored: { location, uri: locationName(location) } };
  }
  const [newest] = snapshotsOf(s);
  const possible = newest === undefined ? '' : `; a valid consent is ${toSnapshot(s, newest)}`;
  const named = s.seen.snapshots?.find((one) => one.name === name);
  if (named === undefined) {
    return refused(
      `spec.recovery.snapshot is ${name}, but this cluster has no complete EtcdSnapshot of that name${possible}`,
    );
  }
  if (!snapshotsOf(s).includes(named)) {
    return refused(
      `${named.name} is a snapshot of cluster ${named.clusterID ?? '?'}, not of this one${possible}; to recover from it all the same, name its place in spec.recovery.source`,
    );
  }
  const { version } = target.member.spec;
  if (named.etcdVersion !== undefined && compareMinors(named.etcdVersion, version) > 0) {
    return refused(
      `${named.name} was taken from etcd ${named.etcdVersion}, and etcd ${version} cannot read it: set spec.version to ${named.etcdVersion}`,
    );
  }
  const [best] = ableSurvivors(s);
  if (best !== undefined && best.revision > named.revision) {
    return refused(
      `${named.name} has data up to revision ${named.revision}, and ${best.slot.member.name} up to ${best.revision}, so more would be lost than necessary; a valid consent is ${toSurvivor(s, best)}. If the data of ${best.slot.member.name} is of no use, delete its volume and its Pod`,
    );
  }
  const { location, uri, revision, takenAt, sha256 } = named;
  return {
    is: 'given',
    to: 'snapshot',
    target,
    stored: {
      location,
      uri,
      name: named.name,
      revision,
      ...present({ takenAt, sha256 }),
    },
  };
};

type Prior = NonNullable<EtcdQuorumLoss['priorConsent']>;

/** The part of a consent that is recorded: which data it names, but not how to reach the store. */
export const remembered = ({ survivor, snapshot, source, clusterID }: EtcdQuorumRecovery): Prior => ({
  ...present({ survivor, snapshot, uri: source === undefined ? undefined : nameIn(source) }),
  clusterID,
});

export const isSame = (prior: Prior | undefined, consent: EtcdQuorumRecovery | undefined): boolean => {
  if (prior === undefined || consent === undefined) return false;
  const { survivor, snapshot, uri, clusterID } = remembered(consent);
  return (
    prior.survivor === survivor && prior.snapshot === snapshot && prior.uri === uri && prior.clusterID === clusterID
  );
};
