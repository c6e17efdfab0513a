/**
 * Decides which settings each member gets while the spec differs from the settings that last served. `classify` puts
 * the result into the slots, so every rule sees the spec from which a member's next Pod is built. The rules in
 * updates/trial.ts write the record that is read here. See docs/design/rollouts.md#settings-that-have-not-served.
 */
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { CONTAINER } from '../../../api/names.ts';
import { compareMinors } from '../../../api/upgrade-path.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { compare } from '../../../api/util/quantity.ts';
import type { Instant } from './fact.ts';
import type { Observed, ObservedMember, ObservedPod } from './observed.ts';

/** The part of a slot that this file reads. */
type Slot = {
  readonly member: ObservedMember;
  readonly incarnation: string | undefined;
  readonly pod: ObservedPod | undefined;
  readonly serving: boolean;
};

export type ServedSettings = NonNullable<EtcdQuorumStatus['servedSettings']>;
export type Trial = NonNullable<EtcdQuorumStatus['trial']>;

/** A difference between the spec and the settings that last served. */
export type SettingsChange = {
  /** The first member whose spec differs, unmodified. */
  readonly wanted: ObservedMember;
  /** That member with the settings that last served. */
  readonly previous: ObservedMember;
  /** Whether the previous settings are still usable. If not, every member gets the new ones. */
  readonly canReturn: boolean;
  /** The members that get the new settings first. */
  readonly first: Trial['members'];
  /** Why the new settings were given up. */
  readonly failure: Trial['failure'];
  /** Set while a member serves with the new settings, but has not done so for long enough. */
  readonly watchedUntil: Instant | undefined;
  /** Whether a member serves with the new settings, and has done so for long enough. */
  readonly isProven: boolean;
};

/** How long the first member has to serve with settings that tend to fail only after a successful start. */
const WATCH_MS = 30_000;

export const etcdContainer = ({ template }: EtcdMemberSpec) =>
  template.spec.containers.find(({ name }) => name === CONTAINER);

export const otherContainers = ({ template: { spec } }: EtcdMemberSpec) =>
  [...(spec.initContainers ?? []), ...spec.containers].filter(({ name }) => name !== CONTAINER);

export const lowersMemoryLimit = ({ previous, wanted }: Pick<SettingsChange, 'previous' | 'wanted'>): boolean => {
  const [from, to] = [previous, wanted].map(({ spec }) => etcdContainer(spec)?.resources?.limits?.memory);
  return to !== undefined && (from === undefined || compare(to, from) < 0);
};

const usesTlsAlike = (a: EtcdMemberSpec['tls'], b: EtcdMemberSpec['tls']): boolean =>
  (a?.client === undefined) === (b?.client === undefined) && (a?.peer === undefined) === (b?.peer === undefined);

/** Labels, annotations, storage and whether TLS is mutual follow the spec, because none of them is part of the hash. */
const withServed = ({ member, pod }: Slot, served: ServedSettings): ObservedMember => {
  const { restartHash, fixedHash, pod: podSpec, ...record } = served;
  const settings = record as Pick<EtcdMemberSpec, 'version' | 'options' | 'derivedQuota' | 'tls' | 'jwt'>;
  const { options: _, derivedQuota: __, jwt: ___, tls, ...spec } = member.spec;
  const template = { ...spec.template, spec: podSpec as unknown as EtcdMemberSpec['template']['spec'] };
  return {
    ...member,
    spec: {
      ...spec,
      ...settings,
      ...omitUndefined({ tls: usesTlsAlike(tls, settings.tls) ? tls : undefined }),
      template,
    },
    // That hash covers the member's labels, so it cannot be recorded for all members at once.
    templateHash: (pod?.restartHash === restartHash ? pod.templateHash : undefined) ?? restartHash,
    restartHash,
    ...omitUndefined({ fixedHash }),
  };
};

/** Whether the slot's Pod was created with these settings, or resized to them. */
export const hasSettingsOf = ({ pod }: Slot, { restartHash }: Pick<ObservedMember, 'restartHash'>): boolean =>
  pod?.deleting === false && pod.restartHash === restartHash;

/**
 * Whether the member keeps etcd from migrating its data, which etcd does once all members have run a higher minor
 * version. A container that has started may have done so without ever being seen to respond.
 */
const holdsMinor = ({ member: { status }, pod }: Slot, served: ServedSettings, clusterID: string): boolean => {
  const mayHaveRunAnother = pod?.container.id !== undefined && pod.restartHash !== served.restartHash;
  const version = pod?.etcd.known === true ? pod.etcd.value.version : mayHaveRunAnother ? undefined : status.version;
  return status.clusterID === clusterID && version !== undefined && compareMinors(version, served.version) <= 0;
};

export const findChange = (
  { quorum, now }: Observed,
  slots: readonly Slot[],
  clusterID: string | undefined,
): SettingsChange | undefined => {
  const { servedSettings: served, trial: recorded } = quorum?.status ?? {};
  const changed = slots.find(({ member }) => !member.deleting && member.restartHash !== served?.restartHash);
  if (served === undefined || changed === undefined || clusterID === undefined) return undefined;
  const [wanted, previous] = [changed.member, withServed(changed, served)];
  const trial = recorded?.restartHash === wanted.restartHash ? recorded : undefined;
  const readySince = slots.flatMap((slot) =>
    slot.serving && hasSettingsOf(slot, wanted) ? [slot.pod?.readySince ?? 0] : [],
  );
  const mayFailLate =
    lowersMemoryLimit({ previous, wanted }) || !equalJson(otherContainers(previous.spec), otherContainers(wanted.spec));
  const provenAt = readySince.length === 0 ? undefined : mayFailLate ? Math.min(...readySince) + WATCH_MS : now;
  const isProven = provenAt !== undefined && provenAt <= now;
  const canReturn =
    // Once the members switch to TLS, one without it can no longer reach them.
    (usesTlsAlike(previous.spec.tls, wanted.spec.tls) || !isProven || trial?.failure !== undefined) &&
    (compareMinors(wanted.spec.version, served.version) <= 0 ||
      slots.some((slot) => holdsMinor(slot, served, clusterID)));
  return {
    wanted,
    previous,
    canReturn,
    first: trial?.members ?? [],
    failure: canReturn ? trial?.failure : undefined,
    watchedUntil: isProven ? undefined : provenAt,
    isProven,
  };
};

/** The member's state before it was chosen to get the new settings first, or undefined if it was not chosen. */
export const stateBeforeTrial = (
  { first }: SettingsChange,
  { member }: Slot,
): Trial['members'][number]['was'] | undefined => first.find(({ name }) => name === member.name)?.was;

/** Whether the member serves, or did so until the cluster lost its quorum. */
const isUp = ({ serving, pod }: Slot): boolean =>
  serving ||
  (pod?.container.state === 'running' && pod.container.id === pod.verifiedContainer && pod.unreadyOther === undefined);

/** The one member without a Pod that starts with the new settings now. There is none while another is starting. */
const nextToStart = (change: SettingsChange, slots: readonly Slot[]): Slot | undefined => {
  if (slots.some((slot) => hasSettingsOf(slot, change.wanted) && !isUp(slot))) return undefined;
  const podless = slots.filter(({ incarnation, pod }) => incarnation !== undefined && pod === undefined);
  return (
    podless.find((slot) => stateBeforeTrial(change, slot) !== undefined) ?? (change.isProven ? podless[0] : undefined)
  );
};

const getsSpec = (observed: Observed, change: SettingsChange, slots: readonly Slot[], slot: Slot): boolean => {
  const { member, pod, incarnation } = slot;
  if (!change.canReturn || member.restartHash === change.previous.restartHash) return true;
  if (change.failure !== undefined || observed.isChangeRefused === true) return false;
  // Restored data is verified with the spec's version and quota, and may need them.
  const { operation, restoring } = observed.quorum?.status ?? {};
  if (member.name === (operation?.kind === 'RecoverQuorum' ? operation.target : restoring?.target)) return true;
  // The new settings cannot make things worse for a member that is down, and may be meant to repair it.
  const was = stateBeforeTrial(change, slot);
  if (was === 'Down' || was === 'Failing') return true;
  // A running member is outdated, which only lets the rollout choose it.
  if (pod !== undefined) return pod.deleting || pod.container.state === 'running' || hasSettingsOf(slot, member);
  return incarnation === undefined ? change.isProven : slot === nextToStart(change, slots);
};

/** Replaces the spec of each member that must not start with the new settings now. */
export const assignSettings = <S extends Slot>(
  observed: Observed,
  change: SettingsChange,
  slots: readonly S[],
): readonly S[] => {
  const served = observed.quorum?.status.servedSettings;
  return slots.map((slot) =>
    served === undefined || getsSpec(observed, change, slots, slot)
      ? slot
      : { ...slot, member: withServed(slot, served) },
  );
};
