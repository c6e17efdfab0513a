/** Keeps the record of the settings with which all members last served. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedMember } from '../cluster/observed.ts';
import { hasSettingsOf, type ServedSettings, type Trial } from '../cluster/settings.ts';
import type { ClusterState } from '../cluster/state.ts';

const toServedSettings = ({ spec, restartHash, fixedHash }: ObservedMember): ServedSettings => {
  const { version, options, derivedQuota, tls, jwt, template } = spec;
  return {
    restartHash,
    version,
    pod: template.spec,
    ...omitUndefined({ fixedHash, options, derivedQuota, tls, jwt }),
  } as ServedSettings;
};

/** Records the spec once all members serve with it, and forgets the trial of settings that are no longer new. */
export const settingsRecords = ({
  quorum,
  occupied,
  observed: { members },
  change,
}: ClusterState): { readonly servedSettings: ServedSettings | undefined; readonly trial: Trial | undefined } => {
  const { servedSettings, trial } = quorum?.status ?? {};
  const wanted = change?.wanted ?? (servedSettings === undefined ? occupied[0]?.member : undefined);
  const hasServed =
    wanted !== undefined &&
    occupied.length > 0 &&
    occupied.every((slot) => slot.serving && hasSettingsOf(slot, wanted)) &&
    (change === undefined || (change.isProven && change.failure === undefined));
  if (hasServed) return { servedSettings: toServedSettings(wanted), trial: undefined };
  const isWanted = members.length === 0 || members.some(({ restartHash }) => restartHash === trial?.restartHash);
  return { servedSettings, trial: isWanted ? trial : undefined };
};
