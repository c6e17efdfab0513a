/** Computes the status fields from which the state of a rollout is derived. */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { parseMetadataRecord } from '../../../api/metadata-record.ts';
import { LABELS } from '../../../api/names.ts';
import type { ServedSettings } from '../../../api/served-settings.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedMember, ObservedPod } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { metadataRecord } from '../pods/template-metadata.ts';
import { unusedTls } from './state/inputs.ts';
import { runsRevision } from './state/revision.ts';
import { isHalted, soaksUntil } from './state/rollout.ts';

type Records = { readonly [Field in 'servedSettings' | 'trial' | 'pendingTLS']: EtcdQuorumStatus[Field] | undefined };

const toServedSettings = ({ spec, restartHash, fixedHash }: ObservedMember): ServedSettings => {
  const { version, options, derivedQuota, tls, jwt, template } = spec;
  const optional = omitUndefined({ fixedHash, options, derivedQuota, tls, jwt });
  return { restartHash, version, pod: template.spec, ...optional } as ServedSettings;
};

/** The labels and annotations that all these Pods have got from a spec. Undefined while they differ. */
const commonMetadata = (pods: readonly ObservedPod[]): object | undefined => {
  const [first, ...others] = pods.map(({ metadata }) => {
    const parsed = parseMetadataRecord(metadata);
    const { [LABELS.member]: _, ...labels } = parsed.labels;
    // The Pod may have no record, or one that was damaged by an edit.
    return metadataRecord(parsed) === metadata ? { ...parsed, labels } : undefined;
  });
  return others.every((other) => equalJson(other, first)) ? first : undefined;
};

/** Adds what changes without a new revision hash, as far as the members that have served show it to work. */
const withInPlaceChanges = ({ observed, occupied }: ClusterState, served: ServedSettings): ServedSettings => {
  const pods = occupied.flatMap((slot) =>
    runsRevision(slot, served) && slot.pod?.verifiedContainer !== undefined ? [slot.pod] : [],
  );
  const metadata = (pods.length === 0 ? undefined : commonMetadata(pods)) ?? served.metadata;
  if (metadata === undefined) return served;
  const spec = observed.members.find((member) => !member.deleting && member.restartHash === served.restartHash)?.spec;
  if (spec === undefined) {
    // An earlier release recorded neither field, and its helper Pods had the spec's patches.
    const { helperTemplate } = served.metadata === undefined ? (observed.members[0]?.spec ?? {}) : served;
    return omitUndefined({ ...served, metadata, helperTemplate }) as ServedSettings;
  }
  const isMutual = spec.tls?.client?.mutual === true;
  const hasTls = pods.length > 0 && pods.every(({ trust }) => (trust?.client !== undefined) === isMutual);
  const tls = hasTls ? spec.tls : served.tls;
  return omitUndefined({ ...served, metadata, tls, helperTemplate: spec.helperTemplate }) as ServedSettings;
};

/** The revision with which all members serve, if it is not the recorded one. */
const completedRevision = ({ quorum, occupied, rollout }: ClusterState): ObservedMember | undefined => {
  if (rollout !== undefined && (rollout.state === 'RolledBack' || soaksUntil(rollout) !== undefined)) return undefined;
  const update = rollout?.update ?? (quorum?.status.servedSettings === undefined ? occupied[0]?.member : undefined);
  const hasServed =
    occupied.length > 0 && occupied.every((slot) => slot.serving && update && runsRevision(slot, update));
  return hasServed ? update : undefined;
};

export const rolloutRecords = (s: ClusterState): Records => {
  const { observed, rollout } = s;
  const { servedSettings, trial } = s.quorum?.status ?? {};
  const completed = completedRevision(s);
  const served = completed === undefined ? servedSettings : toServedSettings(completed);
  // The EtcdMembers may be missing only because Crossplane has yet to recreate them.
  const isTrialOfSpec =
    observed.members.length === 0 || observed.members.some(({ restartHash }) => restartHash === trial?.restartHash);
  const pendingTLS =
    rollout === undefined || rollout.state === 'Pending' || isHalted(rollout) ? unusedTls(observed) : [];
  return {
    servedSettings: served && withInPlaceChanges(s, served),
    trial: completed === undefined && isTrialOfSpec ? trial : undefined,
    pendingTLS: pendingTLS.length === 0 ? undefined : pendingTLS,
  };
};
