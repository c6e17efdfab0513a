/**
 * Moves the current revision on before a rollout is complete, where the recorded one is no longer the best way back.
 * The result is derived in every reconcile, and the next status write records it.
 */

import { CONTAINER } from '../../../../api/names.ts';
import { restartRelevantSpec } from '../../../../api/restart-part.ts';
import { type ServedSettings, withServedSettings } from '../../../../api/served-settings.ts';
import { equalJson } from '../../../../api/util/equal-json.ts';
import { fingerprint } from '../../../../api/util/fingerprint.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import type { Observed } from '../../cluster/observed.ts';
import { etcdContainer, type RevisionSlot, runsRevision, withCurrentRevision } from './revision.ts';
import { canaryState, failureOf, findRollout, findState, mayHaveMigrated, type Rollout } from './rollout.ts';

/** Returns the new current revision, or undefined to keep `served`. */
type Advance = (
  observed: Observed,
  served: ServedSettings,
  slots: readonly RevisionSlot[],
  clusterID: string,
) => ServedSettings | undefined;

/**
 * Whether the update revision is a better way back than the current one: it has passed its soak, it has repaired members
 * that the current one kept down, or the current one would no longer work.
 */
const hasProvedItself = (rollout: Rollout, slots: readonly RevisionSlot[]): boolean => {
  const hasRepaired = (slot: RevisionSlot): boolean =>
    canaryState(rollout, slot) === 'Failing' && slot.serving && runsRevision(slot, rollout.update);
  return (
    rollout.state === 'Irreversible' ||
    (failureOf(rollout) === undefined && (rollout.trial.soak?.passed === true || slots.some(hasRepaired)))
  );
};

/**
 * A commit during a rollout brings a third revision. If the interrupted one has proved itself, no member falls back
 * behind it. Otherwise it is dropped.
 */
const toProvenRevision: Advance = (observed, served, slots, clusterID) => {
  const { trial, trialSettings } = observed.quorum?.status ?? {};
  const { metadata, previousMetadata, helperTemplate } = served;
  const tried = {
    ...trialSettings,
    ...omitUndefined({ metadata, previousMetadata, helperTemplate }),
  } as ServedSettings;
  const known = [served.restartHash, tried.restartHash];
  const changed = slots.find(({ member }) => !member.deleting && !known.includes(member.restartHash));
  if (changed === undefined || trial === undefined || trial.restartHash !== tried.restartHash) return undefined;
  const [current, update] = [
    withCurrentRevision(observed, changed, served),
    withCurrentRevision(observed, changed, tried),
  ];
  const experiment = { current, update, field: 'trial', trial } as const;
  return hasProvedItself({ ...experiment, ...findState(observed, experiment, slots, clusterID) }, slots)
    ? tried
    : undefined;
};

/**
 * Once etcd may have migrated its data, the new version stays. Whatever else came with it can still be rolled back, so
 * the way back is the current revision with that version. In a cluster of one, that is so from the first restart on.
 */
const toMigratedVersion: Advance = (observed, served, slots, clusterID) => {
  const rollout = findRollout(observed, slots, clusterID);
  if (rollout === undefined || !mayHaveMigrated(rollout, slots, clusterID)) return undefined;
  const { spec } = rollout.update;
  const { image } = etcdContainer(spec) ?? {};
  const pod = rollout.current.spec.template.spec;
  const containers = pod.containers.map((container) =>
    container.name === CONTAINER ? { ...container, image } : container,
  );
  const restartHash = fingerprint([served.restartHash, spec.version, image]);
  const { fixedHash: _, ...settings } = served;
  const upgraded = { ...settings, restartHash, version: spec.version, pod: { ...pod, containers } };
  return equalJson(restartRelevantSpec(withServedSettings(spec, upgraded)), restartRelevantSpec(spec))
    ? undefined
    : upgraded;
};

export const withAdvancedRevision = (
  gathered: Observed,
  slots: readonly RevisionSlot[],
  clusterID: string | undefined,
): Observed => {
  const advanced = (advance: Advance, observed: Observed): Observed => {
    const { quorum } = observed;
    const served = quorum?.status.servedSettings;
    const servedSettings = served && clusterID !== undefined ? advance(observed, served, slots, clusterID) : undefined;
    return quorum && servedSettings
      ? { ...observed, quorum: { ...quorum, status: { ...quorum.status, servedSettings } } }
      : observed;
  };
  return advanced(toMigratedVersion, advanced(toProvenRevision, gathered));
};
